package api

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Responses of Alertmanager 0.34.
const (
	activeAlerts = `[{"annotations":{"summary":"The quorum is lost","runbook_url":"https://example.com/r"},"endsAt":"2026-01-01T01:00:00.000Z","fingerprint":"15a37193dce72bab",
		"receivers":[{"name":"team"}],"startsAt":"2026-01-01T00:00:00.000Z","status":{"inhibitedBy":[],"silencedBy":["s1"],"state":"suppressed"},"updatedAt":"2026-01-01T00:00:01.000Z",
		"generatorURL":"http://prometheus/graph","labels":{"alertname":"EtcdQuorumLost","cluster":"prod","severity":"critical","type":"cluster","origin":"exporter"}}]`
	allSilences = `[{"id":"s1","status":{"state":"active"},"updatedAt":"2026-01-01T00:00:00.000Z","comment":"upgrade","createdBy":"ann","endsAt":"2026-01-01T02:00:00.000Z",
		"startsAt":"2026-01-01T00:00:00.000Z","matchers":[{"isEqual":true,"isRegex":false,"name":"cluster","value":"prod"},{"isEqual":false,"isRegex":true,"name":"severity","value":"crit.*"}]},
		{"id":"s0","status":{"state":"expired"},"updatedAt":"2026-01-01T00:00:00.000Z","comment":"","createdBy":"bob","endsAt":"2026-01-01T00:00:00.000Z","startsAt":"2026-01-01T00:00:00.000Z","matchers":[]}]`
)

// TestAlertsAndSilencesComeFromAlertmanager tests alerts from an Alertmanager that responds, including
// whether they are silenced.
func TestAlertsAndSilencesComeFromAlertmanager(t *testing.T) {
	t.Parallel()
	am := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Path == "/am/api/v2/alerts" && strings.Contains(r.URL.Query().Get("filter"), "origin="):
			_, _ = io.WriteString(w, activeAlerts)
		case r.URL.Path == "/am/api/v2/silences":
			_, _ = io.WriteString(w, allSilences)
		default:
			http.NotFound(w, r)
		}
	}))
	defer am.Close()
	source := alert.NewAlertmanager([]string{"http://127.0.0.1:1", am.URL + "/am/"}, nil, slog.New(slog.DiscardHandler))
	defer source.Close()
	h := serve(t, &stub{views: []fleet.View{seen("prod"), seen("lab")}}, func(o *Options) { o.Alertmanager = source })
	for path, want := range map[string][]string{
		"alerts":                       {"count:1", "name:EtcdQuorumLost", "silenced_by:[s1]", "state:suppressed", "map[error: name:alertmanager ok:true]"},
		"alerts?state=active":          {"count:0"},
		"alerts?cluster=lab":           {"count:0"},
		"clusters/lab/alerts":          {"count:0"},
		"clusters/prod/alerts":         {"count:1"},
		"clusters":                     {"alerts:1", "alerts:0"},
		"silences":                     {"count:1", `cluster="prod"`, `severity!~"crit.*"`},
		"silences?state=expired":       {"count:1", "created_by:bob"},
		"alerts?severity=warning":      {"count:0"},
		"alerts?name=EtcdQuorumLost":   {"count:1"},
		"alerts/history?severity=info": {"count:0"},
	} {
		for _, w := range want {
			if got := fmt.Sprint(answerOf(t, h, "/api/v1/"+path)); !strings.Contains(got, w) {
				t.Errorf("%s lacks %s: %s", path, w, got)
			}
		}
	}
}

// TestAlertsFallBackToWebhook tests alerts from the webhook. Before the first
// notification, it is unknown whether there are any.
func TestAlertsFallBackToWebhook(t *testing.T) {
	t.Parallel()
	source := alert.NewAlertmanager([]string{"http://127.0.0.1:1"}, nil, slog.New(slog.DiscardHandler))
	defer source.Close()
	h := serve(t, &stub{views: []fleet.View{seen("prod")}}, func(o *Options) { o.Alertmanager = source })
	if got := fmt.Sprint(answerOf(t, h, "/api/v1/alerts")["sources"]); strings.Contains(got, "ok:true") || !strings.Contains(got, "has sent nothing since") {
		t.Errorf("sources: %s", got)
	}
	if got := fmt.Sprint(answerOf(t, h, "/api/v1/clusters/prod")["alerts"]); got != "<nil>" {
		t.Errorf("%s alerts fire", got)
	}
	const body = `{"version":"4","receiver":"webhook","alerts":[{"status":"firing","labels":{"alertname":"EtcdQuorumLost","cluster":"prod","severity":"critical"},"startsAt":"2026-01-01T00:00:00Z","endsAt":"0001-01-01T00:00:00Z"}]}`
	if w := ask(h, http.MethodPost, WebhookPath, here, body); w.Code != 202 {
		t.Fatalf("%d %s", w.Code, w.Body)
	}
	for _, path := range []string{"alerts", "alerts/history"} {
		if got := fmt.Sprint(answerOf(t, h, "/api/v1/"+path)); !strings.Contains(got, "count:1") || !strings.Contains(got, "source:webhook") {
			t.Errorf("%s: %s", path, got)
		}
	}
	if why := answerOf(t, h, "/api/v1/alerts/history?severity=info")["why_empty"]; why != "" {
		t.Errorf("only the filter has emptied the history, but: %v", why)
	}
	if got := fmt.Sprint(answerOf(t, h, "/api/v1/clusters")); !strings.Contains(got, "alerts:1") {
		t.Errorf("clusters: %s", got)
	}
}

func TestEmptyAlertHistorySaysWhatToSet(t *testing.T) {
	t.Parallel()
	token := filepath.Join(t.TempDir(), "token")
	etcdtest.OK(t, os.WriteFile(token, []byte("secret"), 0o600))
	withToken := fmt.Sprintf("alertmanager: {webhook_token_file: %q}\n", token)
	const withoutConsole = "alerts: {console: {enabled: false}}\n"

	for text, want := range map[string]string{
		"{}":                       "alertmanager.webhook_token_file",
		withoutConsole:             "alertmanager.webhook_token_file alerts.console.enabled",
		withoutConsole + withToken: "alerts.console.enabled",
		withToken:                  "",
	} {
		file := filepath.Join(t.TempDir(), "monitor.yml")
		etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o600))
		settings, _, err := config.Load(file, config.Overrides{})
		etcdtest.OK(t, err)
		h := serve(t, &stub{views: []fleet.View{seen("prod")}}, func(o *Options) {
			o.Configuration = func() *config.File { return settings }
		})

		why, _ := answerOf(t, h, "/api/v1/alerts/history")["why_empty"].(string)
		keys := regexp.MustCompile(`alert\w+(\.\w+)+`).FindAllString(why, -1)
		if !strings.Contains(why, WebhookPath) || strings.Join(keys, " ") != want {
			t.Errorf("with %s, the reason should name the webhook and the keys %q: %q", text, want, why)
		}
	}
}
