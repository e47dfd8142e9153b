package api

import (
	"log/slog"
	"net/http"
	"strings"
	"testing"
)

func TestPanicBecomesJSONInternalError(t *testing.T) {
	var log strings.Builder
	wrap := UniformErrors("", slog.New(slog.NewTextHandler(&log, nil)))
	h := wrap(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Encoding", "gzip")
		if r.URL.Path == "/api/v1/begun" {
			w.WriteHeader(http.StatusOK)
		}
		panic("canary")
	}))

	w := ask(h, http.MethodGet, "/api/v1/version", here, "")
	body := w.Body.String()
	if w.Code != 500 || !strings.Contains(body, `"code":"internal"`) || w.Header().Get("Content-Encoding") != "" {
		t.Errorf("%d %v %s", w.Code, w.Header(), body)
	}
	if strings.Contains(body, "canary") || !strings.Contains(log.String(), "canary") {
		t.Errorf("the reason belongs only in the log: %s%s", body, &log)
	}

	defer func() {
		if recover() == nil {
			t.Error("a partial response looks complete")
		}
	}()
	ask(h, http.MethodGet, "/api/v1/begun", here, "")
}
