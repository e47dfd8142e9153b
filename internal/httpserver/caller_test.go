package httpserver

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
)

// whoami responds with the identity of the caller.
func whoami(w http.ResponseWriter, r *http.Request) {
	status := 0
	if refused, ok := errors.AsType[*Error](Authorize(r.Context())); ok {
		status = refused.Status
	}
	c := CallerOf(r.Context())
	fmt.Fprintf(w, "%s/%s %v %d", c.Method, c.Name, c.Local, status)
}

// The identity and permissions of callers, on a server with and without passwords.
func TestServerIdentifiesAndAuthorizesCallers(t *testing.T) {
	dir := t.TempDir()
	web, file := filepath.Join(dir, "web.yml"), filepath.Join(dir, "token")
	write(t, web, users(t, "ann", "secret"))
	write(t, file, "opensesame\n")
	const here, there, hook, other = "127.0.0.1:9", "192.0.2.1:9", "/hook", "/"
	tokens := []Token{{Name: "sender", File: file, Path: hook}}
	tokens = append(tokens, Token{Name: "spaced", File: file, Path: "/a b/hook"})
	open := serve(t, Options{Tokens: tokens}, whoami)
	closed := serve(t, Options{Tokens: tokens, ConfigFile: web}, whoami)
	for _, tt := range []struct {
		s                       *served
		from, path, user, token string
		code                    int
		want                    string
	}{
		{open, here, other, "", "", 200, "/ true 0"},
		{open, "[::1]:9", other, "", "", 200, "/ true 0"},
		{open, there, other, "", "", 200, "/ false 403"},
		{open, "@", other, "", "", 200, "/ false 403"},             // a socket without an address
		{open, there, other, "", "opensesame", 200, "/ false 403"}, // it gives access to no other path
		{open, there, other, "ann", "", 200, "/ false 403"},        // this server has no passwords
		{open, there, hook, "", "opensesame", 200, "token/sender false 0"},
		{open, here, hook, "", "opensesame", 200, "token/sender true 0"},
		{open, here, hook, "", "", 200, "/ true 401"},
		{open, there, hook, "", "wrong", 200, "/ false 401"},
		{closed, here, other, "", "", 401, ""},
		{closed, there, other, "ann", "", 200, "password/ann false 0"},
		{closed, there, hook, "ann", "", 200, "password/ann false 0"},
		{closed, there, hook, "", "opensesame", 200, "token/sender false 0"},
		{closed, there, hook, "", "wrong", 401, ""},
		{closed, there, other, "", "opensesame", 401, ""},
		{closed, there, "/a%20b/hook", "", "opensesame", 200, "token/spaced false 0"},
		{closed, there, "/%68ook", "", "opensesame", 401, ""}, // a router might interpret it as another path
		{closed, there, "//hook", "", "opensesame", 401, ""},
		{closed, there, "/hook/", "", "opensesame", 401, ""},
	} {
		r := httptest.NewRequest(http.MethodGet, "http://localhost"+tt.path, http.NoBody)
		r.RemoteAddr = tt.from
		if tt.user != "" {
			r.SetBasicAuth(tt.user, "secret")
		}
		if tt.token != "" {
			r.Header.Set("Authorization", "Bearer "+tt.token)
		}
		w := httptest.NewRecorder()
		tt.s.ServeHTTP(w, r)
		if got := w.Body.String(); w.Code != tt.code || tt.code == 200 && got != tt.want {
			t.Errorf("guarded %v, from %s %s user %q token %q: %d %q, want %d %q", tt.s == closed, tt.from, tt.path, tt.user, tt.token, w.Code, got, tt.code, tt.want)
		}
		if tt.code == 401 && w.Header().Get("WWW-Authenticate") != "Basic" {
			t.Errorf("%s: status 401 with WWW-Authenticate %q", tt.path, w.Header().Get("WWW-Authenticate"))
		}
	}
}

// Requests through a proxy on this host do not count as from this host, whether or not the
// proxy adds headers.
func TestProxiedRequestIsNotLocal(t *testing.T) {
	s := serve(t, Options{}, whoami)
	for _, tt := range []struct {
		name, host, header string
		proto              int // minor version of HTTP/1
		local              bool
	}{
		{"by name", "localhost:8080", "", 1, true},
		{"by address", "127.0.0.1:8080", "", 1, true},
		{"by IPv6 address", "[::1]", "", 1, true},
		{"the standard header", "localhost", "Forwarded", 1, false},
		{"nginx, Traefik, Caddy, Envoy", "localhost", "X-Forwarded-For", 1, false},
		{"only the scheme", "localhost", "x-forwarded-proto", 1, false},
		{"nginx in a common configuration", "localhost", "X-Real-IP", 1, false},
		{"a cache", "localhost", "Via", 1, false},
		{"a content delivery network", "localhost", "CF-Connecting-IP", 1, false},
		{"HAProxy, which adds no header", "monitor.example.com", "", 1, false},
		{"a name that resolves to this host", "127.0.0.1.example.com", "", 1, false},
		{"nginx, which adds no header", "127.0.0.1:8080", "", 0, false},
	} {
		r := httptest.NewRequest(http.MethodPost, "/", http.NoBody)
		r.RemoteAddr, r.Host, r.ProtoMinor = "127.0.0.1:9", tt.host, tt.proto
		if tt.header != "" {
			r.Header.Set(tt.header, "") // the header of a proxy can be empty
		}
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if want := map[bool]string{true: "/ true 0", false: "/ false 403"}[tt.local]; w.Body.String() != want {
			t.Errorf("%s: %s, want %s", tt.name, w.Body, want)
		}
	}
}

