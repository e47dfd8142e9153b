package httpserver

import (
	"crypto/ed25519"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"
)

// idp is an OpenID Connect provider that returns the claims that a test sets.
type idp struct {
	*httptest.Server
	key    ed25519.PrivateKey
	asked  atomic.Int64 // requests of any kind
	down   atomic.Bool
	noKeys atomic.Bool    // the key has been withdrawn
	claims map[string]any // of the next login

	mu    sync.Mutex // guards what follows
	nonce map[string]string
}

func newIDP(t *testing.T) *idp {
	t.Helper()
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		t.Fatal(err)
	}
	p := &idp{key: private, claims: map[string]any{}, nonce: map[string]string{}}
	keys := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: public, KeyID: "k", Algorithm: oidc.EdDSA}}, Algorithms: []string{oidc.EdDSA}}
	p.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		p.asked.Add(1)
		switch {
		case p.down.Load():
			http.Error(w, "down", http.StatusBadGateway)
		case r.URL.Path == "/keys" && p.noKeys.Load():
			fmt.Fprint(w, `{"keys": []}`)
		case r.URL.Path == "/auth":
			p.authorize(w, r)
		case r.URL.Path == "/token":
			p.exchange(w, r)
		default:
			keys.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(p.Close)
	keys.SetIssuer(p.URL)
	return p
}

// authorize accepts every login at once.
func (p *idp) authorize(w http.ResponseWriter, r *http.Request) {
	q := r.URL.Query()
	if q.Get("code_challenge_method") != "S256" || q.Get("nonce") == "" || q.Get("state") == "" {
		http.Error(w, "a login without PKCE, nonce or state", http.StatusBadRequest)
		return
	}
	p.mu.Lock()
	p.nonce["code"] = q.Get("nonce")
	p.mu.Unlock()
	http.Redirect(w, r, q.Get("redirect_uri")+"?"+url.Values{"code": {"code"}, "state": {q.Get("state")}}.Encode(), http.StatusFound)
}

func (p *idp) exchange(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	nonce, ok := p.nonce[r.FormValue("code")]
	p.mu.Unlock()
	if !ok || r.FormValue("code_verifier") == "" {
		http.Error(w, `{"error":"invalid_grant"}`, http.StatusBadRequest)
		return
	}
	claims := map[string]any{"nonce": nonce}
	maps.Copy(claims, p.claims)
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(map[string]any{"access_token": "x", "token_type": "Bearer", "id_token": p.sign(claims)})
}

// sign creates a token that is valid for an hour, unless claims override that.
func (p *idp) sign(claims map[string]any) string {
	all := map[string]any{
		"iss": p.URL, "aud": "etcd-monitor", "sub": "ann", "iat": time.Now().Unix(), "exp": time.Now().Add(time.Hour).Unix(),
	}
	maps.Copy(all, claims)
	for name, v := range all {
		if v == nil {
			delete(all, name)
		}
	}
	text, err := json.Marshal(all)
	if err != nil {
		panic(err)
	}
	return oidctest.SignIDToken(p.key, "k", oidc.EdDSA, string(text))
}

// askAs sends a request with a bearer token.
func askAs(h http.Handler, token string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodGet, "http://localhost/", http.NoBody)
	r.RemoteAddr = "192.0.2.1:9"
	if token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
	}
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// who responds with the name, method and groups of the caller.
func who(w http.ResponseWriter, r *http.Request) {
	c := CallerOf(r.Context())
	fmt.Fprintf(w, "%s/%s %s %v", c.Method, c.Name, strings.Join(c.Groups, ","), c.Known)
}
