package config

import (
	"fmt"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	promconfig "github.com/prometheus/common/config"
)

func TestAlertsDecodesChannelsAndRoutes(t *testing.T) {
	f, warnings, err := loadText(`
alerts:
  dedup_window: 10m
  repeat_interval: 2h
  email: {enabled: true, smtp_server: localhost, smtp_port: 25, from: a@b.c, to: [d@e.f, g@h.i], username: u, password_file: secrets/mail, require_tls: false}
  slack: {enabled: true, webhook_url: "https://chat.example.com/hooks/x", channel: "#etcd", icon_emoji: ":fire:"}
  pagerduty: {enabled: true, integration_key_file: /run/key}
  webhook: {enabled: true, url: "https://hook.example.com/x", headers: {Authorization: Bearer t}}
  console: {enabled: false}
  routes: {warning: [slack], info: []}
`)
	if err != nil || len(warnings) != 1 || warnings[0].Key != "alerts.routes.info" {
		t.Fatal(err, warnings)
	}
	here, err := filepath.Abs("secrets/mail")
	if err != nil {
		t.Fatal(err)
	}
	want := Alerts{
		DedupWindow: 10 * time.Minute, RepeatInterval: 2 * time.Hour,
		Email: Email{
			Enabled: true, Server: "localhost", Port: 25, From: "a@b.c", To: []string{"d@e.f", "g@h.i"}, Username: "u",
			PasswordFile: here,
		},
		Slack:     Slack{Enabled: true, URL: "https://chat.example.com/hooks/x", Channel: "#etcd", Username: "etcd-monitor", Emoji: ":fire:"},
		PagerDuty: PagerDuty{Enabled: true, KeyFile: "/run/key"},
		Webhook:   Webhook{Enabled: true, URL: "https://hook.example.com/x", Headers: map[string]Secret{"Authorization": "Bearer t"}},
		Routes:    map[string][]string{"critical": {"pagerduty", "slack", "email", "webhook"}, "warning": {"slack"}, "info": nil},
	}
	if got := f.Alerts(); !reflect.DeepEqual(got, want) {
		t.Errorf("got\n%+v\nwant\n%+v", got, want)
	}
}

// By default, alerts are only logged, and no pages are sent for warnings.
func TestAlertsDefaultToConsoleOnly(t *testing.T) {
	f, _, err := loadText("{}")
	if err != nil {
		t.Fatal(err)
	}
	a := f.Alerts()
	if a.Email.Enabled || a.Slack.Enabled || a.PagerDuty.Enabled || a.Webhook.Enabled || !a.Console.Enabled || a.DedupWindow != 5*time.Minute || a.RepeatInterval != 0 {
		t.Errorf("%+v", a)
	}
	if got := fmt.Sprint(a.Routes); got != "map[critical:[console] info:[console] warning:[console]]" {
		t.Errorf("routes %s", got)
	}
	if n := f.MaxAlertHistory(); n != 1000 {
		t.Errorf("%d alerts are kept", n)
	}
}

