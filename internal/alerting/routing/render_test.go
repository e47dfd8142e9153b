package routing_test

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// rulesDir has the files that package rules embeds.
const rulesDir = "../../../rules/"

var bundled = os.DirFS(rulesDir)

func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(name)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func decode(t *testing.T, text []byte) map[string]any {
	t.Helper()
	var v map[string]any
	if err := yaml.Unmarshal(text, &v); err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	return v
}

// everything is a configuration with all channels and the values of the default
// file.
func everything() config.Alerts {
	return config.Alerts{
		DedupWindow: 5 * time.Minute, DedupIsDefault: true, WatchdogFile: "/etc/alertmanager/secrets/watchdog_url",
		Email: config.Email{
			Enabled: true, Server: "smtp.example.com", Port: 587, From: "etcd-monitor@example.com", To: []string{"ops@example.com"},
			Username: "etcd-monitor@example.com", PasswordFile: "/etc/alertmanager/secrets/smtp_password", RequireTLS: true,
		},
		Slack:     config.Slack{Enabled: true, URLFile: "/etc/alertmanager/secrets/slack_url", Channel: "#etcd-alerts", Username: "etcd-monitor"},
		PagerDuty: config.PagerDuty{Enabled: true, KeyFile: "/etc/alertmanager/secrets/pagerduty_key"},
		Console:   config.Console{Enabled: true, TokenFile: "/etc/alertmanager/secrets/webhook_token"},
		Routes: map[string][]string{
			"critical": {"console", "email", "slack", "pagerduty"}, "warning": {"slack", "email", "console"}, "info": {"email", "console"},
		},
	}
}

// A configuration with the values of the default file results in that file.
func TestRenderWithDefaultsMatchesBundledFile(t *testing.T) {
	got, err := routing.Render(bundled, everything(), routing.Options{ConsoleURL: "http://etcd-monitor.example.com:8080"})
	if err != nil {
		t.Fatal(err)
	}
	shipped := strings.NewReplacer("receiver: webhook}", "receiver: console}", "name: webhook", "name: console").Replace(read(t, rulesDir+"alertmanager.yml"))
	if a, b := decode(t, got.Config), decode(t, []byte(shipped)); !reflect.DeepEqual(a, b) {
		t.Errorf("differs from the default file:\n%s", got.Config)
	}
	if strings.Contains(string(got.Config), "Before you use") || !strings.Contains(string(got.Config), "etcd-monitor render alertmanager") || !strings.Contains(string(got.Config), "# The dead man's switch") {
		t.Errorf("comments:\n%.1500s", got.Config)
	}
	if len(got.Secrets) > 0 {
		t.Errorf("%d secrets to write", len(got.Secrets))
	}
}

func TestGroupIntervalFollowsDedupWindow(t *testing.T) {
	for name, c := range map[string]struct{ config, critical, warning string }{
		"unset":              {config: "{}", critical: "1m", warning: "5m"},
		"the example":        {config: read(t, "../../../config.example.yaml"), critical: "1m", warning: "5m"},
		"set to the default": {config: "alerts: {dedup_window: 5m}", critical: "5m", warning: "5m"},
		"shorter":            {config: "alerts: {dedup_window: 20s}", critical: "20s", warning: "20s"},
	} {
		t.Run(name, func(t *testing.T) {
			got := groupIntervals(t, c.config)
			if got[`[severity = "critical"]`] != c.critical || got[`[severity = "warning"]`] != c.warning {
				t.Errorf("%v, want %s for pages and %s for warnings", got, c.critical, c.warning)
			}
		})
	}
}

func TestShortRepeatIntervalAppliesToInfo(t *testing.T) {
	for repeat, want := range map[string]string{"10m": "10m", "4h": "30m", "1m": "5m"} {
		if got := groupIntervals(t, "alerts: {repeat_interval: "+repeat+"}")[`[severity = "info"]`]; got != want {
			t.Errorf("with %s, the group_interval is %s, want %s", repeat, got, want)
		}
	}
}

