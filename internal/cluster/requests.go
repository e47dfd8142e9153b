package cluster

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// The kinds of client request. They are the first label of the histogram DigestRequestDuration.
const (
	RequestRead  = "read"
	RequestWrite = "write"
	// RequestTransaction is a Txn that may be a read or a write. Only FromGRPCHistogram cannot tell which.
	RequestTransaction = "transaction"
)

// The histograms in which etcd measures client requests. They are the second label of DigestRequestDuration.
const (
	FromRequestHistogram = "request_histogram" // etcd 3.7
	FromGRPCHistogram    = "grpc_histogram"    // any release with --metrics=extensive
	FromRangeHistogram   = "range_histogram"   // etcd 3.6: reads only, without the wait for the quorum
)

// SlowRequestSeconds is the latency above which a request counts as slow, as in the bundled rules.
const SlowRequestSeconds = 1

// RequestLatency describes the recent requests of one kind to one member, as the member measured them.
// They include etcd-monitor's probes, because etcd does not tell clients apart.
type RequestLatency struct {
	Op, Source string
	Period     time.Duration  // the time that Durations covers
	Durations  DigestIncrease // empty if there was no request
	// SinceSlow is the time from the last reading that showed a new slow request to the end of the period.
	// It has no meaning if there was none.
	SinceSlow time.Duration
	// AwaitedQuorum is true if the member had no quorum at about the time of the latest slow requests.
	AwaitedQuorum bool
}

// RequestLatencyBetween returns the requests that a histogram has counted since an earlier reading of the
// member's request histograms. If that reading lacks the histogram, all its requests are new, because etcd
// creates a series with its first request.
func RequestLatencyBetween(earlier []DigestHistogram, current DigestHistogram) RequestLatency {
	before := lists.First(earlier, current.isSameSeries)
	return RequestLatency{Op: current.Labels[0], Source: current.Labels[1], Durations: IncreaseBetween(before, current)}
}

// Slow counts the requests that took longer than SlowRequestSeconds.
func (l RequestLatency) Slow() int {
	// The range histogram has no bound near the limit: one of its buckets reaches from 0.82 to 1.64 s. That
	// bucket counts if it is the highest, and the histogram's sum puts its requests above the limit. On a busy
	// member the sum can never prove that, so the likely value decides.
	const rangeBoundBelowLimit = 0.8
	certain := l.Durations.Above(SlowRequestSeconds)
	_, likely, _ := l.Durations.meansOfHighestBucket()
	hiddenInBucket := l.Source == FromRangeHistogram && certain == 0 && likely > SlowRequestSeconds
	if hiddenInBucket {
		return l.Durations.Above(rangeBoundBelowLimit)
	}
	return certain
}

// Quantile estimates a quantile in seconds, as Prometheus does. It is unknown without requests.
//
// Unlike a quantile of probes, it needs no minimum count. These are all the requests, not a sample, and a
// client that waits for each response sends the fewest when they are slowest.
func (l RequestLatency) Quantile(q float64) Opt[float64] {
	return KnownIf(interpolateQuantile(q, l.Durations), l.Durations.Count > 0)
}
