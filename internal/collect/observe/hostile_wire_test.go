package observe

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"io"
	"net"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

type zeros struct{}

func (zeros) Read(b []byte) (int, error) {
	clear(b)
	return len(b), nil
}

// announce starts a response whose message claims to have that length.
func announce(w http.ResponseWriter, length int, compressed byte) {
	w.Header().Set("Content-Type", "application/grpc")
	w.Header().Set("Grpc-Encoding", "gzip")
	_, _ = w.Write(binary.BigEndian.AppendUint32([]byte{compressed}, uint32(length)))
	w.(http.Flusher).Flush()
}

// compressionBomb returns 40 MB of zeros, compressed.
func compressionBomb(t *testing.T) []byte {
	t.Helper()
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, err := io.CopyN(z, zeros{}, 1<<20)
	etcdtest.OK(t, err)
	etcdtest.OK(t, z.Close())
	return bytes.Repeat(b.Bytes(), 40)
}

// nonEtcdServer has either tcp or web.
type nonEtcdServer struct {
	tcp    func(net.Conn)
	web    http.HandlerFunc
	reason cluster.Reason
}

func (s nonEtcdServer) start(t *testing.T) (url string) {
	t.Helper()
	if s.tcp != nil {
		return fake.StartTCPServer(t, s.tcp)
	}
	return fake.StartHTTP2Server(t, s.web)
}

// nonEtcdServers returns servers that are not etcd members, and the reason expected for
// each.
func nonEtcdServers(t *testing.T) map[string]nonEtcdServer {
	t.Helper()
	bytesOf := func(s string) func(net.Conn) {
		return func(c net.Conn) {
			_, _ = io.WriteString(c, s)
			_, _ = io.Copy(io.Discard, c)
		}
	}
	goAway := string(fake.Preface) + string(fake.GoAway)
	shrunk := compressionBomb(t)
	return map[string]nonEtcdServer{
		"HTTP/1": {tcp: bytesOf("HTTP/1.1 400 Bad Request\r\n\r\n"), reason: cluster.ReasonInvalid},
		"a website": {web: func(w http.ResponseWriter, _ *http.Request) {
			_, _ = io.WriteString(w, "<html>")
		}, reason: cluster.ReasonOther},
		"accepts and closes":        {tcp: func(net.Conn) {}, reason: cluster.ReasonUnreachable},
		"noise":                     {tcp: bytesOf(strings.Repeat("noise", 1<<18)), reason: cluster.ReasonUnreachable},
		"sends GOAWAY":              {tcp: bytesOf(goAway), reason: cluster.ReasonUnreachable},
		"sends settings and closes": {tcp: func(c net.Conn) { _, _ = c.Write(fake.Preface) }, reason: cluster.ReasonUnreachable},
		"300 MB": {web: func(w http.ResponseWriter, _ *http.Request) {
			announce(w, 300<<20, 0)
			_, _ = io.CopyN(w, zeros{}, 300<<20)
		}, reason: cluster.ReasonTooLarge},
		"40 MB compressed": {web: func(w http.ResponseWriter, _ *http.Request) {
			announce(w, len(shrunk), 1)
			_, _ = w.Write(shrunk)
		}, reason: cluster.ReasonInvalid}, // compression was not requested
		"an error text of 1 MB": {web: func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "application/grpc")
			w.Header().Set("Grpc-Status", "13")
			w.Header().Set("Grpc-Message", strings.Repeat("X", 1<<20)) // unlike x, it is not compressed, which takes long
		}, reason: cluster.ReasonUnreachable},
	}
}

// newObserverWith monitors two healthy members and, before them, the given URL.
func newObserverWith(t *testing.T, f *fake.Cluster, url string) *Observer {
	t.Helper()
	return newObserver(t, append([]string{url}, f.Endpoints()[1:]...), func(o *Options) { o.Cluster.DiscoverMembers = false })
}

// A server that is not a member does not affect the others, and costs us little.
func TestNonEtcdServerDoesNotAffectMembers(t *testing.T) {
	for name, test := range nonEtcdServers(t) {
		simulate(t, name, func(t *testing.T) {
			f := fake.New(t, 3)
			url := test.start(t)
			c := newObserverWith(t, f, url)
			wantBoundedHeap(t, func() {
				for range 3 {
					v := judge(t, c)
					wantOthersUnaffected(t, f, v)
					if got := reasons(v)[url]; got != test.reason {
						t.Errorf("it failed because of %q, want %q: %+v", got, test.reason, v.Failed)
					}
				}
			})
		})
	}
}

