package httpserver

import (
	"crypto/ed25519"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

func identityOf(p *idp) config.Identity {
	return config.Identity{
		UserClaim: "sub", GroupsClaim: "groups", Leeway: 30 * time.Second, MaxLifetime: 24 * time.Hour,
		OIDC: config.OIDC{
			IssuerURL: p.URL, ClientID: "etcd-monitor", Audience: "etcd-monitor", Algorithms: []string{oidc.EdDSA},
			Scopes: []string{"openid"}, Session: time.Hour,
		},
	}
}

// Tokens of a provider: valid ones, and every kind of invalid one.
func TestOnlyValidOIDCTokensAreAccepted(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	a := NewAuthenticator(identityOf(p), "", slog.New(slog.DiscardHandler))
	s := serve(t, Options{Authenticator: a}, who)
	now := time.Now()
	at := func(d time.Duration) int64 { return now.Add(d).Unix() }
	none := base64URL.EncodeToString([]byte(`{"alg":"none"}`)) + "." + base64URL.EncodeToString(fmt.Appendf(nil, `{"iss":%q,"aud":"etcd-monitor","sub":"ann","exp":%d}`, p.URL, at(time.Hour))) + "."
	_, other, _ := ed25519.GenerateKey(nil)
	for _, c := range []struct {
		name, token, want string
		code              int
	}{
		{"no credentials", "", "/  false", 200},
		{"good", p.sign(map[string]any{"groups": []string{"sre", "db"}}), "oidc/ann sre,db true", 200},
		{"one group as a text", p.sign(map[string]any{"groups": "sre"}), "oidc/ann sre true", 200},
		{"invalid groups", p.sign(map[string]any{"groups": map[string]any{"a": 1}}), "oidc/ann  true", 200},
		{"the provider's clock is slightly slow", p.sign(map[string]any{"exp": at(-10 * time.Second)}), "oidc/ann  true", 200},
		{"the provider's clock is slightly fast", p.sign(map[string]any{"iat": at(10 * time.Second)}), "oidc/ann  true", 200},
		{"expired", p.sign(map[string]any{"exp": at(-time.Minute)}), "", 401},
		{"issued in the future", p.sign(map[string]any{"iat": at(time.Minute)}), "", 401},
		{"without an expiry", p.sign(map[string]any{"exp": nil}), "", 401},
		{"valid until the year 9999", p.sign(map[string]any{"exp": 253370764800}), "", 401},
		{"for another audience", p.sign(map[string]any{"aud": "other"}), "", 401},
		{"from another issuer", p.sign(map[string]any{"iss": "https://other.example.com"}), "", 401},
		{"without a user", p.sign(map[string]any{"sub": ""}), "", 401},
		{"a user name with a line break", p.sign(map[string]any{"sub": "ann\nbob"}), "", 401},
		{"signed with another key", oidctest.SignIDToken(other, "k", oidc.EdDSA, fmt.Sprintf(`{"iss":%q,"aud":"etcd-monitor","sub":"ann","exp":%d}`, p.URL, at(time.Hour))), "", 401},
		{"not signed", none, "", 401},
		{"no token", "x", "", 401},
		{"too long", strings.Repeat("x", maxTokenBytes+1), "", 401},
	} {
		if w := askAs(s, c.token); w.Code != c.code || c.code == 200 && w.Body.String() != c.want {
			t.Errorf("%s: %d %s, want %d %s", c.name, w.Code, w.Body, c.code, c.want)
		}
	}
}

// A proxy may add its own token to every request, including those of a health check.
func TestOpenPathsIgnoreAnUnknownToken(t *testing.T) {
	t.Parallel()
	a := NewAuthenticator(identityOf(newIDP(t)), "", slog.New(slog.DiscardHandler))
	s := serve(t, Options{Authenticator: a, Open: []string{"/-/healthy"}}, who)

	for path, want := range map[string]int{"/-/healthy": http.StatusOK, "/metrics": http.StatusUnauthorized} {
		r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost"+path, nil)
		r.Header.Set("Authorization", "Bearer unknown")
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if w.Code != want {
			t.Errorf("%s returns %d, want %d", path, w.Code, want)
		}
	}
}

func TestLeewayWidensBothEndsOfValidity(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	now := time.Now().Truncate(time.Second)

	for _, c := range []struct {
		leeway time.Duration
		claim  string
		last   int64 // the most distant time that is accepted, in seconds from now
		next   int64
	}{
		{leeway: 0, claim: "nbf", last: 0, next: 1},
		{leeway: 10 * time.Second, claim: "nbf", last: 10, next: 11},
		{leeway: 30 * time.Second, claim: "nbf", last: 30, next: 31},
		{leeway: 5 * time.Minute, claim: "nbf", last: 300, next: 301},
		{leeway: 0, claim: "exp", last: 0, next: -1},
		{leeway: 5 * time.Minute, claim: "exp", last: -300, next: -301},
		{leeway: 5 * time.Minute, claim: "iat", last: 300, next: 301},
	} {
		identity := identityOf(p)
		identity.Leeway = c.leeway
		a := NewAuthenticator(identity, "", slog.New(slog.DiscardHandler))
		a.now = func() time.Time { return now }

		for offset, valid := range map[int64]bool{c.last: true, c.next: false} {
			claims := map[string]any{"iat": now.Unix() - 600}
			claims[c.claim] = now.Unix() + offset
			if _, err := a.verifyBearer(t.Context(), p.sign(claims)); (err == nil) != valid {
				t.Errorf("leeway %s, %s in %d s: error %v", c.leeway, c.claim, offset, err)
			}
		}
	}
}

func TestWithdrawnKeyIsRejectedAfterAMinute(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	a := NewAuthenticator(identityOf(p), "", slog.New(slog.DiscardHandler))
	var later atomic.Int64
	token, start := p.sign(nil), time.Now()
	a.now = func() time.Time { return start.Add(time.Duration(later.Load())) }
	s := serve(t, Options{Authenticator: a}, who)
	if w := askAs(s, token); w.Code != http.StatusOK {
		t.Fatalf("a valid token: %d %s", w.Code, w.Body)
	}

	// Requests wait only briefly for the provider, so a busy machine may need several.
	p.noKeys.Store(true)
	later.Store(int64(time.Minute))
	for range 10 {
		if askAs(s, token).Code == http.StatusUnauthorized {
			return
		}
	}
	t.Error("the token is still accepted")
}

func TestRenewalDoesNotDelayNewKey(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	a := NewAuthenticator(identityOf(p), "", slog.New(slog.DiscardHandler))
	start := time.Now()
	a.now = func() time.Time { return start }
	keys, err := a.issuers[0].keys(t.Context())
	if err != nil {
		t.Fatal(err)
	}

	p.noKeys.Store(true)
	token := p.sign(nil)
	remote := keys.(*remoteKeys)
	remote.fetchedAt = time.Time{}
	<-remote.renewIfOld(token)

	// The throttle's clock stands still. go-oidc briefly hands out the result of its last request again.
	p.noKeys.Store(false)
	for time.Since(start) < time.Minute {
		if _, err = a.verifyBearer(t.Context(), token); err == nil {
			return
		}
	}
	t.Error(err)
}

// Forged tokens cause at most one request to the provider every 30 seconds. While it is
// down, the known keys remain valid.
func TestForgedTokensDoNotFloodProvider(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	a := NewAuthenticator(identityOf(p), "", slog.New(slog.DiscardHandler))
	var later atomic.Int64
	a.now = func() time.Time { return time.Now().Add(time.Duration(later.Load())) }
	s := serve(t, Options{Authenticator: a}, who)
	good := p.sign(nil)
	if w := askAs(s, good); w.Code != 200 {
		t.Fatalf("a valid token: %d %s", w.Code, w.Body)
	}
	_, other, _ := ed25519.GenerateKey(nil)
	forged := make([]string, 50)
	for i := range forged {
		forged[i] = oidctest.SignIDToken(other, fmt.Sprint("k", i%2), oidc.EdDSA, fmt.Sprintf(`{"iss":%q,"aud":"etcd-monitor","sub":"%d","exp":%d}`, p.URL, i, time.Now().Add(time.Hour).Unix()))
	}
	for _, after := range []time.Duration{0, minKeyFetchInterval} {
		later.Store(int64(after))
		before := p.asked.Load()
		for i := range 5000 {
			if w := askAs(s, forged[i%len(forged)]); w.Code != http.StatusUnauthorized {
				t.Fatalf("a forged token: %d %s", w.Code, w.Body)
			}
		}
		if n := p.asked.Load() - before; n > 1 {
			t.Errorf("5000 forged tokens after %s cost %d requests", after, n)
		}
	}
	p.down.Store(true)
	later.Store(int64(10 * time.Minute))
	if w := askAs(s, good); w.Code != 200 {
		t.Errorf("while the provider is down: %d %s", w.Code, w.Body)
	}
}

// If the provider has been down since the start, a valid token gets 503, not 401.
func TestProviderDownAtStartupReturns503(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	p.down.Store(true)
	a := NewAuthenticator(identityOf(p), "", slog.New(slog.DiscardHandler))
	var later atomic.Int64
	a.now = func() time.Time { return time.Now().Add(time.Duration(later.Load())) }
	s := serve(t, Options{Authenticator: a}, who)
	for range 3 {
		if w := askAs(s, p.sign(nil)); w.Code != http.StatusServiceUnavailable || w.Header().Get("Retry-After") != "30" {
			t.Errorf("down: %d %v", w.Code, w.Header())
		}
	}
	if n := p.asked.Load(); n != 1 {
		t.Errorf("the provider got %d requests", n)
	}
	p.down.Store(false)
	later.Store(int64(minKeyFetchInterval))
	if w := askAs(s, p.sign(nil)); w.Code != 200 {
		t.Errorf("up again: %d %s", w.Code, w.Body)
	}
}

// Tokens of the file are accepted only while the file is valid.
func TestStaticTokensRequireValidTokensFile(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "tokens")
	token, line, err := config.NewToken("ci", []string{"robots", "eu"})
	if err != nil {
		t.Fatal(err)
	}
	write(t, file, "# ours\n"+line+"\n")
	s := serve(t, Options{Authenticator: NewAuthenticator(config.Identity{TokensFile: file}, "", slog.New(slog.DiscardHandler))}, who)
	for _, c := range []struct {
		name, text string
		code       int
	}{
		{"whole", line, 200},
		{"with an invalid line", line + "\nx y", 401},
		{"valid again", line + "\n", 200},
		{"empty", "", 401},
		{"with the token instead of its hash", "ci " + token.Reveal(), 401},
	} {
		write(t, file, c.text)
		if w := askAs(s, token.Reveal()); w.Code != c.code || c.code == 200 && w.Body.String() != "token/ci robots,eu true" {
			t.Errorf("%s: %d %s, want %d", c.name, w.Code, w.Body, c.code)
		}
		if w := askAs(s, line); w.Code != 401 {
			t.Errorf("%s: the hash is accepted as a token: %d", c.name, w.Code)
		}
	}
}

