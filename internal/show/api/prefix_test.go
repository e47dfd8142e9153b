package api

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestUnprefixedPathsPointToPrefixedPath asks for every route without the prefix. The response names the new path, and is
// an error, because curl --fail takes a redirection for success.
func TestUnprefixedPathsPointToPrefixedPath(t *testing.T) {
	o := options(t, &stub{})
	o.Prefix, o.Dashboards = "/etcd", true
	a := newAPI(o)
	h := a.handler()

	for _, r := range a.routes() {
		method, path, _ := strings.Cut(strings.NewReplacer("{$}", "", "{", "", "}", "").Replace(r.pattern), " ")
		want := http.StatusNotFound
		if path == "/" {
			want = http.StatusFound
		}

		got := ask(h, method, path, here, "")
		if got.Code != want || !strings.Contains(got.Body.String(), "/etcd"+path) {
			t.Errorf("%s %s: %d %s", method, path, got.Code, got.Body)
		}
		if isJSON := got.Header().Get("Content-Type") == "application/json"; isJSON != isAPIPath(path) {
			t.Errorf("%s %s is answered with %s", method, path, got.Header().Get("Content-Type"))
		}
	}

	// A proxy that removes the prefix would be redirected forever.
	r, got := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", nil), httptest.NewRecorder()
	r.Header.Set("X-Forwarded-For", "127.0.0.2")
	h.ServeHTTP(got, r)
	if got.Code != http.StatusNotFound || !strings.Contains(got.Body.String(), "proxy") {
		t.Errorf("through a proxy: %d %s", got.Code, got.Body)
	}
}
