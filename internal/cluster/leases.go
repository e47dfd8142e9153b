package cluster

import (
	"maps"
	"slices"
	"time"
)

// NetLeases returns the leases that a member has granted since it started, minus those that it has revoked, which
// include the expired ones. The cluster has at least that many.
func NetLeases(d Digest) Opt[float64] {
	revoked, known := d.Value(DigestLeasesRevoked).Get()
	if !known {
		return Opt[float64]{}
	}
	return Map(d.Value(DigestLeasesGranted), func(granted float64) float64 { return granted - revoked })
}

// LeaseCount follows the number of leases, for which etcd has no metric. It starts from a listing, and adds what the
// members' counters have shown since. The zero value knows no number, and is not safe for concurrent use.
type LeaseCount struct {
	Count Opt[float64]
	At    time.Time // when the newest counters were read

	members map[ID]leaseCounters
}

// leaseCounters is the last reading of one member.
type leaseCounters struct {
	at           time.Time
	started      Opt[float64]
	granted, net float64
	uncounted    float64 // the leases that its counters have missed, which stay the same until it restarts
}

// Follow updates the count from the members' latest digests. It reports whether a member is new or has restarted.
// The count survives that, but may have missed some changes.
func (c *LeaseCount) Follow(digests map[ID]Digest) (restarted bool) {
	if c.members == nil {
		c.members = map[ID]leaseCounters{}
	}

	var estimates []float64
	var newProcesses []ID
	for id, d := range digests {
		net, known := NetLeases(d).Get()
		last, seen := c.members[id]
		if !known || !d.At.After(last.at) {
			continue
		}

		now := leaseCounters{at: d.At, started: d.Value(DigestStartTime), granted: d.Value(DigestLeasesGranted).Or(0), net: net, uncounted: last.uncounted}
		if seen && now.started == last.started && now.granted >= last.granted {
			estimates = append(estimates, now.uncounted+net)
		} else {
			newProcesses = append(newProcesses, id)
		}

		c.members[id] = now
		if d.At.After(c.At) {
			c.At = d.At
		}
	}

	// The median outvotes a member that lags, or that has caught up through a snapshot.
	if c.Count.OK && len(estimates) > 0 {
		slices.Sort(estimates)
		c.Count = Known(max(estimates[len(estimates)/2], 0))
	}
	c.align(newProcesses)
	return len(newProcesses) > 0
}

// Listed sets the count to the result of a listing that followed the last digests.
func (c *LeaseCount) Listed(count Opt[float64]) {
	c.Count = count
	c.align(slices.Collect(maps.Keys(c.members)))
}

// align makes the members' last counters stand for the current count.
func (c *LeaseCount) align(members []ID) {
	for _, id := range members {
		m := c.members[id]
		m.uncounted = c.Count.Or(0) - m.net
		c.members[id] = m
	}
}

// Retain forgets the members that have been removed.
func (c *LeaseCount) Retain(members map[ID]string) {
	maps.DeleteFunc(c.members, func(id ID, _ leaseCounters) bool { return members[id] == "" })
}