// An enabled channel must have everything it needs to send.
func TestLoadRejectsIncompleteAlertChannels(t *testing.T) {
	for text, want := range map[string]string{
		"alerts: {email: {enabled: true, smtp_server: s, from: a@b}}":                                       "1:27: alerts.email.to: is required if alerts.email.enabled is true",
		"alerts: {email: {enabled: true, smtp_server: s, from: a@b, to: []}}":                               "1:27: alerts.email.to: is required if",
		"alerts: {email: {enabled: true, smtp_server: s, from: a@b, to: [c@d], username: u}}":               "1:27: alerts.email.username: a user name and a password must be set together",
		"alerts: {email: {enabled: true, smtp_server: s, from: a@b, to: [c@d], password_file: password}}":   "1:27: alerts.email.username: a user name and a password must be set together",
		"alerts: {slack: {enabled: true, channel: '#x'}}":                                                   "1:27: alerts.slack.webhook_url: is required if",
		"alerts: {slack: {enabled: true, channel: '#x', webhook_url: 'https://a/b', webhook_url_file: /f}}": "webhook_url_file: use either",
		"alerts: {pagerduty: {enabled: true}}":                                                              "1:31: alerts.pagerduty.integration_key: is required if",
		"alerts: {pagerduty: {enabled: true, integration_key: your-integration-key}}":                       "1:54: alerts.pagerduty.integration_key: is still the placeholder from the example",
		"alerts: {webhook: {enabled: true}}":                                                                "alerts.webhook.url: is required if",
		"alerts: {routes: {critical: [console, slack]}}":                                                    "1:39: alerts.routes.critical: slack is not enabled",
		"alerts: {routes: {critical: [pager]}}":                                                             "is not one of email, slack, pagerduty, webhook, console",
		"alertmanager: {webhook_token_file: none}":                                                          "1:36: alertmanager.webhook_token_file: none: no such file",
	} {
		_, _, err := loadText(text)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s\n%v\nwant %s", text, err, want)
		}
	}
	// A disabled channel may be incomplete, so that it can be prepared.
	if _, _, err := loadText("alerts: {slack: {enabled: false}, pagerduty: {integration_key: your-integration-key}}"); err != nil {
		t.Error(err)
	}
}

// Webhooks of Slack apps ignore channel, name and icon.
func TestSlackAppWebhookWarnsAboutIgnoredKeys(t *testing.T) {
	for text, want := range map[string]int{
		"webhook_url: 'https://hooks.slack.com/services/T/B/x'":                                                   0,
		"webhook_url: 'https://hooks.slack.com/services/T/B/x', channel: '#etcd', username: a, icon_emoji: ':x:'": 3,
		"webhook_url_file: /url, channel: '#etcd'":                                                                1,
		"webhook_url: 'https://mattermost.example.com/hooks/x', channel: '#etcd'":                                 0,
	} {
		_, warnings, err := loadText("alerts: {slack: {enabled: true, " + text + "}}")
		if err != nil || len(warnings) != want {
			t.Errorf("%s: %v, %v, want %d warnings", text, warnings, err, want)
		}
	}
}

