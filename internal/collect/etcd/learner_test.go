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