// A response that is empty or cannot be decoded counts as a failure.
func TestGarbageResponseIsReportedAsInvalid(t *testing.T) {
	for name, answer := range map[string]string{
		"garbage": "\xff\xff\xff\xff", "empty": "", "truncated": "\x0a\x10\x08\x01", "nested groups": strings.Repeat("\x0b", 1<<16),
	} {
		simulate(t, name, func(t *testing.T) {
			f := fake.New(t, 3)
			f.Server(0).SetScript(fake.Script{RewriteBytes: func(string, []byte) []byte { return []byte(answer) }})
			v := judge(t, newObserver(t, f.Endpoints()))
			wantOthersUnaffected(t, f, v)
			if got := reasons(v)[f.Server(0).URL]; got != cluster.ReasonInvalid {
				t.Errorf("it failed because of %q: %+v", got, v.Failed)
			}
		})
	}
}

// A server that stalls costs the round one timeout, not the sum of several, and
// another member is asked for the member list.
func TestStalledServerDelaysRoundByOneTimeout(t *testing.T) {
	drip := func(w http.ResponseWriter, r *http.Request) {
		announce(w, 100, 0)
		for range 100 {
			_, _ = w.Write([]byte{0})
			w.(http.Flusher).Flush()
			if !background.Sleep(r.Context(), time.Second) {
				return
			}
		}
	}
	for name, serve := range map[string]func(*testing.T, *fake.Server) string{
		"a message of a byte a second": func(t *testing.T, _ *fake.Server) string { return fake.StartHTTP2Server(t, drip) },
		"a connection of a byte a second": func(t *testing.T, s *fake.Server) string {
			etcdtest.OK(t, s.SetConnMode(fake.Trickle))
			return s.URL
		},
		"accepts and hangs": func(t *testing.T, s *fake.Server) string {
			etcdtest.OK(t, s.SetConnMode(fake.Hang))
			return s.URL
		},
		"sends settings and hangs": func(t *testing.T, s *fake.Server) string {
			s.SetScript(fake.Script{Before: fake.Silent})
			return s.URL
		},
	} {
		simulate(t, name, func(t *testing.T) {
			f := fake.New(t, 3)
			url := serve(t, f.Server(0))
			v := judge(t, newObserverWith(t, f, url))
			othersComplete(t, f, v)
			if got := reasons(v)[url]; got != cluster.ReasonTimeout || v.Took != silence || v.Voters != cluster.Known(3) {
				t.Errorf("it failed because of %q after %v, voters %v", got, v.Took, v.Voters)
			}
		})
	}
}

// A server that closes every connection is not flooded with attempts: they are
// made only for the calls of a round, with growing pauses.
func TestReconnectsToBrokenServerAreLimited(t *testing.T) {
	var connections atomic.Int64
	count := func(f func(net.Conn)) func(net.Conn) {
		return func(c net.Conn) {
			connections.Add(1)
			f(c)
		}
	}
	for name, serve := range map[string]func(net.Conn){
		"resets":         func(c net.Conn) { _ = c.(interface{ SetLinger(int) error }).SetLinger(0) },
		"sends settings": func(c net.Conn) { _, _ = c.Write(fake.Preface) },
		"sends GOAWAY":   func(c net.Conn) { _, _ = c.Write(append(bytes.Clone(fake.Preface), fake.GoAway...)) },
		"sends GOAWAY after a request": func(c net.Conn) {
			_, _ = c.Write(fake.Preface)
			if _, err := io.CopyN(io.Discard, c, 120); err == nil { // longer than the preface of a connection
				_, _ = c.Write(fake.GoAway)
			}
		},
	} {
		simulate(t, name, func(t *testing.T) {
			const rounds = 10
			connections.Store(0)
			f := fake.New(t, 3)
			c := newObserverWith(t, f, fake.StartTCPServer(t, count(serve)))
			for range rounds {
				wantOthersUnaffected(t, f, judge(t, c))
			}
			// Each round has Status, the read and the member list; if in doubt,
			// it asks once more.
			if n := connections.Load(); n > 6*rounds {
				t.Errorf("%d connections in %d rounds", n, rounds)
			}
		})
	}
}
