package observe

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// Endpoints are added and removed while rounds are running. An endpoint that
// stays keeps its connection. Removing one does not disturb a round that is using
// it, and no member is reported as down.
func TestSetEndpointsDoesNotDisturbRunningRounds(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		endpoints := newFake(t, 3).Endpoints()
		c := newObserver(t, nil, func(o *Options) { o.Cluster.DiscoverMembers = false })
		if v := judge(t, c); v.Up || v.HasQuorum.OK || v.QuorumUnknown != cluster.UnknownNoAnswer || len(v.Members) > 0 {
			t.Errorf("without endpoints: %s", summary(v))
		}
		etcdtest.OK(t, c.SetEndpoints(endpoints[:2]))
		judge(t, c)
		first := c.currentEndpoints()
		for _, a := range first {
			etcdtest.Eventually(t, 5*time.Second, "a connection", func() bool { return a.Connected() })
		}

		done := make(chan struct{})
		var rounds sync.WaitGroup
		for range 3 {
			rounds.Go(func() {
				for {
					select {
					case <-done:
						return
					default:
					}
					ctx, cancel := context.WithTimeout(context.Background(), 9*time.Second)
					v := c.Observe(ctx).Verdict
					cancel()
					if len(v.Failed) > 0 {
						t.Errorf("while endpoints changed: %+v", v.Failed)
					}
				}
			})
		}
		for i := range 30 {
			etcdtest.OK(t, c.SetEndpoints(endpoints[i%2:]))
			judge(t, c)
			etcdtest.OK(t, c.SetEndpoints(endpoints[:2]))
			judge(t, c)
		}
		close(done)
		rounds.Wait()
		now := c.currentEndpoints()
		if len(now) != 2 || now[1] != first[1] || !first[1].Connected() {
			t.Error("the remaining endpoint has a new connection")
		}
		if now[0] == first[0] {
			t.Error("the removed endpoint is back")
		}
		if first[0].Connected() {
			t.Error("the removed endpoint is still open, although no round uses it")
		}
		c.Close()
		etcdtest.OK(t, c.SetEndpoints(endpoints))
		if len(c.currentEndpoints()) > 0 {
			t.Error("a closed client has endpoints")
		}
	})
}

// A list of endpoints may change to those of another cluster. Then that cluster
// is monitored, and what was known of the other one is dropped.
func TestSetEndpointsSwitchesToAnotherCluster(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		one, other := newFake(t, 3).Endpoints(), fake.Fleet(t, 2, 1)[1]
		c := newObserver(t, one)
		if v := judge(t, c); v.Voters != cluster.Known(3) {
			t.Fatalf("at first: %s", summary(v))
		}
		etcdtest.OK(t, c.SetEndpoints(other.Endpoints()))
		judge(t, c)
		v := judge(t, c)
		if v.Voters != cluster.Known(1) || v.HasQuorum != cluster.Known(true) || len(v.Members) != 1 || len(v.Failed) > 0 ||
			v.SplitBrain.ClusterID.V {
			t.Errorf("after the change: %s", summary(v))
		}
		if urls := c.currentEndpoints(); slices.ContainsFunc(urls, func(e *endpoint) bool { return slices.Contains(one, e.URL) }) {
			t.Errorf("endpoints of the first one are left: %d", len(urls))
		}
	})
}

func TestSetEndpointsRejectsInvalidURL(t *testing.T) {
	c := newObserver(t, []string{"http://127.0.0.1:1"})
	before := c.currentEndpoints()
	if err := c.SetEndpoints([]string{"http://127.0.0.1:2", "http://%zz"}); err == nil {
		t.Error("taken")
	}
	if !slices.Equal(c.currentEndpoints(), before) {
		t.Error("the endpoints changed")
	}
}
