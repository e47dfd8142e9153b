package simulated

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// WebServer serves h on the test's network until the test ends, and returns the server's URL.
func WebServer(t testing.TB, h http.Handler) string {
	t.Helper()
	listener, err := Listen(t, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}

	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: h, ReadHeaderTimeout: time.Minute}}
	server.Start()
	t.Cleanup(server.Close)
	return server.URL
}

// ReplaceDefaultTransport routes http.DefaultTransport through the test's network, for clients that are based
// on it. This affects the whole process, so the test must not run in parallel.
func ReplaceDefaultTransport(t testing.TB) {
	before := http.DefaultTransport
	t.Cleanup(func() { http.DefaultTransport = before })
	http.DefaultTransport = Client(t).Transport
}
