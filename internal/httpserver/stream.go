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

type whileKey struct{}

// StreamWhile returns a context for requests whose streams end soon after while returns
// false, or after the credentials of the request have become invalid.
func StreamWhile(ctx context.Context, while func() bool) context.Context {
	return context.WithValue(ctx, whileKey{}, while)
}

// recheckInterval is how often while is called.
const recheckInterval = 5 * time.Second

// Stream sends what send writes, for as long as send runs. Each write is sent at once, and
// the write timeout of the server applies to each write, not to all. The context ends when
// the client disconnects or the server begins to shut down. send must then return, or it
// is cut off after the grace period. Set headers, such as the content type, before.
// Stream returns the error of send.
func Stream(w http.ResponseWriter, r *http.Request, send func(ctx context.Context, w io.Writer) error) error {
	timeout := defaultWriteTimeout
	info, served := r.Context().Value(infoKey{}).(requestInfo)
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	if served {
		timeout = info.server.http.WriteTimeout
		defer context.AfterFunc(info.server.stopping, cancel)()
	}

	if while, ok := r.Context().Value(whileKey{}).(func() bool); ok {
		var rechecking sync.WaitGroup
		defer rechecking.Wait()
		defer cancel()
		background.Repeat(ctx, &rechecking, recheckInterval, func() time.Duration {
			if !while() || served && !info.valid(r) {
				cancel()
			}
			return recheckInterval
		})
	}

	s := &stream{w: w, control: http.NewResponseController(w), timeout: timeout}
	if err := s.flush(); err != nil { // the headers tell the client that it is connected
		return fmt.Errorf("start the response stream: %w", err)
	}
	// What net/http writes at the end needs a deadline again.
	defer func() { _ = s.control.SetWriteDeadline(time.Now().Add(timeout)) }()
	return send(ctx, s)
}

// UntilShutdown cancels the requests of next when the server begins to shut down. It is for
// handlers that would otherwise outlast the grace period.
func UntilShutdown(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		if info, served := ctx.Value(infoKey{}).(requestInfo); served {
			defer context.AfterFunc(info.server.stopping, cancel)()
		}

		next.ServeHTTP(w, r.WithContext(ctx))
	})
}

// stream is a response that sends each write at once.
type stream struct {
	w       http.ResponseWriter
	control *http.ResponseController
	timeout time.Duration
}

// Write implements io.Writer.
func (s *stream) Write(b []byte) (int, error) {
	if err := s.control.SetWriteDeadline(time.Now().Add(s.timeout)); err != nil {
		return 0, err
	}
	n, err := s.w.Write(b)
	if err != nil {
		return n, err
	}
	return n, s.flush()
}

// flush sends what was written, and removes the deadline until the next write, because an
// expired deadline would end an HTTP/2 stream.
func (s *stream) flush() error {
	if err := s.control.SetWriteDeadline(time.Now().Add(s.timeout)); err != nil {
		return err
	}
	if err := s.control.Flush(); err != nil {
		return err
	}
	return s.control.SetWriteDeadline(time.Time{})
}
