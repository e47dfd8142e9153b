package cause

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Evidence holds the measurements of a cluster for one period, which lasts from a few seconds to a minute.
type Evidence struct {
	Members []Member
	Limits  Limits
	// Election is true if the cluster elected a leader during the period.
	Election bool
	// OneVoter is true if the member list has a single voter, which is a quorum by itself. Members cannot show
	// that, because it lacks members if there is no member list.
	OneVoter bool
}

// Limits are the latency thresholds, in seconds. A limit of 0 is not checked.
type Limits struct {
	Read     float64 // the maximum latency of a linearizable read
	FsyncP99 float64
}

// Member holds the measurements of one member.
type Member struct {
	Label           string
	Leader, Learner bool
	Down            bool // it is not responding
	Unstarted       bool // it has never responded
	Restarted       bool // it restarted during the period
	Restarts        int  // the number of its restarts in the last hour
	Rolling         bool // they were rolling restarts of all members
	FormerLeader    bool // it was the leader until an election that the period may include
	// Isolated is true if the member responds but has no leader, although enough members are running to elect one.
	Isolated bool

	// Load is unknown unless the member's own metrics were read twice.
	Load cluster.Opt[Load]
	// Serializable reads need only the member's process and its database. Linearizable ones also
	// need a round trip between the leader and a quorum.
	Serializable, Linearizable Probes
}

// Load describes a member's activity between two scrapes of its metrics.
type Load struct {
	Period          float64 // seconds
	Fsyncs, Commits cluster.DigestIncrease
	// FsyncP99 needs 100 samples, so it may cover a longer period. It is only accurate to the histogram bucket.
	FsyncP99   cluster.Opt[float64]
	FsyncFloor cluster.Opt[float64] // the lower bound of FsyncP99
	FsyncBusy  cluster.Opt[float64] // fraction of the time spent in WAL fsyncs
	CommitBusy cluster.Opt[float64] // fraction of the time spent in backend commits

	CPU, Cores cluster.Opt[float64] // cores in use, and cores available to the process

	// These fields are rates per second.
	Proposals, WrittenBytes      cluster.Opt[float64] // cluster-wide, because every member applies all writes
	Ranges                       cluster.Opt[float64] // range requests, excluding our own probes
	RangeBusy                    cluster.Opt[float64] // seconds spent serving range requests; reported since etcd 3.6
	SentBytes, Puts, WatchEvents cluster.Opt[float64]

	// Calls are the client call rates by gRPC method, such as KV/Put, the most frequent first.
	Calls []cluster.Rate

	SlowRequests cluster.Opt[float64] // the number of requests that took more than 100 ms

	// These fields are the counts at the end of the period.
	Pending, Keys, Watchers, SlowWatchers cluster.Opt[float64]

	// These fields are the total seconds spent on each kind of maintenance that finished during the period.
	Defragmentation, Hashing, Compaction, Snapshot float64
	Defragmenting, SendingSnapshot                 bool // in progress at the end of the period
}

// loadMetrics lists the metrics that LoadBetween reads from a digest.
var loadMetrics = []string{
	cluster.DigestWALFsync, cluster.DigestBackendCommit, cluster.DigestCPU, cluster.DigestGOMAXPROCS, cluster.DigestStartTime,
	cluster.DigestProposalsCommitted, cluster.DigestProposalsPending, cluster.DigestPuts, cluster.DigestPutBytes,
	cluster.DigestRanges, cluster.DigestRangeSeconds, cluster.DigestClientSentBytes, cluster.DigestWatchEvents, cluster.DigestSlowApplies,
	cluster.DigestDefrag, cluster.DigestDefragInflight, cluster.DigestHashSeconds, cluster.DigestCompactionPauseMillis,
	cluster.DigestSnapshotSeconds, cluster.DigestActiveSnapshots,
	cluster.DigestGRPCRequests, cluster.DigestKeys, cluster.DigestWatchers, cluster.DigestSlowWatchers,
}

// KeepLoadMetrics returns a copy of a digest that contains only the metrics that LoadBetween needs.
func KeepLoadMetrics(d cluster.Digest) cluster.Digest {
	kept := cluster.Digest{At: d.At, Truncated: d.Truncated, OnlyHistogramsLost: d.OnlyHistogramsLost}
	kept.Values = lists.Filter(d.Values, func(v cluster.DigestValue) bool { return slices.Contains(loadMetrics, v.Name) })
	kept.Histograms = lists.Filter(d.Histograms, func(h cluster.DigestHistogram) bool { return slices.Contains(loadMetrics, h.Name) })
	return kept
}

// Restarted reports whether the counters of a member were reset between two digests.
func Restarted(before, after cluster.Digest) bool {
	return slices.ContainsFunc([]string{cluster.DigestCPU, cluster.DigestRanges, cluster.DigestClientSentBytes}, func(name string) bool {
		from, fromKnown := before.Value(name).Get()
		to, toKnown := after.Value(name).Get()
		return fromKnown && toKnown && to < from
	})
}

