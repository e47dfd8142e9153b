//go:build unix

package main

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// monitorFile returns a configuration with unreachable clusters.
func monitorFile(latency int, names ...string) string {
	var b strings.Builder
	fmt.Fprintf(&b, "api: {host: 127.0.0.1}\nmonitoring:\n  thresholds: {max_latency_ms: %d}\nclusters:\n", latency)
	for _, n := range names {
		fmt.Fprintf(&b, "  - {name: %s, endpoints: ['127.0.0.1:1']}\n", n)
	}
	return b.String()
}

// TestConfigReloadBySignalAndHTTP loads valid and invalid files in turn, by signal and over HTTP.
func TestConfigReloadBySignalAndHTTP(t *testing.T) {
	suite.Integration(t)
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, monitorFile(50, "east", "west"))
	p := program(t, "--config.file="+file, "--web.listen-address=127.0.0.1:0", "--max-leader-changes=7")
	metrics := func() string { _, text := get(t, p.url+"/metrics"); return text }
	contains(t, metrics(), []string{
		`etcd_monitor_cluster_up{cluster="east"} 0`, `etcd_monitor_cluster_up{cluster="west"} 0`,
		`etcd_monitor_threshold{cluster="west",name="max_latency_seconds"} 0.05`,
		`etcd_monitor_threshold{cluster="west",name="max_leader_changes_per_hour"} 7`,
		"etcd_monitor_config_last_reload_successful 1",
	}, nil)

	write(t, file, monitorFile(20, "north", "west")+"logging: {level: debug, format: json}\n")
	p.signal(syscall.SIGHUP)
	await(t, "the new configuration", func() bool { return strings.Contains(p.log.String(), "configuration loaded") })
	contains(t, metrics(), []string{
		`etcd_monitor_cluster_up{cluster="north"} 0`, `etcd_monitor_cluster_up{cluster="west"} 0`,
		`etcd_monitor_threshold{cluster="west",name="max_latency_seconds"} 0.02`,
		`etcd_monitor_threshold{cluster="west",name="max_leader_changes_per_hour"} 7`,
	}, []string{`cluster="east"`})
	contains(t, p.log.String(), []string{
		`changed keys take effect after a restart" keys=logging.format`,
		"msg=setting key=monitoring.thresholds.max_latency_ms value=20 origin=" + file + ":3:",
		"key=monitoring.thresholds.max_leader_changes_per_hour value=7 origin=--max-leader-changes",
	}, nil)

	write(t, file, monitorFile(20, "north", "north")+"loging: {}\n")
	p.signal(syscall.SIGHUP)
	await(t, "the failure", func() bool { return strings.Contains(p.log.String(), "reload failed") })
	code, why := reload(t, p.url)
	if want := file + ":6:12: clusters[1].name: the name \"north\" is already used by another cluster (at line 5)\n" +
		file + ":7:1: loging: unknown key (did you mean \"logging\"?)\n"; code != http.StatusInternalServerError || why != want {
		t.Errorf("reload of a broken file: %d %s, want 500 %s", code, why, want)
	}
	contains(t, metrics(), []string{
		"etcd_monitor_config_last_reload_successful 0",
		`etcd_monitor_cluster_up{cluster="north"} 0`, `etcd_monitor_cluster_up{cluster="west"} 0`,
	}, nil)

	for text, want := range map[string]string{
		"": "1:1: the file is empty", monitorFile(20, "north")[:60]: " invalid YAML: ", strings.Repeat("- *a\n", 200_000): ", but the maximum is 50000",
	} {
		write(t, file, text)
		if code, why = reload(t, p.url); code != http.StatusInternalServerError || !strings.Contains(why, want) {
			t.Errorf("reload of %.30q: %d %s, want 500 with %s", text, code, why, want)
		}
	}
	contains(t, metrics(), []string{"etcd_monitor_config_last_reload_successful 0", `etcd_monitor_cluster_up{cluster="north"} 0`}, nil)

	write(t, file, monitorFile(20, "south"))
	if code, why = reload(t, p.url); code != http.StatusOK {
		t.Errorf("reload of a good file: %d %s", code, why)
	}
	contains(t, metrics(), []string{
		"etcd_monitor_config_last_reload_successful 1", `etcd_monitor_cluster_up{cluster="south"} 0`,
	}, []string{`cluster="north"`, `cluster="west"`})
	p.end()
}

func (p *process) signal(s syscall.Signal) {
	p.t.Helper()
	if err := p.cmd.Process.Signal(s); err != nil {
		p.t.Fatal(err)
	}
}

// TestSIGHUPIsHarmlessWithoutConfigFile: without a configuration file, SIGHUP does nothing.
func TestSIGHUPIsHarmlessWithoutConfigFile(t *testing.T) {
	suite.Integration(t)
	p := program(t, "--endpoints=127.0.0.1:1", "--web.listen-address=127.0.0.1:0")
	p.signal(syscall.SIGHUP)
	await(t, "the log message about the signal", func() bool { return strings.Contains(p.log.String(), "there is no configuration file to load") })
	code, why := reload(t, p.url)
	if code != http.StatusInternalServerError || !strings.Contains(why, "no configuration file") {
		t.Errorf("reload without a file: %d %s", code, why)
	}
	if _, text := get(t, p.url+"/metrics"); !strings.Contains(text, "etcd_monitor_config_last_reload_successful 1") {
		t.Error("a reload without a file counts as failed")
	}
	p.end()
}
