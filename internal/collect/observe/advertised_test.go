package observe

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestWrongAdvertisedURLShows: every member is configured and healthy, but one
// advertises a URL that leads to another member.
func TestWrongAdvertisedURLShows(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{})
	c := newObserver(t, e.Endpoints())
	healthy3().check(t, "healthy", judge(t, c))
	expectAdvertised(t, c, map[string]cluster.Reason{
		e.Endpoints()[0]: "", e.Endpoints()[1]: "", e.Endpoints()[2]: "",
	})
	advertise(t, e, e.Member(1), "http://localhost:1")
	advertise(t, e, e.Member(2), e.Endpoints()[0])
	judge(t, c)
	healthy3().check(t, "two advertise wrong URLs", judge(t, c))
	found := c.tryAdvertised(t.Context(), c.list)
	for _, a := range found {
		want := map[cluster.ID]cluster.Reason{
			cluster.ID(e.Member(1).ID()): cluster.ReasonRefused, cluster.ID(e.Member(2).ID()): cluster.ReasonWrongMember,
		}[a.Member]
		if a.Reachable != (want == "") || a.Reason != want {
			t.Errorf("%s at %s: reachable %v, %q, want %q", a.Member, a.URL, a.Reachable, a.Reason, want)
		}
	}
	if len(found) != 3 {
		t.Errorf("%d advertised URLs, want 3", len(found))
	}
}

// The URL of a member that was down at the check is not called wrong once the member is back.
func TestAdvertisedURLOfAMemberThatReturns(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{})
	c := newObserver(t, e.Endpoints())
	etcdtest.OK(t, e.Member(1).Kill())
	reachable := func(want int) func() bool {
		return func() bool {
			judge(t, c)
			c.RefreshAdvertised()
			return len(slices.DeleteFunc(slices.Clone(c.Advertised()), func(a Advertised) bool { return !a.Reachable })) == want
		}
	}
	etcdtest.Eventually(t, startsWithin, "two reachable URLs", reachable(2))
	etcdtest.OK(t, e.Member(1).Restart(t.Context()))
	etcdtest.Eventually(t, startsWithin, "three reachable URLs", reachable(3))
}

// TestOthersAnswerAtAdvertisedURLs: two members die that advertise the addresses of
// another cluster, as in a second site with the same private addresses. Whoever answers
// there does not change the verdict.
func TestOthersAnswerAtAdvertisedURLs(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e, other := etcdtest.New(t, etcdtest.Options{}), etcdtest.New(t, etcdtest.Options{Members: 2})
	c := newObserver(t, e.Endpoints())
	for i, u := range other.Endpoints() {
		advertise(t, e, e.Member(i+1), u)
	}
	eventuallyHealthy(t, c)
	etcdtest.OK(t, e.Member(1).Kill())
	etcdtest.OK(t, e.Member(2).Kill())
	for range 3 {
		v := judge(t, c)
		expect{"quorum": false, "up m1": false, "up m2": false, "voters_up": 1}.check(t, "two members are dead", v)
		if len(v.Failed) != 2 {
			t.Errorf("failures %+v", v.Failed)
		}
	}
}

// expectAdvertised checks the advertised URLs, as the ticker does.
func expectAdvertised(t *testing.T, c *Observer, want map[string]cluster.Reason) {
	t.Helper()
	c.RefreshAdvertised()
	etcdtest.Eventually(t, startsWithin, "the advertised URLs to be tried", func() bool { return len(c.Advertised()) == len(want) })
	for _, a := range c.Advertised() {
		if reason, ok := want[a.URL]; !ok || reason != a.Reason || !a.Reachable {
			t.Errorf("%+v, want %v", a, want)
		}
	}
}
