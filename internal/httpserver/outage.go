package httpserver

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/time/rate"
)

// outageLogger logs failed requests to an identity provider.
type outageLogger struct {
	log *slog.Logger
	// throttle rate-limits the log messages, because anyone can trigger them by sending a token.
	throttle rate.Sometimes
}

func newOutageLogger(log *slog.Logger) *outageLogger {
	return &outageLogger{log: log, throttle: rate.Sometimes{Interval: time.Minute}}
}

func (o *outageLogger) report(err error) {
	if errors.Is(err, context.Canceled) {
		return
	}
	// Truncate the error, because it may contain a whole response body.
	o.throttle.Do(func() { o.log.Warn("request to the login provider failed", "err", fmt.Sprintf("%.400s", err)) })
}

// errThrottled is returned for a request that throttledTransport has suppressed.
var errThrottled = fmt.Errorf("request throttled: the previous one was sent less than %s ago", minKeyFetchInterval)

// errorRecorder saves the error from one signature verification, because oidc.IDTokenVerifier converts it to
// text instead of wrapping it.
type errorRecorder struct {
	oidc.KeySet

	err error
}

// VerifySignature implements oidc.KeySet.
func (k *errorRecorder) VerifySignature(ctx context.Context, token string) (payload []byte, err error) {
	payload, k.err = k.KeySet.VerifySignature(ctx, token)
	return payload, k.err
}
