package filecheck_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/filecheck"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// defaultConfig returns our default configuration, with existing secret files.
func defaultConfig(t *testing.T) (text, dir string) {
	t.Helper()
	dir = t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "templates"), os.DirFS(repo+"rules/templates")); err != nil {
		t.Fatal(err)
	}
	secrets := filepath.Join(dir, "secrets")
	if err := os.Mkdir(secrets, 0o700); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"smtp_password", "slack_url", "pagerduty_key", "webhook_token", "watchdog_url"} {
		writeFile(t, filepath.Join(secrets, name), "https://x\n")
	}
	writeFile(t, filepath.Join(secrets, "empty"), "\n")
	return strings.ReplaceAll(read(t, repo+"rules/alertmanager.yml"), "/etc/alertmanager/secrets", secrets), dir
}

// mistakes are changes to the default configuration, with the expected error.
// late marks mistakes that amtool misses, and that Alertmanager would only
// notice with the first alert.
var mistakes = map[string]struct {
	old, new string
	want     string
	late     bool
}{
	"a missing secret":                     {"secrets/smtp_password", "secrets/smtp_passwort", "global.smtp_auth_password_file: ", true},
	"a relative path":                      {"secrets/pagerduty_key", "RELATIVE", "use an absolute path", true},
	"an empty secret":                      {"secrets/slack_url", "secrets/empty", "slack_api_url_file: ", true},
	"a secret that is a directory":         {"secrets/watchdog_url", "templates", "not a regular file", true},
	"a missing token":                      {"secrets/webhook_token", "secrets/webhook_tokens", "credentials_file: ", true},
	"an undefined template":                {`template "etcd.slack.title"`, `template "etcd.slack.titel"`, `slack_configs[0].title: the template fails with an alert: `, true},
	"a template that fails":                {`{{ template "etcd.since" . }}`, `{{ (index .Alerts 9).StartsAt }}`, "out of range", true},
	"a template that fails without labels": {`text: '{{ template "etcd.slack.text" . }}'`, `text: '{{ slice .CommonLabels.cluster 0 3 }}'`, "with several alerts: ", true},
	"a template that fails in HTML":        {`{{ template "etcd.email.html" . }}`, `{{ .Receiver | urlquery | toUpper }}`, "html: the template fails with an alert: ", true},
	"missing templates":                    {"templates/*.tmpl", "tmpl/*.tmpl", "file not found", true},
	"a data retention that is too short":   {"repeat_interval: 24h", "repeat_interval: 168h", "longer than Alertmanager's --data.retention", true},

	"an unknown receiver":       {"- {receiver: pagerduty, continue: true}", "- {receiver: pager, continue: true}", `there is no receiver "pager"`, false},
	"a duplicate receiver":      {"- name: watchdog", "- name: nobody", "duplicate receiver", false},
	"an unknown key":            {"group_wait: 30s", "group_wiat: 30s", "route.group_wiat: unknown key", false},
	"an unknown key of a route": {"      group_wait: 10s", "      group_wiat: 10s", "route.routes[2].group_wiat: unknown key", false},
	"an unknown nested key":     {"credentials_file:", "credential_file:", "http_config.authorization.credential_file: unknown key", false},
	"an unknown key of Slack":   {"short_fields: true", "short_field: true", "slack_configs[0].short_field: unknown key", false},
	"an invalid duration":       {"group_interval: 5m", "group_interval: 5 minutes", "is not a duration", false},
	"a zero duration":           {"group_interval: 5m", "group_interval: 0s", "must not be 0", false},
	"an invalid matcher":        {`severity = "critical"`, `severity == "critical"`, "route.routes[2].matchers[0]: ", false},
	"an invalid regular expression": {
		`severity =~ "warning|info"`, `severity =~ "warning|(info"`, "target_matchers[3]: ", false,
	},
	"a duplicate key": {"group_wait: 30s", "group_wait: 30s\n  group_wait: 10s", "duplicate key", false},
	"invalid YAML":    {"global:", "global: {", "invalid YAML", false},

	"a Basic authorization": {old: "authorization:", new: "authorization:\n            type: basic", want: "use basic_auth"},
	"two logins":            {old: "authorization:", new: "basic_auth: {username: a}\n          authorization:", want: "cannot be combined"},
	"a reserved header":     {old: "authorization:", new: "http_headers: {user-agent: {values: [a]}}\n          authorization:", want: "user-agent: "},
	"no mail port":          {old: "smtp.example.com:587", new: "smtp.example.com", want: "smtp_smarthost: "},
	"two mail ports":        {old: "smtp.example.com:587", new: "'[smtp.example.com:587]:587'", want: "smtp_smarthost: ", late: true},
	"a URL as a file":       {old: "- url_file: ", new: "- url_file: https://example.com", want: "url_file: is a URL", late: true},
}