// Tokens signed with a configured key, in addition to those of a provider.
func TestJWTPublicKeyWorksAlongsideOIDC(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	public, private, _ := ed25519.GenerateKey(nil)
	der, err := x509.MarshalPKIXPublicKey(public)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "key.pem")
	write(t, file, string(pem.EncodeToMemory(&pem.Block{Type: "PUBLIC KEY", Bytes: der})))
	c := identityOf(p)
	c.JWT = config.JWT{PublicKeyFile: file, Issuer: "jobs", Audience: "us", Algorithms: []string{oidc.EdDSA}}
	s := serve(t, Options{Authenticator: NewAuthenticator(c, "", slog.New(slog.DiscardHandler))}, who)
	sign := func(issuer, audience string) string {
		return oidctest.SignIDToken(private, "", oidc.EdDSA, fmt.Sprintf(`{"iss":%q,"aud":%q,"sub":"ann","exp":%d}`, issuer, audience, time.Now().Add(time.Hour).Unix()))
	}
	if w := askAs(s, sign("jobs", "us")); w.Body.String() != "jwt/ann  true" {
		t.Errorf("ours: %d %s", w.Code, w.Body)
	}
	if w := askAs(s, p.sign(nil)); w.Body.String() != "oidc/ann  true" {
		t.Errorf("a token of the provider: %d %s", w.Code, w.Body)
	}
	for _, bad := range []string{sign("jobs", "other"), sign(p.URL, "etcd-monitor")} {
		if w := askAs(s, bad); w.Code != 401 {
			t.Errorf("our key with the issuer of the provider: %d %s", w.Code, w.Body)
		}
	}
}

