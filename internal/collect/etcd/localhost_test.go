package etcd

import (
	"net"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestDialHostReachesIPv6OnlyLocalhost: localhost leads to a program that listens only on ::1, as etcd does on hosts
// with IPv6 only.
func TestDialHostReachesIPv6OnlyLocalhost(t *testing.T) {
	suite.Integration(t) // It needs IPv6 and the hosts file.
	t.Parallel()
	l, err := net.Listen("tcp6", "[::1]:0")
	if err != nil {
		t.Skip("no IPv6 here:", err)
	}
	_, port, err := net.SplitHostPort(l.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	only4 := net.Dialer{Timeout: time.Minute}
	// The network tcp4 is for a hosts file that has only 127.0.0.1: the name leads nowhere else.
	if _, err := only4.DialContext(t.Context(), "tcp4", "localhost:"+port); err == nil {
		t.Skip("another program has the same port on 127.0.0.1")
	}
	conn, err := DialHost(t.Context(), nil, &only4, "tcp", "localhost:"+port)
	if err != nil {
		t.Fatal(err)
	}
	if conn.RemoteAddr().String() != l.Addr().String() {
		t.Errorf("connected to %s, want %s", conn.RemoteAddr(), l.Addr())
	}
	_ = conn.Close()
	for endpoint, want := range map[string][]string{
		"https://localhost:" + port: {"https://[::1]:" + port, "https://localhost:" + port}, // the hosts file may have ::1
		"http://127.0.0.1:" + port:  {"http://127.0.0.1:" + port},
	} {
		if got := Localhost(endpoint); !slices.Contains(want, got) {
			t.Errorf("%s is reached at %s, want one of %s", endpoint, got, want)
		}
	}
	_ = l.Close()
	if conn, err := DialHost(t.Context(), nil, &only4, "tcp", "localhost:"+port); err == nil {
		_ = conn.Close()
		t.Error("connected although nothing listens any more")
	}
}
