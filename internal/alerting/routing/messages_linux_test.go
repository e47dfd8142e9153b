package routing_test

import (
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const allChannels = noConsole + `
  slack: {enabled: true, webhook_url_file: SECRETS/slack_url}
  pagerduty: {enabled: true, integration_key_file: SECRETS/pagerduty_key}
  email: {enabled: true, smtp_server: HOST, smtp_port: PORT, require_tls: false, from: a@example.com, to: [b@example.com],
    username: etcd-monitor@example.com, password_file: SECRETS/smtp_password}`

const teamRoutes = `
routes: [{receiver: team}]
receivers:
  - name: team
    slack_configs: [{api_url_file: SECRETS/slack_url, username: etcd-monitor}]
    pagerduty_configs: [{routing_key_file: SECRETS/pagerduty_key}]
    email_configs:
      - {to: team@example.com, from: a@example.com, smarthost: "HOST:PORT", require_tls: false,
        auth_username: etcd-monitor@example.com, auth_password_file: SECRETS/smtp_password}
`

func TestTeamGetsTheMessageOfTheChannels(t *testing.T) {
	suite.Integration(t)
	want := deliveredMessages(t, forms["whole"], allChannels, "routes: []")

	for form, compose := range forms {
		for key, got := range deliveredMessages(t, compose, noConsole, teamRoutes) {
			if got != want[key] {
				t.Errorf("%s, %s:\n%s\nwant\n%s", form, key, got, want[key])
			}
		}
	}
}

// deliveredMessages runs Alertmanager for a site, with short intervals.
func deliveredMessages(t *testing.T, compose composer, alerts, routes string) map[string]string {
	t.Helper()
	sinks := alerttest.NewSinks(t)
	host, port, err := net.SplitHostPort(sinks.MailAddress)
	must(t, err)
	local := strings.NewReplacer("SECRETS", sinks.SecretsDir, "HOST", host, "PORT", port)

	text := string(compose(t, renderRoutes(t, local.Replace(alerts), local.Replace(routes), promql.Site{})))
	text = regexp.MustCompile(`(group_interval|repeat_interval): \w+`).ReplaceAllString(text, "$1: 1s")
	if !strings.Contains(text, "global:\n") {
		text += "global:\n"
	}
	text = strings.Replace(text, "global:\n", "global:\n  pagerduty_url: "+sinks.URL+"/pagerduty\n", 1)

	dir := t.TempDir()
	file := filepath.Join(dir, "alertmanager.yml")
	must(t, os.WriteFile(file, []byte(text), 0o600))
	must(t, os.CopyFS(filepath.Join(dir, "templates"), os.DirFS(filepath.Join(rulesDir, "templates"))))
	return sinks.Messages(t, alerttest.Run(t, buildtest.Tool(t, "alertmanager"), file))
}
