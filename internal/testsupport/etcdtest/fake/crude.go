package fake

import (
	"context"
	"net"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// StartHTTP2Server serves HTTP/2 without TLS, for responses that gRPC's own server would
// never send. It returns the URL.
func StartHTTP2Server(t testing.TB, h http.HandlerFunc) string {
	t.Helper()
	ln, err := simulated.Listen(t, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	srv := webServer(h)
	go func() { _ = srv.Serve(ln) }()
	t.Cleanup(func() { _ = srv.Close() })
	return "http://" + ln.Addr().String()
}

// webServer serves HTTP/1 and HTTP/2, without TLS.
func webServer(h http.HandlerFunc) *http.Server {
	var both http.Protocols
	both.SetUnencryptedHTTP2(true)
	both.SetHTTP1(true)
	return &http.Server{Handler: h, Protocols: &both, ReadHeaderTimeout: time.Minute}
}

// StartTCPServer serves each connection with f, for anything that is not HTTP/2, and
// closes the connection when f returns. It returns the URL.
func StartTCPServer(t testing.TB, f func(net.Conn)) string {
	t.Helper()
	ln, err := simulated.Listen(t, "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	over, end := context.WithCancel(context.Background())
	var serving sync.WaitGroup
	t.Cleanup(func() { // f must not use the test after it has ended
		_ = ln.Close()
		end()
		serving.Wait()
	})
	serving.Go(func() {
		for {
			c, err := ln.Accept()
			if err != nil {
				return // closed
			}
			context.AfterFunc(over, func() { _ = c.Close() })
			serving.Go(func() {
				defer c.Close()
				f(c)
			})
		}
	})
	return "http://" + ln.Addr().String()
}

// Preface is the connection preface of an HTTP/2 server: an empty SETTINGS frame.
var Preface = []byte{0, 0, 0, 4, 0, 0, 0, 0, 0}

// GoAway is an HTTP/2 GOAWAY frame, which tells the client that none of its requests on this connection will
// be processed.
var GoAway = []byte{0, 0, 8, 7, 0, 0, 0, 0, 0 /* last stream */, 0, 0, 0, 0 /* no error */, 0, 0, 0, 0}
