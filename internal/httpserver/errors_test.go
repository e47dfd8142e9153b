package httpserver

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// The caller gets the message, the log gets the cause.
func TestHandlerSendsMessageAndLogsCause(t *testing.T) {
	secret := errors.New("dial 10.0.0.1: refused")
	for _, tt := range []struct {
		err        error
		status     int
		body       string
		retry, log string
	}{
		{nil, 200, "", "", ""},
		{secret, 500, "Internal Server Error", "", "level=ERROR"},
		{&Error{Status: 400, Message: "parameter x is missing"}, 400, "parameter x is missing", "", ""},
		{&Error{Status: 502, Message: "no answer", Err: secret}, 502, "no answer", "", "level=DEBUG"},
		{&Error{Status: 503, Err: secret, RetryAfter: 1100 * time.Millisecond}, 503, "Service Unavailable", "2", "level=ERROR"},
		{fmt.Errorf("wrapped: %w", &Error{Status: 404, Message: "no such cluster"}), 404, "no such cluster", "", ""},
		{&Error{Status: 401}, 401, "Unauthorized", "", ""},
	} {
		log := &lines{}
		h := Handler(slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug})),
			func(http.ResponseWriter, *http.Request) error { return tt.err })
		w := httptest.NewRecorder()
		h.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/?token=canary", http.NoBody))
		if got := strings.TrimSpace(w.Body.String()); w.Code != tt.status || got != tt.body || w.Header().Get("Retry-After") != tt.retry {
			t.Errorf("%v: %d %q, retry after %q", tt.err, w.Code, got, w.Header().Get("Retry-After"))
		}
		if w.Code == 401 && w.Header().Get("WWW-Authenticate") == "" {
			t.Error("a response with status 401 has no WWW-Authenticate")
		}
		want := 0
		if tt.log != "" {
			want = 1
		}
		if log.count("\n") != want || log.count(tt.log+" ") < want || log.count("refused") != want || log.count("canary") > 0 {
			t.Errorf("%v: log %q, want %q", tt.err, log.buf.String(), tt.log)
		}
	}
}

// A response that fails in the middle does not look complete.
func TestHandlerAbortsPartialResponseOnError(t *testing.T) {
	missing := errors.New("the rest is missing")
	s := serve(t, Options{}, Handler(slog.New(slog.DiscardHandler), func(w http.ResponseWriter, r *http.Request) error {
		if r.URL.Path == "/stream" {
			return Stream(w, r, func(context.Context, io.Writer) error { return missing })
		}
		_, _ = io.WriteString(w, "half")
		return missing
	}).ServeHTTP)
	for _, path := range []string{"/", "/stream"} {
		resp, err := fresh(t).Get(s.url + path)
		if err == nil {
			_, err = io.ReadAll(resp.Body)
			resp.Body.Close()
		}
		if err == nil {
			t.Errorf("%s: a partial response looks complete", path)
		}
	}
	if s.log.count("level=WARN") > 0 {
		t.Errorf("log:\n%s", s.log.buf.String())
	}
}
