package observe

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// advertisedRefresh is long because a member's advertised URLs are flags of etcd
// and change only when it restarts.
const advertisedRefresh = 5 * time.Minute

// Advertised is a client URL that a member advertises, and whether the member
// answers there. Any client that follows the member list would try this URL.
type Advertised struct {
	Member    cluster.ID
	URL       string // as advertised; remote input
	Reachable bool
	Reason    cluster.Reason // why not; empty if the address is not dialled
}

// Advertised returns the result of the last check.
func (c *Observer) Advertised() []Advertised {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.advertised
}

// RefreshAdvertised checks the advertised URLs in the background, and returns at once. It does
// so every advertisedRefresh, and when Recheck asks for it. A cluster
// with a wrong URL works until a client follows it.
func (c *Observer) RefreshAdvertised() {
	c.mu.Lock()
	list, now := c.list, time.Now()
	due := c.opts.Cluster.DiscoverMembers && list != nil && now.Sub(c.advertisedAt) > advertisedRefresh
	if due {
		c.advertisedAt = now
	}
	c.mu.Unlock()
	if !due {
		return
	}
	c.background.Go(func() {
		found := c.tryAdvertised(c.ctx, list)
		c.mu.Lock()
		defer c.mu.Unlock()
		if !c.advertisedAt.After(now) { // A later check may have ended first.
			c.advertised = found
		}
	})
}

func (c *Observer) tryAdvertised(ctx context.Context, list []cluster.ListedMember) []Advertised {
	var found []Advertised
	for _, m := range list[:min(len(list), maxLearned)] {
		for _, u := range slices.Compact(slices.Sorted(slices.Values(m.ClientURLs))) {
			if len(found) < 2*maxLearned {
				found = append(found, Advertised{Member: m.ID, URL: u})
			}
		}
	}
	var wg sync.WaitGroup
	for i := range found {
		wg.Go(func() { found[i].Reachable, found[i].Reason = c.reachable(ctx, found[i]) })
	}
	wg.Wait()
	return found
}

// reachable checks that the advertised URL leads to its member. It makes no call
// if an endpoint in use has shown that already.
func (c *Observer) reachable(ctx context.Context, a Advertised) (bool, cluster.Reason) {
	urls := c.dialable([]string{a.URL})
	if len(urls) == 0 {
		return false, "" // only that host itself can use the address
	}
	u := urls[0]

	for _, e := range c.current() {
		if !cluster.SameEndpoint(e.URL, u) || etcd.Secure(e.URL) != etcd.Secure(u) {
			continue
		}
		e.mu.Lock()
		last := e.last.Member
		e.mu.Unlock()
		if e.Connected() && last == a.Member {
			return true, ""
		}
	}

	e, err := c.dial(etcd.Address{URL: u, Advertised: true}, a.Member)
	if err != nil {
		return false, cluster.ReasonOther
	}
	defer e.Close()
	st, fail := e.Status(ctx)
	switch {
	case fail != nil && (fail.Reason == cluster.ReasonAuth || fail.Reason == cluster.ReasonDenied):
		return true, "" // an etcd member answers, but does not reveal its ID
	case fail != nil:
		return false, fail.Reason
	case st.MemberID != a.Member:
		return false, cluster.ReasonWrongMember
	}
	return true, ""
}
