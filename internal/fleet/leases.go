package fleet

// Listing the leases makes a member copy and sort all of them, so it is done only at the start and after a restart.
// In between, the members' counters keep the number current.

import (
	"context"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// minLeaseListingGap is the least time between two listings, even if a member keeps restarting.
const minLeaseListingGap = time.Hour

// slowLeaseListing is how long a listing may take before we say that the leases are not counted yet.
const slowLeaseListing = 2 * time.Second

// leaseTracker holds a cluster's number of leases, and decides when to list them. The zero value is ready to use.
type leaseTracker struct {
	mu        sync.Mutex // guards the fields below
	balance   cluster.LeaseBalance
	base      cluster.Opt[float64] // the number of leases at a balance of 0, according to the last listing
	outdated  bool                 // no listing has begun since a member started, or it has failed
	hasGap    bool                 // the balance has missed changes since the last listing began
	isListing bool
	listedAt  time.Time // when the last listing began
}

// follow updates the balance and returns it. If list is true, the caller must list the leases now, and then call listed.
func (t *leaseTracker) follow(digests map[cluster.ID]cluster.Digest, members map[cluster.ID]string, canList bool) (balance float64, list bool) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.balance.Retain(members)
	restarted, gap := t.balance.Follow(digests)
	t.outdated = t.outdated || restarted
	if gap {
		t.base, t.hasGap = cluster.Opt[float64]{}, true
	}

	list = t.outdated && canList && time.Since(t.listedAt) >= minLeaseListingGap
	if list {
		t.outdated, t.hasGap, t.isListing, t.listedAt = false, false, true, time.Now()
	}
	return t.balance.Change, list
}

// listed records the outcome of a listing that began at the given balance. A refusal is final, but any other
// failure is tried again.
func (t *leaseTracker) listed(balance float64, count int, failure *cluster.Failure) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.isListing = false
	switch {
	case t.hasGap: // The count may be from before the gap.
	case failure == nil:
		t.base = cluster.Known(float64(count) - balance)
	case failure.Reason == cluster.ReasonDenied, failure.Reason == cluster.ReasonUnimplemented:
		t.base = cluster.Opt[float64]{}
	default:
		t.outdated = true
	}
}

// inherit continues the count of the monitor that a reload replaces. t must not be in use yet.
func (t *leaseTracker) inherit(old *leaseTracker) {
	old.mu.Lock()
	defer old.mu.Unlock()
	t.balance, t.base, t.listedAt = old.balance.Clone(), old.base, old.listedAt
	t.outdated = old.outdated || old.isListing || !old.base.OK
}

// since returns the number of leases, which is unknown unless a member's counters were read after the cutoff.
func (t *leaseTracker) since(cutoff time.Time) cluster.Opt[float64] {
	t.mu.Lock()
	defer t.mu.Unlock()
	base, listed := t.base.Get()
	return cluster.KnownIf(max(base+t.balance.Change, 0), listed && t.balance.At.After(cutoff))
}

func (t *leaseTracker) listing() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.isListing
}

// blindSpots returns one while the first listing is slow, which it is if there are very many leases.
func (t *leaseTracker) blindSpots() []cluster.BlindSpot {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.isListing || t.base.OK || time.Since(t.listedAt) < slowLeaseListing {
		return nil
	}
	return []cluster.BlindSpot{{Subject: cluster.SubjectLeases, Where: "the list of leases", Reason: cluster.ReasonTimeout, Err: "it has not arrived yet"}}
}

// AwaitLeases returns when no listing of leases is under way, or when ctx ends.
func (f *Fleet) AwaitLeases(ctx context.Context) {
	monitors, release := f.acquire()
	defer release()

	for _, m := range monitors {
		for m.leases.listing() && ctx.Err() == nil {
			background.Sleep(ctx, pollInterval)
		}
	}
}

// countLeases follows the latest metrics, and starts a listing in the background if one is due.
func (m *monitor) countLeases(ctx context.Context) {
	latest, _ := m.store.Latest()
	member := memberForListing(&latest)
	balance, list := m.leases.follow(m.metrics.Digests(), m.labels.all(), member != 0)
	if !list {
		return
	}

	m.refs.Go(func() {
		count, failure := m.observer.CountLeases(ctx, member)
		m.leases.listed(balance, count, failure)
		m.invalidateView()
	})
}

// memberForListing returns a member that is up to date, or 0 if there is none. It prefers a follower, whose leases
// have no expiry to sort by.
func memberForListing(v *cluster.Verdict) (id cluster.ID) {
	for m := range v.EachMember {
		if cluster.IsTrue(m.Confirmed) && (id == 0 || id == v.Leader.Leader) {
			id = m.ID
		}
	}
	return id
}
