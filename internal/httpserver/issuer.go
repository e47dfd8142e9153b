package httpserver

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/etcd-monitor/etcd-monitor/internal/base/webclient"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// minKeysInterval is the minimum time between two requests for the keys of a provider,
	// because every forged token causes a look-up of new keys.
	minKeysInterval = 30 * time.Second
	// providerTimeout is the timeout of a request to a provider.
	providerTimeout = 5 * time.Second
	// maxProviderResponse is the maximum size of its response, in bytes.
	maxProviderResponse = 1 << 20
)

// issuer verifies tokens of one issuer.
type issuer struct {
	method         Method
	keys           func(context.Context) (oidc.KeySet, error)
	claims         claimNames
	name, audience string
	algorithms     []string
	leeway         time.Duration
	maxLifetime    time.Duration // maximum lifetime of a token
	now            func() time.Time
}

// verify returns the owner of a token. If nonce is not empty, the token must contain it.
func (i *issuer) verify(ctx context.Context, token, nonce string) (Caller, error) {
	// Google's tokens may name it without https://, which the verifier accepts as well.
	if name := claimedIssuer(token); name != i.name && (i.name != "https://accounts.google.com" || name != "accounts.google.com") {
		return Caller{}, errNotOurs // before any request for keys
	}

	keys, err := i.keys(ctx)
	if err != nil {
		return Caller{}, fmt.Errorf("%w: %w", errUnavailable, err)
	}
	signature := &errorRecorder{KeySet: keys}
	t, err := oidc.NewVerifier(i.name, signature, &oidc.Config{
		ClientID: i.audience, SupportedSigningAlgs: i.algorithms, Now: func() time.Time { return i.now().Add(-i.leeway) },
	}).Verify(ctx, token)
	if errors.Is(signature.err, errUnavailable) {
		return Caller{}, signature.err
	}
	if err != nil {
		return Caller{}, err
	}

	latest := i.now().Add(i.leeway)
	switch {
	case nonce != "" && t.Nonce != nonce:
		return Caller{}, errors.New("the token's nonce does not match the login request")
	case t.IssuedAt.After(latest):
		return Caller{}, errors.New("the token was issued in the future")
	case t.Expiry.After(latest.Add(i.maxLifetime)), t.IssuedAt.Unix() > 0 && t.Expiry.Sub(t.IssuedAt) > i.maxLifetime:
		return Caller{}, fmt.Errorf("the token's lifetime is longer than api.auth.max_lifetime (%s)", config.FormatDuration(i.maxLifetime))
	}

	var claims map[string]any
	if err := t.Claims(&claims); err != nil {
		return Caller{}, fmt.Errorf("parse the token's claims: %w", err)
	}
	return i.claims.caller(i.method, claims)
}

// claimedIssuer returns the issuer in a token, which is not verified yet.
func claimedIssuer(token string) string {
	_, rest, _ := strings.Cut(token, ".")
	payload, _, _ := strings.Cut(rest, ".")
	var claims struct {
		Issuer string `json:"iss"`
	}
	text, err := rawURL.DecodeString(payload)
	if err != nil || json.Unmarshal(text, &claims) != nil {
		return ""
	}
	return claims.Issuer
}

// claimNames are the names of the claims for user and groups.
type claimNames struct{ user, groups string }

// errUnverified also covers a provider that does not say whether it has verified the
// address. Microsoft Entra never does, and its guests can have any address.
var errUnverified = errors.New("the login provider has not verified your email address (claim email_verified)")

// caller reads them.
func (n claimNames) caller(method Method, claims map[string]any) (Caller, error) {
	name, _ := claimAt(claims, n.user).(string)
	if name == "" || len(name) > 256 || !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return Caller{}, fmt.Errorf("claim %s is not a valid user name", n.user)
	}
	if verified := claims["email_verified"]; n.user == "email" && verified != true && verified != "true" { // some send a text
		return Caller{}, errUnverified
	}
	c := Caller{Name: name, Method: method}
	switch groups := claimAt(claims, n.groups).(type) {
	case string:
		c.Groups = []string{groups}
	case []any:
		for _, g := range groups {
			if text, ok := g.(string); ok && text != "" {
				c.Groups = append(c.Groups, text)
			}
		}
	}
	return c, nil
}

// claimAt returns the claim with this name. If there is none, dots in the name select
// fields of nested objects.
func claimAt(claims map[string]any, name string) any {
	if v, ok := claims[name]; ok {
		return v
	}
	first, rest, ok := strings.Cut(name, ".")
	if inner, isObject := claims[first].(map[string]any); ok && isObject {
		return claimAt(inner, rest)
	}
	return nil
}

// provider is an OpenID Connect provider. Its configuration is requested when it is first
// needed, and again until that succeeds.
type provider struct {
	url    string
	client *http.Client // for everything but logins

	mu    sync.Mutex // guards what follows, and is held during the request
	found *oidc.Provider
	keys  oidc.KeySet
}

// discovered returns the configuration of the provider.
func (p *provider) discovered(ctx context.Context) (*oidc.Provider, oidc.KeySet, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.found != nil {
		return p.found, p.keys, nil
	}
	// The first caller may disconnect, but the response is for all.
	ctx = oidc.ClientContext(context.WithoutCancel(ctx), p.client)
	found, err := oidc.NewProvider(ctx, p.url)
	if err != nil {
		return nil, nil, err
	}
	var metadata struct {
		Keys string `json:"jwks_uri"`
	}
	if err := found.Claims(&metadata); err != nil {
		return nil, nil, err
	}
	p.found, p.keys = found, &remoteKeys{KeySet: oidc.NewRemoteKeySet(oidc.ClientContext(context.Background(), p.client), metadata.Keys)}
	return p.found, p.keys, nil
}

func (p *provider) keySet(ctx context.Context) (oidc.KeySet, error) {
	_, keys, err := p.discovered(ctx)
	return keys, err
}

// newProviderClient returns a client that limits time, size and redirects.
func newProviderClient(transport http.RoundTripper) *http.Client {
	return webclient.New(transport, providerTimeout, maxProviderResponse)
}

// throttledTransport allows one request to each address every 30 seconds. Others fail at once.
type throttledTransport struct {
	next http.RoundTripper
	now  func() time.Time

	mu   sync.Mutex // guards what follows
	last map[string]time.Time
}

// RoundTrip implements http.RoundTripper.
func (s *throttledTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	address := r.URL.String()
	s.mu.Lock()
	now := s.now()
	before, asked := s.last[address]
	if since := now.Sub(before); asked && since >= 0 && since < minKeysInterval {
		s.mu.Unlock()
		return nil, errTooSoon
	}
	s.last[address] = now
	s.mu.Unlock()
	return s.next.RoundTrip(r)
}
