package webclient

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// withPassword adds credentials to every request, redirected ones included.
type withPassword struct{}

func (withPassword) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.SetBasicAuth("ann", "secret")
	return http.DefaultTransport.RoundTrip(r)
}

func TestClientLimitsRedirectsAndResponseSize(t *testing.T) {
	t.Parallel()
	other := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		t.Errorf("another host got %s with %q", r.URL, r.Header.Get("Authorization"))
	}))
	defer other.Close()
	own := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.URL.Path {
		case "/away":
			http.Redirect(w, r, other.URL, http.StatusTemporaryRedirect)
		case "/here":
			http.Redirect(w, r, "/10", http.StatusTemporaryRedirect)
		case "/loop":
			http.Redirect(w, r, "/loop", http.StatusFound)
		case "/10":
			_, _ = io.WriteString(w, strings.Repeat("x", 10))
		case "/endless":
			for {
				if _, err := w.Write(make([]byte, 1024)); err != nil {
					return
				}
			}
		}
	}))
	defer own.Close()
	for path, want := range map[string]string{
		"/10": "", "/here": "", "/away": "another host", "/loop": "too many redirects", "/endless": "more than 10 bytes",
	} {
		client := New(withPassword{}, time.Minute, 10)
		resp, err := client.Get(own.URL + path)
		text := []byte(nil)
		if err == nil {
			text, err = io.ReadAll(resp.Body)
			_ = resp.Body.Close()
		}
		if want == "" && (err != nil || len(text) != 10) || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %d bytes, %v, want %q", path, len(text), err, want)
		}
	}
}

func TestRedirectCannotTurnWriteIntoRead(t *testing.T) {
	t.Parallel()
	mux := http.NewServeMux()
	mux.Handle("/301", http.RedirectHandler("/page", http.StatusMovedPermanently))
	mux.Handle("/302", http.RedirectHandler("/page", http.StatusFound))
	mux.Handle("/308", http.RedirectHandler("/page", http.StatusPermanentRedirect))
	mux.HandleFunc("/page", func(http.ResponseWriter, *http.Request) {})
	server := httptest.NewServer(mux)
	defer server.Close()
	client := New(server.Client().Transport, time.Minute, 1000)

	for path, delivered := range map[string]bool{"/301": false, "/302": false, "/308": true} {
		resp, err := client.Post(server.URL+path, "text/plain", strings.NewReader("data"))
		if err == nil {
			_ = resp.Body.Close()
		}
		if (err == nil) != delivered {
			t.Errorf("%s: error %v", path, err)
		}
	}
}
