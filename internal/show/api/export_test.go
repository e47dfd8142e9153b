package api

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/collector"
)

// If the export is disabled, Prometheus gets the reason for its failing scrapes.
func TestDisabledExportExplainsScrapeFailure(t *testing.T) {
	exporter, err := collector.New(collector.Options{})
	if err != nil {
		t.Fatal(err)
	}
	a := newAPI(Options{Fleet: &stub{}, Exporter: exporter, NoExport: true})
	for _, r := range a.exportRoutes() {
		_, path, _ := strings.Cut(r.pattern, " ")
		w := httptest.NewRecorder()
		a.sendingErrors(r.handler).ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
		if w.Code != http.StatusNotFound || !strings.Contains(w.Body.String(), "features.prometheus_export") {
			t.Errorf("%s: %d %s", path, w.Code, w.Body)
		}
	}
}
