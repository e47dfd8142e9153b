package observe

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// advertisedRefresh is the interval between checks of the advertised URLs. It is long because they
// are set by etcd flags and change only on a restart.
const advertisedRefresh = 5 * time.Minute

// Advertised is a client URL that a member advertises, and whether the member
// answers there. Any client that follows the member list would try this URL.
type Advertised struct {
	Member cluster.ID
	// URL is exactly as the member advertises it. It is untrusted input.
	URL       string
	Reachable bool
}

// Advertised returns the result of the last reachability check of the members' advertised client
// URLs.
func (o *Observer) Advertised() []Advertised {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.advertised
}

// RefreshAdvertised starts a background check of the advertised client URLs, if advertisedRefresh
// has passed or Recheck has requested one. A wrong URL would otherwise go unnoticed until a client
// tried to use it.
func (o *Observer) RefreshAdvertised() {
	o.mu.Lock()
	list, now := o.list, time.Now()
	due := o.opts.Cluster.DiscoverMembers && list != nil && now.Sub(o.advertisedAt) > advertisedRefresh
	if due {
		o.advertisedAt = now
	}
	o.mu.Unlock()
	if !due {
		return
	}
	o.background.Go(func() {
		results := o.checkAdvertised(o.ctx, list)
		o.mu.Lock()
		defer o.mu.Unlock()
		// Discard these results if a newer check has started, so that they cannot overwrite newer ones.
		if !o.advertisedAt.After(now) {
			o.advertised = results
		}
	})
}

func (o *Observer) checkAdvertised(ctx context.Context, list []cluster.ListedMember) []Advertised {
	var results []Advertised
	for _, m := range list[:min(len(list), maxDiscovered)] {
		for _, u := range slices.Compact(slices.Sorted(slices.Values(m.ClientURLs))) {
			if len(results) < 2*maxDiscovered {
				results = append(results, Advertised{Member: m.ID, URL: u})
			}
		}
	}
	var wg sync.WaitGroup
	for i := range results {
		wg.Go(func() { results[i].Reachable = o.reachable(ctx, results[i]) })
	}
	wg.Wait()
	return results
}

// reachable reports whether the advertised URL leads to the expected member. It sends no request if
// an open connection already proves this.
func (o *Observer) reachable(ctx context.Context, a Advertised) bool {
	urls := o.dialableURLs([]string{a.URL})
	if len(urls) == 0 {
		return false // We do not dial this address, for example because it is local to the member's host.
	}
	u := urls[0]

	provesIt := func(e *endpoint) bool {
		sameURL := cluster.SameEndpoint(e.URL, u) && etcd.Secure(e.URL) == etcd.Secure(u)
		return sameURL && e.Connected() && e.member() == a.Member
	}
	if slices.ContainsFunc(o.currentEndpoints(), provesIt) {
		return true
	}

	e, err := o.dial(etcd.Address{URL: u, Advertised: true}, a.Member)
	if err != nil {
		return false
	}
	defer e.Close()
	st, fail := e.Status(ctx)
	if fail != nil { // A member may respond without revealing its ID.
		return fail.Reason == cluster.ReasonAuth || fail.Reason == cluster.ReasonDenied
	}
	return st.MemberID == a.Member
}

// checkIdentity turns the answer into a failure if the wrong member responded at an advertised
// address. It also sets Balanced if Status and the read came from different members.
func checkIdentity(a *cluster.Answer) {
	id := a.Identity()
	if from := a.Read.From; from.Member != 0 && from != id {
		a.Balanced = true
	}
	if a.Wanted == 0 || id.Member == 0 || id.Member == a.Wanted {
		return
	}
	f := cluster.Failure{Reason: cluster.ReasonWrongMember, Text: "member " + id.Member.String() + " of cluster " + id.Cluster.String() + " responded at this address"}
	a.Status, a.StatusFailure = nil, &f
	a.Read = cluster.Read{Outcome: cluster.ReadFailed, Failure: f}
}
