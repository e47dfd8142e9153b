package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// rendered is the result of render all.
type rendered struct {
	dir, config string
	// steps has the indented lines of each printed step: for Prometheus, for Alertmanager, and the check.
	steps []string
}

func renderSite(t *testing.T, configuration string, flags ...string) rendered {
	t.Helper()
	r := rendered{dir: filepath.Join(t.TempDir(), "a site: #1"), config: filepath.Join(t.TempDir(), "monitor.yml")}
	write(t, r.config, configuration)
	code, stdout, stderr := runCommand(t, append([]string{"render", "all", "--out", r.dir, "--config.file", r.config}, flags...)...)
	if code != cli.ExitOK {
		t.Fatalf("exit %d\n%s", code, stderr)
	}

	for _, step := range regexp.MustCompile(`(?m)^\d\. `).Split(stdout, -1)[1:] {
		var lines strings.Builder
		for line := range strings.Lines(step) {
			if text, indented := strings.CutPrefix(line, "    "); indented {
				lines.WriteString(text)
			}
		}
		r.steps = append(r.steps, lines.String())
	}
	return r
}

func (r rendered) read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(r.dir, name))
	etcdtest.OK(t, err)
	return string(text)
}

// withMembers returns the printed lines for Prometheus, with the job for the members and more lines after it.
func (r rendered) withMembers(t *testing.T, more string) string {
	t.Helper()
	return strings.Replace(r.steps[0], "scrape_configs:\n", r.read(t, "prometheus/scrape-members.yml")+more, 1)
}

// existingAlertmanager returns the file of an Alertmanager that had a route of its own, with the additions.
func (r rendered) existingAlertmanager(t *testing.T) string {
	t.Helper()
	all := mappingOf(t, r.read(t, "alertmanager/additions.yml"))
	route := all["route"].(map[string]any)
	route["receiver"], route["group_by"] = "slack", []string{"..."}
	route["routes"] = append(route["routes"].([]any), mappingOf(t, `{matchers: [severity=critical], receiver: pagerduty}`))
	all["receivers"] = append(all["receivers"].([]any), mappingOf(t, `{name: slack, webhook_configs: [{url: "http://127.0.0.1:1"}]}`),
		mappingOf(t, `{name: pagerduty, webhook_configs: [{url: "http://127.0.0.1:1"}]}`))

	text, err := yaml.Marshal(all)
	etcdtest.OK(t, err)
	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	write(t, file, string(text))
	return file
}

func mappingOf(t *testing.T, text string) (m map[string]any) {
	t.Helper()
	etcdtest.OK(t, yaml.Unmarshal([]byte(text), &m))
	return m
}

