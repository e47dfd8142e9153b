package cluster

import (
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Digest is the subset of a member's /metrics that etcd-monitor keeps. Metrics are stored under
// etcd-monitor's names without the prefix, such as "proposals_pending". Digests are fetched
// independently of rounds, so each has its own timestamp.
type Digest struct {
	At         time.Time // when the metrics were requested
	Values     []DigestValue
	Histograms []DigestHistogram
	// Truncated is true if series were dropped because the member exposes too many.
	Truncated bool
	// OnlyHistogramsLost is true if truncation dropped only histograms, so Values is complete.
	OnlyHistogramsLost bool
}

// LacksValues reports whether truncation dropped any Values. If so, sums over them may be too low.
func (d Digest) LacksValues() bool { return d.Truncated && !d.OnlyHistogramsLost }

// IsServerError reports whether a gRPC status code counts as a server-side error. etcd 3.5 and 3.6 may report
// a cancelled request as Unknown, which still counts because real timeouts may have that code too.
func IsServerError(code string) bool {
	return slices.Contains([]string{"Unknown", "ResourceExhausted", "Internal", "Unavailable", "DataLoss", "DeadlineExceeded"}, code)
}

// DigestValue is one series. Labels are in the order in which the metric
// declares them.
type DigestValue struct {
	Name   string
	Labels []string
	Value  float64
}

// ServicePrefix is the common prefix of the names of etcd's gRPC services.
const ServicePrefix = "etcdserverpb."

// streamingMethods do not count as requests, because any stream that a client closes early may end with an error.
var streamingMethods = []string{"Watch", "LeaseKeepAlive", "Snapshot", "RangeStream"}

// CountsUnaryRequests reports whether v counts unary calls of etcd's own services. If so, its labels are the service,
// the method and the status code.
func (v DigestValue) CountsUnaryRequests() bool {
	isOfRequests := v.Name == DigestGRPCRequests && len(v.Labels) == 3
	return isOfRequests && strings.HasPrefix(v.Labels[0], ServicePrefix) && !slices.Contains(streamingMethods, v.Labels[1])
}

// DigestHistogram is one classic histogram, with cumulative buckets.
type DigestHistogram struct {
	Name   string
	Labels []string
	// Buckets is sorted by upper bound. It omits the +Inf bucket, whose value is Count.
	Buckets []DigestBucket
	Count   uint64
	Sum     float64
}

func (h DigestHistogram) isSameSeries(other DigestHistogram) bool {
	return h.Name == other.Name && slices.Equal(h.Labels, other.Labels)
}

// DigestBucket is a histogram bucket. It counts the observations that took Upper seconds or less.
type DigestBucket struct {
	Upper float64
	Count uint64
}

// Value returns the value of the named metric, which must not have labels.
func (d Digest) Value(name string) Opt[float64] {
	for _, v := range d.Values {
		if v.Name == name {
			return Known(v.Value)
		}
	}
	return Opt[float64]{}
}

// Increase is how much a counter without labels grew since an earlier digest of the
// same member. It is unknown if either digest lacks the counter, or if the counter
// was reset because the member restarted.
func (d Digest) Increase(since Digest, name string) Opt[float64] {
	return CounterIncrease(since.Value(name), d.Value(name))
}

// CounterIncrease returns how much a counter grew between two readings. The result is unknown if
// either reading is unknown or the counter was reset.
func CounterIncrease(before, after Opt[float64]) Opt[float64] {
	from, fromKnown := before.Get()
	to, toKnown := after.Get()
	return KnownIf(to-from, fromKnown && toKnown && to >= from)
}

// DigestIncrease is how much a histogram grew between two digests.
type DigestIncrease struct {
	Buckets []DigestBucket // ascending and cumulative
	Count   uint64
	Sum     float64
}

// HistogramIncrease is how much the histogram with that name grew since an earlier
// digest of the same member, summed over its series. Series that were reset in
// between are omitted.
func (d Digest) HistogramIncrease(since Digest, name string) DigestIncrease {
	var increase DigestIncrease
	for _, after := range d.Histograms {
		if after.Name != name {
			continue
		}
		before := lists.First(since.Histograms, after.isSameSeries)
		if after.Count >= before.Count {
			increase.add(before, after)
		}
	}
	return increase
}

// add adds the increase of one histogram series to i. It assumes that all series of a metric have
// the same buckets.
func (i *DigestIncrease) add(before, after DigestHistogram) {
	if i.Buckets == nil {
		i.Buckets = slices.Grow(i.Buckets, len(after.Buckets))
		for _, b := range after.Buckets {
			i.Buckets = append(i.Buckets, DigestBucket{Upper: b.Upper})
		}
	}
	for n := range min(len(i.Buckets), len(after.Buckets)) {
		delta := after.Buckets[n].Count
		if n < len(before.Buckets) {
			delta -= min(delta, before.Buckets[n].Count)
		}
		i.Buckets[n].Count += delta
	}
	i.Count += after.Count - before.Count
	i.Sum += after.Sum - before.Sum
}

// Quantile returns the upper bound of the bucket that contains quantile q. The result is unknown if
// q falls in the +Inf bucket, or if there are too few observations for at least one to lie above q.
func (i DigestIncrease) Quantile(q float64) Opt[float64] {
	if float64(i.Count)*(1-q) < 1-1e-9 {
		return Opt[float64]{}
	}
	for _, b := range i.Buckets {
		if float64(b.Count) >= q*float64(i.Count) {
			return Known(b.Upper)
		}
	}
	return Opt[float64]{}
}
