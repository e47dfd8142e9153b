package fleet

import (
	"slices"
	"strconv"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// roundTrips sums up the round trips that a member has measured to one peer.
type roundTrips struct {
	peer    cluster.ID
	count   uint64
	seconds float64
}

// RoundTrip returns the mean of a member's recent round trips to a peer, in seconds. It is unknown if the
// member has measured none in the period of u.
func (u Usage) RoundTrip(peer cluster.ID) cluster.Opt[float64] {
	for _, trips := range u.roundTrips {
		if trips.peer == peer {
			return cluster.Known(trips.seconds / float64(trips.count))
		}
	}
	return cluster.Opt[float64]{}
}

// roundTripsOf returns the round trips since the member started.
func roundTripsOf(d cluster.Digest) (all []roundTrips) {
	for _, h := range d.Histograms {
		if h.Name != cluster.DigestPeerRoundTrip || len(h.Labels) != 1 {
			continue
		}
		if peer, err := strconv.ParseUint(h.Labels[0], 16, 64); err == nil {
			all = append(all, roundTrips{peer: cluster.ID(peer), count: h.Count, seconds: h.Sum})
		}
	}
	return all
}

// roundTripsBetween returns the round trips between two readings. It omits the peers without any.
func roundTripsBetween(before, after []roundTrips) (recent []roundTrips) {
	for _, last := range after {
		var base roundTrips // etcd creates the series of a peer with its first round trip.
		if i := slices.IndexFunc(before, func(r roundTrips) bool { return r.peer == last.peer }); i >= 0 {
			base = before[i]
		}
		if last.count > base.count && last.seconds >= base.seconds {
			recent = append(recent, roundTrips{peer: last.peer, count: last.count - base.count, seconds: last.seconds - base.seconds})
		}
	}
	return recent
}
