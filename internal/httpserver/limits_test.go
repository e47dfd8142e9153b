package httpserver

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// A client that stops reading occupies one connection until the write timeout, and does not
// affect others.
func TestSlowReaderTimesOutWithoutBlockingOthers(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		failed := make(chan error, 1)
		s := serve(t, Options{}, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/big" {
				hello(w, r)
				return
			}
			chunk := make([]byte, 1<<20)
			for {
				if _, err := w.Write(chunk); err != nil {
					failed <- err
					return
				}
			}
		})
		c, err := simulated.Dial(t, s.Addrs()[0].String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		fmt.Fprint(c, "GET /big HTTP/1.1\r\nHost: localhost\r\n\r\n") // and never reads
		client, began := fresh(t), time.Now()
		for range 20 {
			if code, body, _ := get(t, client, s.url); code != http.StatusOK || body != "hello" {
				t.Errorf("another client gets %d %q", code, body)
			}
		}

		<-failed
		if took := time.Since(began); took != defaultWriteTimeout+simulated.RoundTrip/2 {
			t.Errorf("the stalled response was cut off after %v", took)
		}
	})
}

func TestIncompleteRequestHeaderTimesOut(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		s := serve(t, Options{}, hello)
		c, err := simulated.Dial(t, s.Addrs()[0].String())
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		fmt.Fprint(c, "GET / HTTP/1.1\r\nX-Slow: ")

		began := time.Now()
		_, err = io.ReadAll(c)
		if took := time.Since(began); err != nil || took != readHeaderTimeout+simulated.RoundTrip/2 {
			t.Errorf("the connection was closed after %v: %v", took, err)
		}
	})
}

func TestServerDefaultTimeoutsAndHeaderLimit(t *testing.T) {
	s := serve(t, Options{}, hello)
	srv := s.http
	if srv.ReadHeaderTimeout != 5*time.Second || srv.ReadTimeout != 30*time.Second || srv.WriteTimeout != 35*time.Second ||
		srv.IdleTimeout != time.Minute || srv.MaxHeaderBytes != 32<<10 {
		t.Errorf("defaults: %v %v %v %v %v", srv.ReadHeaderTimeout, srv.ReadTimeout, srv.WriteTimeout, srv.IdleTimeout, srv.MaxHeaderBytes)
	}

	big, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.url, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	big.Header.Set("X-Big", strings.Repeat("x", 64<<10))
	resp, err := fresh(t).Do(big)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusRequestHeaderFieldsTooLarge {
		t.Errorf("64 KiB of headers: status %d", resp.StatusCode)
	}
}

// dial opens a connection, and sends a request if path is not empty.
func dial(t *testing.T, s *served, path string) net.Conn {
	t.Helper()
	c, err := simulated.Dial(t, s.Addrs()[0].String())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	if path != "" {
		fmt.Fprintf(c, "GET %s HTTP/1.1\r\nHost: localhost\r\n\r\n", path)
	}
	return c
}

// closed reports whether the server has closed a connection.
func closed(c net.Conn) bool {
	c.SetReadDeadline(time.Now().Add(simulated.RoundTrip))
	_, err := io.Copy(io.Discard, c)
	netErr, ok := errors.AsType[net.Error](err)
	return !ok || !netErr.Timeout()
}

// Open connections never block new ones: beyond the limit, the oldest is closed, idle ones
// first.
func TestConnectionLimitClosesIdleConnectionsFirst(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		release := make(chan struct{})
		s := serve(t, Options{MaxConnections: 4}, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/wait" {
				select {
				case <-release:
				case <-r.Context().Done():
				}
			}
			hello(w, r)
		})
		busy := dial(t, s, "/wait")
		eventually(t, "the first is being answered", func() bool { return s.inFlight.count() == 1 })
		idle := dial(t, s, "")
		time.Sleep(firstRequestGrace)
		for range 20 {
			if code, _, _ := get(t, fresh(t), s.url); code != http.StatusOK {
				t.Errorf("with an idle connection: %d", code)
			}
		}
		if !closed(idle) {
			t.Error("the idle connection is still there")
		}
		close(release)
		if resp, err := http.ReadResponse(bufio.NewReader(busy), nil); err != nil {
			t.Errorf("a busy connection was closed before the idle one: %v", err)
		} else {
			resp.Body.Close()
		}
	})
}

// If all connections are busy at the limit, the oldest is closed to make room for a new one.
func TestConnectionLimitClosesOldestIfAllAreBusy(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		s := serve(t, Options{MaxConnections: 3}, func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == "/wait" {
				<-r.Context().Done()
			}
			hello(w, r)
		})
		var busy []net.Conn
		for i := range 3 {
			busy = append(busy, dial(t, s, "/wait"))
			eventually(t, "it is being answered", func() bool { return s.inFlight.count() == i+1 })
		}
		if code, _, _ := get(t, fresh(t), s.url); code != http.StatusOK {
			t.Errorf("with busy connections: %d", code)
		}
		if !closed(busy[0]) {
			t.Error("the connection that was busy for longest is still open")
		}
		eventually(t, "two are still being answered", func() bool { return s.inFlight.count() == 2 })
	})
}