func TestUndeliverableSettingsLoadWithAWarning(t *testing.T) {
	email := func(keys string) string { return "email: {enabled: true, from: a@b, to: [c@d], " + keys + "}" }
	header := func(text string) string { return "webhook: {enabled: true, url: 'https://a', headers: {" + text + "}}" }
	const (
		login  = ", username: u, password_file: /p, require_tls: false"
		pager  = "pagerduty: {enabled: true, integration_key_file: /key}, "
		secret = "0123456789abcdef0123456789abcdef"
	)

	for _, c := range []struct{ alerts, want string }{
		{alerts: email("smtp_server: 'mail:25'")},
		{alerts: email("smtp_server: '::1'" + login)},
		{alerts: email("smtp_server: '[::1]'" + login)},
		{alerts: email("smtp_server: '[::1]:25'" + login)},
		{alerts: email("smtp_server: 'mail:465'" + login)},
		{alerts: email("smtp_server: mail" + login), want: "require_tls: false turns STARTTLS off"},
		{alerts: email("smtp_server: 'mail:25', smtp_port: 587"), want: "smtp_port: has no effect"},
		{alerts: email("smtp_server: 'smtps://mail'"), want: "smtp_server: no email"},
		{alerts: email("smtp_server: 'mail:70000'"), want: "smtp_server: no email"},
		{alerts: "email: {enabled: true, smtp_server: s, from: a@b, to: [c@d, e@f@g]}", want: "to: no email"},
		{alerts: "email: {enabled: true, smtp_server: s, from: a@b>, to: [c@d]}", want: "from: no email"},

		{alerts: header("Content-Type: application/json, Authorization: Basic YTpi, X-Key: a")},
		{alerts: header("Authorization: " + secret), want: "needs a type"},
		{alerts: header("Authorization: 'Basic a:" + secret + "'"), want: "base64"},
		{alerts: header("Authorization: Basic YTpiCg=="), want: "white space"},
		{alerts: header("content-type: text/plain"), want: "reserved"},
		{alerts: header("a/b: c"), want: "not a valid name"},
		{alerts: header("X-Key: ''"), want: "one line"},
		{alerts: header("X-Key: a, x-key: b"), want: "another spelling"},

		{alerts: pager + "routes: {info: [console]}"},
		{alerts: pager + "routes: {info: []}", want: "severity info go to pagerduty"},
		{alerts: pager + "console: {enabled: false}", want: "severity warning go to pagerduty"},
		{alerts: pager + email("smtp_server: s") + ", routes: {critical: [email]}", want: "sends nothing to pagerduty"},
		{alerts: "repeat_interval: 120h"},
		{alerts: "repeat_interval: 168h", want: "--data.retention"},
		{alerts: "repeat_interval: 10m, dedup_window: 1h", want: "alerts.dedup_window"},

		{alerts: "slack: {enabled: false, webhook_url_file: 'https://a/" + secret + "'}"},
		{alerts: "watchdog_url_file: 'https://a/" + secret + "'", want: "watchdog_url_file: is a URL"},
		{alerts: "slack: {enabled: true, webhook_url_file: 'https://a/" + secret + "'}", want: "webhook_url_file: is a URL"},
		{alerts: "pagerduty: {enabled: true, integration_key_file: " + secret + "}", want: "integration_key_file: is a URL or key"},
	} {
		f, _, err := loadText("alerts: {" + c.alerts + "}")
		if err != nil {
			t.Errorf("%s: %v", c.alerts, err)
			continue
		}

		got := joined(f.Ignored())
		if (got == "") != (c.want == "") || !strings.Contains(got, c.want) {
			t.Errorf("%s: warns %q, want %q", c.alerts, got, c.want)
		}
		if strings.Contains(fmt.Sprint(got, f.Values(), f.Alerts()), secret) {
			t.Errorf("%s: the secret is shown", c.alerts)
		}
	}
}

func TestReservedHeadersCoverThoseOfAlertmanager(t *testing.T) {
	for name := range promconfig.ReservedHeaders {
		if !IsReservedHeader(name) {
			t.Errorf("%s is missing", name)
		}
	}
}

func TestNoPagingNeedsAChannelAndKnownClusters(t *testing.T) {
	const (
		pager = "pagerduty: {enabled: true, integration_key_file: /key}, "
		slack = "slack: {enabled: true, webhook_url_file: /url}, "
	)
	for _, c := range []struct {
		alerts, warning string
		refused         bool
	}{
		{alerts: pager + slack + "no_paging: [staging]"},
		{alerts: pager + "no_paging: []"},
		{alerts: pager + "no_paging: [staging], routes: {warning: [console]}"},
		{alerts: pager + "no_paging: [staging]", refused: true},
		{alerts: pager + "no_paging: [staging], console: {enabled: false}", refused: true},
		{alerts: pager + "no_paging: [staging], routes: {warning: []}", refused: true},
		{alerts: pager + slack + "no_paging: [staging], routes: {warning: [pagerduty]}", refused: true},
		{alerts: pager + slack + "no_paging: [stagign]", warning: `did you mean "staging"`},
		{alerts: "no_paging: [staging]", warning: "only the bundled routes"},
	} {
		_, warnings, err := loadText("etcd: {name: staging}\nalerts: {" + c.alerts + "}")
		if (err != nil) != c.refused || err != nil && !strings.Contains(err.Error(), "alerts.no_paging: leaves no channel") {
			t.Errorf("%s: %v, want refused: %t", c.alerts, err, c.refused)
		}
		if got := joined(warnings); (got == "") != (c.warning == "") || !strings.Contains(got, c.warning) {
			t.Errorf("%s: warns %q, want %q", c.alerts, got, c.warning)
		}
	}
}
