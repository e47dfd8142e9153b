package httpserver

import (
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

// Each request is one line, with the route and nothing that may be secret.
func TestRequestLogIncludesRouteButNoSecrets(t *testing.T) {
	file := filepath.Join(t.TempDir(), "web.yml")
	write(t, file, users(t, "ann", "canary-password"))
	mux := http.NewServeMux()
	mux.HandleFunc("GET /items/{id}", hello)
	for _, prefix := range []string{"", "/etcd"} {
		s := serve(t, Options{ConfigFile: file}, WithPrefix(prefix, mux).ServeHTTP)
		for path, want := range map[string]string{
			"/items/canary-id?q=canary-query": "method=GET route=/items/{id} status=200 duration_seconds=",
			"/canary-path":                    "method=GET route=\"\" status=404 duration_seconds=",
		} {
			if status(fresh(t), s.url+prefix+path, "ann", "canary-password") == 0 {
				t.Fatal("no answer")
			}
			eventually(t, want+" is logged", func() bool { return s.log.count(want) == 1 })
		}
		if s.log.count("msg=request ") != 2 || s.log.count("bytes=5 user=ann auth=password local=true") != 1 || s.log.count("canary") > 0 {
			t.Errorf("log:\n%s", s.log.buf.String())
		}
	}
}

// A broken connection is an attribute of the request's line.
func TestBrokenConnectionIsLoggedOnce(t *testing.T) {
	s := serve(t, Options{}, func(w http.ResponseWriter, _ *http.Request) {
		chunk := make([]byte, 1<<20)
		for range 60 {
			_, _ = w.Write(chunk)
		}
	})
	c, err := net.Dial("tcp", s.Addrs()[0].String())
	if err != nil {
		t.Fatal(err)
	}
	fmt.Fprint(c, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")
	if _, err := io.ReadFull(c, make([]byte, 100)); err != nil {
		t.Fatal(err)
	}
	_ = c.(*net.TCPConn).SetLinger(0) // a reset
	c.Close()
	eventually(t, "the request is logged", func() bool { return s.log.count("msg=request ") == 1 })
	if err := s.stop(); err != nil {
		t.Error(err)
	}
	if s.log.count("err=") != 1 || s.log.count("level=WARN")+s.log.count("level=ERROR") > 0 {
		t.Errorf("log:\n%s", s.log.buf.String())
	}
}

// Without debug logging, a request has no line and no wrapper around its response.
func TestRequestsAreNotLoggedAtInfoLevel(t *testing.T) {
	log := &lines{}
	s, err := New(Options{ListenAddresses: []string{"127.0.0.1:0"}}, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if _, wrapped := w.(*Recorder); wrapped {
			t.Error("the response is recorded, although nothing is logged")
		}
	}), slog.New(slog.NewTextHandler(log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	s.ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", strings.NewReader("")))
	if log.count("\n") != 0 {
		t.Errorf("log: %s", log.buf.String())
	}
}
