package cluster

import (
	"maps"
	"math"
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

// LeaseBalance follows how the number of leases changes, across the members' restarts. etcd has no metric for the number
// itself. The zero value is ready to use, but is not safe for concurrent use.
type LeaseBalance struct {
	Change float64   // since the first reading
	At     time.Time // when the newest counters were read

	members map[ID]leaseCounters
}

// leaseCounters is the last reading of one member.
type leaseCounters struct {
	at               time.Time
	started, granted float64
	offset           float64 // the balance minus its NetLeases, which stays the same until it restarts
}

// Follow updates the balance from the members' latest digests. It reports whether a member is new or has restarted,
// in which case some changes may have been missed.
func (b *LeaseBalance) Follow(digests map[ID]Digest) (restarted bool) {
	if b.members == nil {
		b.members = map[ID]leaseCounters{}
	}

	var estimates []float64
	newProcesses := map[ID]float64{}
	for id, d := range digests {
		net, known := NetLeases(d).Get()
		last, seen := b.members[id]
		if !known || !d.At.After(last.at) {
			continue
		}

		now := leaseCounters{at: d.At, started: d.Value(DigestStartTime).Or(0), granted: d.Value(DigestLeasesGranted).Or(0), offset: last.offset}
		if seen && math.Abs(now.started-last.started) <= StartTimeJitter && now.granted >= last.granted {
			estimates = append(estimates, now.offset+net)
		} else {
			newProcesses[id] = net
		}

		b.members[id] = now
		if d.At.After(b.At) {
			b.At = d.At
		}
	}

	// The median outvotes a member that lags, or that has caught up through a snapshot.
	if len(estimates) > 0 {
		slices.Sort(estimates)
		b.Change = estimates[len(estimates)/2]
	}

	for id, net := range newProcesses {
		m := b.members[id]
		m.offset = b.Change - net
		b.members[id] = m
	}
	return len(newProcesses) > 0
}

// Retain forgets the members that have been removed.
func (b *LeaseBalance) Retain(members map[ID]string) {
	maps.DeleteFunc(b.members, func(id ID, _ leaseCounters) bool { return members[id] == "" })
}
