package httpserver

import (
	"context"
	"crypto"
	"crypto/ed25519"
	"encoding/json"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
	"github.com/prometheus/exporter-toolkit/web"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// FuzzSignedClaims tests that no signed token is accepted beyond its maximum lifetime, for
// another audience, or without a name.
func FuzzSignedClaims(f *testing.F) {
	public, private, _ := ed25519.GenerateKey(nil)
	now := time.Unix(1_800_000_000, 0)
	i := &issuer{
		method: ByOIDC, claims: claimNames{"sub", "realm.roles"}, name: "https://a", audience: "us", algorithms: []string{oidc.EdDSA},
		leeway: time.Minute, maxLifetime: time.Hour, now: func() time.Time { return now },
		keys: func(context.Context) (oidc.KeySet, error) {
			return &oidc.StaticKeySet{PublicKeys: []crypto.PublicKey{public}}, nil
		},
	}
	for _, claims := range []string{
		`{"iss":"https://a","aud":"us","sub":"ann","exp":1800000600,"realm":{"roles":["sre"]}}`,
		`{"iss":"https://a","aud":["us","them"],"sub":"ann","iat":1799999990,"exp":1.8000006e9,"realm":"x"}`,
		`{"iss":"https://a","aud":"us","sub":"ann","exp":253370764800}`, `{"iss":"https://a","aud":"us","sub":"ann","exp":1e300,"iat":-1e300}`,
		`{"iss":"https://a","aud":"us","sub":["ann"],"exp":"1800000600"}`, `{"iss":"https://a","iss":"https://b","aud":"us","sub":"\u0000","exp":1800000600}`,
		`{"iss":"https://a","aud":"us","exp":1800000600,"nbf":1900000000,"sub":"a"}`, `null`, `[]`, ``, strings.Repeat(`{"a":`, 5000),
	} {
		f.Add(claims)
	}
	f.Fuzz(func(t *testing.T, claims string) {
		c, err := i.verify(t.Context(), oidctest.SignIDToken(private, "k", oidc.EdDSA, claims), "")
		if err != nil {
			return
		}
		var parsed struct {
			Expiry json.Number `json:"exp"`
		}
		d := json.NewDecoder(strings.NewReader(claims))
		if err := d.Decode(&parsed); err != nil {
			t.Fatalf("%q identifies a caller, but is not a JSON object: %v", claims, err)
		}
		until, _ := parsed.Expiry.Float64()
		if c.Name == "" || until < float64(now.Add(-time.Minute).Unix()) || until > float64(now.Add(time.Hour+time.Minute).Unix())+1 {
			t.Errorf("%q gives %+v", claims, c)
		}
	})
}

// FuzzIntrospected tests that only an active token for our audience identifies a caller.
func FuzzIntrospected(f *testing.F) {
	i := newIntrospection(config.Introspection{Audience: "us"}, claimNames{"sub", "groups"}, time.Now)
	for _, answer := range []string{
		`{"active":true,"aud":"us","sub":"ann","groups":["sre",1]}`, `{"active":"true","aud":"us","sub":"ann"}`, `{"active":true,"aud":["us"],"sub":"ann","exp":1e300}`,
		`{"active":true,"aud":{"us":1},"sub":"ann"}`, `{"active":true,"aud":"us","sub":"ann","exp":"9"}`, `{"active":false}`,
	} {
		f.Add(answer)
	}
	f.Fuzz(func(t *testing.T, answer string) {
		var claims map[string]any
		if json.Unmarshal([]byte(answer), &claims) != nil {
			return
		}
		got := i.parseClaims(claims)
		if got.caller.Name != "" && (claims["active"] != true || claims["sub"] != got.caller.Name || !strings.Contains(answer, "us") && !strings.Contains(answer, `\`)) {
			t.Errorf("%q gives %+v", answer, got.caller)
		}
		if until := time.Until(got.expires); until > introspectionTTL {
			t.Errorf("%q is cached for %s", answer, until)
		}
	})
}

// FuzzWebConfig tests that every file that exporter-toolkit accepts is accepted, and that a
// file with users requires authentication.
func FuzzWebConfig(f *testing.F) {
	for _, text := range []string{
		"", "basic_auth_users:\n  ann: $2y$10$abc\n", "basic_auth_users: {}\n", "tls_server_config: {}\n", "http_server_config: {headers: {X-Frame-Options: deny}}\n",
		"rate_limit: {interval: 1s, burst: 5}\n", "basic_auth_users: &a {b: *a}\n", "tls_server_config: {cert_file: a, key_file: b, client_auth_type: RequireAnyClientCert}", "--- a\n--- b\n",
	} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		path := filepath.Join(t.TempDir(), "web.yml")
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c, err := webConfigAt(path).read()
		if err != nil {
			if web.Validate(path) == nil {
				t.Errorf("%q: only we reject it: %v", text, err)
			}
			return
		}
		if p := requirementsOf(c); p.users != (len(c.Users) > 0) || c.lacks == "" && strings.TrimSpace(text) == "" {
			t.Errorf("%q requires %+v", text, p)
		}
	})
}

// FuzzLocal tests that only direct requests to a loopback name count as from this host.
func FuzzLocal(f *testing.F) {
	f.Add("localhost:8080", "X-Forwarded-For", "127.0.0.1")
	f.Add("127.0.0.1.example.com", "Accept", "x")
	f.Add("[::1%25lo]:80", "Via", "")
	f.Add("[::ffff:127.0.0.1]", "forwarded", "for=127.0.0.1")
	f.Add("0x7f000001", "X", "y")
	f.Fuzz(func(t *testing.T, host, header, value string) {
		r := httptest.NewRequest(http.MethodPost, "/", http.NoBody)
		r.Host = host
		r.Header.Set(header, value)
		if mayBeProxied(r) {
			return
		}
		name := strings.Trim(host, "[]")
		if before, _, err := net.SplitHostPort(host); err == nil {
			name = before
		}
		address, err := netip.ParseAddr(name)
		if !strings.EqualFold(name, "localhost") && (err != nil || !address.Unmap().IsLoopback()) {
			t.Errorf("%q counts as this host", host)
		}
		if strings.HasPrefix(http.CanonicalHeaderKey(header), "X-Forwarded-") {
			t.Errorf("%s is ignored", header)
		}
	})
}