// However many clients read nothing, a scrape is answered, and so is another client.
func TestConnectionFloodSparesScrapesAndOtherClients(t *testing.T) {
	suite.Integration(t)
	if runtime.GOOS != "linux" {
		t.Skip("only Linux has a second loopback address")
	}

	release := make(chan struct{})
	s := serve(t, Options{MaxConnections: 8, PriorityPaths: []string{"/metrics"}}, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/big" {
			for {
				if _, err := w.Write(make([]byte, 1<<20)); err != nil {
					return
				}
			}
		}
		select {
		case <-release:
			hello(w, r)
		case <-r.Context().Done():
		}
	})
	other := fresh(t)
	other.Transport.(*http.Transport).DialContext = (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}).DialContext
	clients := map[string]*http.Client{"/metrics": fresh(t), "/page": other}

	answered := make(chan string)
	for path, client := range clients {
		go func() {
			resp, err := client.Get(s.url + path)
			if err == nil {
				resp.Body.Close()
			}
			answered <- fmt.Sprint(path, " ", err)
		}()
	}
	eventually(t, "they are being answered", func() bool { return s.inFlight.count() == len(clients) })
	for range 40 {
		dial(t, s, "/big")
	}
	// Connections are accepted in turn, so a response on one more shows that all have arrived.
	if _, err := dial(t, s, "/big").Read(make([]byte, 1)); err != nil {
		t.Error(err)
	}

	close(release)
	for range clients {
		if got := <-answered; !strings.HasSuffix(got, "<nil>") {
			t.Error(got)
		}
	}
}

// The memory for stalled clients is limited: responses with the same bytes share them, and
// the oldest ones are cut off beyond the limit.
func TestResponseMemoryIsLimitedForStalledClients(t *testing.T) {
	shared := make([]byte, 8<<20) // more than the kernel buffers for a client
	s := serve(t, Options{WriteTimeout: time.Hour}, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/shared" {
			_, _ = w.Write(shared)
			return
		}
		_, _ = w.Write(make([]byte, 8<<20))
	})
	held := func() int {
		o := s.responseLimiters[false]
		o.mu.Lock()
		defer o.mu.Unlock()
		return o.usedBytes
	}
	for range 20 {
		dial(t, s, "/shared")
	}
	eventually(t, "all are being answered", func() bool { return s.inFlight.count() == 20 && held() > 0 })
	if h := held(); h != len(shared) {
		t.Errorf("20 readers of the same 8 MiB hold %d bytes", h)
	}
	for range 10 {
		if _, err := dial(t, s, "/own").Read(make([]byte, 1)); err != nil { // Its response has begun.
			t.Fatal(err)
		}
	}
	eventually(t, "the oldest are cut off", func() bool { return s.inFlight.count() == 2 && held() == maxResponseMemory })
	if resp, err := fresh(t).Get(s.url + "/own"); err != nil {
		t.Error(err)
	} else {
		n, err := io.Copy(io.Discard, resp.Body)
		resp.Body.Close()
		if n != 8<<20 || err != nil {
			t.Errorf("a client that reads gets %d bytes, %v", n, err)
		}
	}
	if s.log.count("level=WARN")+s.log.count("level=ERROR") > 0 {
		t.Errorf("lines above level debug:\n%s", s.log.buf.String())
	}
}

// A response that is expanded while it is sent counts with its compressed content.
func TestGzippedContentCountsWhileItIsExpanded(t *testing.T) {
	var content bytes.Buffer
	z, _ := gzip.NewWriterLevel(&content, gzip.NoCompression)
	const size = 9 << 20 // more than the kernel buffers for a client, and than half of the limit
	_, _ = z.Write(make([]byte, size))
	_ = z.Close()
	s := serve(t, Options{WriteTimeout: time.Hour}, func(w http.ResponseWriter, r *http.Request) {
		_ = SendGzipped(&Recorder{ResponseWriter: w}, r, bytes.Clone(content.Bytes()), size)
	})

	for range 4 {
		if _, err := dial(t, s, "/").Read(make([]byte, 1)); err != nil { // Its response has begun.
			t.Fatal(err)
		}
	}
	eventually(t, "the oldest are cut off", func() bool { return s.inFlight.count() == 1 })
}

// The connection limit leaves half of the file descriptors for etcd members and storage.
func TestConnectionLimitUsesHalfOfOpenFileLimit(t *testing.T) {
	for files, want := range map[int]int{0: 2048, 1: 1, 64: 32, 1024: 512, 1 << 20: 2048} {
		if got := maxConnectionsFor(files); got != want {
			t.Errorf("with %d files: %d connections, want %d", files, got, want)
		}
	}
}
