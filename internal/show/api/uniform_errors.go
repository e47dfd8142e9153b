package api

import (
	"errors"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// UniformErrors returns middleware for the whole server. On API paths, it converts errors from other code to
// the API's JSON format. This covers the server's own checks, the alert receiver, net/http's handlers and
// panics. It also gives these requests their ID.
func UniformErrors(prefix string, log *slog.Logger) func(http.Handler) http.Handler {
	return func(next http.Handler) http.Handler {
		uniform := withRequestID(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			held := &errorInterceptor{ResponseWriter: w}
			held.serve(next, r, log)
			if p := held.problem; p != nil {
				p.response.Message = strings.TrimSpace(p.response.Message)
				sendProblem(w, r, &p.response, p)
			}
		}))

		return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if isAPIPath(strings.TrimPrefix(r.URL.Path, prefix)) {
				uniform.ServeHTTP(w, r)
				return
			}
			next.ServeHTTP(w, r)
		})
	}
}

// errorInterceptor is a ResponseWriter that captures error responses that are not JSON, and passes all other
// responses through.
type errorInterceptor struct {
	httpserver.Recorder

	problem *problem // the captured error, or nil
}

// WriteHeader implements http.ResponseWriter.
func (h *errorInterceptor) WriteHeader(status int) {
	switch {
	case status < http.StatusBadRequest, h.Header().Get("Content-Type") == "application/json":
		h.Recorder.WriteHeader(status)
	case status == http.StatusServiceUnavailable: // The default code, "overloaded", would be misleading.
		h.problem = newProblem(status, "unavailable", "")
	default:
		h.problem = newProblem(status, "", "")
	}
}

// Write implements http.ResponseWriter.
func (h *errorInterceptor) Write(b []byte) (int, error) {
	if h.problem == nil {
		return h.Recorder.Write(b)
	}
	h.problem.response.Message += string(b)
	return len(b), nil
}

// serve calls next and converts a panic to a 500 error. If the response has already begun, it leaves the
// panic to net/http, because only an aborted connection can show the client that the response is incomplete.
func (h *errorInterceptor) serve(next http.Handler, r *http.Request, log *slog.Logger) {
	defer func() {
		reason := recover()
		if reason == nil {
			return
		}
		if err, _ := reason.(error); h.Status != 0 || errors.Is(err, http.ErrAbortHandler) {
			panic(reason)
		}

		id := h.Header().Get(requestIDHeader)
		log.Error("request panicked", "request_id", id, "err", reason, "stack", string(debug.Stack()))
		h.problem = newProblem(http.StatusInternalServerError, "", "")
	}()
	next.ServeHTTP(h, r)
}
