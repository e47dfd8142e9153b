package observe

import (
	"context"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// wantNewConnections checks the only member. It expects "accepted", "unknown", or the reason of a failure.
func wantNewConnections(t *testing.T, c *Observer, want cluster.Reason) {
	t.Helper()
	c.CheckNewConnections(t.Context())
	v := judge(t, c)

	got := cluster.Failure{Reason: "unknown"}
	for _, failed := range c.NewConnections(&v) {
		got.Reason = "accepted"
		if failed != nil {
			got = failed.Failure
		}
	}
	if got.Reason != want {
		t.Errorf("new connections: %s %q, want %s", got.Reason, got.Text, want)
	}
}

func TestNewConnectionFailuresAreDetected(t *testing.T) {
	for _, test := range []struct {
		name  string
		wire  fake.ConnMode
		fault func(*fake.Server)
		want  cluster.Reason
	}{
		{name: "healthy", want: "accepted"},
		{name: "a firewall rejects them", wire: fake.Refuse, want: cluster.ReasonRefused},
		{name: "a proxy resets them", wire: fake.Reset, want: cluster.ReasonUnreachable},
		{name: "only the kernel accepts them", wire: fake.Hang, want: cluster.ReasonTimeout},
		{name: "killed", fault: (*fake.Server).Kill, want: "unknown"},
		{name: "frozen", fault: (*fake.Server).Freeze, want: "unknown"},
		{name: "frozen during the first attempt", want: "accepted", fault: func(s *fake.Server) {
			s.Freeze()
			time.AfterFunc(6*time.Second, s.Thaw)
		}},
		{name: "frozen until both attempts have failed", want: "unknown", fault: func(s *fake.Server) {
			s.Freeze()
			time.AfterFunc(6*time.Second, s.Thaw)
			time.AfterFunc(14*time.Second, s.Freeze)
			time.AfterFunc(22500*ms, s.Thaw)
		}},
		{name: "a restart that closes the port first", wire: fake.Refuse, want: "accepted", fault: func(s *fake.Server) {
			time.AfterFunc(7*time.Second, s.Kill)
			time.AfterFunc(9*time.Second, s.Restart)
		}},
	} {
		simulate(t, test.name, func(t *testing.T) {
			f := newFake(t, 1)
			c := newObserver(t, f.Endpoints())
			judge(t, c)

			etcdtest.OK(t, f.Server(0).SetNewConnMode(test.wire))
			if test.fault != nil {
				test.fault(f.Server(0))
			}
			wantNewConnections(t, c, test.want)

			f.Server(0).Thaw()
			etcdtest.OK(t, f.Server(0).SetNewConnMode(fake.Serve))
			wantNewConnections(t, c, "accepted")
		})
	}
}

func TestLocalEMFILEIsNotBlamedOnMember(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		var exhausted atomic.Bool
		control := func(context.Context, string, string, syscall.RawConn) error {
			if exhausted.Load() {
				return syscall.EMFILE
			}
			return nil
		}
		c := newObserver(t, newFake(t, 1).Endpoints(), func(o *Options) { o.control = control })
		judge(t, c)

		exhausted.Store(true)
		wantNewConnections(t, c, "unknown")
	})
}

func TestBadRenewedServerCertificateIsDetected(t *testing.T) {
	for _, want := range []cluster.Reason{cluster.ReasonTLSNameMismatch, cluster.ReasonTLSExpired, cluster.ReasonTLSUnknownCA} {
		simulate(t, string(want), func(t *testing.T) {
			f := newFake(t, 1)
			present := func(ca *etcdtest.CA, host string, notAfter time.Time) {
				served, err := ca.Config(issue(t, ca, etcdtest.Cert{Name: "server", Hosts: []string{host}, NotAfter: notAfter}))
				etcdtest.OK(t, err)
				f.Server(0).EnableTLS(served)
			}
			ca := newCA(t, "ca")
			present(ca, "127.0.0.1", time.Time{})
			c := newObserver(t, f.Endpoints(), files(config.TLS{CAFile: ca.File}))
			judge(t, c)

			switch want {
			case cluster.ReasonTLSNameMismatch:
				present(ca, "127.9.9.9", time.Time{})
			case cluster.ReasonTLSExpired:
				present(ca, "127.0.0.1", expired())
			default:
				present(newCA(t, "other"), "127.0.0.1", time.Time{})
			}
			wantNewConnections(t, c, want)

			// The fault outlasts the old connection.
			etcdtest.OK(t, f.Server(0).SetConnMode(fake.Serve))
			judge(t, c)
			wantNewConnections(t, c, want)

			present(ca, "127.0.0.1", time.Time{})
			wantNewConnections(t, c, "accepted")
		})
	}
}

// With TLS 1.3, our side of this handshake succeeds.
func TestBadRenewedClientCertificateIsDetected(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1, TLS: etcdtest.TLS{Client: true, ClientAuth: true}})
	ours := config.TLS{CAFile: e.CA().File, CertFile: copied(t, e.ClientCert().CertFile), KeyFile: copied(t, e.ClientCert().KeyFile)}
	c := newObserver(t, e.Endpoints(), files(ours), longDeadlines)
	judge(t, c)

	strange := issue(t, newCA(t, "other"), etcdtest.Cert{Name: "stranger"})
	replace(t, ours.CertFile, strange.CertFile)
	replace(t, ours.KeyFile, strange.KeyFile)
	wantNewConnections(t, c, cluster.ReasonTLSClientCertRejected)
}

func TestEtcdDoesNotLogNewConnections(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, r := range releases {
		if r.versions[0] != r.versions[1] {
			continue
		}
		for name, secure := range map[string]bool{"plain": false, "TLS": true} {
			t.Run(r.name+"/"+name, func(t *testing.T) {
				e := etcdtest.New(t, etcdtest.Options{
					Members: 1, Binaries: r.binaries(t)[:1], LogLevel: "info", TLS: etcdtest.TLS{Client: secure, ClientAuth: secure},
				})
				var ours config.TLS
				if secure {
					ours = config.TLS{CAFile: e.CA().File, CertFile: e.ClientCert().CertFile, KeyFile: e.ClientCert().KeyFile}
				}
				c := newObserver(t, e.Endpoints(), files(ours), longDeadlines)
				judge(t, c)

				wantSilentChecks(t, c, e.Member(0))
				etcdtest.OK(t, e.EnableAuth(t.Context(), etcdtest.Auth{RootPassword: "secret"}))
				wantSilentChecks(t, c, e.Member(0))
			})
		}
	}
}

// wantSilentChecks waits for twenty consecutive checks during which the member logs nothing. It has
// to wait because a new member also logs startup messages.
func wantSilentChecks(t *testing.T, c *Observer, m *etcdtest.Member) {
	t.Helper()
	log := func() string {
		text, err := os.ReadFile(m.LogFile())
		etcdtest.OK(t, err)
		return string(text)
	}

	etcdtest.Eventually(t, startsWithin, "checks leave the log as it is", func() bool {
		judge(t, c) // An idle connection would be closed.

		before := log()
		for range 20 {
			c.CheckNewConnections(t.Context())
		}
		added := strings.TrimPrefix(log(), before)
		if added != "" {
			t.Log(added)
		}
		return added == ""
	})

	if accepts, failure := c.Members()[0].Conn.AcceptsConnections(); !cluster.IsTrue(accepts) {
		t.Errorf("new connections are not accepted: %+v", failure)
	}
}
