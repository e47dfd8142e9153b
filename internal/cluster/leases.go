package cluster

import (
	"maps"
	"math"
	"slices"
	"time"
)

// NetLeases returns the leases that a member has granted since it started, minus those that it has revoked, which
// include the expired ones. The cluster has at least that many. It is unknown once the member has caught up through a
// raft snapshot, which moves neither counter.
func NetLeases(d Digest) Opt[float64] {
	net, known := grantedMinusRevoked(d)
	return KnownIf(net, known && d.Value(DigestSnapshotsReceived).Or(0) == 0)
}

func grantedMinusRevoked(d Digest) (net float64, known bool) {
	granted, hasGranted := d.Value(DigestLeasesGranted).Get()
	revoked, hasRevoked := d.Value(DigestLeasesRevoked).Get()
	return granted - revoked, hasGranted && hasRevoked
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
	at                          time.Time
	started, granted, snapshots float64
	offset                      float64 // the balance minus its grantedMinusRevoked, which stays the same until it restarts
}

// Follow updates the balance from the members' latest digests. It reports whether a member is new or has restarted,
// in which case some changes may have been missed. Loading a raft snapshot counts as a restart. If no other member's
// counters cover what the snapshot skipped, gap is true: the balance is then off by an unknown amount.
func (b *LeaseBalance) Follow(digests map[ID]Digest) (restarted, gap bool) {
	if b.members == nil {
		b.members = map[ID]leaseCounters{}
	}

	var estimates []float64
	newProcesses := map[ID]float64{}
	for id, d := range digests {
		net, known := grantedMinusRevoked(d)
		last, seen := b.members[id]
		if !known || d.At.Before(last.at) {
			continue
		}

		now := leaseCounters{at: d.At, started: d.Value(DigestStartTime).Or(0), granted: d.Value(DigestLeasesGranted).Or(0), offset: last.offset}
		now.snapshots = d.Value(DigestSnapshotsReceived).Or(0)
		sameProcess := seen && math.Abs(now.started-last.started) <= StartTimeJitter && now.granted >= last.granted
		if sameProcess && now.snapshots == last.snapshots {
			estimates = append(estimates, now.offset+net)
		} else {
			newProcesses[id] = net
			gap = gap || now.snapshots > 0
		}

		b.members[id] = now
		if d.At.After(b.At) {
			b.At = d.At
		}
	}

	// The median outvotes a member that lags.
	if len(estimates) > 0 {
		slices.Sort(estimates)
		b.Change = estimates[len(estimates)/2]
	}

	for id, net := range newProcesses {
		m := b.members[id]
		m.offset = b.Change - net
		b.members[id] = m
	}
	return len(newProcesses) > 0, gap && len(estimates) == 0
}

// Clone returns an independent copy.
func (b *LeaseBalance) Clone() LeaseBalance {
	return LeaseBalance{Change: b.Change, At: b.At, members: maps.Clone(b.members)}
}

// Retain forgets the members that have been removed.
func (b *LeaseBalance) Retain(members map[ID]string) {
	maps.DeleteFunc(b.members, func(id ID, _ leaseCounters) bool { return members[id] == "" })
}
