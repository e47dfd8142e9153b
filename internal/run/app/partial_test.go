package app

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestIncompleteHistoryIsMarkedPartial tests that history from a Prometheus that lacks a part of its storage is
// marked everywhere, even if there is none.
func TestIncompleteHistoryIsMarkedPartial(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	thanos := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, `{"status":"success","data":{"resultType":"matrix","result":[]},"warnings":["store db.internal: Unavailable"]}`)
	}))
	defer thanos.Close()
	a := newApp(t, func(o *Options) {
		o.Clusters = append(o.Clusters, clusterAt("prod", []string{"http://127.0.0.1:1"}))
		o.Storage = config.Storage{Prometheus: &config.Prometheus{URL: thanos.URL}}
	})
	server := httptest.NewServer(a.server)
	t.Cleanup(server.Close) // after the browser, which keeps a stream open
	for path, want := range map[string]string{
		"/api/v1/metrics/history":                        `"partial":true`,
		"/api/v1/metrics/history?duration=2400h&step=1m": `"partial":true`,
		"/clusters/prod/history?last=30d":                `"partial":true`,
		"/api/v1/metrics/history?source=memory":          `"partial":false`,
		"/api/v1/metrics/history?format=csv":             "time,cluster",
	} {
		resp, err := http.Get(server.URL + path)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(resp.Body)
		_ = resp.Body.Close()
		if err != nil || !strings.Contains(string(body), want) || strings.Contains(string(body), "internal") {
			t.Errorf("%s: %v %s", path, err, body)
		}
		if csv := strings.HasSuffix(path, "csv"); csv != (resp.Header.Get("Etcd-Monitor-Partial") == "true") {
			t.Errorf("%s: header %v", path, resp.Header)
		}
	}
	b := openBrowser(t)
	b.open(server.URL + "/clusters/prod?last=30d")
	b.await("#charts", "Some history is missing")
}
