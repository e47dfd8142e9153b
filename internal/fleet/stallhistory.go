package fleet

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// stallHistory holds one member's recent counters for stall detection. A stall is detected only
// after it ends, so we need to keep the values from before it began.
type stallHistory struct {
	syncs cluster.Digest // the disk histograms from the last metrics examined
	// samples is ordered oldest first. It covers the last cluster.MaxStallWait, plus one earlier
	// sample.
	samples []counterSample

	size     cluster.Opt[int64] // the database size
	sizeAt   time.Time          // the start of the round that reported size
	shrankAt time.Time          // when we last saw the database shrink
}

// counterSample holds counters of a member at one time.
type counterSample struct {
	at          time.Time
	cpu, leases cluster.Opt[float64]
	maintenance float64 // total seconds spent in completed defragmentations, hashes and snapshots
	busy        bool    // a defragmentation or snapshot is in progress
}

func countersOf(d cluster.Digest) counterSample {
	m := counterSample{
		at: d.At, cpu: d.Value(cluster.DigestCPU), leases: d.Value(cluster.DigestLeasesExpired),
		busy: d.Value(cluster.DigestDefragInflight).Or(0) > 0 || d.Value(cluster.DigestActiveSnapshots).Or(0) > 0,
	}
	m.maintenance = d.Value(cluster.DigestHashSeconds).Or(0) + d.Value(cluster.DigestSnapshotSeconds).Or(0) +
		d.HistogramIncrease(cluster.Digest{}, cluster.DigestDefrag).Sum
	return m
}

// sampleBefore returns the last sample taken at or before the given time, falling back to the
// oldest sample. The history must not be empty.
func (hist *stallHistory) sampleBefore(at time.Time) counterSample {
	after := slices.IndexFunc(hist.samples, func(m counterSample) bool { return m.at.After(at) })
	if after < 0 {
		after = len(hist.samples)
	}
	return hist.samples[max(after-1, 0)]
}

// recordSize records the size of the database. Only a defragmentation makes it smaller.
func (hist *stallHistory) recordSize(size cluster.Opt[int64], at time.Time) {
	current, known := size.Get()
	if !known || at.Before(hist.sizeAt) {
		return
	}
	if current < hist.size.Or(current) {
		hist.shrankAt = time.Now()
	}
	hist.size, hist.sizeAt = size, at
}

// fillEvidence adds the member's disk syncs, restarts and maintenance time to e. The digest d holds
// the member's metrics, and d.At is zero if they are unavailable. The hashing argument is the
// period in which our last hash comparison ran.
func (hist *stallHistory) fillEvidence(e *cluster.StallEvidence, d cluster.Digest, hashing cluster.Wait) {
	began := e.Now
	for _, w := range e.Waits {
		if w.From.Before(began) {
			began = w.From
		}
	}

	if d.At.After(hist.syncs.At) {
		if len(hist.samples) > 0 {
			hist.compare(e, d, began)
		}
		hist.recordDigest(d, e.Restarted)
	}
	if _, measured := e.Syncs.Get(); measured || len(e.Waits) == 0 {
		return
	}

	// Without the member's metrics, we do not know how long maintenance took. If there was any,
	// assume that it covered the whole wait.
	hashed := !hashing.From.IsZero() && cmp.Or(hashing.To, e.Now).Sub(laterOf(hashing.From, began)) >= cluster.MinStallWait/2
	if hashed || hist.shrankAt.After(began) {
		e.Maintenance = e.Now.Sub(began)
	}
}

// compare compares the metrics in d with earlier ones. It records in e whether the member
// restarted, its disk syncs since the previous fetch, and the time it has spent on maintenance
// since the given start time.
func (hist *stallHistory) compare(e *cluster.StallEvidence, d cluster.Digest, began time.Time) {
	current, last := countersOf(d), hist.samples[len(hist.samples)-1]
	prevCount, measured := syncCount(hist.syncs)
	count, _ := syncCount(d)
	e.Restarted = count < prevCount || current.cpu.Or(0) < last.cpu.Or(0)

	if measured {
		e.Syncs = cluster.Known(cluster.Syncs{
			From: hist.syncs.At, To: d.At,
			Fsyncs: d.HistogramIncrease(hist.syncs, cluster.DigestWALFsync), Commits: d.HistogramIncrease(hist.syncs, cluster.DigestBackendCommit),
		})
	}

	// If maintenance blocks a commit, the commit may appear in the metrics one fetch later than the
	// maintenance does. So if maintenance was in progress at the second-to-last sample, measure from there
	// instead of from the last sample.
	since := hist.sampleBefore(began)
	if since.at.Equal(last.at) {
		since = hist.sampleBefore(last.at.Add(-time.Nanosecond))
		if !since.busy {
			since = last
		}
	}
	e.Maintenance = time.Duration((current.maintenance - since.maintenance) * float64(time.Second))
	if current.busy {
		// Maintenance is still running, and etcd reports its duration only when it ends. Assume that it has
		// run long enough to explain any stall.
		e.Maintenance = cluster.StallWindow
	}
}

// syncCount returns the number of fsyncs and commits, and whether the digest has their histograms.
func syncCount(d cluster.Digest) (n uint64, measured bool) {
	for _, h := range d.Histograms {
		if h.Name == cluster.DigestWALFsync || h.Name == cluster.DigestBackendCommit {
			n, measured = n+h.Count, true
		}
	}
	return n, measured
}

// recordDigest stores d as the baseline for the next comparison.
func (hist *stallHistory) recordDigest(d cluster.Digest, restarted bool) {
	hist.syncs = cluster.Digest{At: d.At}
	for _, h := range d.Histograms {
		if h.Name == cluster.DigestWALFsync || h.Name == cluster.DigestBackendCommit {
			hist.syncs.Histograms = append(hist.syncs.Histograms, h)
		}
	}

	if restarted {
		hist.samples = nil
	}
	for len(hist.samples) > 2 && d.At.Sub(hist.samples[1].at) > cluster.MaxStallWait {
		hist.samples = slices.Delete(hist.samples, 0, 1)
	}
	hist.samples = append(hist.samples, countersOf(d))
}

// leasesExpired returns the number of leases that expired on this member from the given time until
// the metrics in d were fetched.
func (hist *stallHistory) leasesExpired(since time.Time, d cluster.Digest) cluster.Opt[int] {
	if len(hist.samples) == 0 {
		return cluster.Opt[int]{}
	}
	expired, known := cluster.CounterIncrease(hist.sampleBefore(since).leases, d.Value(cluster.DigestLeasesExpired)).Get()
	return cluster.KnownIf(int(expired), known)
}
