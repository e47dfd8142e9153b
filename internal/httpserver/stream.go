package httpserver

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

type streamConditionKey struct{}

// StreamWhile attaches a condition to a request context. Stream periodically checks the condition and the
// request's credentials, and ends the stream if the condition is false or the credentials have become
// invalid.
func StreamWhile(ctx context.Context, while func() bool) context.Context {
	return context.WithValue(ctx, streamConditionKey{}, while)
}

// recheckInterval is how often Stream rechecks the credentials and the condition passed to StreamWhile.
const recheckInterval = 5 * time.Second

// Stream calls send to produce a streaming response, and returns its error. Each write is flushed
// immediately, and the server's write timeout applies to each write rather than to the whole response.
// Set headers such as Content-Type before calling Stream.
//
// The context passed to send is cancelled when the client disconnects or the server begins to shut down.
// The function must then return, or the response is aborted after the grace period.
func Stream(w http.ResponseWriter, r *http.Request, send func(ctx context.Context, w io.Writer) error) error {
	timeout := defaultWriteTimeout
	info, served := r.Context().Value(requestInfoKey{}).(requestInfo)
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	if served {
		timeout = info.server.http.WriteTimeout
		defer context.AfterFunc(info.server.stopping, cancel)()
	}

	if while, ok := r.Context().Value(streamConditionKey{}).(func() bool); ok {
		var rechecking sync.WaitGroup
		defer rechecking.Wait()
		defer cancel()
		background.Repeat(ctx, &rechecking, recheckInterval, func() time.Duration {
			if !while() || served && !info.stillValid(r) {
				cancel()
			}
			return recheckInterval
		})
	}

	s := &stream{w: w, control: http.NewResponseController(w), timeout: timeout}
	if _, err := s.Write(nil); err != nil { // send the headers now, so that the client sees that it is connected
		return fmt.Errorf("start the response stream: %w", err)
	}
	// Restore the deadline for the final bytes that net/http writes after the handler returns.
	defer func() { _ = s.control.SetWriteDeadline(time.Now().Add(timeout)) }()
	return send(ctx, s)
}

// UntilShutdown wraps next so that its request contexts are cancelled when the server begins to shut down.
// Use it for handlers that would otherwise outlast the grace period.
func UntilShutdown(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		if info, served := ctx.Value(requestInfoKey{}).(requestInfo); served {
			defer context.AfterFunc(info.server.stopping, cancel)()
		}

		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// stream is an io.Writer that flushes each write to the client immediately.
type stream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	timeout time.Duration
}

// Write implements io.Writer. It removes the deadline until the next write, because an expired deadline would end an
// HTTP/2 stream.
func (s *stream) Write(b []byte) (int, error) {
	if err := s.control.SetWriteDeadline(time.Now().Add(s.timeout)); err != nil {
		return 0, err
	}
	n, err := s.w.Write(b)
	if err != nil {
		return n, err
	}
	if err := s.control.Flush(); err != nil {
		return n, err
	}
	return n, s.control.SetWriteDeadline(time.Time{})
}
