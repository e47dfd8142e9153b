package etcd

import (
	"context"
	"errors"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// The zone of an IPv6 address is escaped in a URL, but not when dialling, and it
// is not part of the name in the certificate.
func TestIPv6ZoneIsDialledButNotInServerName(t *testing.T) {
	const zoned = "https://[fe80::1%25nowhere]:1"
	recorded := ""
	d, err := NewDialer(Options{Control: func(_ context.Context, _, address string, _ syscall.RawConn) error {
		recorded = address
		return errors.New("recorded")
	}})
	etcdtest.OK(t, err)
	defer d.Close()
	c, err := d.Dial(Address{URL: zoned})
	etcdtest.OK(t, err)
	defer c.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	if _, err = c.channel.dial(ctx, func() {}); err == nil || recorded != "[fe80::1%nowhere]:1" {
		t.Errorf("%s: %q would be dialled: %v", zoned, recorded, err)
	}
	if name := d.TLSConfig(zoned).ServerName; name != "fe80::1" {
		t.Errorf("the expected name in the certificate is %q", name)
	}
}

// An advertised name may resolve to an address that must not be dialled. This
// only shows when dialling, and does not mean that the member is down.
func TestUnsafeAdvertisedAddressIsNotDialled(t *testing.T) {
	for _, test := range []struct {
		address  string
		loopback bool
		ok       bool
	}{
		{"10.0.0.1:2379", false, true},
		{"[2001:db8::1]:2379", false, true},
		{"127.0.0.1:2379", true, true},
		{"127.0.0.1:2379", false, false},
		{"[::1]:2379", false, false},
		{"169.254.169.254:80", true, false},
		{"[fe80::1%eth0]:2379", true, false},
		{"[fd00:ec2::254]:80", true, false},
		{"0.0.0.0:2379", true, false},
		{"no address", true, false},
	} {
		advertised := Address{Advertised: true, Loopback: test.loopback}
		err := advertised.Control()(t.Context(), "tcp", test.address, nil)
		if (err == nil) != test.ok {
			t.Errorf("%s with loopback %v: %v", test.address, test.loopback, err)
		}
		if configured := (Address{Loopback: test.loopback}).Control(); configured(t.Context(), "tcp", test.address, nil) != nil {
			t.Errorf("%s is rejected, although the operator configured it", test.address)
		}
	}
	if ConnectionReason(Dialable("127.0.0.1:1", false)).Down() {
		t.Error("a member whose address is not dialled is down")
	}
}
