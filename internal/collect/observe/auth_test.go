package observe

import (
	"fmt"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// password must not appear in any output of an Observer.
const password = "canary-7f3a9"

// users of the clusters below: one may do nothing but log in, and one can only
// authenticate with a certificate.
var users = etcdtest.Auth{
	RootPassword: password,
	Users: []etcdtest.User{
		{Name: "watcher", Password: password, Roles: []string{"nothing"}},
		{Name: "certified", Roles: []string{"nothing"}},
	},
}

// as sets the user of an Observer.
func as(name, password string) func(*Options) {
	return func(o *Options) { o.Cluster.Auth = config.Auth{Username: name, Password: config.Secret(password)} }
}

// permitted returns which calls a member allowed.
func permitted(m cluster.Member) map[string]bool {
	all := map[string]bool{}
	for _, p := range m.Permissions {
		all[p.RPC] = p.Allowed
	}
	return all
}

// logins returns how often the Observer has tried to log in.
func logins(c *Observer) uint64 { return c.Dialer().Calls()["Auth/Authenticate"] }

// wantNoSecrets checks that the verdict does not contain the password.
func wantNoSecrets(t *testing.T, v cluster.Verdict) {
	t.Helper()
	if strings.Contains(fmt.Sprintf("%+v", v), password) {
		t.Errorf("the password is in %+v", v)
	}
}

// Without credentials, etcd rejects our calls. This shows that a member is
// running, but not whether there is a quorum.
func TestQuorumIsUnknownWithoutCredentials(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	before := newObserver(t, e.Endpoints())
	wantHealthy(t, before, 1)
	etcdtest.OK(t, e.EnableAuth(t.Context(), users))

	for name, c := range map[string]*Observer{"new": newObserver(t, e.Endpoints()), "already connected": before} {
		v := judge(t, c)
		wantAllUnknown(t, v, cluster.UnknownAuth)
		allFailed(t, v, e.Endpoints(), cluster.ReasonAuth)
		if !v.Up || v.HasLeader.OK || v.FailureTolerance.OK {
			t.Errorf("%s: %s", name, summary(v))
		}
		if c != before {
			continue // not known yet which member this is
		}
		if len(v.Members) != 1 {
			t.Fatalf("the member is forgotten: %s", summary(v))
		}
		for rpc, allowed := range permitted(v.Members[0]) {
			if allowed {
				t.Errorf("%s is allowed without a login", rpc)
			}
		}
		if len(v.Members[0].Permissions) < 2 {
			t.Errorf("permissions are %v", v.Members[0].Permissions)
		}
	}
}

func TestObserverHandlesPasswordAuthAndItsFailures(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Auth: users})
	t.Run("wrong", func(t *testing.T) { wrongPassword(t, e) })
	t.Run("of a user without permissions", func(t *testing.T) { emptyRole(t, e) })
	t.Run("changed", func(t *testing.T) { changedPassword(t, e) })
	t.Run("token", func(t *testing.T) { keptToken(t, e) }) // ends without a quorum
}

// wrongPassword: the reason mentions the login, which is not repeated all the
// time, because each attempt costs etcd a proposal.
func wrongPassword(t *testing.T, e *etcdtest.Cluster) {
	c := newObserver(t, e.Endpoints(), as("watcher", password+"x"))
	for range 10 {
		v := judge(t, c)
		wantAllUnknown(t, v, cluster.UnknownAuth)
		allFailed(t, v, e.Endpoints(), cluster.ReasonAuth)
		wantNoSecrets(t, v)
		if !v.Up || !strings.Contains(v.Failed[0].Failure.Text, "log in as watcher") {
			t.Fatal(summary(v))
		}
	}
	if n := logins(c); n != 3 {
		t.Errorf("%d attempts to log in at three endpoints", n)
	}
}

// emptyRole: etcd checks the permission to read a key only after it has confirmed
// its quorum, so a rejected read proves as much as a served one.
func emptyRole(t *testing.T, e *etcdtest.Cluster) {
	c := newObserver(t, e.Endpoints(), as("watcher", password))
	v := wantHealthy(t, c, 3)
	wantNoSecrets(t, v)
	for _, m := range v.Members {
		if p := permitted(m); !p["Status"] || p["Range"] {
			t.Errorf("member %s permits %v", m.Label, p)
		}
	}
}

// changedPassword: if a user's password changes, etcd invalidates the tokens. The
// file with the new password is read without a restart.
func changedPassword(t *testing.T, e *etcdtest.Cluster) {
	root := e.Client(t)
	_, err := root.UserAdd(t.Context(), "rotated", password)
	etcdtest.OK(t, err)
	file := t.TempDir() + "/password"
	etcdtest.OK(t, os.WriteFile(file, []byte(password+"\n"), 0o600))
	c := newObserver(t, e.Endpoints(), func(o *Options) {
		o.Cluster.Auth = config.Auth{Username: "rotated", PasswordFile: file}
	})
	wantHealthy(t, c, 3)

	_, err = root.UserChangePassword(t.Context(), "rotated", password+"2")
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.WriteFile(file, []byte(password+"2"), 0o600))
	etcdtest.Eventually(t, startsWithin, "logged in with the new password", func() bool {
		v := judge(t, c)
		wantNoSecrets(t, v)
		return healthy(v, 3)
	})
}