// groupIntervals renders a configuration, and returns the intervals of the routes below the top, by their matchers.
func groupIntervals(t *testing.T, text string) map[string]any {
	t.Helper()
	path := filepath.Join(t.TempDir(), "etcd-monitor.yml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	file, _, err := config.Load(path, config.Overrides{})
	if err != nil {
		t.Fatal(err)
	}

	delivery, err := routing.Render(bundled, file.Alerts(), routing.Options{})
	if err != nil {
		t.Fatal(err)
	}

	top := decode(t, delivery.Config)["route"].(map[string]any)
	intervals := map[string]any{}
	for _, child := range top["routes"].([]any) {
		route := child.(map[string]any)
		intervals[fmt.Sprint(route["matchers"])] = cmp.Or(route["group_interval"], top["group_interval"])
	}
	return intervals
}

// renderings are configurations, with the receivers of each severity.
var renderings = map[string]struct {
	change func(*config.Alerts)
	routes map[string]string // severity: receivers
}{
	"everything":     {func(*config.Alerts) {}, map[string]string{"critical": "pagerduty,slack,email,console", "warning": "slack,email,console", "info": "email,console", "odd": "slack", "watchdog": "watchdog"}},
	"only Slack":     {only("slack"), map[string]string{"critical": "slack", "warning": "slack", "info": "slack", "odd": "slack", "watchdog": "nobody"}},
	"only console":   {only("console"), map[string]string{"critical": "console", "warning": "console", "info": "console", "odd": "console", "watchdog": "nobody"}},
	"only PagerDuty": {only("pagerduty"), map[string]string{"critical": "pagerduty", "warning": "pagerduty", "odd": "pagerduty", "watchdog": "nobody"}},
	"nothing":        {only(""), map[string]string{"critical": "nobody", "odd": "nobody", "watchdog": "nobody"}},
	"webhook and console": {func(a *config.Alerts) {
		a.Webhook = config.Webhook{Enabled: true, URL: "https://hook.example.com/x", Headers: map[string]config.Secret{"Authorization": "Bearer tttt", "X-Team": "tttt"}}
		a.Routes["critical"], a.Routes["warning"], a.WatchdogFile = []string{"console", "webhook"}, []string{"webhook", "webhook"}, ""
	}, map[string]string{"critical": "webhook,console", "warning": "webhook", "info": "email,console", "odd": "slack", "watchdog": "webhook"}},
	"mail without a login": {func(a *config.Alerts) {
		only("email")(a)
		a.Email.Username, a.Email.PasswordFile, a.Email.RequireTLS, a.Email.To = "", "", false, []string{"a@b.c", "d@e.f"}
		a.RepeatInterval, a.DedupWindow = 3*time.Hour, 45*time.Minute
	}, map[string]string{"critical": "email", "warning": "email", "info": "email", "odd": "email", "watchdog": "nobody"}},
	"secrets in the configuration": {func(a *config.Alerts) {
		a.Email.Password, a.Email.PasswordFile = "ssss", ""
		a.Slack.URL, a.Slack.URLFile = "https://hooks.slack.com/ssss", ""
		a.PagerDuty.Key, a.PagerDuty.KeyFile = "ssss", ""
	}, map[string]string{"critical": "pagerduty,slack,email,console"}},
}

// only disables all channels except one.
func only(channel string) func(*config.Alerts) {
	return func(a *config.Alerts) {
		a.Email.Enabled, a.Slack.Enabled = channel == "email", channel == "slack"
		a.PagerDuty.Enabled, a.Console.Enabled = channel == "pagerduty", channel == "console"
		a.WatchdogFile = ""
		a.Routes = map[string][]string{}
		if channel != "" && channel != "pagerduty" {
			a.Routes["warning"] = []string{channel}
		}
		if channel != "" {
			a.Routes["critical"] = []string{channel}
		}
	}
}

// Alertmanager accepts the rendered configuration. It sends alerts only to
// enabled channels, and contains no secrets.
func TestRenderedConfigRoutesToEnabledChannels(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	amtool := buildtest.Tool(t, "amtool")
	for name, c := range renderings {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			a := everything()
			c.change(&a)
			dir := t.TempDir()
			got, err := routing.Render(bundled, a, routing.Options{ConsoleURL: "https://monitor.example.com/etcd/", SecretsDir: "/secrets"})
			if err != nil {
				t.Fatal(err)
			}
			for _, secret := range []string{"ssss", "tttt", "hook.example.com"} {
				if strings.Contains(string(got.Config), secret) {
					t.Errorf("it contains a secret:\n%s", got.Config)
				}
			}
			for file, secret := range got.Secrets {
				if !strings.HasPrefix(file, "/secrets/") || !strings.Contains(string(got.Config), file) || secret.Reveal() == "" {
					t.Errorf("%s is written, but the configuration does not refer to it", file)
				}
			}
			file := filepath.Join(dir, "alertmanager.yml")
			if err := os.WriteFile(file, got.Config, 0o600); err != nil {
				t.Fatal(err)
			}
			if err := os.CopyFS(filepath.Join(dir, "templates"), os.DirFS(rulesDir+"templates")); err != nil {
				t.Fatal(err)
			}
			if out, err := suite.Command(t, amtool, "check-config", "--enable-feature=utf8-strict-mode", file).CombinedOutput(); err != nil {
				t.Fatalf("amtool: %v\n%s\n%s", err, out, got.Config)
			}
			for severity, want := range c.routes {
				labels := []string{"severity=" + severity, "alertname=EtcdX", "cluster=c"}
				if severity == "watchdog" {
					labels = []string{"severity=none", "alertname=EtcdMonitorWatchdog"}
				}
				args := append([]string{"config", "routes", "test", "--config.file=" + file, "--verify.receivers=" + want}, labels...)
				if out, err := suite.Command(t, amtool, args...).CombinedOutput(); err != nil {
					t.Errorf("%s: %s\n%s", severity, out, got.Config)
				}
			}
		})
	}
}

// A secret without a file is rejected, and the error names its key.
func TestRenderRejectsInlineSecretsWithoutDir(t *testing.T) {
	a := everything()
	renderings["secrets in the configuration"].change(&a)
	_, err := routing.Render(bundled, a, routing.Options{})
	want := "(alerts.email.password, alerts.slack.webhook_url, alerts.pagerduty.integration_key)"
	if err == nil || !strings.HasSuffix(err.Error(), want) || strings.Contains(fmt.Sprint(err), "ssss") {
		t.Errorf("%v, want it to end with %s", err, want)
	}
}
