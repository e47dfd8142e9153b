package api

import (
	"errors"
	"log/slog"
	"net/http"
	"runtime/debug"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// UniformErrors returns a wrapper for the whole server. On the paths of the API, it gives the
// form of the API to errors of code that does not know it: the checks of the server, the receiver
// of alerts, the handlers of net/http, and panics.
func UniformErrors(prefix string, log *slog.Logger) func(http.Handler) http.Handler {
	return func(next http.Handler) http.Handler {
		uniform := withRequestID(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			held := &errorHolder{Recorder: httpserver.Recorder{ResponseWriter: w}}
			held.serve(next, r, log)
			if p := held.problem; p != nil {
				p.answer.Message = strings.TrimSpace(p.answer.Message)
				sendProblem(w, r, &p.answer, p)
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

// errorHolder holds back an error that is not JSON, and passes on all other responses.
type errorHolder struct {
	httpserver.Recorder

	problem *problem // nil if nothing is held back
}

// WriteHeader implements http.ResponseWriter.
func (h *errorHolder) WriteHeader(status int) {
	switch {
	case status < http.StatusBadRequest, h.Header().Get("Content-Type") == "application/json":
		h.Recorder.WriteHeader(status)
	case status == http.StatusServiceUnavailable: // The default code would blame the load.
		h.problem = refuse(status, "unavailable", "")
	default:
		h.problem = refuse(status, "", "")
	}
}

// Write implements http.ResponseWriter.
func (h *errorHolder) Write(b []byte) (int, error) {
	if h.problem == nil {
		return h.Recorder.Write(b)
	}
	h.problem.answer.Message += string(b)
	return len(b), nil
}

// serve calls next, and holds an error if that panics. Once the response has begun, only a broken
// connection shows that it is incomplete, so the panic is left to net/http.
func (h *errorHolder) serve(next http.Handler, r *http.Request, log *slog.Logger) {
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
		h.problem = refuse(http.StatusInternalServerError, "", "")
	}()
	next.ServeHTTP(h, r)
}