// keptToken: one login per endpoint is enough until etcd forgets the token. The
// old token still allows reading after the quorum is lost, when logging in is
// impossible.
func keptToken(t *testing.T, e *etcdtest.Cluster) {
	c := newObserver(t, e.Endpoints(), as("root", password))
	for range 20 {
		wantHealthy(t, c, 3)
	}
	if n := logins(c); n != 3 {
		t.Errorf("%d logins in 20 rounds at three endpoints", n)
	}
	etcdtest.OK(t, e.Member(0).Stop(t.Context())) // tokens live in memory
	etcdtest.OK(t, e.Member(0).Restart(t.Context()))
	etcdtest.Eventually(t, startsWithin, "logged in again", func() bool { return healthy(judge(t, c), 3) })
	if n := logins(c); n != 4 {
		t.Errorf("%d logins after one member was restarted", n)
	}

	least := newObserver(t, e.Endpoints(), as("watcher", password)) // all its reads are denied, although there is a quorum
	wantHealthy(t, least, 3)
	etcdtest.OK(t, e.Member(0).Kill())
	etcdtest.OK(t, e.Member(1).Kill())
	late := newObserver(t, e.Endpoints(), as("root", password))
	blind, denied := make(chan cluster.Verdict), make(chan cluster.Verdict)
	go func() { blind <- judge(t, late) }()
	go func() { denied <- judge(t, least) }()
	for who, v := range map[string]cluster.Verdict{"root": judge(t, c), "watcher": <-denied} {
		if v.HasQuorum != cluster.Known(false) || v.VotersUp != cluster.Known(1) || v.Voters != cluster.Known(3) {
			t.Errorf("with the token of %s: want a lost quorum and one member up: %s", who, summary(v))
		}
	}
	v := <-blind
	wantNoSecrets(t, v)
	unknownQuorum(t, v, cluster.UnknownAuth)
	if !v.Up || reasons(v)[e.Endpoints()[2]] != cluster.ReasonAuth {
		t.Errorf("without a token: want one member that rejects the request: %s", summary(v))
	}
}

// A user who authenticates with a certificate can do so without a quorum.
func TestObserverAuthenticatesWithClientCert(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	trap, err := net.Listen("tcp", "127.0.0.1:0")
	etcdtest.OK(t, err)
	defer func() { _ = trap.Close() }()
	e := etcdtest.New(t, etcdtest.Options{
		TLS: etcdtest.TLS{Client: true, ClientAuth: true}, Auth: users,
		MemberFlags: [][]string{nil, {"--advertise-client-urls=http://" + trap.Addr().String()}},
	})
	certified := issue(t, e.CA(), etcdtest.Cert{Name: "certified"})
	tls := files(config.TLS{CAFile: e.CA().File, CertFile: certified.CertFile, KeyFile: certified.KeyFile})

	v := wantHealthy(t, newObserver(t, e.Endpoints(), tls), 3)
	for _, m := range v.Members {
		if p := permitted(m); !p["Status"] || p["Range"] {
			t.Errorf("member %s permits %v", m.Label, p)
		}
	}
	t.Run("beside a password", func(t *testing.T) {
		v := wantHealthy(t, newObserver(t, e.Endpoints(), tls, as("root", password)), 3)
		for _, m := range v.Members {
			if p := permitted(m); !p["Range"] {
				t.Errorf("the password is ignored: member %s permits %v", m.Label, p)
			}
		}
	})
	t.Run("sends no password in the clear", func(t *testing.T) {
		c := newObserver(t, e.Endpoints()[:1], tls, as("root", password))
		v := judge(t, c)
		if v.HasQuorum != cluster.Known(true) || v.Voters != cluster.Known(3) || v.VotersUp.OK {
			t.Errorf("want three voters in an unknown state: %s", summary(v))
		}
		etcdtest.OK(t, trap.(*net.TCPListener).SetDeadline(time.Now().Add(startsWithin)))
		conn, err := trap.Accept()
		etcdtest.OK(t, err)
		defer conn.Close()
		first := make([]byte, 1)
		if _, err := conn.Read(first); err != nil || first[0] != 0x16 {
			t.Errorf("the address that is advertised with http gets %#x, not the start of a TLS handshake: %v", first, err)
		}
	})
	t.Run("without a quorum", func(t *testing.T) {
		etcdtest.OK(t, e.Member(0).Kill())
		etcdtest.OK(t, e.Member(2).Kill())
		v := judge(t, newObserver(t, e.Endpoints(), tls))
		if v.HasQuorum != cluster.Known(false) || v.VotersUp != cluster.Known(1) {
			t.Errorf("want a lost quorum and one member up: %s", summary(v))
		}
	})
}

// TestLearnerIsReachableWithPasswordAuth: a learner accepts no logins, but the tokens of the others. After a
// restart, it has forgotten them.
func TestLearnerIsReachableWithPasswordAuth(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Learners: 1, Auth: users})
	c := newObserver(t, e.Endpoints(), as("root", password))
	answers := func() bool {
		v := judge(t, c)
		return v.Learners == cluster.Known(1) && len(v.Failed) == 0
	}
	etcdtest.Eventually(t, startsWithin, "an answer from every member", answers)
	members := e.Members()
	learner := members[len(members)-1]
	etcdtest.OK(t, learner.Stop(t.Context()))
	etcdtest.OK(t, learner.Restart(t.Context()))
	etcdtest.Eventually(t, startsWithin, "an answer after the restart", answers)
}