// LoadBetween calculates the load from two digests of a member that has not restarted in between. ownRanges
// is the number of reads that we sent to it during that time.
func LoadBetween(before, after cluster.Digest, ownRanges float64) Load {
	period := after.At.Sub(before.At).Seconds()
	perSecond := func(increase cluster.Opt[float64]) cluster.Opt[float64] {
		return cluster.Map(increase, func(n float64) float64 { return n / period })
	}
	rate := func(name string) cluster.Opt[float64] { return perSecond(after.Increase(before, name)) }
	busy := func(syncs cluster.DigestIncrease) cluster.Opt[float64] {
		if syncs.Buckets == nil {
			return cluster.Opt[float64]{}
		}
		return cluster.Known(syncs.Sum / period)
	}

	l := Load{
		Period:  period,
		Fsyncs:  after.HistogramIncrease(before, cluster.DigestWALFsync),
		Commits: after.HistogramIncrease(before, cluster.DigestBackendCommit),
		CPU:     rate(cluster.DigestCPU), Cores: after.Value(cluster.DigestGOMAXPROCS),
		Proposals: rate(cluster.DigestProposalsCommitted), WrittenBytes: rate(cluster.DigestPutBytes), Puts: rate(cluster.DigestPuts),
		RangeBusy: rate(cluster.DigestRangeSeconds), SentBytes: rate(cluster.DigestClientSentBytes), WatchEvents: rate(cluster.DigestWatchEvents),
		SlowRequests: after.Increase(before, cluster.DigestSlowApplies), Pending: after.Value(cluster.DigestProposalsPending),
		Keys: after.Value(cluster.DigestKeys), Watchers: after.Value(cluster.DigestWatchers), SlowWatchers: after.Value(cluster.DigestSlowWatchers),
	}
	l.FsyncP99, l.FsyncFloor = l.Fsyncs.Quantile(0.99), cluster.QuantileFloor(0.99, l.Fsyncs)
	l.FsyncBusy, l.CommitBusy = busy(l.Fsyncs), busy(l.Commits)
	l.Ranges = perSecond(cluster.Map(after.Increase(before, cluster.DigestRanges), func(n float64) float64 { return max(n-ownRanges, 0) }))
	l.Calls = callsBetween(before, after, l.Ranges.Or(0))

	// If an etcd release lacks one of these metrics, the operation goes undetected, and the cause is reported
	// as a different or unknown one.
	l.Defragmentation = after.HistogramIncrease(before, cluster.DigestDefrag).Sum
	l.Hashing = after.Increase(before, cluster.DigestHashSeconds).Or(0)
	l.Compaction = after.Increase(before, cluster.DigestCompactionPauseMillis).Or(0) / 1000
	l.Snapshot = after.Increase(before, cluster.DigestSnapshotSeconds).Or(0)
	l.Defragmenting = after.Value(cluster.DigestDefragInflight).Or(0) > 0
	l.SendingSnapshot = after.Value(cluster.DigestActiveSnapshots).Or(0) > 0
	return l
}

// Probes summarises our reads of one kind through one member. Latencies are in seconds and are meaningless if
// Count is 0.
type Probes struct {
	Count                 int // the number of reads that got a response
	TimedOut              int
	Min, Median, P90, Max float64
	// Delayed is the number of reads that took at least noticeableDelay longer than the fastest one.
	Delayed int
}

// noticeableDelay is a delay, in seconds, that neither scheduling nor garbage collection causes on a host with
// spare CPU time.
const noticeableDelay = 0.020

// ProbesOf summarises the latencies of the reads that got a response. It sorts latencies in place.
func ProbesOf(latencies []time.Duration, timedOut int) Probes {
	p := Probes{Count: len(latencies), TimedOut: timedOut}
	if p.Count == 0 {
		return p
	}

	slices.Sort(latencies)
	p.Min, p.Max = latencies[0].Seconds(), latencies[p.Count-1].Seconds()
	p.Median, p.P90 = latencies[(p.Count-1)/2].Seconds(), latencies[(p.Count-1)*9/10].Seconds()
	p.Delayed = lists.Count(latencies, func(l time.Duration) bool { return l.Seconds()-p.Min >= noticeableDelay })
	return p
}

// minProbes is the number of reads needed for a meaningful minimum or median.
const minProbes = 5

// typicalDelay returns how much longer the median read took than the fastest one, or 0 if there were too few reads.
func (p Probes) typicalDelay() float64 {
	if p.Count < minProbes {
		return 0
	}
	return p.Median - p.Min
}

// p90Within reports whether there were enough reads, none timed out, and the 90th percentile is at most limit.
func (p Probes) p90Within(limit float64) bool {
	return p.Count >= minProbes && p.TimedOut == 0 && p.P90 <= limit
}

// delayedFraction returns the fraction of reads that were delayed, or 0 if there were no reads.
func (p Probes) delayedFraction() float64 { return float64(p.Delayed) / float64(max(p.Count, 1)) }

// load returns the member's load, in which everything is unknown if its metrics were not read.
func (m Member) load() Load { return m.Load.Or(Load{}) }

// stopped reports whether the member is down or restarted during the period.
func (m Member) stopped() bool { return m.Down || m.Restarted }

// paused reports whether a serializable read, which involves no peer, timed out or took very long.
func (m Member) paused() bool {
	return m.Serializable.TimedOut > 0 || m.Serializable.Max >= cluster.MinStallWait.Seconds()/2
}

// formatFigure formats a measurement, prefixed with the member's label.
func (m Member) formatFigure(format string, args ...any) string {
	return m.Label + ": " + fmt.Sprintf(format, args...)
}

// others returns all members but the suspect.
func (s suspect) others() []Member {
	return slices.DeleteFunc(slices.Clone(s.cluster.Members), func(other Member) bool { return other.Label == s.Label })
}

// isOnlyMember reports whether the cluster has no other member to compare with.
func (s suspect) isOnlyMember() bool { return len(s.cluster.Members) == 1 }
