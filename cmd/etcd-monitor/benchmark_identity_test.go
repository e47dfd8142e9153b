package main

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestBenchmarkRefusesInvalidIdentities(t *testing.T) {
	for _, flags := range []string{
		"--scenario=", "--scenario=..", "--scenario=\x1b[2J", "--scenario=\xff", "--scenario=" + strings.Repeat("a", 201),
		"--label=commit", "--label=a-b=c", "--label=__name__=a", "--label=job=a", "--label=benchmark_scenario=a",
		"--label=setting_rate=1", "--label=a=b --label=a=c", "--label=etcd=a --prometheus.cluster-label=etcd",
	} {
		for _, command := range []string{"benchmark write --endpoints=127.0.0.1:1", "benchmark disk absent"} {
			code, _, errs := commandLine(t.Context(), command, strings.Fields(flags)...)
			if flag, _, _ := strings.Cut(flags, "="); code != 2 || !strings.Contains(errs, flag+": ") {
				t.Errorf("%s %q: exit code %d: %s", command, flags, code, errs)
			}
		}
	}
}

func TestBenchmarkReportsCarryTheirIdentity(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	for _, command := range []string{"benchmark write --ops=10 --endpoints=" + c.Endpoints()[0], "benchmark disk --force --duration=100ms " + t.TempDir()} {
		_, text, errs := commandLine(t.Context(), command, "--scenario=100%d a/b", "--label=commit=a=b")
		if !strings.Contains(text, "  scenario 100%d a/b\n  label commit=a=b\n") || strings.Contains(errs, "has no effect") {
			t.Errorf("%s:\n%s%s", command, text, errs)
		}

		var report struct {
			Scenario string            `json:"scenario"`
			Labels   map[string]string `json:"labels"`
		}
		_, text, _ = commandLine(t.Context(), command, "--scenario=a/b", "--label=commit=abc", "--format=json")
		if err := json.Unmarshal([]byte(text), &report); err != nil || report.Scenario != "a/b" || report.Labels["commit"] != "abc" {
			t.Errorf("%s: %v: %s", command, err, text)
		}
	}
}
