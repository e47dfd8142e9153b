package httpserver

import (
	"bytes"
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// lines is a log that many goroutines write and a test reads.
type lines struct {
	mu  sync.Mutex // guards buf
	buf bytes.Buffer
}

func (l *lines) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(p)
}

func (l *lines) count(text string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.buf.String(), text)
}

// served is a running server.
type served struct {
	*Server
	log   *lines
	url   string // of the first listener, without TLS
	stop  func() error
	ended <-chan struct{} // closed when Run has returned
}

// serve runs h until the test ends or stop is called, which returns what Run
// returned.
func serve(t *testing.T, o Options, h http.HandlerFunc, change ...func(*http.Server)) *served {
	t.Helper()
	if o.ListenAddresses == nil {
		o.ListenAddresses = []string{"127.0.0.1:0"}
	}
	if simulated.Network(t) != nil {
		o.Listen = simulated.Listener(t)
	}

	log := &lines{}
	s, err := New(o, h, slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelDebug})))
	if err != nil {
		t.Fatal(err)
	}

	for _, c := range change {
		c(s.http)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		err = s.Run(ctx)
	}()
	stop := func() error {
		cancel()
		<-ended
		return err
	}
	t.Cleanup(func() { stop() })
	return &served{Server: s, log: log, url: "http://" + s.Addrs()[0].String(), stop: stop, ended: ended}
}

// get returns the status, body and header of a response.
func get(t *testing.T, c *http.Client, url string) (int, string, http.Header) {
	t.Helper()
	resp, err := c.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	return resp.StatusCode, string(body), resp.Header
}

// fresh is a client that shares no connection with others.
func fresh(t *testing.T) *http.Client {
	c := simulated.Client(t)
	c.Timeout = 2 * time.Minute
	return c
}

func hello(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, "hello") }

// eventually waits until a condition is true.
func eventually(t *testing.T, what string, ok func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !ok(); time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not within a minute: %s", what)
		}
	}
}

func TestServesOnAllListeners(t *testing.T) {
	s := serve(t, Options{ListenAddresses: []string{"127.0.0.1:0", "127.0.0.1:0"}}, hello)
	if len(s.Addrs()) != 2 || authorized(s, nil, "", "") {
		t.Errorf("%d listeners, an anonymous caller is authorized: %v", len(s.Addrs()), authorized(s, nil, "", ""))
	}
	for _, a := range s.Addrs() {
		code, body, header := get(t, fresh(t), "http://"+a.String())
		if code != http.StatusOK || body != "hello" {
			t.Errorf("%s returns %d %q", a, code, body)
		}
		for name, want := range defaultHeaders {
			if got := header.Get(name); got != want {
				t.Errorf("%s is %q, want %q", name, got, want)
			}
		}
	}
	if err := s.stop(); err != nil {
		t.Errorf("Run returned %v", err)
	}
}

func TestHandlerCanOverrideDefaultHeaders(t *testing.T) {
	s := serve(t, Options{}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Security-Policy", "default-src 'self'")
	})
	if _, _, h := get(t, fresh(t), s.url); h.Get("Content-Security-Policy") != "default-src 'self'" || h.Get("X-Frame-Options") != "DENY" {
		t.Errorf("headers %v", h)
	}
}

func TestNewRejectsInvalidOptions(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	bad := filepath.Join(t.TempDir(), "web.yml")
	write(t, bad, "nonsense: true\n")
	for _, tt := range []struct {
		o    Options
		want string
	}{
		{Options{}, "no address"},
		{Options{ListenAddresses: []string{"127.0.0.1:0", l.Addr().String()}}, "listen on " + l.Addr().String()},
		{Options{ListenAddresses: []string{"vsock://:1"}}, `"vsock://:1": expected an address like :8080`},
		{Options{ListenAddresses: []string{"127.0.0.1:0"}, ConfigFile: bad}, "nonsense"},
		{Options{ListenAddresses: []string{"127.0.0.1:0"}, ConfigFile: bad + ".missing"}, "no such file"},
		{Options{SystemdSocket: true}, "systemd passed no sockets"},
	} {
		s, err := New(tt.o, http.HandlerFunc(hello), slog.New(slog.DiscardHandler))
		if err == nil {
			s.Close()
		}
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%+v: error %v, want %q", tt.o, err, tt.want)
		}
	}
}

func TestServerSurvivesHandlerPanic(t *testing.T) {
	s := serve(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/panic" {
			panic("on purpose")
		}
		hello(w, r)
	})
	if resp, err := fresh(t).Get(s.url + "/panic"); err == nil {
		resp.Body.Close()
		t.Error("there is a response after a panic")
	}
	if code, _, _ := get(t, fresh(t), s.url); code != http.StatusOK {
		t.Errorf("after a panic: %d", code)
	}
	if s.log.count(`level=WARN msg="http server error"`) != 1 || s.log.count("on purpose") != 1 {
		t.Errorf("log:\n%s", s.log.buf.String())
	}
}
