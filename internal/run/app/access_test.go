package app

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestReloadAppliesNewPermissions tests that a reload changes permissions at once, and that an
// invalid configuration does not change them.
func TestReloadAppliesNewPermissions(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		var mu sync.Mutex
		next, failure := config.Access{}, error(nil) // guarded by mu
		s := start(t, []string{"http://127.0.0.1:1"}, func(o *Options) {
			settings := o.Settings
			o.Load = func() (Configuration, error) {
				mu.Lock()
				defer mu.Unlock()
				settings.Access = next
				return Configuration{Settings: settings}, failure
			}
		})
		for _, step := range []struct {
			name           string
			access         config.Access
			failure        error
			reload, answer int
		}{
			{"only bound users may read", config.Access{Reading: config.Bound}, nil, 200, 401},
			{"an invalid file allows everybody to read", everybody, errors.New("monitor.yml:1:1: broken"), 500, 401},
			{"the configuration is empty", config.Access{}, nil, 200, 401},
			{"everybody may read again", everybody, nil, 200, 200},
			{"an invalid file restricts reading", config.Access{}, errors.New("monitor.yml:1:1: broken"), 500, 200},
		} {
			mu.Lock()
			next, failure = step.access, step.failure
			mu.Unlock()
			if code, body := s.reload(); code != step.reload {
				t.Errorf("%s: the reload returns %d %s", step.name, code, body)
			}
			for _, path := range []string{"/api/v1/version", "/sd"} {
				code, body, _ := s.get(path)
				if path == "/sd" && code == 503 {
					code = 200 // reading is allowed, but there is no data yet
				}
				if code != step.answer {
					t.Errorf("%s: %s returns %d %s", step.name, path, code, body)
				}
			}
		}
	})
}

// TestDocumentedWebConfigRequiresPassword serves with the web configuration that docs/security.md shows:
// everything needs the password, except what liveness probes request.
func TestDocumentedWebConfigRequiresPassword(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		text, err := os.ReadFile("../../../docs/security.md")
		if err != nil {
			t.Fatal(err)
		}
		_, after, _ := strings.Cut(string(text), "```yaml\nbasic_auth_users:")
		users, _, ok := strings.Cut(after, "```")
		if !ok {
			t.Fatal("docs/security.md has no basic_auth_users")
		}
		file := filepath.Join(t.TempDir(), "web.yml")
		write(t, file, "basic_auth_users:"+users)
		s := start(t, []string{"http://127.0.0.1:1"}, func(o *Options) { o.Web.ConfigFile, o.Prefix = file, "/etcd" })
		for path, without := range map[string]int{"/-/healthy": 200, "/health": 200, "/-/ready": 0, "/metrics": 401, "/": 401, "/api/v1/version": 401} {
			for _, password := range []string{"", "secret", "wrong"} {
				r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+path, http.NoBody)
				if err != nil {
					t.Fatal(err)
				}
				if password != "" {
					r.SetBasicAuth("ann", password)
				}
				resp, err := simulated.Client(t).Do(r)
				if err != nil {
					t.Fatal(err)
				}
				_ = resp.Body.Close()
				want := without
				if password == "secret" && without == 401 {
					want = 200
				}
				if got := resp.StatusCode; want != 0 && got != want || want == 0 && got == 401 {
					t.Errorf("%s with password %q returns %d, want %d", path, password, got, want)
				}
			}
		}
	})
}
