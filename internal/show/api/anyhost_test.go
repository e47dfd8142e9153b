package api

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestOnlyListedReadsAreExemptFromHostCheck tests which requests may have an unknown host name, below a prefix.
func TestOnlyListedReadsAreExemptFromHostCheck(t *testing.T) {
	t.Parallel()
	accepted := ExemptFromHostCheck("/etcd", "/metrics")
	for request, want := range map[string]bool{
		"GET /etcd/": true, "GET /etcd/metrics": true, "HEAD /etcd/-/healthy": true, "GET /etcd/sd": true, "GET /etcd/proxy?cluster=a&member=b": true,
		"GET /etcd/probe?target=a": true, "GET /etcd/-/ready": true, "GET /etcd/dashboards/fleet.json": true, "GET /etcd/static/page.css": true,
		"POST /etcd/-/reload": false, "POST /etcd" + WebhookPath: false, "GET /etcd/api/v1/clusters": false, "GET /etcd/clusters/a": false, "GET /etcd/health": false,
		"POST /etcd/metrics": false,
	} {
		method, path, _ := strings.Cut(request, " ")
		if got := accepted(httptest.NewRequest(method, path, http.NoBody)); got != want {
			t.Errorf("%s: %t, want %t", request, got, want)
		}
	}
}
