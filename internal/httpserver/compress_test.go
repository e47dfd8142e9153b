package httpserver

import (
	"compress/gzip"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
)

// TestBodyIsCompressedIfClientAcceptsGzip tests that clients that accept gzip get it, and that a partial read is an error.
func TestBodyIsCompressedIfClientAcceptsGzip(t *testing.T) {
	text := strings.Repeat("etcd_monitor_member_up 1\n", 1000)
	for _, test := range []struct {
		name, accept string
		want         bool // compressed
	}{
		{"gzip", "gzip", true},
		{"gzip among others", "br, gzip;q=0.5", true},
		{"anything but gzip", "gzip;q=0, deflate", false},
		{"anything but gzip, at length", "gzip; q=0.000", false},
		{"gzip in capitals", "GZIP", true},
		{"nothing", "", false},
	} {
		t.Run(test.name, func(t *testing.T) {
			r := httptest.NewRequest(http.MethodGet, "/metrics", nil)
			r.Header.Set("Accept-Encoding", test.accept)
			b, err := ReadBody(r, strings.NewReader(text))
			if err != nil {
				t.Fatal(err)
			}
			w := httptest.NewRecorder()
			b.Send(w)
			if w.Header().Get("Content-Encoding") == "gzip" != test.want || w.Header().Get("Vary") != "Accept-Encoding" {
				t.Fatalf("%v", w.Header())
			}
			got := w.Body.String()
			if test.want {
				if len(got) > len(text)/10 {
					t.Errorf("%d bytes for %d", len(got), len(text))
				}
				if got, err = gunzip(w.Body); err != nil {
					t.Fatal(err)
				}
			}
			if got != text {
				t.Errorf("it is %.100q", got)
			}
			broken := io.MultiReader(strings.NewReader(text), iotest.ErrReader(errors.New("reset")))
			if _, err := ReadBody(r, broken); err == nil {
				t.Error("a partial body is not an error")
			}
		})
	}
}

func gunzip(r io.Reader) (string, error) {
	z, err := gzip.NewReader(r)
	if err != nil {
		return "", err
	}
	b, err := io.ReadAll(z)
	return string(b), err
}
