package routing_test

import (
	"maps"
	"reflect"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// firstEntry returns the first Slack, PagerDuty or mail entry of a receiver in a file.
func firstEntry(t *testing.T, file []byte, receiver, integration string) map[string]any {
	t.Helper()
	for _, r := range decode(t, file)["receivers"].([]any) {
		if r := r.(map[string]any); r["name"] == receiver {
			return r[integration+"_configs"].([]any)[0].(map[string]any)
		}
	}
	t.Fatalf("there is no receiver %s in\n%s", receiver, file)
	return nil
}

const (
	teamSlack = "api_url_file: /team"
	teamPager = "routing_key_file: /team"
	teamMail  = "to: team@example.com, from: etcd@example.com, smarthost: 'mail:25'"
)

func TestCustomReceiversKeepWhatTheySet(t *testing.T) {
	site := promql.Site{ClusterLabel: "etcd"}
	const mail = "\n  email: {enabled: true, smtp_server: mail, from: a@example.com, to: [b@example.com]}"
	channels := renderRoutes(t, slackAndPager+mail, "routes: []", site).Config

	for _, c := range []struct {
		integration, given string
		ownBody            bool
	}{
		{integration: "slack", given: teamSlack},
		{integration: "slack", given: teamSlack + ", send_resolved: false, title: Ours, footer: '', actions: []"},
		{integration: "slack", given: teamSlack + ", text: Ours", ownBody: true},
		{integration: "slack", given: teamSlack + ", text: ''", ownBody: true},
		{integration: "slack", given: teamSlack + ", pretext: Ours"},
		{integration: "slack", given: teamSlack + ", message_text: Ours", ownBody: true},
		{integration: "pagerduty", given: teamPager},
		{integration: "pagerduty", given: teamPager + ", severity: info, links: []"},
		{integration: "pagerduty", given: teamPager + ", description: Ours", ownBody: true},
		{integration: "pagerduty", given: teamPager + ", details: {firing: Ours}", ownBody: true},
		{integration: "email", given: teamMail},
		{integration: "email", given: teamMail + ", headers: {sUBJECT: Ours}"},
		{integration: "email", given: teamMail + ", text: Ours", ownBody: true},
		{integration: "email", given: teamMail + ", html: Ours", ownBody: true},
	} {
		want := map[string]any{}
		if !c.ownBody {
			want = firstEntry(t, channels, c.integration, c.integration)
			for _, address := range []string{"channel", "username", "routing_key_file", "to"} {
				delete(want, address)
			}
		}
		maps.Copy(want, decode(t, []byte("{"+c.given+"}")))

		// The second name replaces a channel.
		for _, name := range []string{"team", c.integration} {
			routes := "routes: [{receiver: " + name + "}]\nreceivers: [{name: " + name + ", " + c.integration + "_configs: [{" + c.given + "}]}]"
			if got := firstEntry(t, renderRoutes(t, noConsole, routes, site).Config, name, c.integration); !reflect.DeepEqual(got, want) {
				t.Errorf("%s with %s is\n%v, want\n%v", name, c.given, got, want)
			}
		}
	}
}

// TestTelegramGetsPlainMessage: Alertmanager replaces a long message with markup, such as its default one, by an error.
func TestTelegramGetsPlainMessage(t *testing.T) {
	const ours = "etcd.chat.text"

	for given, want := range map[string]struct{ message, mode string }{
		"":                                  {message: ours},
		", parse_mode: HTML":                {message: ours},
		", message: Ours, parse_mode: HTML": {message: "Ours", mode: "HTML"},
	} {
		routes := "routes: [{receiver: team}]\nreceivers: [{name: team, telegram_configs: [{bot_token_file: /team, chat_id: 1" + given + "}]}]"
		got := firstEntry(t, renderRoutes(t, noConsole, routes, promql.Site{}).Config, "team", "telegram")
		if message, _ := got["message"].(string); !strings.Contains(message, want.message) || got["parse_mode"] != want.mode {
			t.Errorf("with %q, the entry is %v", given, got)
		}
	}
}

func TestMessageDoesNotLeakThroughAnchors(t *testing.T) {
	d := renderRoutes(t, noConsole, `
routes: [{receiver: plain}, {receiver: own}]
receivers:
  - {name: plain, email_configs: [&mail {`+teamMail+`, headers: {Reply-To: dba@example.com}}]}
  - {name: own, email_configs: [{<<: *mail, text: Ours}]}
`, promql.Site{})

	want := map[string]any{"Reply-To": "dba@example.com", "Subject": `{{ template "etcd.email.subject" . }}`}
	if got := firstEntry(t, d.Config, "plain", "email")["headers"]; !reflect.DeepEqual(got, want) {
		t.Errorf("the headers are %v, want %v", got, want)
	}

	want = decode(t, []byte("{"+teamMail+", headers: {Reply-To: dba@example.com}, text: Ours}"))
	if got := firstEntry(t, d.Config, "own", "email"); !reflect.DeepEqual(got, want) {
		t.Errorf("the receiver with a body is %v, want %v", got, want)
	}
}

func TestWatchdogReceiverGetsNoResolution(t *testing.T) {
	const routes = "receivers: [{name: webhook, email_configs: [{" + teamMail + "}]}]"
	for alerts, want := range map[string]any{noConsole: nil, "\n  watchdog_url_file: /watchdog": true} {
		d := renderRoutes(t, alerts, routes, promql.Site{})
		if got := firstEntry(t, d.Config, "webhook", "email")["send_resolved"]; got != want {
			t.Errorf("with %s, send_resolved is %v, want %v", alerts, got, want)
		}
	}
}

func TestAdditionsWithoutChannelLoadTheMessage(t *testing.T) {
	c, _, err := loadRoutes(t, noConsole, "routes: [{receiver: team}]\nreceivers: [{name: team, slack_configs: [{"+teamSlack+"}]}]")
	etcdtest.OK(t, err)
	d, err := routing.Render(bundled, c.Alerts(), routing.Options{})
	etcdtest.OK(t, err)
	additions, err := d.AdditionsWithoutChannel("/site/*.tmpl", false)
	etcdtest.OK(t, err)

	if firstEntry(t, additions, "etcd-team", "slack")["text"] == nil || !strings.Contains(string(additions), "templates: [/site/*.tmpl]") {
		t.Errorf("the message or its templates are missing:\n%s", additions)
	}
}

func TestOwnDetailIsNoBody(t *testing.T) {
	const routes = "routes: [{receiver: team}]\nreceivers: [{name: team, pagerduty_configs: [{" + teamPager + ", details: {owner: dba}}]}]"
	entry := firstEntry(t, renderRoutes(t, noConsole, routes, promql.Site{}).Config, "team", "pagerduty")
	if details, _ := entry["details"].(map[string]any); details["owner"] != "dba" || details["firing"] == nil || entry["links"] == nil {
		t.Errorf("the entry is %v", entry)
	}
}