// Opaque tokens are verified with their issuer once a minute.
func TestIntrospectionVerifiesAndCachesTokens(t *testing.T) {
	t.Parallel()
	var asked atomic.Int64
	down := atomic.Bool{}
	issuer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		asked.Add(1)
		user, secret, _ := r.BasicAuth()
		if down.Load() || user != "us" || secret != "hush" {
			http.Error(w, "no", http.StatusForbidden)
			return
		}
		answer := map[string]any{"active": r.FormValue("token") != "revoked", "sub": "ann", "aud": []string{"us"}, "groups": []string{"sre"}}
		if r.FormValue("token") == "other" {
			answer["aud"] = "them"
		}
		_ = json.NewEncoder(w).Encode(answer)
	}))
	t.Cleanup(issuer.Close)
	file := filepath.Join(t.TempDir(), "secret")
	write(t, file, "hush\n")
	a := NewAuthenticator(config.Identity{
		UserClaim: "sub", GroupsClaim: "groups", Introspection: config.Introspection{URL: issuer.URL, ClientID: "us", ClientSecretFile: file, Audience: "us"},
	}, "", slog.New(slog.DiscardHandler))
	s := serve(t, Options{Authenticator: a}, who)
	for range 100 {
		if w := askAs(s, "good"); w.Body.String() != "introspection/ann sre true" {
			t.Fatalf("%d %s", w.Code, w.Body)
		}
		for _, bad := range []string{"revoked", "other"} {
			if w := askAs(s, bad); w.Code != 401 {
				t.Fatalf("%s: %d %s", bad, w.Code, w.Body)
			}
		}
	}
	if n := asked.Load(); n != 3 {
		t.Errorf("%d introspection requests for three tokens", n)
	}
	down.Store(true)
	if w := askAs(s, "good"); w.Code != 200 {
		t.Errorf("a cached token while the issuer is down: %d", w.Code)
	}
	if w := askAs(s, "new"); w.Code != 503 {
		t.Errorf("a new token while the issuer is down: %d", w.Code)
	}
}

