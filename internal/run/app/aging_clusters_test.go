package app

import (
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// A worldCluster is a real or fake cluster, with the changes that can be made to both.
type worldCluster struct {
	urls []string // as the voters advertise them
	ca   *etcdtest.CA

	stop, start func(member int)
	replace     func(member int)
	certify     func(member int, notAfter time.Time)
	setPassword func(string)
	permit      func(bool)
	restore     func(keepID bool)
	addLearner  func() (url string, remove func())
	// startStranger starts a member of another cluster.
	startStranger func() (url string)
	// reportPeers makes a fake cluster serve the metrics about peers, which real etcd always does.
	reportPeers func()
}

func serverCertificate(t *testing.T, ca *etcdtest.CA, notAfter time.Time) etcdtest.KeyPair {
	pair, err := ca.Issue(etcdtest.Cert{Name: "server", Hosts: []string{"127.0.0.1", "localhost"}, NotAfter: notAfter})
	etcdtest.OK(t, err)
	return pair
}

func certifyFake(t *testing.T, s *fake.Server, ca *etcdtest.CA, notAfter time.Time) {
	served, err := ca.Config(serverCertificate(t, ca, notAfter))
	etcdtest.OK(t, err)
	s.EnableTLS(served)
}

func startStranger(t *testing.T, layout worldLayout, ca *etcdtest.CA) string {
	s := fake.Fleet(t, 2, strangerVoters)[1].Server(strangerVoters - 1) // Both of its IDs differ from those in the world.
	if layout.secure {
		certifyFake(t, s, ca, time.Time{})
	}
	return s.URL
}

func fakeWorldCluster(t *testing.T, layout worldLayout) worldCluster {
	ca, err := etcdtest.NewCA(t.TempDir(), "ca")
	etcdtest.OK(t, err)
	logins := &fake.Logins{}
	if layout.login {
		logins.SetPassword(firstPassword)
	}

	f, id := fake.New(t, worldVoters+1), uint64(fake.ClusterID)
	f.SetMetricsText(new(fake.Activity).Metrics())
	learner := f.Server(worldVoters)
	var learners atomic.Int32
	list := func(r *pb.MemberListResponse) { r.Members = r.Members[:worldVoters+learners.Load()] }
	for _, s := range f.Servers() {
		if layout.secure {
			certifyFake(t, s, ca, time.Now().AddDate(1, 0, 0))
		}
		s.SetScript(fake.Script{Logins: logins, Learner: s == learner, List: list})
	}

	stopped := map[int]bool{}
	start := func(member int) {
		stopped[member] = false
		logins.Forget(f.Server(member).ID)
		f.Server(member).Restart()
	}
	return worldCluster{
		urls: f.Endpoints()[:worldVoters], ca: ca, start: start, setPassword: logins.SetPassword, permit: logins.Permit,
		startStranger: func() string { return startStranger(t, layout, ca) },
		reportPeers:   f.ReportPeers,
		certify:       func(member int, notAfter time.Time) { certifyFake(t, f.Server(member), ca, notAfter) },
		stop: func(member int) {
			stopped[member] = true
			f.Server(member).Kill()
		},
		replace: func(member int) {
			f.Server(member).Kill()
			f.Server(member).Replace()
			start(member)
		},
		restore: func(keepID bool) {
			if !keepID {
				id--
			}
			f.Restore(id)
			for member := range worldVoters {
				if !stopped[member] {
					start(member)
				}
			}
		},
		addLearner: func() (string, func()) {
			learners.Store(1)
			start(worldVoters)
			return learner.URL, func() {
				learners.Store(0)
				learner.Kill()
			}
		},
	}
}

func realWorldCluster(t *testing.T, layout worldLayout) worldCluster {
	o := etcdtest.Options{TLS: etcdtest.TLS{Client: layout.secure, ServerNotAfter: time.Now().AddDate(1, 0, 0)}}
	if layout.login {
		user := etcdtest.User{Name: worldUser, Password: firstPassword, Roles: []string{"root"}}
		o.Auth = etcdtest.Auth{RootPassword: "secret", Users: []etcdtest.User{user}}
	}
	e, ctx := etcdtest.New(t, o), t.Context()
	must := func(_ any, err error) { etcdtest.OK(t, err) }

	return worldCluster{
		urls: e.Endpoints(), ca: e.CA(),
		stop:          func(member int) { etcdtest.OK(t, e.Member(member).Kill()) },
		start:         func(member int) { etcdtest.OK(t, e.Member(member).Restart(ctx)) },
		replace:       func(member int) { etcdtest.OK(t, e.ReplaceMember(ctx, member)) },
		setPassword:   func(password string) { must(e.Client(t).UserChangePassword(ctx, worldUser, password)) },
		startStranger: func() string { return startStranger(t, layout, e.CA()) },
		certify: func(_ int, notAfter time.Time) {
			etcdtest.OK(t, e.ReplaceServerCert(serverCertificate(t, e.CA(), notAfter)))
		},
		permit: func(permitted bool) {
			if permitted {
				must(e.Client(t).UserGrantRole(ctx, worldUser, "root"))
			} else {
				must(e.Client(t).UserRevokeRole(ctx, worldUser, "root"))
			}
		},
		restore: func(keepID bool) {
			snapshot, err := e.Snapshot(ctx)
			etcdtest.OK(t, err)
			must(e.Client(t).Put(ctx, "lost", "by the restore"))
			if keepID {
				etcdtest.OK(t, e.Rewind(ctx, snapshot, 0))
			} else {
				etcdtest.OK(t, e.Restore(ctx, snapshot, 0, 1, 2))
			}
		},
		addLearner: func() (string, func()) {
			learner, err := e.AddLearner(ctx)
			etcdtest.OK(t, err)
			return learner.ClientURL(), func() { etcdtest.OK(t, e.RemoveMember(ctx, learner.Index())) }
		},
	}
}
