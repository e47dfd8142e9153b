package httpserver

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/sha256"
	"errors"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// loginServer serves a login over TLS, and returns a browser for it.
func loginServer(t *testing.T, c config.Identity) (s *served, a *Authenticator, browser *http.Client, base string) {
	t.Helper()
	dir := t.TempDir()
	ca := newAuthority(t, dir)
	ca.leaf("server")
	web := filepath.Join(dir, "web.yml")
	write(t, web, "tls_server_config:\n  cert_file: server.pem\n  key_file: server-key.pem\n")
	c.OIDC.Login = true
	c.ExternalURL = &url.URL{Scheme: "https"}
	a = NewAuthenticator(c, "", slog.New(slog.DiscardHandler))
	mux := http.NewServeMux()
	log := slog.New(slog.DiscardHandler)
	mux.Handle("GET "+LoginPath, Handler(log, a.Login().Begin))
	mux.Handle("GET "+CallbackPath, Handler(log, a.Login().Callback))
	mux.Handle("POST "+LogoutPath, Handler(log, a.Login().End))
	mux.HandleFunc("/", who)
	s = serve(t, Options{ConfigFile: web, Authenticator: a}, mux.ServeHTTP)
	base = "https://" + s.Addrs()[0].String()
	a.login.externalURL = &url.URL{Scheme: "https", Host: s.Addrs()[0].String()}
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser = overTLS(t, ca.client(""), false)
	browser.Jar = jar
	return s, a, browser, base
}

// A complete login with a third-party implementation of a provider.
func TestLoginSucceedsWithThirdPartyProvider(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	_, port, _ := net.SplitHostPort(l.Addr().String())
	issuer := "http://localhost:" + port + "/"
	secret := filepath.Join(t.TempDir(), "secret")
	write(t, secret, "hush\n")
	_, _, browser, base := loginServer(t, config.Identity{
		UserClaim: "sub", GroupsClaim: "groups", MaxLifetime: 24 * time.Hour, Leeway: time.Minute,
		OIDC: config.OIDC{IssuerURL: issuer, ClientID: "monitor", ClientSecretFile: secret, Algorithms: []string{"RS256"}, Scopes: []string{"openid", "profile"}, Session: time.Hour},
	})
	storage.RegisterClients(storage.WebClient("monitor", "hush", base+CallbackPath))
	provider := &http.Server{Handler: exampleop.SetupServer(issuer, storage.NewStorage(storage.NewUserStore(issuer)), slog.New(slog.DiscardHandler), false), ReadHeaderTimeout: time.Minute}
	go func() { _ = provider.Serve(l) }()
	t.Cleanup(func() { _ = provider.Close() })

	_, page, _ := get(t, browser, base+LoginPath+"?to=/there")
	form := regexp.MustCompile(`name="id" value="([^"]+)"`).FindStringSubmatch(page)
	if form == nil {
		t.Fatalf("no form of the provider: %s", page)
	}
	var set []*http.Cookie
	browser.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		set = append(set, r.Response.Cookies()...)
		return nil
	}
	resp, err := browser.PostForm(issuer+"login/username", url.Values{"id": {form[1]}, "username": {"test-user@localhost"}, "password": {"verysecure"}})
	if err != nil {
		t.Fatal(err)
	}
	body, _ := io.ReadAll(resp.Body)
	resp.Body.Close()
	if resp.StatusCode != http.StatusOK || resp.Request.URL.Path != "/there" || string(body) != "oidc/id1  true" {
		t.Fatalf("%d at %s: %s", resp.StatusCode, resp.Request.URL, body)
	}
	sessions := 0
	for _, c := range set {
		if c.Value == "" || !strings.HasPrefix(c.Name, "__Host-") {
			continue // removed, or the provider's own
		}
		sessions++
		if !c.HttpOnly || !c.Secure || c.SameSite != http.SameSiteLaxMode {
			t.Errorf("a cookie without the required attributes: %s", c)
		}
	}
	if sessions != 1 {
		t.Errorf("%d cookies after the login, want one: %v", sessions, set)
	}
	if _, got, _ := get(t, browser, base); got != "oidc/id1  true" {
		t.Errorf("logged in as %s", got)
	}
}

