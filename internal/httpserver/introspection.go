package httpserver

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// introspectionTTL is how long a response is cached, and so how long a revoked
	// token can remain valid.
	introspectionTTL = time.Minute
	// introspectionRate (per second) and introspectionBurst limit the requests to the endpoint. Cache hits do
	// not count.
	introspectionRate, introspectionBurst = 10, 20
	// maxCachedIntrospections is the maximum number of cached responses.
	maxCachedIntrospections = 10_000
)

// introspection verifies tokens with an introspection endpoint (RFC 7662).
type introspection struct {
	settings config.Introspection
	claims   claimNames
	client   *http.Client
	now      func() time.Time
	limiter  *rate.Limiter

	cache Cache[[sha256.Size]byte, Caller] // by the hash of the token
}

// introspectionResult is an introspection response. Its caller is the zero Caller if the token is invalid.
type introspectionResult struct {
	caller  Caller
	expires time.Time
}

func newIntrospection(c config.Introspection, claims claimNames, now func() time.Time) *introspection {
	return &introspection{
		settings: c, claims: claims, client: newProviderClient(http.DefaultTransport), now: now,
		limiter: rate.NewLimiter(introspectionRate, introspectionBurst), cache: Cache[[sha256.Size]byte, Caller]{Limit: maxCachedIntrospections},
	}
}

var errTokenInactive = errors.New("the token is not active")

// verify returns the owner of the token.
func (i *introspection) verify(ctx context.Context, token string) (Caller, error) {
	hash := sha256.Sum256([]byte(token))
	caller, cached := i.cache.Get(hash, i.now())
	if !cached {
		if !i.limiter.Allow() {
			return Caller{}, fmt.Errorf("%w: too many introspection requests", errProviderUnavailable)
		}
		result, err := i.request(ctx, token)
		if err != nil {
			return Caller{}, fmt.Errorf("%w: %w", errProviderUnavailable, err)
		}
		caller = result.caller
		i.cache.Put(hash, caller, result.expires)
	}

	if caller.Name == "" {
		return Caller{}, errTokenInactive
	}
	return caller, nil
}

// request asks the introspection endpoint about token, bypassing the cache.
func (i *introspection) request(ctx context.Context, token string) (introspectionResult, error) {
	secret, err := readToken(i.settings.ClientSecretFile)
	if err != nil {
		return introspectionResult{}, err
	}
	body := url.Values{"token": {token}, "token_type_hint": {"access_token"}}.Encode()
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, i.settings.URL, strings.NewReader(body))
	if err != nil {
		return introspectionResult{}, err
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Accept", "application/json")
	r.SetBasicAuth(url.QueryEscape(i.settings.ClientID), url.QueryEscape(secret))

	resp, err := i.client.Do(r)
	if err != nil {
		return introspectionResult{}, err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		return introspectionResult{}, fmt.Errorf("introspection: unexpected HTTP status %d", resp.StatusCode)
	}

	var claims map[string]any
	if err := json.NewDecoder(resp.Body).Decode(&claims); err != nil {
		return introspectionResult{}, fmt.Errorf("introspection: the response is not a JSON object: %w", err)
	}
	if _, ok := claims["active"]; !ok { // required by RFC 7662, section 2.2
		return introspectionResult{}, errors.New("introspection: the response does not say whether the token is active")
	}
	return i.parseClaims(claims), nil
}

// parseClaims converts the claims of a response to a cache entry. The entry has the zero Caller unless the
// token is active, has not expired, and has the right audience and a valid user name.
func (i *introspection) parseClaims(claims map[string]any) introspectionResult {
	now := i.now()
	answer := introspectionResult{expires: now.Add(introspectionTTL)}
	if claims["active"] != true || !hasAudience(claims["aud"], i.settings.Audience) {
		return answer
	}
	if expires, present := claims["exp"]; present {
		seconds, ok := expires.(float64)
		if !ok || !(seconds > float64(now.Unix())) {
			return answer
		}
		if seconds < float64(answer.expires.Unix()) {
			answer.expires = time.Unix(int64(seconds), 0)
		}
	}
	answer.caller, _ = i.claims.caller(ByIntrospection, claims) // the zero Caller on an error
	return answer
}

// hasAudience reports whether the claim, a string or a list, contains the audience.
func hasAudience(claim any, audience string) bool {
	list, _ := claim.([]any)
	return audience != "" && (claim == any(audience) || slices.Contains(list, any(audience)))
}
