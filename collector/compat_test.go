package collector_test

import (
	"compress/gzip"
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/collector"
)

// TestHandlerIsUsableFromOtherModules tests what a program of another module can do: it cannot import the
// package that defines a View.
func TestHandlerIsUsableFromOtherModules(t *testing.T) {
	e, err := collector.New(collector.Options{})
	if err != nil {
		t.Fatal(err)
	}
	h := e.Handler(collector.HandlerOptions{Source: func(context.Context) []collector.View {
		return []collector.View{{Labels: map[string]string{"env": "prod"}, Discovery: &collector.Discovery{Source: "file"}}}
	}})
	for accepted, coding := range map[string]string{"gzip": "gzip", "gzip;q=0": ""} {
		w := scrape(h, accepted)
		if got := w.Header().Get("Content-Encoding"); got != coding {
			t.Errorf("accepting %q, the response is encoded as %q", accepted, got)
		}
		if text := plain(t, w); !strings.Contains(text, "\netcd_monitor_build_info{") {
			t.Errorf("the metrics are %.200q", text)
		}
	}
}

// TestCompressGzipsOnlySuccessfulResponses tests that responses are compressed for clients that accept it, and errors
// for none.
func TestCompressGzipsOnlySuccessfulResponses(t *testing.T) {
	for _, test := range []struct {
		accepted, coding string
		status           int
	}{
		{"gzip", "gzip", http.StatusOK},
		{"", "", http.StatusOK},
		{"gzip", "", http.StatusNotFound},
	} {
		w := scrape(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			c := collector.Compress(w, r)
			defer c.Close()
			if test.status != http.StatusOK {
				c.WriteHeader(test.status)
			}
			_, _ = io.WriteString(c, "a response")
		}), test.accepted)
		if w.Code != test.status || w.Header().Get("Content-Encoding") != test.coding || plain(t, w) != "a response" {
			t.Errorf("%+v: %d %v", test, w.Code, w.Header())
		}
	}
}

func scrape(h http.Handler, accepted string) *httptest.ResponseRecorder {
	r := httptest.NewRequest(http.MethodGet, "/metrics", nil)
	r.Header.Set("Accept-Encoding", accepted)
	w := httptest.NewRecorder()
	h.ServeHTTP(w, r)
	return w
}

// plain returns the body of a response, decompressed.
func plain(t *testing.T, w *httptest.ResponseRecorder) string {
	t.Helper()
	var body io.Reader = w.Body
	if w.Header().Get("Content-Encoding") == "gzip" {
		z, err := gzip.NewReader(body)
		if err != nil {
			t.Fatal(err)
		}
		body = z
	}
	text, err := io.ReadAll(body)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