// We find the mistakes that amtool misses, and also reject those that it finds.
func TestCheckAlertmanager(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	amtool := buildtest.Tool(t, "amtool")
	text, dir := defaultConfig(t)
	check := func(t *testing.T, text string) (file string, err error) {
		t.Helper()
		file = filepath.Join(t.TempDir(), "alertmanager.yml")
		writeFile(t, file, text)
		if err := os.CopyFS(filepath.Join(filepath.Dir(file), "templates"), os.DirFS(repo+"rules/templates")); err != nil {
			t.Fatal(err)
		}
		return file, checkAlertmanager(file)
	}
	if _, err := check(t, text); err != nil {
		t.Fatalf("the default configuration: %v", err)
	}
	for name, m := range mistakes {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if !strings.Contains(text, m.old) {
				t.Fatalf("there is no %q", m.old)
			}
			changed := strings.Replace(text, m.old, m.new, 1)
			changed = strings.ReplaceAll(changed, dir+"/RELATIVE", "secrets/pagerduty_key")
			file, err := check(t, changed)
			if err == nil || !strings.Contains(err.Error(), m.want) || !strings.HasPrefix(err.Error(), file) {
				t.Errorf("%v\nwant %q", err, m.want)
			}
			out, failed := suite.Command(t, amtool, "check-config", file).CombinedOutput()
			if m.late && failed != nil || !m.late && failed == nil {
				t.Errorf("amtool: should fail: %v, got %v\n%s", !m.late, failed, out)
			}
		})
	}
	for file, want := range map[string]string{
		filepath.Join(dir, "none.yml"): "no such file", filepath.Join(dir, "secrets", "empty"): "must be a mapping",
	} {
		if err := checkAlertmanager(file); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", file, err, want)
		}
	}
}

// The check accepts what Alertmanager accepts: free-form values, and a template pattern that matches no file,
// as in the default configuration of kube-prometheus-stack.
func TestCheckAlertmanagerAcceptsUnusualValidConfig(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "alertmanager.yml")
	writeFile(t, file, `templates: [/etc/alertmanager/none/*.tmpl]
route: {receiver: tickets}
receivers:
  - name: tickets
    webhook_configs: [{url: 'http://127.0.0.1/', payload: {text: '{{ .CommonAnnotations.summary }}', blocks: [{type: section}]}}]
    jira_configs: [{api_url: 'http://127.0.0.1/', project: OPS, issue_type: Bug, fields: {customfield_1: {value: etcd}}}]
`)
	if out, err := suite.Command(t, buildtest.Tool(t, "amtool"), "check-config", file).CombinedOutput(); err != nil {
		t.Fatalf("amtool: %v\n%s", err, out)
	}
	if err := checkAlertmanager(file); err != nil {
		t.Error(err)
	}
}

// The list of known keys matches the pinned version of Alertmanager.
func TestSupportedKeysMatchPinnedAlertmanager(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	cmd := suite.Command(t, "bash", "../../compile.sh", "run", "./keys")
	cmd.Dir = repo + "tools/pinned/alertmanager"
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go run ./keys: %v\n%s", err, errs.String())
	}

	golden.Check(t, "alertmanager.keys", out)
}

// Slack app webhooks ignore the channel setting, whereas other URLs honour it.
func TestSlackWarnings(t *testing.T) {
	for text, want := range map[string]string{
		"global: {slack_api_url_file: /url}\nreceivers: [{name: a, slack_configs: [{channel: '#etcd'}]}]\n":                          ":2:49: receivers[0].slack_configs[0].channel: Slack ignores",
		"receivers: [{name: a, slack_configs: [{api_url: 'https://hooks.slack.com/services/T/B/x', channel: '#etcd'}]}]\n":           "Slack ignores",
		"receivers: [{name: a, slack_configs: [{api_url: 'https://hooks.slack.com/services/T/B/x'}]}]\n":                             "",
		"receivers: [{name: a, slack_configs: [{api_url: 'https://mattermost.example.com/hooks/x', channel: '#etcd'}]}]\n":           "",
		"global: {slack_api_url: 'https://slack.com/api/chat.postMessage'}\nreceivers: [{name: a, slack_configs: [{channel: c}]}]\n": "",
		"global: {slack_app_token: a}\nreceivers: [{name: a, slack_configs: [{channel: c}]}]\n":                                      "",
		"receivers: [{name: a, slack_configs: [{channel: c, app_token_file: /token}]}]\n":                                            "",
	} {
		file := filepath.Join(t.TempDir(), "alertmanager.yml")
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		warnings, _ := filecheck.Alertmanager(file) // The files are fragments, so they have errors too.
		if got := warnings.Error(); want == "" && got != "" || !strings.Contains(got, want) {
			t.Errorf("%s: %s, want %q", text, got, want)
		}
	}
}