// If a loopback listener is reachable from other hosts, there is a proxy. As nginx may not add
// headers, requests that seem to come from this host may come from anywhere.
func TestNoCallerIsLocalBehindProxy(t *testing.T) {
	for name, want := range map[string]string{"localhost": "/ true 0", "monitor.example.com": "/ false 403"} {
		s := serve(t, Options{Hosts: []string{name}}, whoami)
		if _, got, _ := get(t, fresh(t), s.url); got != want {
			t.Errorf("reached as %s: %s, want %s", name, got, want)
		}
	}
}

// If the token file is unreadable, all requests get 503 with one line in the log.
func TestUnreadableTokenFileReturns503(t *testing.T) {
	dir := t.TempDir()
	web, file := filepath.Join(dir, "web.yml"), filepath.Join(dir, "token")
	write(t, web, users(t, "ann", "secret"))
	s := serve(t, Options{Tokens: []Token{{Name: "sender", File: file, Path: "/"}}, ConfigFile: web}, whoami)
	ask := func() int {
		r := httptest.NewRequest(http.MethodGet, "/", http.NoBody)
		r.Header.Set("Authorization", "Bearer opensesame")
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		return w.Code
	}
	for range 3 {
		if got := ask(); got != http.StatusServiceUnavailable {
			t.Errorf("without the file: %d", got)
		}
	}
	write(t, file, "opensesame")
	if got := ask(); got != http.StatusOK {
		t.Errorf("with the file: %d", got)
	}
	if err := os.Truncate(file, 0); err != nil {
		t.Fatal(err)
	}
	if got := ask(); got != http.StatusServiceUnavailable {
		t.Errorf("emptied: %d", got)
	}
	if n := s.log.count("cannot read token"); n != 2 {
		t.Errorf("%d log lines, want 2", n)
	}
}

// An optional certificate identifies the caller, but gives no access. One that is not verified
// does not identify the caller.
func TestCertificateAuthorizesOnlyIfRequiredAndVerified(t *testing.T) {
	dir := t.TempDir()
	ca := newAuthority(t, dir)
	ca.leaf("server")
	ca.leaf("prometheus")
	file := filepath.Join(dir, "web.yml")
	base := "tls_server_config:\n  cert_file: server.pem\n  key_file: server-key.pem\n"
	for _, tt := range []struct{ kind, want string }{
		{"client_auth_type: RequireAndVerifyClientCert\n  client_ca_file: ca.pem\n", "certificate/prometheus false 0"},
		{"client_auth_type: VerifyClientCertIfGiven\n  client_ca_file: ca.pem\n", "certificate/prometheus false 403"},
		{"client_auth_type: RequireAnyClientCert\n", "/ false 403"},
	} {
		write(t, file, base+"  "+tt.kind)
		s := serve(t, Options{ConfigFile: file}, whoami, func(srv *http.Server) {
			next := srv.Handler
			srv.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				r.RemoteAddr = "192.0.2.1:9" // not this host, which may change anything
				next.ServeHTTP(w, r)
			})
		})
		_, got, _ := get(t, overTLS(t, ca.client("prometheus"), false), "https://"+s.Addrs()[0].String())
		if got != tt.want {
			t.Errorf("%q: %s, want %s", tt.kind, got, tt.want)
		}
	}
}

// Without a Server, callers are anonymous and may not change anything.
func TestContextWithoutServerIsUnauthorized(t *testing.T) {
	if c := CallerOf(t.Context()); c.Name != "" || c.Known {
		t.Errorf("caller %v", c)
	}
	if Authorize(t.Context()) == nil {
		t.Error("an anonymous caller may make changes")
	}
}

func TestWebConfigCanDisableHTTP2(t *testing.T) {
	dir := t.TempDir()
	ca := newAuthority(t, dir)
	ca.leaf("server")
	file := filepath.Join(dir, "web.yml")
	base := "tls_server_config:\n  cert_file: server.pem\n  key_file: server-key.pem\n"
	for _, tt := range []struct{ more, want string }{
		{"", "HTTP/2.0"},
		{"http_server_config:\n  http2: true\n", "HTTP/2.0"},
		{"http_server_config:\n  http2: false\n", "HTTP/1.1"},
	} {
		write(t, file, base+tt.more)
		s := serve(t, Options{ConfigFile: file}, hello)
		resp, err := overTLS(t, ca.client(""), true).Get("https://" + s.Addrs()[0].String())
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.Proto != tt.want || resp.TLS.Version != tls.VersionTLS13 {
			t.Errorf("%q: %s over TLS %x, want %s", tt.more, resp.Proto, resp.TLS.Version, tt.want)
		}
	}
}

// CORS preflight requests need no password. Other OPTIONS requests do.
func TestPreflightNeedsNoPassword(t *testing.T) {
	web := filepath.Join(t.TempDir(), "web.yml")
	write(t, web, users(t, "ann", "secret"))
	closed := serve(t, Options{ConfigFile: web}, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }))
	for _, tt := range []struct {
		method, origin, asks string
		want                 int
	}{
		{http.MethodOptions, "https://page.example", http.MethodGet, 204},
		{http.MethodOptions, "https://page.example", "", 401},
		{http.MethodGet, "https://page.example", http.MethodGet, 401},
	} {
		r := httptest.NewRequest(tt.method, "http://localhost/", http.NoBody)
		r.Header.Set("Origin", tt.origin)
		r.Header.Set("Access-Control-Request-Method", tt.asks)
		w := httptest.NewRecorder()
		closed.ServeHTTP(w, r)
		if w.Code != tt.want {
			t.Errorf("%s with requested method %q: %d, want %d", tt.method, tt.asks, w.Code, tt.want)
		}
	}
}
