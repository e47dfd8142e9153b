package observe

import (
	"net/netip"
	"net/url"
	"testing"
)

// FuzzDialable: a member list makes us dial only http and https URLs with a port,
// without user info, and only permitted addresses.
func FuzzDialable(f *testing.F) {
	for _, seed := range []string{
		"http://10.0.0.1:2379", "https://ETCD.example:2379", "http://169.254.169.254:80", "http://[::ffff:169.254.169.254]:80",
		"http://[fe80::1%25lo]:2379", "http://a:b@10.0.0.1:1", "unix:///run/etcd", "http://0:1", "http://localhost:1", "http://[::]:1",
		"http://10.0.0.1:2379/../x?y#z", "http://0x7f000001:1", "HTTP://10.0.0.1:1",
	} {
		f.Add(seed, false, false)
		f.Add(seed, true, true)
	}
	f.Fuzz(func(t *testing.T, raw string, loopback, secure bool) {
		c := &Observer{}
		c.allowLoopback.Store(loopback)
		c.secure.Store(secure)
		urls := c.dialableURLs([]string{raw})
		if len(urls) == 0 {
			return
		}
		got := urls[0]
		u, err := url.Parse(got)
		if err != nil || u.User != nil || u.Port() == "" || u.Path != "" || u.RawQuery != "" || u.Fragment != "" ||
			u.Scheme != "https" && (secure || u.Scheme != "http") {
			t.Fatalf("%q gives %q: %v", raw, got, err)
		}
		if addr, err := netip.ParseAddr(u.Hostname()); err == nil && !safeToDial(addr, loopback) {
			t.Errorf("%q gives %q", raw, got)
		}
	})
}

// safeToDial implements the rule about addresses a second time, independently.
func safeToDial(addr netip.Addr, loopback bool) bool {
	addr = addr.Unmap()
	return !addr.IsUnspecified() && !addr.IsLinkLocalUnicast() && !addr.IsMulticast() &&
		addr.WithZone("") != netip.MustParseAddr("fd00:ec2::254") && (loopback || !addr.IsLoopback())
}
