package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// These are the bounds of etcd's histograms, in seconds. Each lacks the last one, because the alerts use the
// lower bound of a bucket.
var (
	diskBucketBounds = doublingBounds(0.001, 4.096) // etcd 3.7 uses them for requests too
	peerBucketBounds = doublingBounds(0.0001, 1.6384)
	grpcBucketBounds = []float64{0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5}
)

func doublingBounds(first, last float64) (bounds []float64) {
	for bound := first; bound <= last; bound *= 2 {
		bounds = append(bounds, bound)
	}
	return bounds
}

// roundingNote explains how the alerts round the named limit, which is in seconds. It returns "" if the limit
// applies exactly. The names of the rule set's alerts begin with prefix.
func roundingNote(name string, limit float64, prefix string) string {
	const unlessMean = ", unless the mean reaches the limit too"
	switch name {
	case ThresholdWALFsyncWarning, ThresholdWALFsyncCritical:
		return lowerBoundNote(diskBucketBounds, limit, prefix+"WALFsyncSlow", unlessMean)
	case ThresholdBackendCommit:
		return lowerBoundNote(diskBucketBounds, limit, prefix+"BackendCommitSlow", unlessMean)
	case LimitPeerRoundTrip:
		return lowerBoundNote(peerBucketBounds, limit, prefix+"PeerRoundTripSlow", "")
	case LimitRequestDuration:
		return lowerBoundNote(diskBucketBounds, limit, prefix+"GRPCRequestsSlow", ", unless etcd runs with --metrics=extensive")
	}
	return ""
}

// grpcRoundingNote is like roundingNote for the request limit, if etcd exports gRPC's histogram. The alert still
// rounds the limit as for etcd's own, and requests anywhere in the gRPC bucket around the result can reach it.
func grpcRoundingNote(limit float64) string {
	rounded := nextBound(doublingBounds(0.001, 16.384), limit)
	next, _ := slices.BinarySearch(grpcBucketBounds, rounded)
	if next == 0 || rounded > 10 {
		return "is outside the buckets that EtcdServerGRPCRequestsSlow uses if etcd runs with --metrics=extensive"
	}
	return actsLike(limit, grpcBucketBounds[next-1], "EtcdServerGRPCRequestsSlow if etcd runs with --metrics=extensive")
}

// lowerBoundNote is the note for an alert that compares its limit with the lower bound of a bucket.
func lowerBoundNote(bounds []float64, limit float64, alert, exception string) string {
	const outside = "is %s %s, the %s value that %s can derive from etcd's histogram buckets, so the alert may %s fire"
	switch first, last := bounds[0], bounds[len(bounds)-1]; {
	case limit > last:
		return fmt.Sprintf(outside, "above", formatSeconds(last), "highest", alert, "never")
	case limit < first:
		return fmt.Sprintf(outside, "below", formatSeconds(first), "lowest", alert, "always")
	}
	return actsLike(limit, nextBound(bounds, limit), alert+exception)
}

// nextBound returns the smallest bound that is not below limit, or else the last.
func nextBound(bounds []float64, limit float64) float64 {
	next, _ := slices.BinarySearch(bounds, limit)
	return bounds[min(next, len(bounds)-1)]
}

func actsLike(limit, bound float64, where string) string {
	written, applied := formatSeconds(limit), formatSeconds(bound)
	if written == applied {
		return ""
	}
	return fmt.Sprintf("%s acts like %s (a histogram bucket boundary) in %s", written, applied, where)
}

// listBounds formats bounds for the reference.
func listBounds(bounds []float64) string {
	return strings.Join(lists.MapNonNil(bounds, formatSeconds), ", ")
}

func formatSeconds(seconds float64) string {
	if seconds >= 1 {
		return fmt.Sprintf("%.10gs", seconds)
	}
	return fmt.Sprintf("%.10gms", seconds*1000)
}
