package routing_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestNoPagingClustersNeverReachPagerDuty(t *testing.T) {
	suite.Rules(t)
	const odd, quiet, paged = `it's "a", {b}|倉\`, "slack,email,console", "pagerduty,slack,email,console"

	usual, pagerFirst := everything(), everything()
	pagerFirst.Slack.Enabled, pagerFirst.Email.Enabled = false, false
	pagerFirst.Routes = map[string][]string{"warning": {"pagerduty", "console"}}

	for _, c := range []struct {
		alerts                  config.Alerts
		cluster, severity, want string
	}{
		{alerts: usual, cluster: "test.eu", severity: "critical", want: quiet},
		{alerts: usual, cluster: odd, severity: "critical", want: quiet},
		{alerts: usual, cluster: "test.eu", severity: "info", want: "email,console"},
		{alerts: usual, cluster: "test-eu", severity: "critical", want: paged},
		{alerts: usual, cluster: "test.eu2", severity: "critical", want: paged},
		{alerts: usual, cluster: "", severity: "critical", want: paged},

		{alerts: pagerFirst, cluster: "test.eu", severity: "critical", want: "console"},
		{alerts: pagerFirst, cluster: "test.eu", severity: "warning", want: "console"},
		{alerts: pagerFirst, cluster: "test.eu", severity: "info", want: "console"},
		{alerts: pagerFirst, cluster: "test.eu", severity: "other", want: "console"},
		{alerts: pagerFirst, cluster: "test.eu", severity: "none", want: "nobody"},
		{alerts: pagerFirst, cluster: "prod", severity: "warning", want: "pagerduty,console"},
	} {
		c.alerts.NoPaging = []string{"test.eu", odd}
		d, err := routing.Render(bundled, c.alerts, routing.Options{ConsoleURL: "http://127.0.0.1", Site: promql.Site{ClusterLabel: "etcd"}})
		etcdtest.OK(t, err)

		for name, text := range map[string][]byte{"the complete file": d.Config, "the additions": loadableAdditions(t, d)} {
			got := receiversOf(t, text, "alertname=EtcdTest", "origin=exporter", "severity="+c.severity, fmt.Sprintf("etcd=%q", c.cluster))
			if strings.ReplaceAll(got, "etcd-", "") != c.want {
				t.Errorf("with %s, severity %s in %q goes to %s, want %s", name, c.severity, c.cluster, got, c.want)
			}
		}
	}
}

// loadableAdditions returns the additions with the default receiver that a site's own file would provide.
func loadableAdditions(t *testing.T, d *routing.Delivery) []byte {
	t.Helper()
	text, err := d.Additions("*.tmpl")
	etcdtest.OK(t, err)

	file := decode(t, text)
	file["route"].(map[string]any)["receiver"] = "etcd-nobody"
	text, err = yaml.Marshal(file)
	etcdtest.OK(t, err)
	return text
}

// receiversOf asks amtool where a configuration sends an alert.
func receiversOf(t *testing.T, text []byte, labels ...string) string {
	t.Helper()
	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	etcdtest.OK(t, os.WriteFile(file, text, 0o600))

	args := append([]string{"config", "routes", "test", "--config.file=" + file}, labels...)
	out, err := suite.Command(t, buildtest.Tool(t, "amtool"), args...).CombinedOutput()
	if err != nil {
		t.Fatalf("amtool: %v\n%s", err, out)
	}
	return strings.TrimSpace(string(out))
}

// Alerts on different routes never share a group.
func TestDemotedPageHasItsOwnRoute(t *testing.T) {
	suite.Rules(t)
	file := filepath.Join(t.TempDir(), "monitor.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte(`
prometheus: {custom_rules: {EtcdWALFsyncSlow/critical: {severity: warning}}}
alerts:
  no_paging: [staging]
  pagerduty: {enabled: true, integration_key_file: key}
  routes: {warning: [pagerduty, console]}
`), 0o600))
	c, _, err := config.Load(file, config.Overrides{})
	etcdtest.OK(t, err)
	d, err := routing.Render(bundled, c.Alerts(), routing.Options{ConsoleURL: "http://127.0.0.1"})
	etcdtest.OK(t, err)

	for cluster, want := range map[string]string{"prod": "pagerduty,console", "staging": "console"} {
		for _, text := range [][]byte{d.Config, loadableAdditions(t, d)} {
			tree := receiversOf(t, text, "--tree", "alertname=EtcdWALFsyncSlow", "origin=exporter",
				"severity=warning", "default_severity=critical", "cluster="+cluster)
			delivered := strings.HasSuffix(strings.ReplaceAll(tree, "etcd-", ""), "\n"+want)
			if !delivered || !strings.Contains(tree, `default_severity="critical"`) {
				t.Errorf("in %s, want a separate route to %s:\n%s", cluster, want, tree)
			}
		}
	}
}
