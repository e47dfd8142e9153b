package httpserver

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/time/rate"
)

// outages logs why a provider cannot be used. A nil *outages logs nothing.
type outages struct {
	log *slog.Logger
	// sometimes limits the lines, because anybody can cause them with a token.
	sometimes rate.Sometimes
}

func newOutages(log *slog.Logger) *outages {
	return &outages{log: log, sometimes: rate.Sometimes{Interval: time.Minute}}
}

func (o *outages) report(err error) {
	if o == nil || errors.Is(err, context.Canceled) {
		return
	}
	// The error may quote a whole response.
	o.sometimes.Do(func() { o.log.Warn("request to the login provider failed", "err", fmt.Sprintf("%.400s", err)) })
}

// errTooSoon is the error of a request that throttledTransport has not sent.
var errTooSoon = fmt.Errorf("request throttled: the previous one was sent less than %s ago", minKeysInterval)

// remoteKeys are the keys of a provider. If they cannot be fetched, a token is not invalid, but
// cannot be verified.
type remoteKeys struct {
	oidc.KeySet

	failure atomic.Pointer[error] // of the last request that was sent; nil if it succeeded
}

// VerifySignature implements oidc.KeySet.
func (k *remoteKeys) VerifySignature(ctx context.Context, token string) ([]byte, error) {
	payload, err := k.KeySet.VerifySignature(ctx, token)
	switch {
	case err == nil, !strings.HasPrefix(err.Error(), "fetching keys"): // the library has no type for it
		k.failure.Store(nil)
		return payload, err
	case ctx.Err() != nil:
		return nil, err
	case !errors.Is(err, errTooSoon):
		k.failure.Store(&err)
	}

	if failure := k.failure.Load(); failure != nil {
		return nil, fmt.Errorf("%w: %w", errUnavailable, *failure)
	}
	return nil, err
}

// errorRecorder keeps the error of one verification, which oidc.IDTokenVerifier turns into text.
type errorRecorder struct {
	oidc.KeySet

	err error
}

// VerifySignature implements oidc.KeySet.
func (k *errorRecorder) VerifySignature(ctx context.Context, token string) (payload []byte, err error) {
	payload, k.err = k.KeySet.VerifySignature(ctx, token)
	return payload, k.err
}