func runTool(t *testing.T, tool string, args ...string) string {
	t.Helper()
	out, err := suite.Command(t, buildtest.Tool(t, tool), args...).CombinedOutput()
	if err != nil {
		t.Errorf("%s %s: %v\n%s", tool, args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// filesIn returns the content of all files below a directory.
func filesIn(t *testing.T, dir string) map[string]string {
	t.Helper()
	all := map[string]string{}
	etcdtest.OK(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, d fs.DirEntry, err error) error {
		if err == nil && !d.IsDir() {
			all[name] = rendered{dir: dir}.read(t, name)
		}
		return err
	}))
	return all
}

func TestRenderAllWritesValidPrometheusConfig(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	r := renderSite(t, `
etcd: {labels: {team: 'a "b": c'}}
api: {external_url: "https://etcd.example.com/monitor/"}
prometheus: {cluster_label: etcd, keep_labels: [cluster, team], etcd_selector: job="etcd"}`, "--quota=8GiB")
	indented := func(name string) string { return "\n    " + strings.ReplaceAll(r.read(t, name), "\n", "\n    ") + "\n" }

	file := filepath.Join(t.TempDir(), "prometheus.yml")
	write(t, file, r.withMembers(t, "  - job_name: federate"+indented("prometheus/federate.yml"))+
		"remote_write:\n  - url: http://127.0.0.1:1"+indented("prometheus/remote-write.yml"))
	contains(t, runTool(t, "promtool", "check", "config", "--lint-fatal", file), []string{"3 rule files found"}, nil)
	contains(t, r.read(t, "prometheus/scrape.yml"), []string{"https", `"/monitor/metrics"`, `"team": "a \"b\": c"`}, nil)
	contains(t, r.read(t, "prometheus/scrape-members.yml"), []string{"https://etcd.example.com/monitor/sd"}, nil)

	for _, name := range []string{"monitor", "native", "apiserver"} {
		if code, _, stderr := runCommand(t, "check", "rules", filepath.Join(r.dir, "prometheus/etcd-"+name+".rules.yml")); code != cli.ExitOK {
			t.Errorf("check rules: %s", stderr)
		}
	}
}

func TestRenderAllKeepsRoutingOfUnrelatedAlerts(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	own := renderSite(t, "prometheus: {helper_alerts: true}")
	ours := renderSite(t, `alerts:
  slack: {enabled: true, webhook_url: "https://slack.example.com/hook"}
  email: {enabled: true, smtp_server: mail.example.com, from: a@example.com, to: [b@example.com], username: a, password: b, require_tls: false}`)

	additions := mappingOf(t, own.read(t, "alertmanager/additions.yml"))
	delete(additions, "inhibit_rules")
	if printed := mappingOf(t, own.steps[1]); !reflect.DeepEqual(printed, additions) {
		t.Errorf("printed %v, but wrote %v", printed, additions)
	}

	for i, file := range []string{own.existingAlertmanager(t), ours.existingAlertmanager(t)} {
		if code, _, stderr := runCommand(t, "check", "alertmanager", file); code != cli.ExitOK {
			t.Errorf("check alertmanager: %s", stderr)
		}
		for labels, want := range map[string][2]string{
			"alertname=EtcdQuorumLost origin=exporter severity=critical": {"pagerduty", "etcd-slack,etcd-email,etcd-console"},
			"alertname=EtcdDefragRunning origin=exporter severity=none":  {"etcd-nobody", "etcd-nobody"},
			"alertname=EtcdOfTheirs severity=critical":                   {"pagerduty", "pagerduty"},
			"alertname=Watchdog origin=exporter severity=none":           {"slack", "slack"},
		} {
			args := append([]string{"config", "routes", "test", "--config.file=" + file}, strings.Fields(labels)...)
			if got := runTool(t, "amtool", args...); got != want[i] {
				t.Errorf("%s goes to %s, want %s", labels, got, want[i])
			}
		}
	}
}

func TestRenderAllRoutesWatchdogWithoutChannels(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	for _, helpers := range []string{"true", "false", "watchdog"} {
		r := renderSite(t, "prometheus: {helper_alerts: "+helpers+"}\nalerts: {watchdog_url_file: /pulse}")
		got := runTool(t, "amtool", "config", "routes", "test", "--config.file="+r.existingAlertmanager(t),
			"alertname=EtcdMonitorWatchdog", "origin=exporter", "severity=none")

		if got != "etcd-watchdog" || !strings.Contains(r.read(t, "alertmanager/additions.yml"), "url_file: /pulse") {
			t.Errorf("helper_alerts: %s: the watchdog goes to %s", helpers, got)
		}
		if r.steps[1] != "" {
			t.Errorf("helper_alerts: %s: other routes are printed:\n%s", helpers, r.steps[1])
		}
	}
}

func TestRenderOmitsHelperAlertsIfDisabled(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		value, alerts string
		watchdogs     int
	}{
		{value: "false"},
		{value: "false", alerts: "slack: {enabled: true, webhook_url_file: /slack}"},
		{value: "false", alerts: "watchdog_url_file: /watchdog", watchdogs: 1},
		{value: "false", alerts: "webhook: {enabled: true, url: 'https://hook.example.com'}", watchdogs: 1},
		{value: "watchdog", watchdogs: 1},
	} {
		r := renderSite(t, "prometheus: {helper_alerts: "+c.value+"}\nalerts: {"+c.alerts+"}")
		texts := map[string]string{"all": r.read(t, "prometheus/etcd-monitor.rules.yml") + r.read(t, "prometheus/etcd-native.rules.yml")}
		for _, command := range []string{"rules", "prometheusrule"} {
			_, texts[command], _ = runCommand(t, "render", command, "--config.file="+r.config)
		}

		for command, text := range texts {
			helpers, watchdogs := strings.Count(text, "severity: none"), strings.Count(text, "alert: EtcdMonitorWatchdog")
			if helpers != c.watchdogs || watchdogs != c.watchdogs || !strings.Contains(text, "alert: EtcdQuorumLost") {
				t.Errorf("render %s with %+v: %d helper alerts, %d watchdogs", command, c, helpers, watchdogs)
			}
		}
		if r.steps[1] != "" {
			t.Errorf("with %+v, Alertmanager is to get:\n%s", c, r.steps[1])
		}
		// A route for the severity none would take the watchdog from the site's own route.
		if additions := mappingOf(t, r.read(t, "alertmanager/additions.yml")); c.alerts == "" && len(additions) != 1 {
			t.Errorf("with %+v, want only inhibition rules in %v", c, additions)
		}
	}
}