// A session is valid until it expires or the user logs out, with the groups of the login,
// even if the provider is down.
func TestSessionLastsUntilExpiryOrLogout(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	_, a, browser, base := loginServer(t, identityOf(p))
	var later atomic.Int64
	a.now = func() time.Time { return time.Now().Add(time.Duration(later.Load())) }
	expect := func(when, want string) {
		t.Helper()
		if _, got, _ := get(t, browser, base); got != want {
			t.Errorf("%s: %s, want %s", when, got, want)
		}
	}
	p.claims = map[string]any{"groups": []string{"sre"}}
	expect("before", "/  false")
	get(t, browser, base+LoginPath)
	expect("logged in", "oidc/ann sre true")
	if _, got, _ := get(t, browser, strings.Replace(base, "://", "://proxy:secret@", 1)); got != "oidc/ann sre true" {
		t.Errorf("with the Basic login of a proxy: %s", got)
	}
	p.down.Store(true)
	expect("the provider is down", "oidc/ann sre true")
	p.down.Store(false)
	later.Store(int64(time.Hour))
	expect("the session is over", "/  false")
	p.claims = map[string]any{"groups": []string{}, "iat": a.now().Unix(), "exp": a.now().Add(time.Hour).Unix()}
	get(t, browser, base+LoginPath)
	expect("the group was taken away", "oidc/ann  true")

	u, _ := url.Parse(base)
	kept := browser.Jar.Cookies(u)
	resp, err := browser.Post(base+LogoutPath, "", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	expect("logged out", "/  false")
	browser.Jar.SetCookies(u, kept)
	expect("with a copy of the cookie", "/  false")
}

// Logins in several tabs do not disturb each other, however many a browser restores at once.
func TestLoginsInSeveralTabsAreIndependent(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	_, a, browser, base := loginServer(t, identityOf(p))
	browser.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	begin := func(to string) (state string) {
		_, _, h := get(t, browser, base+LoginPath+"?to="+to)
		at, err := url.Parse(h.Get("Location"))
		if err != nil || at.Query().Get("state") == "" {
			t.Fatalf("the login redirects to %q: %v", h.Get("Location"), err)
		}
		p.mu.Lock()
		defer p.mu.Unlock()
		p.nonce[at.Query().Get("state")] = at.Query().Get("nonce") // as its code
		return at.Query().Get("state")
	}
	finish := func(state string) (code int, to string) {
		code, _, h := get(t, browser, base+CallbackPath+"?"+url.Values{"state": {state}, "code": {state}}.Encode())
		return code, h.Get("Location")
	}
	first, second := begin("/first"), begin("/second")
	if code, to := finish(first); code != http.StatusFound || to != "/first" {
		t.Errorf("the first tab: %d to %q", code, to)
	}
	if code, to := finish(second); code != http.StatusFound || to != "/second" {
		t.Errorf("the second tab: %d to %q", code, to)
	}
	if code, _ := finish(second); code != http.StatusBadRequest {
		t.Errorf("the same login again: %d", code)
	}

	oldest := begin("/")
	for range 3 * maxPendingLogins {
		begin("/")
	}
	u, _ := url.Parse(base)
	open := 0
	for _, c := range browser.Jar.Cookies(u) {
		if strings.HasPrefix(c.Name, a.login.cookieName(attemptCookiePrefix)) {
			open++
		}
	}
	if code, _ := finish(oldest); open != maxPendingLogins || code != http.StatusBadRequest {
		t.Errorf("%d logins in progress, want %d without the oldest, which returns %d", open, maxPendingLogins, code)
	}
}

// A login from another browser, or for another client, is rejected.
func TestLoginRejectsWrongStateNonceOrAudience(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	_, _, browser, base := loginServer(t, identityOf(p))
	for _, c := range []struct {
		name   string
		claims map[string]any
		path   string
		code   int
	}{
		{"that was never started", nil, CallbackPath + "?code=code&state=x", 400},
		{"with another nonce", map[string]any{"nonce": "x"}, LoginPath, 403},
		{"for another client", map[string]any{"aud": "x"}, LoginPath, 403},
	} {
		p.claims = c.claims
		if code, body, _ := get(t, browser, base+c.path); code != c.code {
			t.Errorf("%s: %d %s, want %d", c.name, code, body, c.code)
		}
		if _, got, _ := get(t, browser, base); got != "/  false" {
			t.Errorf("%s: logged in as %s", c.name, got)
		}
	}
}

func TestOldestSessionIsEvictedAtLimit(t *testing.T) {
	t.Parallel()
	now := time.Now()
	l := newLogin(config.OIDC{}, &url.URL{}, "", nil, nil, func() time.Time { return now })
	first := l.newSession(Caller{Name: "first"}, time.Hour)
	for range maxSessions {
		now = now.Add(1)
		l.newSession(Caller{Name: "x"}, time.Hour)
	}

	caller, found := l.sessions.Get(sha256.Sum256([]byte(first)), now)
	if len(l.sessions.entries) != maxSessions || found {
		t.Errorf("%d sessions, the first is %q", len(l.sessions.entries), caller.Name)
	}
}

// FuzzReturn tests that the login always returns to this server.
func FuzzReturn(f *testing.F) {
	for _, s := range []string{"/", "/a?b=c", "//evil.example", "/\\evil.example", "https://evil.example", "/\t/evil.example", "javascript:alert(1)", "/%2f/x"} {
		f.Add(s)
	}
	base, _ := url.Parse("https://monitor.example.com/login")
	f.Fuzz(func(t *testing.T, s string) {
		got := safeReturnPath(s, "/")
		u, err := base.Parse(got)
		if err != nil {
			return // a browser rejects it as well, or stays on the same host
		}
		if u.Host != base.Host || u.Scheme != base.Scheme || strings.ContainsAny(got, "\\\r\n\t") {
			t.Errorf("%q redirects to %s", s, u)
		}
	})
}

// FuzzAuthorization tests that no invalid header or cookie identifies a caller, or causes a
// panic.
func FuzzAuthorization(f *testing.F) {
	c := config.Identity{UserClaim: "sub", GroupsClaim: "a.b", OIDC: config.OIDC{IssuerURL: "http://127.0.0.1:1", ClientID: "x", Login: true, Algorithms: []string{"RS256"}}}
	c.ExternalURL = &url.URL{Scheme: "https"}
	a := NewAuthenticator(c, "", slog.New(slog.DiscardHandler))
	f.Add("Bearer a.b.c", "x")
	f.Add("Bearer e30.eyJpc3MiOiJodHRwOi8vMTI3LjAuMC4xOjEifQ.e30", "")
	f.Fuzz(func(t *testing.T, header, cookie string) {
		r := httptest.NewRequest(http.MethodGet, "/", http.NoBody)
		if header != "" {
			r.Header.Set("Authorization", header)
		}
		r.Header.Set("Cookie", a.login.cookieName("session")+"="+cookie+"; "+a.login.cookieName(attemptCookiePrefix)+"x="+cookie)
		if caller, _ := a.identify(r); caller.Known || caller.Name != "" {
			t.Errorf("%q %q gives %+v", header, cookie, caller)
		}
		if _, ok := a.login.attemptFromCookie(r, "x"); ok {
			t.Errorf("%q is accepted as a login", cookie)
		}
	})
}

// Email addresses identify a user only if the provider says that it has verified them. The
// claims are those that the providers document.
func TestUnverifiedEmailIsRejected(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		provider string
		claims   map[string]any
		want     string
	}{
		{"Google", map[string]any{"sub": "110169484474386276334", "email": "ann@example.com", "email_verified": true, "hd": "example.com"}, "ann@example.com"},
		{"Amazon Cognito's user information", map[string]any{"sub": "7d8ca528", "email": "ann@example.com", "email_verified": "true"}, "ann@example.com"},
		{"Keycloak, before the user has confirmed the address", map[string]any{"sub": "f3a0", "email": "ann@example.com", "email_verified": false, "preferred_username": "ann"}, ""},
		{"Amazon Cognito, the same", map[string]any{"sub": "7d8ca528", "email": "ann@example.com", "email_verified": "false"}, ""},
		{"Microsoft Entra, a guest with any address", map[string]any{"sub": "AAAA", "oid": "690222be", "tid": "9122040d", "email": "ann@example.com", "ver": "2.0"}, ""},
	} {
		got, err := claimNames{user: "email"}.caller(ByOIDC, c.claims)
		if got.Name != c.want || (c.want == "") != errors.Is(err, errEmailUnverified) {
			t.Errorf("%s: %q, %v, want %q", c.provider, got.Name, err, c.want)
		}
	}

	p := newIDP(t)
	identity := identityOf(p)
	identity.UserClaim = "email"
	_, _, browser, base := loginServer(t, identity)
	p.claims = map[string]any{"email": "ann@example.com"}
	if code, body, _ := get(t, browser, base+LoginPath); code != http.StatusForbidden || !strings.Contains(body, "email_verified") {
		t.Errorf("a login with an unverified address: %d %s", code, body)
	}
	if _, got, _ := get(t, browser, base); got != "/  false" {
		t.Errorf("logged in as %s", got)
	}
}

