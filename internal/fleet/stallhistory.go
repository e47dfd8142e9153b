package fleet

import (
	"cmp"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// stallHistory is what the examination for stalls remembers of one member. A stall is found when it has
// ended, but must be compared with the time before it began.
type stallHistory struct {
	syncs   cluster.Digest  // the last one that was examined, with only the histograms of the disk
	samples []counterSample // oldest first; all but the first are from the last cluster.MaxStallWait

	size   cluster.Opt[int64] // of the database
	sized  time.Time          // the start of the round that reported size
	shrank time.Time          // the same for the last round in which it was smaller than before
}

// counterSample holds counters of a member at one time.
type counterSample struct {
	at          time.Time
	cpu, leases cluster.Opt[float64]
	maintenance float64 // seconds of finished operations
	busy        bool    // an operation is running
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

// before returns the last sample before a time, or else the oldest. There must be one.
func (t *stallHistory) before(at time.Time) counterSample {
	after := slices.IndexFunc(t.samples, func(m counterSample) bool { return m.at.After(at) })
	if after < 0 {
		after = len(t.samples)
	}
	return t.samples[max(after-1, 0)]
}

// recordSize records the size of the database. Only a defragmentation makes it smaller.
func (t *stallHistory) recordSize(size cluster.Opt[int64], at time.Time) {
	now, known := size.Get()
	if !known || at.Before(t.sized) {
		return
	}
	if now < t.size.Or(now) {
		t.shrank = time.Now()
	}
	t.size, t.sized = size, at
}

// complete adds to the evidence what a digest shows. Its At is zero if there is none. hashing is our
// own last comparison of hashes.
func (t *stallHistory) complete(e *cluster.StallEvidence, d cluster.Digest, hashing cluster.Wait) {
	began := e.Now
	for _, w := range e.Waits {
		if w.From.Before(began) {
			began = w.From
		}
	}

	if d.At.After(t.syncs.At) {
		if len(t.samples) > 0 {
			t.compare(e, d, began)
		}
		t.remember(d, e.Restarted)
	}
	if _, measured := e.Syncs.Get(); measured || len(e.Waits) == 0 {
		return
	}

	// Without the member's metrics, the length of an operation is unknown.
	hashed := !hashing.From.IsZero() && cmp.Or(hashing.To, e.Now).Sub(latest(hashing.From, began)) >= cluster.MinStallWait/2
	if hashed || t.shrank.After(began) {
		e.Maintenance = e.Now.Sub(began)
	}
}

// compare adds what has changed since the last digest, and since the first wait began.
func (t *stallHistory) compare(e *cluster.StallEvidence, d cluster.Digest, began time.Time) {
	now, last := countersOf(d), t.samples[len(t.samples)-1]
	was, measured := syncCount(t.syncs)
	is, _ := syncCount(d)
	e.Restarted = is < was || now.cpu.Or(0) < last.cpu.Or(0)

	if measured {
		e.Syncs = cluster.Known(cluster.Syncs{
			From: t.syncs.At, To: d.At,
			Fsyncs: d.HistogramIncrease(t.syncs, cluster.DigestWALFsync), Commits: d.HistogramIncrease(t.syncs, cluster.DigestBackendCommit),
		})
	}

	// A commit that waited for an operation may end just after the digest that counts the operation.
	since := t.before(began)
	if since.at.Equal(last.at) {
		since = t.before(last.at.Add(-time.Nanosecond))
		if !since.busy {
			since = last
		}
	}
	e.Maintenance = time.Duration((now.maintenance - since.maintenance) * float64(time.Second))
	if now.busy {
		e.Maintenance = cluster.StallWindow // it is counted when it ends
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

// remember makes a digest the one with which the next is compared.
func (t *stallHistory) remember(d cluster.Digest, restarted bool) {
	t.syncs = cluster.Digest{At: d.At}
	for _, h := range d.Histograms {
		if h.Name == cluster.DigestWALFsync || h.Name == cluster.DigestBackendCommit {
			t.syncs.Histograms = append(t.syncs.Histograms, h)
		}
	}

	if restarted {
		t.samples = nil
	}
	for len(t.samples) > 2 && d.At.Sub(t.samples[1].at) > cluster.MaxStallWait {
		t.samples = slices.Delete(t.samples, 0, 1)
	}
	t.samples = append(t.samples, countersOf(d))
}

// leasesExpired counts the leases that the member let expire between a time and a digest.
func (t *stallHistory) leasesExpired(since time.Time, d cluster.Digest) cluster.Opt[int] {
	if len(t.samples) == 0 {
		return cluster.Opt[int]{}
	}
	from, knownFrom := t.before(since).leases.Get()
	to, knownTo := d.Value(cluster.DigestLeasesExpired).Get()
	if !knownFrom || !knownTo || to < from {
		return cluster.Opt[int]{}
	}
	return cluster.Known(int(to - from))
}