func TestMailWarnings(t *testing.T) {
	for _, c := range []struct{ global, email, want string }{
		{global: "smtp_smarthost: 'mail:587'", email: "auth_username: a", want: "<nil>"},
		{global: "smtp_smarthost: 'mail:465'", want: "port 465"},
		{global: "smtp_smarthost: 'mail:465'", email: "auth_username: a, require_tls: false", want: "<nil>"},
		{global: "smtp_require_tls: false", email: "auth_username: a, smarthost: 'mail:25'", want: "PLAIN"},
		{global: "smtp_require_tls: false", email: "auth_username: a, smarthost: 'localhost:25'", want: "<nil>"},
	} {
		file := filepath.Join(t.TempDir(), "alertmanager.yml")
		writeFile(t, file, fmt.Sprintf("global: {%s}\nroute: {receiver: a}\nreceivers: [{name: a, email_configs: [{%s}]}]", c.global, c.email))
		warnings, err := filecheck.Alertmanager(file)
		if got := cmp.Or(warnings.Error(), "<nil>"); err != nil || !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s, %v", c, got, err)
		}
	}
}

// Configurations that already exist use much that the bundled one does not.
func TestCheckAlertmanagerAgreesWithAmtoolOnRoutesAndLogins(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	amtool := buildtest.Tool(t, "amtool")
	const form = `route: {receiver: a, %s}
receivers: [{name: a, pagerduty_configs: [{routing_key: k, %s}]}]
time_intervals: [{name: day, time_intervals: [{times: [{start_time: '09:00', end_time: '17:00'}]}]}]
mute_time_intervals: [{name: night, time_intervals: [{times: [{start_time: '00:00', end_time: '06:00'}]}]}]
`
	for _, c := range []struct{ route, channel, want string }{
		{route: "routes: [{active_time_intervals: [day], mute_time_intervals: [night]}]"},
		{route: "continue: false, match: {}, routes: [{receiver: ''}]"},
		{route: "routes: [{match: {log_file: syslog, smarthost: a, repeat_interval: daily}}]"},
		{channel: "details: {log_file: '{{ .CommonLabels.file }}', more: {core_file: a}}"},
		{channel: "http_config: {basic_auth: {username: a, password: 'x{{secret'}}"},

		{route: "routes: [{mute_time_intervals: [noon]}]", want: `there is no time interval "noon"`},
		{route: "routes: [{routes: [{active_time_intervals: [noon]}]}]", want: `there is no time interval "noon"`},
		{route: "match: {a: b}", want: "route.match: not allowed"},
		{route: "match_re: {a: b}", want: "route.match_re: not allowed"},
		{route: "mute_time_intervals: [night]", want: "route.mute_time_intervals: not allowed"},
		{route: "continue: true", want: "route.continue: not allowed"},
	} {
		check := func(file string) error {
			if out, err := suite.Command(t, amtool, "check-config", file).CombinedOutput(); (err == nil) != (c.want == "") {
				t.Errorf("%+v: amtool: %v\n%s", c, err, out)
			}
			return checkAlertmanager(file)
		}
		expect(t, check, fmt.Sprintf(form, c.route, c.channel), c.want)
	}
}

func TestMatcherInOldSyntaxGetsItsReplacement(t *testing.T) {
	const form = "route: {receiver: a, routes: [{matchers: ['%s']}]}\nreceivers: [{name: a}]"
	for old, replacement := range map[string]string{
		`team = data platform`: `{team="data platform"}`,
		`instance =~ "10\..*"`: `{instance=~"10\\..*"}`,
	} {
		expect(t, checkAlertmanager, fmt.Sprintf(form, old), "write "+replacement)
		expect(t, checkAlertmanager, fmt.Sprintf(form, replacement), "")
	}
}

// checkAlertmanager returns the errors in a file, without the warnings.
func checkAlertmanager(file string) error {
	_, err := filecheck.Alertmanager(file)
	return err
}
