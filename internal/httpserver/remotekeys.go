package httpserver

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
)

const (
	// maxKeyAge is how long a provider's keys are used before they are fetched again. go-oidc fetches them
	// only when it sees an unknown key, so it would never notice that one has been withdrawn.
	maxKeyAge = time.Minute
	// renewalWait is how long a request waits for that. A provider that hangs must not make scrapes time out.
	renewalWait = time.Second
)

// remoteKeys holds a provider's signing keys. If they cannot be fetched, the known keys stay valid. For any
// other key, it then returns errProviderUnavailable, so that the token is not mistaken for an invalid one.
type remoteKeys struct {
	provider *provider
	url      string

	lastFetchErr atomic.Pointer[error] // error of the last request that was sent; nil if it succeeded

	mu        sync.Mutex // guards the fields below
	current   oidc.KeySet
	fetchedAt time.Time
	renewed   chan struct{} // closed when the running renewal ends; nil if none is running
}

func newRemoteKeys(p *provider, url string) *remoteKeys {
	k := &remoteKeys{provider: p, url: url, fetchedAt: p.now()}
	k.current = k.emptySet()
	return k
}

// emptySet returns a key set that fetches the keys when it is first used.
func (k *remoteKeys) emptySet() oidc.KeySet {
	return oidc.NewRemoteKeySet(oidc.ClientContext(context.Background(), k.provider.client), k.url)
}

// VerifySignature implements oidc.KeySet.
func (k *remoteKeys) VerifySignature(ctx context.Context, token string) ([]byte, error) {
	if renewed := k.renewIfOld(token); renewed != nil {
		select {
		case <-renewed:
		case <-time.After(renewalWait):
		}
	}

	k.mu.Lock()
	keys := k.current
	k.mu.Unlock()

	payload, err := keys.VerifySignature(ctx, token)
	switch {
	case !isFetchError(err):
		k.lastFetchErr.Store(nil)
		return payload, err
	case ctx.Err() != nil:
		return nil, err
	case !errors.Is(err, errThrottled):
		k.lastFetchErr.Store(&err)
	}

	if failure := k.lastFetchErr.Load(); failure != nil {
		return nil, fmt.Errorf("%w: %w", errProviderUnavailable, *failure)
	}
	return nil, err
}

// renewIfOld starts a renewal if one is due, and returns the channel of the running renewal, or nil.
func (k *remoteKeys) renewIfOld(token string) <-chan struct{} {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.renewed == nil && k.provider.now().Sub(k.fetchedAt) >= maxKeyAge {
		k.renewed = make(chan struct{})
		go k.renew(token) // It ends within providerTimeout.
	}
	return k.renewed
}

// renew replaces the keys if they can be fetched. go-oidc fetches keys only to verify a token. The verifier
// has already parsed that token, so any result but a failed fetch means that the new set is filled.
func (k *remoteKeys) renew(token string) {
	fresh := k.emptySet()
	_, err := fresh.VerifySignature(context.Background(), token)

	k.mu.Lock()
	defer k.mu.Unlock()
	switch {
	case !isFetchError(err):
		k.current, k.fetchedAt = fresh, k.provider.now()
		k.lastFetchErr.Store(nil)
		k.provider.throttle.allow(k.url) // A routine renewal must not delay the first use of a new key.
	case !errors.Is(err, errThrottled):
		k.lastFetchErr.Store(&err)
		k.provider.outages.report(err)
	}
	close(k.renewed)
	k.renewed = nil
}

// isFetchError compares text, because go-oidc has no error type for a failed fetch.
func isFetchError(err error) bool {
	return err != nil && strings.HasPrefix(err.Error(), "fetching keys")
}
