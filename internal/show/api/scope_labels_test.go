package api

import (
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
)

// The caller may see the etcd cluster lab, at a site that is called lab too.
func TestAlertVisibilityRespectsSiteLabels(t *testing.T) {
	t.Parallel()
	var alerts, sent, silences []map[string]any
	for name, labels := range map[string]map[string]string{
		"case-ours":          {"etcd": "lab", "cluster": "lab"},
		"case-without-site":  {"etcd": "lab"},
		"case-other-cluster": {"etcd": "hidden", "cluster": "lab"},
		"case-other-site":    {"etcd": "lab", "cluster": "rome"},
		"case-only-site":     {"cluster": "lab"},
	} {
		labels["alertname"] = name
		var matchers []alert.Matcher
		for label, value := range labels {
			matchers = append(matchers, alert.Matcher{Name: label, Value: value})
		}
		active := map[string]string{"state": "active"}
		alerts = append(alerts, map[string]any{"labels": labels, "status": active})
		sent = append(sent, map[string]any{"labels": labels, "status": "firing"})
		silences = append(silences, map[string]any{"matchers": matchers, "status": active})
	}
	am := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_ = json.NewEncoder(w).Encode(map[string]any{"/api/v2/alerts": alerts, "/api/v2/silences": silences}[r.URL.Path])
	}))
	defer am.Close()

	naming := &config.Naming{
		Site:     promql.Site{ClusterLabel: "etcd", Keep: []string{"cluster"}},
		LabelsOf: func(string) map[string]string { return map[string]string{"cluster": "lab"} },
	}
	h, _ := closed(t, func(o *Options) {
		o.Alertmanager = alert.NewAlertmanager([]string{am.URL}, naming, slog.New(slog.DiscardHandler))
		o.Alerts = alert.New(alert.Options{Logger: o.Logger, Naming: naming, Authorize: AuthorizeWebhook, Counts: o.Exporter.Notifications()})
	})
	body, err := json.Marshal(map[string]any{"alerts": sent})
	if err != nil {
		t.Fatal(err)
	}
	if w := askBy(h, "operator", http.MethodPost, WebhookPath, there, string(body)); w.Code != http.StatusAccepted {
		t.Fatalf("webhook: %d %s", w.Code, w.Body)
	}

	names := regexp.MustCompile(`case-[a-z-]+`)
	shown := func(caller, path string) []string {
		text := askBy(h, caller, http.MethodGet, apiRoot+path, there, "").Body.String()
		return slices.Compact(slices.Sorted(slices.Values(names.FindAllString(text, -1))))
	}
	for _, path := range []string{"/alerts", "/alerts/history", "/silences"} {
		if got := shown("lab-viewer", path); !slices.Equal(got, []string{"case-ours", "case-without-site"}) {
			t.Errorf("%s shows the viewer of one cluster %v", path, got)
		}
		if got := shown("viewer", path); len(got) != len(alerts) {
			t.Errorf("%s shows the viewer of all clusters only %v", path, got)
		}
	}
}
