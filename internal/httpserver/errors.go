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

// Error is an error with the status and message of the response.
type Error struct {
	Status     int           // of the response
	Message    string        // for the caller; "" for the text of the status
	Err        error         // the cause, only for the log; may be nil
	RetryAfter time.Duration // after which the caller may retry; 0 for no header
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

func (e *Error) answer(w http.ResponseWriter) {
	e.SetHeader(w.Header())
	http.Error(w, e.message(), e.Status)
}

// SetHeader sets the headers that belong to the error.
func (e *Error) SetHeader(h http.Header) {
	if e.RetryAfter > 0 {
		h.Set("Retry-After", strconv.Itoa(int(math.Ceil(e.RetryAfter.Seconds()))))
	}
	if e.Status == http.StatusUnauthorized && h.Get("WWW-Authenticate") == "" {
		h.Set("WWW-Authenticate", "Bearer")
	}
}

// Handler serves f. If f returns an *Error, its status and message are sent; for any
// other error, status 500 without details. If the response has already begun, the
// connection is closed instead, so that a partial response does not look complete.
// Causes are logged.
func Handler(log *slog.Logger, f func(http.ResponseWriter, *http.Request) error) http.Handler {
	return HandlerWithFormat(log, f, func(w http.ResponseWriter, _ *http.Request, e *Error, _ error) { e.answer(w) })
}

// HandlerWithFormat is Handler with another format for errors: send writes the response for e,
// which was found in err or created for it.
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
			log.Log(r.Context(), levelOf(r, recorded, e), "request failed", "method", r.Method, "route", routeOf(r), "status", e.Status, "err", err)
		}
		if recorded.Status != 0 {
			panic(http.ErrAbortHandler)
		}
		send(w, r, e, err)
	})
}

// levelOf returns the log level for the cause of e: error if etcd-monitor itself has a
// problem; debug if the caller, its connection or another server has one, because
// anybody could fill the log with those.
func levelOf(r *http.Request, w *Recorder, e *Error) slog.Level {
	gone := w.err != nil || errors.Is(context.Cause(r.Context()), context.Canceled)
	if !gone && (e.Status == http.StatusInternalServerError || e.Status == http.StatusServiceUnavailable) {
		return slog.LevelError
	}
	return slog.LevelDebug
}
