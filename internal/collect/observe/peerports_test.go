package observe

import (
	"cmp"
	"fmt"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestPeerPortsAreCheckedOnlyWhenNeeded(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := newFake(t, 3)
		scriptAll(f, fake.Script{List: func(r *pb.MemberListResponse) {
			for _, m := range r.Members {
				m.PeerURLs = m.ClientURLs // Any port will do that closes with its member.
			}
		}})
		c := newObserver(t, f.Endpoints(), func(o *Options) { o.Cluster.DiscoverMembers = true })

		await := func(what string, always bool, want map[cluster.Reason]int) {
			t.Helper()
			etcdtest.Eventually(t, startsWithin, what, func() bool {
				v := judge(t, c)
				c.CheckPeerPorts(&v, always)

				got := map[cluster.Reason]int{}
				for _, p := range c.PeerPorts(&v) {
					got[cmp.Or(p.Failure, &cluster.Failure{Reason: "open"}).Reason]++
				}
				return fmt.Sprint(got) == fmt.Sprint(want)
			})
		}

		eventuallyHealthy(t, c)
		await("all ports are open", true, map[cluster.Reason]int{"open": 3})

		f.Server(2).Kill()
		v := judge(t, c)
		if ports := c.PeerPorts(&v); len(ports) != 2 {
			t.Errorf("the port of a member that was killed since still counts: %+v", ports)
		}
		await("one port is closed", false, map[cluster.Reason]int{"open": 2, cluster.ReasonRefused: 1})

		f.Server(2).Restart()
		eventuallyHealthy(t, c)
		await("no port is tried", false, nil)
	})
}
