package routing_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

func TestRenderListsRequiredAlertmanagerVersions(t *testing.T) {
	hook := func(header string, value config.Secret) config.Alerts {
		headers := map[string]config.Secret{header: value}
		return config.Alerts{Webhook: config.Webhook{Enabled: true, URL: "http://localhost:1", Headers: headers}}
	}
	for name, c := range map[string]struct {
		alerts   config.Alerts
		versions string
	}{
		"Slack":           {alerts: config.Alerts{Slack: everything().Slack}},
		"a password":      {alerts: config.Alerts{Email: config.Email{Enabled: true, Username: "a", Password: "b"}}},
		"a password file": {alerts: config.Alerts{Email: everything().Email}, versions: "0.27"},
		"the watchdog":    {alerts: config.Alerts{WatchdogFile: "/url"}, versions: "0.26"},
		"a bearer token":  {alerts: hook("authorization", "Bearer a"), versions: "0.26"},
		"a bare token":    {alerts: hook("Authorization", "a"), versions: "0.26"},
		"a Basic login":   {alerts: hook("Authorization", "Basic b3BzOmE6Yg=="), versions: "0.26"},
		"a key as user":   {alerts: hook("Authorization", "Basic a2V5Og=="), versions: "0.26 0.27"},
		"another header":  {alerts: hook("X-Team", "a b"), versions: "0.26 0.28"},
	} {
		d, err := routing.Render(bundled, c.alerts, routing.Options{SecretsDir: "/secrets"})
		if err != nil {
			t.Fatal(err)
		}

		named := regexp.MustCompile(`0\.\d+`).FindAllString(strings.Join(d.Requirements, "\n"), -1)
		if strings.Join(named, " ") != c.versions {
			t.Errorf("%s: %q, want the versions %q", name, d.Requirements, c.versions)
		}
	}
}

// The file that takes the additions may have turned TLS off for a mail server of its own.
func TestAdditionsRequireTLSForEmail(t *testing.T) {
	d, err := routing.Render(bundled, everything(), routing.Options{})
	if err != nil {
		t.Fatal(err)
	}

	text, err := d.Additions("*.tmpl")
	if err != nil || !strings.Contains(string(text), "require_tls: true") {
		t.Errorf("%v\n%s", err, text)
	}
}