// Passwords, certificates and tokens work on the same listener.
func TestTokensAndPasswordsWorkOnSameListener(t *testing.T) {
	t.Parallel()
	p := newIDP(t)
	web := filepath.Join(t.TempDir(), "web.yml")
	write(t, web, users(t, "ann", "secret"))
	s := serve(t, Options{ConfigFile: web, Authenticator: NewAuthenticator(identityOf(p), "", slog.New(slog.DiscardHandler))}, who)
	if w := askAs(s, ""); w.Code != 401 {
		t.Errorf("without credentials: %d", w.Code)
	}
	if w := askAs(s, p.sign(nil)); w.Body.String() != "oidc/ann  true" {
		t.Errorf("by token: %d %s", w.Code, w.Body)
	}
	r := httptest.NewRequest(http.MethodGet, "/", http.NoBody)
	r.SetBasicAuth("ann", "secret")
	w := httptest.NewRecorder()
	if s.ServeHTTP(w, r); w.Body.String() != "password/ann  true" {
		t.Errorf("by password: %d %s", w.Code, w.Body)
	}
}

// A malicious web page cannot get access through DNS rebinding.
func TestLoopbackListenerRejectsUnknownHosts(t *testing.T) {
	t.Parallel()
	anyHost := func(r *http.Request) bool { return r.URL.Path == "/metrics" }
	s := serve(t, Options{Hosts: []string{"monitor.example.com"}, AllowUnknownHost: anyHost}, hello)
	for target, want := range map[string]int{
		"localhost:1": 200, "127.0.0.1": 200, "[::1]:8080": 200, "Monitor.example.com:8443": 200, "evil.example": 421, "127.0.0.1.evil.example:80": 421,
		"evil.example/metrics": 200, "other.example/metrics": 200, "evil.example/api/v1/version": 421,
	} {
		host, path, _ := strings.Cut(target, "/")
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url+"/"+path, http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		r.Host = host
		resp, err := fresh(t).Do(r)
		if err != nil {
			t.Fatal(err)
		}
		resp.Body.Close()
		if resp.StatusCode != want {
			t.Errorf("%s: %d, want %d", target, resp.StatusCode, want)
		}
	}
	if n := s.log.count("api.external_url"); n != 1 {
		t.Errorf("%d warnings about an unknown host name, want 1", n)
	}
}
