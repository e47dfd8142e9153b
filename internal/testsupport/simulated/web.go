package simulated

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"time"
)

// WebServer serves HTTP on the network of the test until that ends, and returns the URL.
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

// ReplaceDefaultTransport leads http.DefaultTransport to the network of the test, for clients that
// are made from it. That changes the whole process, so the test must not be parallel.
func ReplaceDefaultTransport(t testing.TB) {
	before := http.DefaultTransport
	t.Cleanup(func() { http.DefaultTransport = before })
	http.DefaultTransport = Client(t).Transport
}
