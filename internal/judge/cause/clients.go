package cause

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// These loads are far above those of a large Kubernetes cluster at rest. All are per second.
const (
	manyWrites       = 1000
	manyWrittenBytes = 5 << 20
	manyReadBytes    = 5 << 20

	// manyPending is the default threshold of the alert on pending proposals.
	manyPending = 100

	// largeResponse and longRead describe an average read. Reading one key takes microseconds.
	largeResponse = 100 << 10
	longRead      = 0.010
)

// largeReads finds members that spend their time on reads of many keys. Slow requests prove nothing:
// any fault makes small reads slow, too. It takes work, which shows as bytes or as CPU time.
func largeReads(e Evidence, earlier findings) []Finding {
	var found []Finding
	for _, m := range worstFirst(e.Members, func(m Member) float64 { return m.load().readBytes() }) {
		l := m.load()
		cpu := l.CPU.Or(0)
		ranges, counted := l.Ranges.Get()
		if !counted {
			continue
		}
		ranges = max(ranges, 0.1) // Without our own, the count is an estimate.

		f := Finding{Kind: LargeReads, Member: m.Label}
		switch bytes := l.readBytes(); {
		case bytes >= manyReadBytes && bytes/ranges >= largeResponse:
			f.Text = fmt.Sprintf("Clients make large reads on member %s: it returns %s a second.", m.Label, display.Bytes(bytes))
		case earlier.on(m.Label, Maintenance) || l.sentSnapshot() || e.flooded():
			continue // They take CPU time too.
		case cpu >= workingCPU && l.RangeBusy.Or(0) >= workingCPU && l.RangeBusy.Or(0)/ranges >= longRead && !earlier.on(m.Label, Disk):
			f.Text = fmt.Sprintf("Clients make large reads on member %s: one takes %s on average.", m.Label, display.Seconds(l.RangeBusy.Or(0)/ranges))
		case e.worksAlone(m) && cpu/ranges >= longRead && l.SlowRequests.Or(0) > 0 && l.WatchEvents.Or(0) < manyWrites:
			f.Text = fmt.Sprintf("Clients make large reads on member %s: it uses %s of CPU time for each.", m.Label, display.Seconds(cpu/ranges))
		default:
			continue
		}

		// A few of our own reads are under way whenever the counter is read, so a small count is noise.
		if ranges >= 1 {
			f.Figures = []string{m.figure("about %.0f reads a second", ranges)}
		} else if l.readBytes() < manyReadBytes {
			f.Text = fmt.Sprintf("Clients make large reads on member %s: a few of them keep it busy.", m.Label)
		}
		if sent, known := l.SentBytes.Get(); known {
			f.Figures = append(f.Figures, m.figure("sends %s a second to clients", display.Bytes(sent)))
		}
		if l.CPU.OK {
			f.Figures = append(f.Figures, m.figure("uses %.2f cores", cpu))
		}
		found = append(found, f)
	}
	return found
}

// worksAlone reports whether a member uses far more CPU time than the others. Writes cost all members
// about the same, and a read only the one that serves it. Of a single member, that cannot be seen.
func (e Evidence) worksAlone(m Member) bool {
	cpu := m.load().CPU.Or(0)
	if len(e.Members) == 1 {
		return cpu >= 2*workingCPU
	}
	return cpu >= workingCPU && slices.ContainsFunc(e.others(m), func(other Member) bool {
		theirs, known := other.load().CPU.Get()
		return known && 4*theirs <= cpu
	})
}

// readBytes estimates the bytes a second that a member returns for reads. etcd counts them together
// with snapshots and with the events of watches, each of which may carry the previous value too.
func (l Load) readBytes() float64 {
	if l.SendingSnapshot || l.Snapshot > 0 {
		return 0
	}
	events := 0.0
	if puts := l.Puts.Or(0); puts > 0 {
		events = 2 * l.WatchEvents.Or(0) * l.WrittenBytes.Or(0) / puts
	}
	return max(l.SentBytes.Or(0)-events, 0)
}

// writeFlood finds too many writes. Every member applies all of them, so no member is to blame.
func writeFlood(e Evidence, _ findings) []Finding {
	if !e.flooded() {
		return nil
	}

	source := e.writeSource()
	l := source.load()
	rate := fmt.Sprintf("%.0f writes", l.Proposals.Or(0))
	if written, known := l.WrittenBytes.Get(); known {
		rate += " with " + display.Bytes(written)
	}
	f := Finding{
		Kind:    Writes,
		Text:    fmt.Sprintf("Clients flood the cluster with writes: %s a second.", rate),
		Figures: []string{source.figure("commits %s a second", rate)},
	}
	for _, m := range e.Members {
		if pending := m.load().Pending.Or(0); pending > 0 {
			f.Figures = append(f.Figures, m.figure("%s pending", display.Count(int(pending), "proposal")))
		}
	}
	return []Finding{f}
}

// writeSource returns the member whose metrics show the writes best. One that catches up applies
// faster than clients write, so that is the leader if possible.
func (e Evidence) writeSource() (source Member) {
	for _, m := range e.Members {
		if m.Load.OK && (!source.Load.OK || m.Leader) {
			source = m
		}
	}
	return source
}

// flooded reports whether clients write very much, or more than a small machine can take.
func (e Evidence) flooded() bool {
	source := e.writeSource()
	l := source.load()
	writes := l.Proposals.Or(0)
	if writes >= manyWrites || l.WrittenBytes.Or(0) >= manyWrittenBytes {
		return true
	}

	pending, slowestStep := 0.0, source.Linearizable.Min
	for _, m := range e.Members {
		pending += m.load().Pending.Or(0)
		slowestStep = max(slowestStep, mean(m.load().Fsyncs))
	}

	// Writes also queue up behind a slow disk or network, but then each waits for only a few syncs
	// or round trips. The time in a queue is its length divided by its rate.
	return pending >= manyPending && writes >= manyWrites/10 && pending/writes >= 10*slowestStep
}
