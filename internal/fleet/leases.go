package fleet

// Listing the leases makes a member copy and sort all of them, so it is done only at the start and after a restart.
// In between, the members' counters keep the number current.

import (
	"context"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// minLeaseListingGap is the least time between two listings, even if a member keeps restarting.
const minLeaseListingGap = time.Hour

// leaseTracker holds a cluster's number of leases, and decides when to list them. The zero value is ready to use.
type leaseTracker struct {
	mu        sync.Mutex // guards the fields below
	leases    cluster.LeaseCount
	outdated  bool // the leases have not been listed since a member started
	isListing bool
	listedAt  time.Time // when the last attempt began
}

// follow updates the count, and reports whether the caller must list the leases now, and then call listed.
func (t *leaseTracker) follow(digests map[cluster.ID]cluster.Digest, members map[cluster.ID]string, canList bool) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.isListing { // Its result belongs to the counters that were read just before.
		return false
	}

	t.leases.Retain(members)
	restarted := t.leases.Follow(digests)
	t.outdated = t.outdated || restarted
	if t.outdated && canList && time.Since(t.listedAt) >= minLeaseListingGap {
		t.isListing, t.listedAt = true, time.Now()
	}
	return t.isListing
}

// listed records the outcome of a listing. A refusal is final, but any other failure is tried again.
func (t *leaseTracker) listed(count int, failure *cluster.Failure) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.isListing = false
	switch {
	case failure == nil:
		t.outdated = false
		t.leases.Listed(cluster.Known(float64(count)))
	case failure.Reason == cluster.ReasonDenied, failure.Reason == cluster.ReasonUnimplemented:
		t.outdated = false
		t.leases.Listed(cluster.Opt[float64]{})
	}
}

// since returns the number of leases, which is unknown unless a member's counters were read after the cutoff.
func (t *leaseTracker) since(cutoff time.Time) cluster.Opt[float64] {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.leases.At.After(cutoff) {
		return cluster.Opt[float64]{}
	}
	return t.leases.Count
}

// countLeases follows the latest metrics, and starts a listing in the background if one is due.
func (m *monitor) countLeases(ctx context.Context) {
	latest, _ := m.store.Latest()
	member := memberForListing(&latest)
	if !m.leases.follow(m.metrics.Digests(), m.labels.all(), member != 0) {
		return
	}

	m.refs.Go(func() {
		m.leases.listed(m.observer.CountLeases(ctx, member))
		m.invalidateView()
	})
}

// memberForListing returns a member that is up to date, or 0 if there is none. It spares the leader if it can.
func memberForListing(v *cluster.Verdict) (id cluster.ID) {
	for i := range v.Members {
		if m := &v.Members[i]; cluster.IsTrue(m.Confirmed) && (id == 0 || id == v.Leader.Leader) {
			id = m.ID
		}
	}
	return id
}
