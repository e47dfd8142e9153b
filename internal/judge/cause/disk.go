package cause

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// slowSync is the bound of one of etcd's buckets, in seconds. It is the first that is well
	// above the 10 ms which etcd recommends for the 99th percentile.
	slowSync = 0.016
	// longSync is a single sync that clients notice.
	longSync = 0.5
	// spike is the bound of another bucket. Several syncs above it make requests slow, however fast
	// the rest are.
	spike = 0.256
	// busyDisk is the fraction of the time beyond which syncs of the log limit the throughput.
	busyDisk = 0.6
)

// slowDisks finds members whose syncs are mostly slow, one of whose syncs took very long, or whose
// database does not answer at all.
func slowDisks(e Evidence, earlier findings) []Finding {
	var found []Finding
	for _, m := range worstFirst(e.Members, func(m Member) float64 { return mean(m.load().Fsyncs) }) {
		l, measured := m.Load.Get()
		if !measured {
			continue
		}
		maintained := earlier.on(m.Label, Maintenance)

		f := Finding{Kind: Disk, Member: m.Label}
		switch {
		case mostlySlow(l.Fsyncs) && (!maintained || len(e.Members) == 1 || mean(l.Fsyncs) > 4*slowSync) && !e.saturatesAllDisks(m):
			f.Text = fmt.Sprintf("The disk of member %s is slow: a WAL fsync takes %s on average.", m.Label, display.Seconds(mean(l.Fsyncs)))
		case maintained:
			continue
		case m.stoodStill():
			f.Text = fmt.Sprintf("The disk of member %s stood still: one sync took about %s.", m.Label, display.Seconds(l.longestSync()))
		case m.Serializable.Count == 0 && m.Serializable.TimedOut > 0 && l.Fsyncs.Count+l.Commits.Count == 0 && !l.sentSnapshot():
			f.Text = fmt.Sprintf("The disk of member %s seems to hang: its process answers, but finishes no sync and no read.", m.Label)
			f.Figures = []string{m.figure("%s timed out, while its metrics were read", display.Count(m.Serializable.TimedOut, "serializable read"))}
		default:
			continue
		}

		for _, each := range slices.Concat([]Member{m}, e.others(m)) {
			f.Figures = append(f.Figures, syncFigures(each)...)
		}
		found = append(found, f)
	}
	return found
}

// mostlySlow reports whether most syncs were slow. A process that is short of CPU time measures some
// slow syncs too, but only those during which it was descheduled.
func mostlySlow(syncs cluster.DigestIncrease) bool {
	slow := syncs.Above(slowSync)
	return slow >= 3 && 4*uint64(slow) >= 3*syncs.Count
}

// stoodStill reports whether one sync took very long, and the rest of the process did not. An fsync
// of the log holds up no serializable read, so if those waited as long, the whole process was
// paused, unless they waited for a commit.
func (m Member) stoodStill() bool {
	l := m.load()
	longest := l.longestSync()
	if longest < longSync {
		return false
	}
	if l.Commits.Longest() >= longest/2 {
		return m.Serializable.Max <= 2*l.Commits.Sum && !m.starved()
	}
	return m.Serializable.Count > 0 && m.Serializable.TimedOut == 0 && m.Serializable.Max < longest/2
}

func (l Load) longestSync() float64 { return max(l.Fsyncs.Longest(), l.Commits.Longest()) }

// saturatesAllDisks reports whether the disk of m is no slower than so many writes make any disk.
func (e Evidence) saturatesAllDisks(m Member) bool {
	l := m.load()
	if !e.flooded() || l.WrittenBytes.Or(0) < manyWrittenBytes/5 {
		return false
	}

	compared := false
	for _, other := range e.others(m) {
		syncs := other.load().Fsyncs
		if syncs.Count > 0 && 3*mean(syncs) < mean(l.Fsyncs) {
			return false
		}
		compared = compared || syncs.Count > 0
	}
	return compared
}

// busyDisks finds members with some slow syncs, or which spend most of the time on syncs.
func busyDisks(e Evidence) []Finding {
	var found []Finding
	for _, m := range worstFirst(e.Members, func(m Member) float64 { return m.load().FsyncP99.Or(0) }) {
		l := m.load()
		f := Finding{Kind: Disk, Member: m.Label}
		if busy, known := l.FsyncBusy.Get(); known && busy > busyDisk && l.Fsyncs.Longest() < longSync {
			f.Text = fmt.Sprintf("The disk of member %s limits its writes: it spends %.0f %% of the time on WAL fsyncs.", m.Label, 100*busy)
			f.Figures = []string{m.figure("spends %.0f %% of the time waiting for its disk", 100*busy)}
		}
		if n := m.spikes(); n >= 3 {
			f.Text = fmt.Sprintf("The disk of member %s is slow at times: %d of %d syncs took more than %s.", m.Label, n, l.Fsyncs.Count+l.Commits.Count, display.Seconds(spike))
			f.Figures = append(f.Figures, syncFigures(m)...)
		}
		if p99, known := l.FsyncP99.Get(); known && e.Limits.FsyncP99 > 0 && p99 > e.Limits.FsyncP99 && m.Serializable.TimedOut == 0 {
			f.Text = fmt.Sprintf("The disk of member %s is slow at times: 1 in 100 WAL fsyncs takes %s or longer.", m.Label, display.Seconds(p99))
			f.Figures = slices.Insert(f.Figures, 0, m.figure("WAL fsync p99 is %s", display.Seconds(p99)))
		}
		if f.Text != "" {
			found = append(found, f)
		}
	}
	return found
}

// spikes counts the very slow syncs, unless the whole process was held up.
func (m Member) spikes() int {
	l := m.load()
	if m.starved() || m.Serializable.TimedOut > 0 || m.Serializable.Max > 4*l.longestSync() {
		return 0
	}
	return l.Fsyncs.Above(spike) + l.Commits.Above(spike)
}

// syncFigures describes the syncs of a member, if it had any.
func syncFigures(m Member) []string {
	l := m.load()
	var parts []string
	if l.Fsyncs.Count > 0 {
		parts = append(parts, fmt.Sprintf("%s of %s on average", display.Count(int(l.Fsyncs.Count), "WAL fsync"), display.Seconds(mean(l.Fsyncs))))
	}
	if l.Commits.Count > 0 {
		parts = append(parts, fmt.Sprintf("%s of %s on average", display.Count(int(l.Commits.Count), "backend commit"), display.Seconds(mean(l.Commits))))
	}
	if len(parts) == 0 {
		return nil
	}
	return []string{m.figure("%s", display.List(parts))}
}

// mean is 0 without observations.
func mean(i cluster.DigestIncrease) float64 { return i.Sum / float64(max(i.Count, 1)) }
