package observe

import (
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestWrongAdvertisedURLIsReported: every member is configured and healthy, but one
// advertises a URL that leads to another member.
func TestWrongAdvertisedURLIsReported(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := newFake(t, 3)
		c := newObserver(t, f.Endpoints())
		healthy3().check(t, "healthy", judge(t, c))
		expectAdvertised(t, c, f.Endpoints())
		advertiseFake(f, map[int]string{1: deadEndpoint(t), 2: f.Server(0).URL})
		judge(t, c)
		healthy3().check(t, "two advertise wrong URLs", judge(t, c))
		found := c.checkAdvertised(t.Context(), c.list)
		for _, a := range found {
			if want := a.Member == cluster.ID(f.Server(0).ID); a.Reachable != want {
				t.Errorf("%s at %s: reachable %v, want %v", a.Member, a.URL, a.Reachable, want)
			}
		}
		if len(found) != 3 {
			t.Errorf("%d advertised URLs, want 3", len(found))
		}
	})
}

// A URL that was checked while its member was down must not be reported as wrong after the member
// recovers.
func TestAdvertisedURLIsRecheckedAfterRecovery(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := newFake(t, 3)
		c := newObserver(t, f.Endpoints())
		f.Server(1).Kill()
		reachable := func(want int) func() bool {
			return func() bool {
				c.Recheck(new(judge(t, c)), time.Hour)
				c.RefreshAdvertised()
				return len(slices.DeleteFunc(slices.Clone(c.Advertised()), func(a Advertised) bool { return !a.Reachable })) == want
			}
		}
		etcdtest.Eventually(t, startsWithin, "two reachable URLs", reachable(2))
		f.Server(1).Restart()
		etcdtest.Eventually(t, startsWithin, "three reachable URLs", reachable(3))
	})
}

// Two members fail, and their advertised addresses lead to a different cluster, as when two sites
// use the same private addresses. That cluster's responses must not change the verdict.
func TestOtherClusterAtAdvertisedURLsIsIgnored(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f, other := newFake(t, 3), fake.Fleet(t, 2, 5)[1]
		c := newObserver(t, f.Endpoints())
		advertiseFake(f, map[int]string{1: other.Server(3).URL, 2: other.Server(4).URL}) // The first three have our member IDs.
		eventuallyHealthy(t, c)
		f.Server(1).Kill()
		f.Server(2).Kill()
		for range 3 {
			v := judge(t, c)
			expect{"quorum": false, "up m1": false, "up m2": false, "voters_up": 1}.check(t, "two members are dead", v)
			if len(v.Failed) != 2 {
				t.Errorf("failures %+v", v.Failed)
			}
		}
	})
}

// expectAdvertised checks the advertised URLs, as the ticker does.
func expectAdvertised(t *testing.T, c *Observer, want []string) {
	t.Helper()
	c.RefreshAdvertised()
	etcdtest.Eventually(t, startsWithin, "the advertised URLs to be tried", func() bool { return len(c.Advertised()) == len(want) })
	for _, a := range c.Advertised() {
		if !slices.Contains(want, a.URL) || !a.Reachable {
			t.Errorf("%+v, want %v", a, want)
		}
	}
}