func TestRenderWarnsIfConsoleWebhookNeedsToken(t *testing.T) {
	t.Parallel()
	const remote = "api: {external_url: 'http://monitor.example.com'}\n"
	dir := t.TempDir()
	write(t, filepath.Join(dir, "token"), "0123456789abcdef0123456789abcdef")

	for configuration, want := range map[string]bool{
		remote: true,
		remote + "alertmanager: {webhook_token_file: token}": false,
		remote + "alerts: {console: {enabled: false}}":       false,
		"api: {external_url: 'http://[::1]:8080'}":           false,
	} {
		write(t, filepath.Join(dir, "monitor.yml"), configuration)
		code, _, stderr := runCommand(t, "render", "alertmanager", "--config.file="+filepath.Join(dir, "monitor.yml"))
		if code != cli.ExitOK || strings.Contains(stderr, "will reject") != want {
			t.Errorf("%s: exit %d\n%s", configuration, code, stderr)
		}
	}
}

func TestRenderAllWritesNothingIfFlagIsInvalid(t *testing.T) {
	t.Parallel()
	for _, mistake := range []string{
		"--quota=8", "--dashboard-base-url=grafana", "--prometheus.keep-labels=job", "--prometheus.etcd-selector=etcd",
		"--native-limit.db-quota-ratio-warning=99", "--prometheus.helper-alerts=off",
	} {
		dir := t.TempDir()
		code, _, stderr := runCommand(t, "render", "all", "--out", dir, mistake)
		if flag, _, _ := strings.Cut(mistake, "="); code == cli.ExitOK || !strings.Contains(stderr, flag) || len(filesIn(t, dir)) > 0 {
			t.Errorf("%s: exit %d, %d files\n%s", mistake, code, len(filesIn(t, dir)), stderr)
		}
	}
}

// These files are printed whatever the shell has set for etcdctl.
func TestRenderIgnoresInvalidEtcdctlEnvVars(t *testing.T) {
	t.Setenv("ETCDCTL_CACERT", "absent")
	t.Setenv("ETCD_MONITOR_PROMETHEUS_CLUSTER_LABEL", "etcd_name")
	for _, line := range []string{"render rules", "render prometheusrule", "render templates", "render dashboards fleet"} {
		if code, stdout, stderr := commandLine(t.Context(), line); code != cli.ExitOK || !strings.Contains(stdout, "etcd_name") {
			t.Errorf("%s: exit %d\n%s", line, code, stderr)
		}
	}
}
