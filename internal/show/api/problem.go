package api

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
)

// problem is an API error with a machine-readable code and details.
type problem struct {
	response httpserver.Error
	code     string // stable, in snake_case; "" for the default code of the status
	details  map[string]any
}

// Error implements error.
func (p *problem) Error() string { return p.response.Error() }

// Unwrap returns the underlying httpserver.Error, which carries the HTTP status.
func (p *problem) Unwrap() error { return &p.response }

func newProblem(status int, code, format string, args ...any) *problem {
	return &problem{response: httpserver.Error{Status: status, Message: fmt.Sprintf(format, args...)}, code: code}
}

// invalidParameter returns the error for a parameter, or for a field of the body.
func invalidParameter(name, format string, args ...any) *problem {
	return newProblem(http.StatusBadRequest, "invalid_parameter", format, args...).withDetail("param", name)
}

func (p *problem) withDetail(name string, value any) *problem {
	p.details = map[string]any{name: value}
	return p
}

func (p *problem) withRetryAfter(d time.Duration) *problem {
	p.response.RetryAfter = d
	return p
}

// withCause adds the cause, which is only logged.
func (p *problem) withCause(err error) *problem {
	p.response.Err = err
	return p
}

// defaultErrorCodes maps each HTTP status to its default error code.
var defaultErrorCodes = map[int]string{
	http.StatusBadRequest:            "invalid_request",
	http.StatusUnauthorized:          "unauthenticated",
	http.StatusForbidden:             "forbidden",
	http.StatusNotFound:              "not_found",
	http.StatusMethodNotAllowed:      "method_not_allowed",
	http.StatusRequestEntityTooLarge: "body_too_large",
	http.StatusUnsupportedMediaType:  "unsupported_media_type",
	http.StatusMisdirectedRequest:    "unknown_host",
	http.StatusTooManyRequests:       "rate_limited",
	http.StatusBadGateway:            "upstream_error",
	http.StatusServiceUnavailable:    "overloaded",
	http.StatusGatewayTimeout:        "timeout",
}

// errorResponse is the body of an error response.
type errorResponse struct {
	Error     string         `json:"error"`
	Code      string         `json:"code"`
	Details   map[string]any `json:"details,omitempty"`
	RequestID string         `json:"request_id"`
	Timestamp time.Time      `json:"timestamp"`
}

// handler serves a request, or returns the error to send.
type handler = func(http.ResponseWriter, *http.Request) error

// infallible adapts a handler that sends its own errors.
func infallible(h http.Handler) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		h.ServeHTTP(w, r)
		return nil
	}
}

// sendingErrors wraps f so that its errors are sent as JSON on API paths and as plain text elsewhere.
func (a *api) sendingErrors(f handler) http.Handler {
	return httpserver.HandlerWithFormat(a.Logger, f, func(w http.ResponseWriter, r *http.Request, e *httpserver.Error, err error) {
		if isAPIPath(r.URL.Path) {
			sendProblem(w, r, e, err)
		} else {
			e.Send(w)
		}
	})
}

// sendProblem sends an error in the API's JSON format.
func sendProblem(w http.ResponseWriter, r *http.Request, e *httpserver.Error, err error) {
	auditRecordOf(r).Reason = e.Message
	v := errorResponse{
		Error: cmp.Or(e.Message, http.StatusText(e.Status)), Code: cmp.Or(defaultErrorCodes[e.Status], "internal"),
		RequestID: w.Header().Get(requestIDHeader), Timestamp: toUTCMillis(time.Now()),
	}
	if p, ok := errors.AsType[*problem](err); ok {
		v.Code, v.Details = cmp.Or(p.code, v.Code), p.details
	}
	body, err := json.Marshal(v)
	if err != nil {
		body = []byte(`{"error":"the error cannot be encoded"}`) // unreachable: details contain only strings and string lists
	}
	h := w.Header()
	e.SetHeader(h)
	for _, ofOtherBody := range []string{"ETag", "Content-Encoding", "Content-Length"} {
		h.Del(ofOtherBody)
	}
	h.Set("Content-Type", "application/json")
	h.Set("Cache-Control", "no-store")
	w.WriteHeader(e.Status)
	_, _ = w.Write(append(body, '\n'))
}

// notFound handles unknown paths of the API.
func notFound(http.ResponseWriter, *http.Request) error {
	return newProblem(http.StatusNotFound, "", "unknown path; see /api/v1/openapi.yaml for a list")
}

// notAllowed handles the methods that a path does not support.
func notAllowed(methods []string) handler {
	allow := strings.Join(methods, ", ")
	return func(w http.ResponseWriter, r *http.Request) error {
		w.Header().Set("Allow", allow)
		if r.Method == http.MethodOptions {
			w.WriteHeader(http.StatusNoContent)
			return nil
		}
		return newProblem(http.StatusMethodNotAllowed, "", "this path supports only %s", allow)
	}
}
