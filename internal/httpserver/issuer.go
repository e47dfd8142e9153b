package httpserver

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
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
	// minKeyFetchInterval is the minimum time between requests for a provider's signing keys. Without it, every
	// forged token would trigger a request.
	minKeyFetchInterval = 30 * time.Second
	// providerTimeout is the timeout of a request to a provider.
	providerTimeout = 5 * time.Second
	// maxProviderResponse is the maximum size of a response from a provider, in bytes.
	maxProviderResponse = 1 << 20
)

// issuer verifies the JWTs that are signed by one issuer.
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
	// Google's tokens may omit https:// from the issuer name, which the verifier also accepts.
	if name := claimedIssuer(token); name != i.name && (i.name != "https://accounts.google.com" || name != "accounts.google.com") {
		return Caller{}, errUnknownIssuer // return early to avoid fetching keys
	}

	keys, err := i.keys(ctx)
	if err != nil {
		return Caller{}, fmt.Errorf("%w: %w", errProviderUnavailable, err)
	}
	signature := &errorRecorder{KeySet: keys}
	t, err := oidc.NewVerifier(i.name, signature, &oidc.Config{
		ClientID: i.audience, SupportedSigningAlgs: i.algorithms,
		SkipExpiryCheck: true, // The library has no setting for the leeway, so checkTimes does this.
	}).Verify(ctx, token)
	if errors.Is(signature.err, errProviderUnavailable) {
		return Caller{}, signature.err
	}
	if err != nil {
		return Caller{}, err
	}

	if nonce != "" && t.Nonce != nonce {
		return Caller{}, errors.New("the token's nonce does not match the login request")
	}
	if err := i.checkTimes(t); err != nil {
		return Caller{}, err
	}

	var claims map[string]any
	if err := t.Claims(&claims); err != nil {
		return Caller{}, fmt.Errorf("parse the token's claims: %w", err)
	}
	return i.claims.caller(i.method, claims)
}

// checkTimes returns an error if a token is not valid now, or is valid for too long.
func (i *issuer) checkTimes(t *oidc.IDToken) error {
	var claims struct {
		NotBefore json.Number `json:"nbf"`
	}
	if err := t.Claims(&claims); err != nil {
		return fmt.Errorf("parse the token's claims: %w", err)
	}
	notBefore, err := cmp.Or(claims.NotBefore, "0").Float64()
	if err != nil {
		return fmt.Errorf("parse the claim nbf: %w", err)
	}

	now := i.now()
	earliest, latest := now.Add(-i.leeway), now.Add(i.leeway)
	switch {
	case t.Expiry.Before(earliest):
		return errors.New("the token has expired")
	case math.Floor(notBefore) > float64(latest.Unix()):
		return errors.New("the token is not valid yet")
	case t.IssuedAt.After(latest):
		return errors.New("the token was issued in the future")
	case t.Expiry.After(latest.Add(i.maxLifetime)), t.IssuedAt.Unix() > 0 && t.Expiry.Sub(t.IssuedAt) > i.maxLifetime:
		return fmt.Errorf("the token's lifetime is longer than api.auth.max_lifetime (%s)", config.FormatDuration(i.maxLifetime))
	}
	return nil
}

// claimedIssuer returns the iss claim of a token without verifying the signature.
func claimedIssuer(token string) string {
	_, rest, _ := strings.Cut(token, ".")
	payload, _, _ := strings.Cut(rest, ".")
	var claims struct {
		Issuer string `json:"iss"`
	}
	text, err := base64URL.DecodeString(payload)
	if err != nil || json.Unmarshal(text, &claims) != nil {
		return ""
	}
	return claims.Issuer
}

// claimNames holds the names of the claims that contain the user name and the groups.
type claimNames struct{ user, groups string }

// errEmailUnverified means that the provider has not verified the email address, or omits the email_verified
// claim. Microsoft Entra always omits the claim, and its guest users can have any address.
var errEmailUnverified = errors.New("the login provider has not verified your email address (claim email_verified)")

// caller builds a Caller from the user and groups claims.
func (n claimNames) caller(method Method, claims map[string]any) (Caller, error) {
	name, _ := claimAt(claims, n.user).(string)
	if name == "" || len(name) > 256 || !utf8.ValidString(name) || strings.ContainsFunc(name, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return Caller{}, fmt.Errorf("claim %s is not a valid user name", n.user)
	}
	if verified := claims["email_verified"]; n.user == "email" && verified != true && verified != "true" { // some providers send a string
		return Caller{}, errEmailUnverified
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

// provider is an OpenID Connect provider. Its discovery document is fetched on first use, and the request is
// repeated on later uses until it succeeds.
type provider struct {
	url      string
	client   *http.Client        // fetches the discovery document and the signing keys
	throttle *throttledTransport // the client's transport
	now      func() time.Time
	outages  *outageLogger

	mu       sync.Mutex // guards the fields below, and is held during discovery
	metadata *oidc.Provider
	keys     oidc.KeySet
}

// discover returns the provider's metadata and key set, running discovery if it has not succeeded yet.
func (p *provider) discover(ctx context.Context) (*oidc.Provider, oidc.KeySet, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.metadata != nil {
		return p.metadata, p.keys, nil
	}
	// The result is shared, so do not cancel the request if the first caller disconnects.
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
	p.metadata, p.keys = found, newRemoteKeys(p, metadata.Keys)
	return p.metadata, p.keys, nil
}

func (p *provider) keySet(ctx context.Context) (oidc.KeySet, error) {
	_, keys, err := p.discover(ctx)
	return keys, err
}

// newProviderClient returns an HTTP client that limits request duration, response size and redirects.
func newProviderClient(transport http.RoundTripper) *http.Client {
	return webclient.New(transport, providerTimeout, maxProviderResponse)
}

// throttledTransport allows one request to each URL every 30 seconds. Additional requests fail immediately.
type throttledTransport struct {
	next http.RoundTripper
	now  func() time.Time

	mu               sync.Mutex // guards the fields below
	lastRequestByURL map[string]time.Time
}

// RoundTrip implements http.RoundTripper.
func (s *throttledTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	address := r.URL.String()
	s.mu.Lock()
	now := s.now()
	before, asked := s.lastRequestByURL[address]
	if since := now.Sub(before); asked && since >= 0 && since < minKeyFetchInterval {
		s.mu.Unlock()
		return nil, errThrottled
	}
	s.lastRequestByURL[address] = now
	s.mu.Unlock()
	return s.next.RoundTrip(r)
}

// allow lets the next request to a URL pass at once.
func (s *throttledTransport) allow(address string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.lastRequestByURL, address)
}