// Google's tokens name their issuer with or without https://; nobody else's do.
func TestOnlyGoogleIssuerMayOmitScheme(t *testing.T) {
	t.Parallel()
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	p := &idp{Server: &httptest.Server{}, key: private}
	for _, c := range []struct {
		configured, named string
		ok                bool
	}{
		{"https://accounts.google.com", "https://accounts.google.com", true},
		{"https://accounts.google.com", "accounts.google.com", true},
		{"https://accounts.google.com", "http://accounts.google.com", false},
		{"https://idp.example.com", "idp.example.com", false},
		{"https://idp.example.com", "accounts.google.com", false},
	} {
		i := &issuer{
			name: c.configured, audience: "etcd-monitor", algorithms: []string{oidc.EdDSA}, now: time.Now, maxLifetime: 24 * time.Hour, claims: claimNames{user: "sub"},
			keys: func(context.Context) (oidc.KeySet, error) {
				return &oidc.StaticKeySet{PublicKeys: []crypto.PublicKey{public}}, nil
			},
		}
		if _, err := i.verify(t.Context(), p.sign(map[string]any{"iss": c.named}), ""); (err == nil) != c.ok {
			t.Errorf("a token of %s at %s: %v", c.named, c.configured, err)
		}
	}
}

// FuzzClaims tests that claims result in a caller with a printable name, or in none.
func FuzzClaims(f *testing.F) {
	f.Add("ann", "sre", "a.b")
	f.Add("", "\x00", ".")
	f.Fuzz(func(t *testing.T, name, group, claim string) {
		claims := map[string]any{"sub": name, "a": map[string]any{"b": []any{group, 1.0, nil}}, "email_verified": group}
		c, err := claimNames{"sub", claim}.caller(ByOIDC, claims)
		if err == nil && (c.Name != name || name == "" || strings.ContainsAny(name, "\n\x00")) {
			t.Errorf("%q gives %+v", name, c)
		}
	})
}
