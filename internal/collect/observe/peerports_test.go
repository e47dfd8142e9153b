package observe

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestPeerPortsAreTriedOnlyInTrouble(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 3})
	c := newObserver(t, e.Endpoints(), func(o *Options) { o.Cluster.DiscoverMembers = true })

	await := func(what string, always bool, want map[cluster.Reason]int) {
		t.Helper()
		etcdtest.Eventually(t, startsWithin, what, func() bool {
			v := judge(t, c)
			c.TryPeerPorts(&v, always)

			got := map[cluster.Reason]int{}
			for _, p := range c.PeerPorts(&v) {
				got[cmp.Or(p.Failure, &cluster.Failure{Reason: "open"}).Reason]++
			}
			return fmt.Sprint(got) == fmt.Sprint(want)
		})
	}

	eventuallyHealthy(t, c)
	await("all ports are open", true, map[cluster.Reason]int{"open": 3})

	etcdtest.OK(t, e.Member(2).Kill())
	v := judge(t, c)
	if ports := c.PeerPorts(&v); len(ports) != 2 {
		t.Errorf("the port of a member that was killed since still counts: %+v", ports)
	}
	await("one port is closed", false, map[cluster.Reason]int{"open": 2, cluster.ReasonRefused: 1})

	etcdtest.OK(t, e.Member(2).Restart(t.Context()))
	eventuallyHealthy(t, c)
	await("no port is tried", false, nil)
}
