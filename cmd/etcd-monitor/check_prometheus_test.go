package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

// usedByCheckPrometheus is for TestEveryFlagHasAnEffectOrAWarning.
func usedByCheckPrometheus(t *testing.T, flags []string) any {
	t.Helper()
	c := parsed(t, newCheckPrometheus, append(flags, arguments["check prometheus"])...)
	if err := c.load(t.Context(), io.Discard); err != nil {
		return err.Error()
	}
	return []any{c.options, c.format, c.timeout}
}

// TestCheckPrometheus asks a server that, like Mimir without its ruler, only answers queries.
func TestCheckPrometheus(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		const vector = `{"status":"success","data":{"resultType":"vector","result":[%s]}}`
		switch _, password, _ := r.BasicAuth(); {
		case r.URL.Path == "/api/v2/status" && r.Header.Get("Authorization") == "Bearer s3cret":
			fmt.Fprint(w, `{"config":{"original":"{route: {receiver: a}, inhibit_rules: [{target_matchers: [severity=critical]}]}"}}`)
		case password != "s3cret" || r.Header.Get("X-Scope-OrgID") != "a":
			w.WriteHeader(http.StatusUnauthorized)
		case strings.HasPrefix(r.URL.Path, "/slow"):
			<-r.Context().Done()
		case r.URL.Path != "/api/v1/query":
			http.NotFound(w, r)
		case r.FormValue("time") == "":
			fmt.Fprintf(w, vector, `{"value":[1,"1"]}`)
		default:
			fmt.Fprintf(w, vector, "")
		}
	}))
	defer server.Close()
	secret := filepath.Join(t.TempDir(), "secret")
	write(t, secret, "s3cret\n")
	two := filepath.Join(t.TempDir(), "two.yml")
	write(t, two, "clusters: [{name: east, endpoints: [127.0.0.1:1]}, {name: west, endpoints: [127.0.0.1:2]}]")

	words := strings.NewReplacer("TWO", "--config.file="+two+" --cluster=west", "URL", server.URL, "FILE", secret,
		"LOGIN", "--prometheus.username=u --prometheus.tenant=a --prometheus.password-file="+secret,
		"ALLOW", strings.Join([]string{"", "targets", "rules", "alert-labels", "alertmanagers", "routes"}, " --allow-unchecked="))
	for line, want := range map[string]struct {
		code int
		says string
	}{
		"URL":                              {code: 1, says: "check the credentials"},
		"URL/graph LOGIN":                  {code: 1, says: "base URL without /api/v1"},
		"URL/slow LOGIN --timeout=1s":      {code: 1, says: "--timeout of 1s"},
		"URL?token=s3cret":                 {code: 2, says: "is not a URL"},
		"URL --prometheus.cert-file=FILE":  {code: 2, says: "key file must be specified"},
		"URL --cluster=east":               {code: 2, says: `has no cluster "east"`},
		"URL LOGIN ALLOW TWO":              {code: 4, says: `cluster="west"`},
		"URL LOGIN --format=json":          {code: 5, says: `"health": "unknown"`},
		"URL LOGIN --alertmanager.url=URL": {code: 5, says: "/api/v2/status: HTTP status 401"},
		"URL LOGIN ALLOW":                  {code: 0, says: "rules: /api/v1/rules: the server does not have"},

		"URL LOGIN ALLOW --alertmanager.url=URL --alertmanager.token-file=FILE": {code: 4, says: "can mute critical alerts"},
	} {
		code, stdout, stderr := commandLine(t.Context(), "check prometheus "+words.Replace(line))
		if code != want.code || !strings.Contains(stdout+stderr, want.says) || strings.Contains(stdout+stderr, "s3cret") {
			t.Errorf("%s: exit %d, want %+v\n%s%s", line, code, want, stdout, stderr)
		}
	}
}
