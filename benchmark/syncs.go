package benchmark

import (
	"cmp"
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// A sync is long above these bounds of etcd's histogram buckets, in seconds. They are about three times
// the p99 that etcd recommends.
const (
	longFsync  = 0.032
	longCommit = 0.064
)

// LongSyncs describes a member's longest WAL fsyncs or backend commits. It is zero if none was long.
type LongSyncs struct {
	// Count is the number of long syncs in the histogram's highest bucket that has any, and in the one below it.
	Count int `json:"count"`
	// LongestAbove is the lower bound of that highest bucket, in seconds.
	LongestAbove float64 `json:"longest_above_seconds"`
}

// longSyncsOf finds the longest syncs that took more than limit seconds. It returns nil if the member
// did not report the histogram.
func longSyncsOf(syncs cluster.DigestIncrease, limit float64) *LongSyncs {
	if len(syncs.Buckets) == 0 {
		return nil
	}

	var long LongSyncs
	for _, b := range syncs.Buckets {
		if b.Upper >= limit && b.Count < syncs.Count {
			long = LongSyncs{Count: syncs.Above(max(limit, b.Upper/2)), LongestAbove: b.Upper}
		}
	}
	return &long
}

// describe returns a sentence about the long syncs of a member, or "" if there were none. s may be nil.
func (s *LongSyncs) describe(member, noun string) string {
	if s == nil || s.Count == 0 {
		return ""
	}

	bound := display.PreciseSeconds(s.LongestAbove)
	if s.Count == 1 {
		return fmt.Sprintf("%s had a long %s of over %s", member, noun, bound)
	}
	return fmt.Sprintf("%s had %s, the longest over %s", member, display.Count(s.Count, "long "+noun), bound)
}

func (m MemberReport) describeLongFsyncs() string {
	return m.LongFsyncs.describe(m.Member, "WAL fsync")
}

func (m MemberReport) describeLongCommits() string {
	return m.LongCommits.describe(m.Member, "backend commit")
}

// madeP99 reports whether the long syncs can explain the p99 of a run, and returns the fraction of the run
// that they took. Only in an open loop does a pause of 1 % of the time delay 1 % of the operations.
func (s *LongSyncs) madeP99(r Report) (fraction float64, made bool) {
	if s == nil || r.Schedule == nil {
		return 0, false
	}

	length := 1.5 * s.LongestAbove // the middle of the bucket
	fraction = min(1, float64(s.Count)*length/r.Duration)

	// A follower that the quorum does not need delays nothing, however long its syncs take.
	delayedOperations := valueOrZero(r.Latency.Max) >= s.LongestAbove/2
	longEnough := length >= minLatencyFraction*valueOrZero(cmp.Or(r.Latency.P99, r.Latency.Max))
	return fraction, fraction >= 0.01 && delayedOperations && longEnough
}

func fsyncsStalled(r Report, m MemberReport) (string, float64) {
	if fraction, made := m.LongFsyncs.madeP99(r); made {
		return m.describeLongFsyncs(), fraction
	}
	return "", 0
}

func commitsStalled(r Report, m MemberReport) (string, float64) {
	if fraction, made := m.LongCommits.madeP99(r); made {
		return m.describeLongCommits(), fraction
	}
	return "", 0
}
