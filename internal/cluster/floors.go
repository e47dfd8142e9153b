package cluster

import (
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Floors are lower bounds of the percentiles that the alerting rules compare with their limits, in seconds.
type Floors struct {
	// These bound the 99th percentile. They are unknown while a member is nearly idle.
	WALFsync, BackendCommit Opt[float64]
	RoundTrips              []RoundTripFloor
}

// RoundTripFloor bounds the lower quartile of the round trips to a peer. Half of etcd's samples include setting up a
// connection, with DNS and TLS, so that is the median of those that measure the network.
type RoundTripFloor struct {
	Peer    string // its ID
	Seconds float64
}

// minSyncRate is the number of syncs a second below which a percentile would be one of a few samples.
const minSyncRate = 0.1

// FloorsBetween returns the floors of the time between two digests of one process.
func FloorsBetween(before, after Digest) Floors {
	ofSyncs := func(name string) Opt[float64] {
		syncs := after.HistogramIncrease(before, name)
		floor, known := QuantileFloor(0.99, syncs).Get()
		return KnownIf(floor, known && float64(syncs.Count) >= minSyncRate*after.At.Sub(before.At).Seconds())
	}
	floors := Floors{WALFsync: ofSyncs(DigestWALFsync), BackendCommit: ofSyncs(DigestBackendCommit)}

	for _, h := range after.Histograms {
		if h.Name != DigestPeerRoundTrip || len(h.Labels) != 1 {
			continue
		}
		if trips := IncreaseBetween(lists.First(before.Histograms, h.isSameSeries), h); trips.Count > 0 {
			floors.RoundTrips = append(floors.RoundTrips, RoundTripFloor{Peer: h.Labels[0], Seconds: trips.bucketFloor(0.25)})
		}
	}
	return floors
}

// ForFloors returns the part of d that FloorsBetween reads.
func (d Digest) ForFloors() Digest {
	names := []string{DigestWALFsync, DigestBackendCommit, DigestPeerRoundTrip}
	isRead := func(h DigestHistogram) bool { return slices.Contains(names, h.Name) }
	return Digest{At: d.At, Histograms: lists.Filter(d.Histograms, isRead)}
}

// bucketFloor returns the lower bound of the bucket that contains the quantile q.
func (i DigestIncrease) bucketFloor(q float64) (floor float64) {
	rank := uint64(math.Ceil(q * float64(i.Count)))
	for _, b := range i.Buckets {
		if b.Count < rank {
			floor = b.Upper
		}
	}
	return floor
}
