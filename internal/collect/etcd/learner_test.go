package etcd

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// After all members have been replaced, each voter was a learner when we logged in.
func TestPromotedLearnerIssuesTokens(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		member := fake.New(t, 1).Server(0)
		member.SetScript(fake.Script{Token: "first"})
		d, err := NewDialer(Options{Cluster: config.Cluster{
			DialTimeout: time.Second, Network: simulated.Network(t), Auth: config.Auth{Username: "root", Password: "secret"},
		}})
		etcdtest.OK(t, err)
		defer d.Close()
		c, err := d.Dial(Address{URL: member.URL})
		etcdtest.OK(t, err)
		defer c.Close()

		c.login.token, c.login.learner = "first", true
		if _, failure := c.Status(t.Context()); failure != nil {
			t.Fatal(failure)
		}
		_, err = d.logins.fromVoter(t.Context(), "")
		etcdtest.OK(t, err)
	})
}

// connsTo returns connections of one Dialer, on the network of the test.
func connsTo(t *testing.T, settings config.Cluster, urls ...string) (conns []*Conn) {
	t.Helper()
	settings.DialTimeout, settings.Network = time.Second, simulated.Network(t)
	d, err := NewDialer(Options{Cluster: settings})
	etcdtest.OK(t, err)
	t.Cleanup(d.Close)

	for _, url := range urls {
		c, err := d.Dial(Address{URL: url})
		etcdtest.OK(t, err)
		t.Cleanup(c.Close)
		conns = append(conns, c)
	}
	return conns
}

func TestLearnerGetsTokenWhileFirstVoterIsGone(t *testing.T) {
	for name, fault := range map[string]func(*fake.Server){"killed": (*fake.Server).Kill, "frozen": (*fake.Server).Freeze} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				const learner = 3
				f, logins := fake.New(t, 4), &fake.Logins{}
				logins.SetPassword("secret")
				conns := connsTo(t, config.Cluster{Auth: config.Auth{Username: "root", Password: "secret"}}, f.Endpoints()...)
				responds := func(member int) bool {
					_, failure := conns[member].Status(t.Context())
					return failure == nil
				}
				for i, s := range f.Servers() {
					s.SetScript(fake.Script{Logins: logins, Learner: i == learner})
					if !responds(i) {
						t.Fatalf("no login at member %d", i)
					}
				}

				fault(f.Server(0))
				logins.Forget(f.Server(learner).ID)
				etcdtest.Eventually(t, 20*time.Second, "a token that the learner knows", func() bool { return responds(learner) })
			})
		})
	}
}
