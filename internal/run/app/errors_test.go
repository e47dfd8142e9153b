package app

import (
	"cmp"
	"encoding/json"
	"io"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/crypto/bcrypt"

	"github.com/etcd-monitor/etcd-monitor/internal/show/api"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// An error of the API has the same form, whichever part of the server rejects the request.
func TestAPIErrorsUseUniformJSONFormat(t *testing.T) {
	t.Parallel()
	hash, err := bcrypt.GenerateFromPassword([]byte("secret"), bcrypt.MinCost)
	etcdtest.OK(t, err)
	users := "basic_auth_users: {ann: '" + string(hash) + "'}"

	for _, c := range []struct {
		code             string
		status           int
		web, webLater    string // the web configuration at the start, and at the time of the request
		host, path, body string // A request with a body is a POST.
	}{
		{code: "unauthenticated", status: 401, web: users},
		{code: "unavailable", status: 503, web: users, webLater: "{}"},
		{code: "internal", status: 500, web: users, webLater: "{"},
		{code: "rate_limited", status: 429, web: "rate_limit: {interval: 1h, burst: 0}"},
		{code: "unknown_host", status: 421, host: "monitor.example.com"},
		{code: "not_found", status: 404, path: "/api/v1/nothing"},
		{code: "method_not_allowed", status: 405, body: "{}"},
		{code: "invalid_request", status: 400, path: api.WebhookPath, body: "{"},
		{code: "body_too_large", status: 413, path: api.WebhookPath, body: strings.Repeat(" ", 5<<20+1)},
	} {
		for _, prefix := range []string{"", "/etcd"} {
			t.Run(c.code+prefix, func(t *testing.T) {
				simulated.Run(t, func(t *testing.T) {
					file, method := "", http.MethodGet
					if c.web != "" {
						file = filepath.Join(t.TempDir(), "web.yml")
						write(t, file, c.web)
					}
					s := start(t, []string{"http://127.0.0.1:1"}, func(o *Options) { o.Web.ConfigFile, o.Prefix = file, prefix })
					if c.webLater != "" {
						write(t, file, c.webLater)
					}
					if c.body != "" {
						method = http.MethodPost
					}

					url := s.url + cmp.Or(c.path, "/api/v1/version")
					r, err := http.NewRequestWithContext(t.Context(), method, url, strings.NewReader(c.body))
					etcdtest.OK(t, err)
					r.Host = c.host
					r.Header.Set("Content-Type", "application/json")
					resp, err := simulated.Client(t).Do(r)
					etcdtest.OK(t, err)
					defer resp.Body.Close()
					body, err := io.ReadAll(resp.Body)
					etcdtest.OK(t, err)

					var got map[string]any
					if json.Unmarshal(body, &got) != nil || resp.Header.Get("Content-Type") != "application/json" {
						t.Fatalf("%s is not JSON: %s", resp.Status, body)
					}
					id := resp.Header.Get("X-Request-ID")
					if resp.StatusCode != c.status || got["code"] != c.code || id == "" || got["request_id"] != id {
						t.Errorf("%s, with the ID %q: %s", resp.Status, id, body)
					}
					if c.status == 401 && !strings.HasPrefix(resp.Header.Get("WWW-Authenticate"), "Basic") {
						t.Errorf("a browser would not ask for the password: %v", resp.Header)
					}
				})
			})
		}
	}
}
