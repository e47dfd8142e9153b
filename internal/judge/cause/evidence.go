package cause

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Evidence is what was measured of a cluster in one period, of seconds up to a minute.
type Evidence struct {
	Members []Member
	Limits  Limits
	// Election: the cluster elected a leader in the period.
	Election bool
}

// Limits say what is too slow, in seconds. A limit of 0 is not checked.
type Limits struct {
	Read     float64 // a linearizable read
	FsyncP99 float64
}

// Member is what was measured of one member.
type Member struct {
	Label           string
	Leader, Learner bool
	Down            bool // it does not answer now
	Unstarted       bool // it has never answered
	Restarted       bool // in the period
	// Isolated: it answers, but has no leader, although enough members run to elect one.
	Isolated bool

	// Load is unknown unless the member's own metrics were read twice.
	Load cluster.Opt[Load]
	// Serializable reads need only the member's process and its database. Linearizable ones also
	// need a round trip between the leader and a quorum.
	Serializable, Linearizable Probes
}

// Load is the difference between two readings of a member's own metrics.
type Load struct {
	Period          float64 // seconds
	Fsyncs, Commits cluster.DigestIncrease
	// FsyncP99 needs 100 samples, so it may cover a longer period. Only its bucket is certain.
	FsyncP99   cluster.Opt[float64]
	FsyncFloor cluster.Opt[float64] // the lowest value that this percentile can have
	FsyncBusy  cluster.Opt[float64] // fraction of the time spent in WAL fsyncs
	CommitBusy cluster.Opt[float64] // the same for backend commits

	CPU, Cores cluster.Opt[float64] // cores in use, and those that the process may use

	// These are per second.
	Proposals, WrittenBytes      cluster.Opt[float64] // of the whole cluster, as every member applies all writes
	Ranges                       cluster.Opt[float64] // without our own
	RangeBusy                    cluster.Opt[float64] // seconds spent on ranges, since etcd 3.6
	SentBytes, Puts, WatchEvents cluster.Opt[float64]

	// Calls are those of clients by method, such as KV/Put, the most frequent first.
	Calls []cluster.Rate

	SlowRequests cluster.Opt[float64] // how many took more than 100 ms

	// These are counts at the end.
	Pending, Keys, Watchers, SlowWatchers cluster.Opt[float64]

	// These are the seconds that finished operations took.
	Defragmentation, Hashing, Compaction, Snapshot float64
	Defragmenting, SendingSnapshot                 bool // at the end
}

// counted are the parts of a digest that LoadBetween reads.
var counted = []string{
	cluster.DigestWALFsync, cluster.DigestBackendCommit, cluster.DigestCPU, cluster.DigestGOMAXPROCS,
	cluster.DigestProposalsCommitted, cluster.DigestProposalsPending, cluster.DigestPuts, cluster.DigestPutBytes,
	cluster.DigestRanges, cluster.DigestRangeSeconds, cluster.DigestClientSentBytes, cluster.DigestWatchEvents, cluster.DigestSlowApplies,
	cluster.DigestDefrag, cluster.DigestDefragInflight, cluster.DigestHashSeconds, cluster.DigestCompactionPauseMillis,
	cluster.DigestSnapshotSeconds, cluster.DigestActiveSnapshots,
	cluster.DigestGRPCRequests, cluster.DigestKeys, cluster.DigestWatchers, cluster.DigestSlowWatchers,
}

// Counters returns the part of a digest that must be kept for LoadBetween.
func Counters(d cluster.Digest) cluster.Digest {
	kept := cluster.Digest{At: d.At, Truncated: d.Truncated, OnlyHistogramsLost: d.OnlyHistogramsLost}
	for _, v := range d.Values {
		if slices.Contains(counted, v.Name) {
			kept.Values = append(kept.Values, v)
		}
	}
	for _, h := range d.Histograms {
		if slices.Contains(counted, h.Name) {
			kept.Histograms = append(kept.Histograms, h)
		}
	}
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

// LoadBetween compares two digests of a member that has not restarted in between. ownRanges
// is how many reads we sent to it meanwhile.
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

	// A release that lacks one of these metrics shows no such operation, and the cause
	// is then another one, or unknown.
	l.Defragmentation = after.HistogramIncrease(before, cluster.DigestDefrag).Sum
	l.Hashing = after.Increase(before, cluster.DigestHashSeconds).Or(0)
	l.Compaction = after.Increase(before, cluster.DigestCompactionPauseMillis).Or(0) / 1000
	l.Snapshot = after.Increase(before, cluster.DigestSnapshotSeconds).Or(0)
	l.Defragmenting = after.Value(cluster.DigestDefragInflight).Or(0) > 0
	l.SendingSnapshot = after.Value(cluster.DigestActiveSnapshots).Or(0) > 0
	return l
}

// Probes summarizes our reads of one kind through one member. Times are in seconds, and mean
// nothing if Count is 0.
type Probes struct {
	Count                 int // that were answered
	TimedOut              int
	Min, Median, P90, Max float64
	// Delayed is how many took at least noticeable longer than the fastest.
	Delayed int
}

// noticeable is a delay that neither scheduling nor garbage collection causes on a host with
// spare CPU time.
const noticeable = 0.020

// ProbesOf summarizes the latencies of answered reads. It sorts them in place.
func ProbesOf(latencies []time.Duration, timedOut int) Probes {
	p := Probes{Count: len(latencies), TimedOut: timedOut}
	if p.Count == 0 {
		return p
	}

	slices.Sort(latencies)
	p.Min, p.Max = latencies[0].Seconds(), latencies[p.Count-1].Seconds()
	p.Median, p.P90 = latencies[(p.Count-1)/2].Seconds(), latencies[(p.Count-1)*9/10].Seconds()
	for _, l := range latencies {
		if l.Seconds()-p.Min >= noticeable {
			p.Delayed++
		}
	}
	return p
}

// fewProbes is the least number of reads whose minimum or median means something.
const fewProbes = 5

// typicalDelay is how much longer than the fastest read the median took; 0 if there were too few.
func (p Probes) typicalDelay() float64 {
	if p.Count < fewProbes {
		return 0
	}
	return p.Median - p.Min
}

// within reports whether there were enough reads, and nine of ten took at most that long.
func (p Probes) within(limit float64) bool {
	return p.Count >= fewProbes && p.TimedOut == 0 && p.P90 <= limit
}

// delayedFraction is the fraction of the reads that were delayed; 0 without reads.
func (p Probes) delayedFraction() float64 { return float64(p.Delayed) / float64(max(p.Count, 1)) }

// load returns the member's load, in which everything is unknown if its metrics were not read.
func (m Member) load() Load { return m.Load.Or(Load{}) }

// stopped reports whether the member is down, or was in the period.
func (m Member) stopped() bool { return m.Down || m.Restarted }

// paused reports whether a read that needs no peer had to wait for a long time.
func (m Member) paused() bool {
	return m.Serializable.TimedOut > 0 || m.Serializable.Max >= cluster.MinStallWait.Seconds()/2
}

// figure returns a measurement with the member's label in front.
func (m Member) figure(format string, args ...any) string {
	return m.Label + ": " + fmt.Sprintf(format, args...)
}

// others returns all members but the suspect.
func (s suspect) others() []Member {
	return slices.DeleteFunc(slices.Clone(s.cluster.Members), func(other Member) bool { return other.Label == s.Label })
}

// alone reports whether the cluster has no other member to compare with.
func (s suspect) alone() bool { return len(s.cluster.Members) == 1 }
