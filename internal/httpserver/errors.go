package httpserver

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"math"
	"net/http"
	"strconv"
	"time"
)

// Error is an error that carries the HTTP status and the message to send to the client.
type Error struct {
	Status     int           // HTTP status code
	Message    string        // sent to the client; "" for the standard status text
	Err        error         // underlying cause, which is logged but not sent; may be nil
	RetryAfter time.Duration // value of the Retry-After header; 0 omits the header
}

// Error returns the message and the cause.
func (e *Error) Error() string {
	if e.Err == nil {
		return e.message()
	}
	return e.message() + ": " + e.Err.Error()
}

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

func (e *Error) message() string {
	return cmp.Or(e.Message, http.StatusText(e.Status))
}

// Send sends the error as plain text.
func (e *Error) Send(w http.ResponseWriter) {
	e.SetHeader(w.Header())
	http.Error(w, e.message(), e.Status)
}

// SetHeader sets the Retry-After and WWW-Authenticate headers if the error calls for them.
func (e *Error) SetHeader(h http.Header) {
	if e.RetryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(int(math.Ceil(e.RetryAfter.Seconds()))))
	}
	if e.Status == http.StatusUnauthorized && h.Get("WWW-Authenticate") == "" {
		h.Set("WWW-Authenticate", "Bearer")
	}
}

// Handler adapts f to an http.Handler. If f returns an *Error, its status and message are sent. Any other
// error results in status 500 without details. If the response has already begun, the connection is closed
// instead, so that a partial response does not look complete. The underlying cause is logged.
func Handler(log *slog.Logger, f func(http.ResponseWriter, *http.Request) error) http.Handler {
	return HandlerWithFormat(log, f, func(w http.ResponseWriter, _ *http.Request, e *Error, _ error) { e.Send(w) })
}

// HandlerWithFormat is like Handler, but calls send to write error responses. It passes both the error that f
// returned and the *Error that was extracted from it or created for it.
func HandlerWithFormat(log *slog.Logger, f func(http.ResponseWriter, *http.Request) error,
	send func(w http.ResponseWriter, r *http.Request, e *Error, err error),
) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		recorded := &Recorder{ResponseWriter: w}
		err := f(recorded, r)
		if err == nil {
			return
		}
		e, ok := errors.AsType[*Error](err)
		if !ok {
			e = &Error{Status: http.StatusInternalServerError, Err: err}
		}
		if e.Err != nil {
			log.Log(r.Context(), logLevelFor(r, recorded, e), "request failed", "method", r.Method, "route", routeOf(r), "status", e.Status, "err", err)
		}
		if recorded.Status != 0 {
			panic(http.ErrAbortHandler)
		}
		send(w, r, e, err)
	})
}

// logLevelFor returns the level at which to log the cause of e. Problems in etcd-monitor itself are logged as
// errors. Problems with the client, its connection or another server are logged at debug level, because
// anyone could otherwise flood the log.
func logLevelFor(r *http.Request, w *Recorder, e *Error) slog.Level {
	gone := w.err != nil || errors.Is(context.Cause(r.Context()), context.Canceled)
	if !gone && (e.Status == http.StatusInternalServerError || e.Status == http.StatusServiceUnavailable) {
		return slog.LevelError
	}
	return slog.LevelDebug
}
