package etcd

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

var withPassword = Options{Cluster: config.Cluster{Auth: config.Auth{Username: "root", Password: "secret"}}}

// A call to a frozen member ends by itself. The times are written out, so that a changed constant
// fails too.
func TestCallsToFrozenMemberTimeOut(t *testing.T) {
	for _, test := range []struct {
		name string
		want time.Duration
		call func(*testing.T, *Dialer, *Conn)
	}{
		{name: "status", want: 2 * time.Second, call: func(t *testing.T, _ *Dialer, c *Conn) { c.Status(t.Context()) }},
		{name: "member list", want: 2 * time.Second, call: func(t *testing.T, _ *Dialer, c *Conn) { c.MemberList(t.Context(), 1) }},
		{name: "login check", want: 2 * time.Second, call: func(t *testing.T, _ *Dialer, c *Conn) { c.CheckLogin(t.Context()) }},
		{name: "login", want: 5 * time.Second, call: func(t *testing.T, _ *Dialer, c *Conn) { c.login.ensure(t.Context(), "") }},
		{name: "token", want: 5 * time.Second, call: func(t *testing.T, d *Dialer, c *Conn) { _, _ = d.Token(t.Context(), c.URL) }},
		{name: "watch of all keys", want: 5 * time.Second, call: func(t *testing.T, _ *Dialer, c *Conn) {
			_, _ = c.WatchAll(t.Context())
		}},
		{name: "watch", want: 5 * time.Second, call: func(t *testing.T, _ *Dialer, c *Conn) {
			_, _ = c.Watch(t.Context(), "/", Position{}, nil)
		}},
		{name: "handshake", want: 5 * time.Second, call: func(t *testing.T, d *Dialer, c *Conn) {
			connOf(t, d, strings.Replace(c.URL, "http", "https", 1)).StatusUntil(t.Context())
		}},
		{name: "certificates", want: 5 * time.Second, call: func(_ *testing.T, d *Dialer, c *Conn) {
			d.fetchCertificates(Address{URL: strings.Replace(c.URL, "http", "https", 1)})
		}},
		{name: "other scheme", want: 500 * time.Millisecond, call: func(t *testing.T, d *Dialer, c *Conn) {
			speaksPlain(t.Context(), d.dialFuncFor(c.Address))
		}},
		{name: "port behind a firewall", want: 1500 * time.Millisecond, call: func(t *testing.T, _ *Dialer, c *Conn) {
			drop := func(ctx context.Context, _, _ string, _ syscall.RawConn) error { return fake.Silent(ctx, "") }
			dialerWith(t, Options{Control: drop}).Connect(t.Context(), c.Address)
		}},
	} {
		t.Run(test.name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				member := fake.New(t, 1).Server(0)
				member.Freeze()
				d := dialerWith(t, withPassword)

				began := time.Now()
				test.call(t, d, connOf(t, d, member.URL))
				if took := time.Since(began); took != test.want {
					t.Errorf("it took %v, want %v", took, test.want)
				}
			})
		})
	}
}

// Each login costs the cluster a proposal, so one that failed is repeated only after five seconds.
func TestFailedLoginIsRetriedAfterFiveSeconds(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		member := fake.New(t, 1).Server(0)
		member.SetScript(fake.Script{Before: func(context.Context, string) error { return rpctypes.ErrGRPCInvalidAuthToken }})
		c := connOf(t, dialerWith(t, withPassword), member.URL)

		for second := range 11 {
			c.Status(t.Context())
			if got, want := member.Calls()["Auth/Authenticate"], 1+second/5; got != want {
				t.Errorf("%d logins after %d s, want %d", got, second, want)
			}
			time.Sleep(time.Second)
		}
	})
}
