package etcdtest

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

// DualStack returns options for three members that each listen on and advertise an IPv4 and an IPv6 address.
// The exception is the last member, which advertises the URL passed as the second argument instead of its
// IPv4 address.
func DualStack(t testing.TB, lost string) Options {
	t.Helper()
	o := Options{Members: 3}
	for i := range o.Members {
		port := FreeDualStackPort(t)
		four, six := "http://127.0.0.1:"+strconv.Itoa(port), "http://[::1]:"+strconv.Itoa(port)
		advertised := four
		if i == o.Members-1 {
			advertised = lost
		}
		o.ClientPorts = append(o.ClientPorts, port)
		o.MemberFlags = append(o.MemberFlags, []string{"--listen-client-urls=" + four + "," + six, "--advertise-client-urls=" + advertised + "," + six})
	}
	return o
}

// FreeDualStackPort returns a port that is free at the IPv4 and the IPv6 loopback address. It skips the test
// on a machine without IPv6.
func FreeDualStackPort(t testing.TB) int {
	t.Helper()
	if l, err := net.Listen("tcp", "[::1]:0"); err != nil {
		t.Skip("*** NO IPv6: clusters with two address families are not tested *** ", err)
	} else {
		OK(t, l.Close())
	}
	for {
		port := netip.MustParseAddrPort(freeport.For(t)).Port()
		if l, err := net.Listen("tcp", fmt.Sprintf("[::1]:%d", port)); err == nil {
			OK(t, l.Close())
			return int(port)
		}
	}
}
