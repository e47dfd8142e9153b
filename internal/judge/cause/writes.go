package cause

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// These per-second rates are far above those of a large Kubernetes cluster at rest.
	highWriteRate     = 1000
	highWriteByteRate = 5 << 20

	// pendingProposalThreshold is the number of pending proposals that counts as a long queue. It equals the default
	// threshold of the alert on pending proposals.
	pendingProposalThreshold = 100
)

// writeFlood matches a cluster that is overloaded with writes. Every member applies all writes, so no single
// member is blamed.
var writeFlood = pattern{
	kind:     Writes,
	requires: hasHeavyRaftTraffic,
	unless:   []condition{mostlyNonKeyProposals, someMemberKeepsUp, slowStepLimitsWrites},
	buildFinding: func(s suspect) Finding {
		source := s.cluster.writeSource()
		rate := fmt.Sprintf("%.0f writes", source.load().writeRate())
		if written, known := source.load().WrittenBytes.Get(); known {
			rate += " totalling " + display.Bytes(written)
		}

		f := Finding{
			Text:    fmt.Sprintf("Clients are flooding the cluster with writes: %s per second.", rate),
			Figures: []string{source.formatFigure("commits %s per second", rate)},
		}
		for _, m := range s.cluster.Members {
			if pending := m.load().Pending.Or(0); pending > 0 {
				f.Figures = append(f.Figures, m.formatFigure("%s pending", display.Count(int(pending), "proposal")))
			}
		}
		return f
	},
}

// hasHeavyRaftTraffic reports whether the raft traffic is very high, or is building up a long queue, as it can on a
// small machine.
func hasHeavyRaftTraffic(s suspect) bool {
	l := s.cluster.writeSource().load()
	return l.writeRate() >= highWriteRate || l.WrittenBytes.Or(0) >= highWriteByteRate || s.cluster.hasLongQueue()
}

// hasLongQueue reports whether writes are waiting for other writes. Writes also queue behind a slow disk or
// network, but each then waits for only a few syncs or round trips.
func (e Evidence) hasLongQueue() bool { return e.queueWaitExceeds(10) }

// queueWaitExceeds reports whether many writes are pending and wait for at least the given multiple of
// slowestStep. The waiting time is the queue length divided by the commit rate.
func (e Evidence) queueWaitExceeds(steps float64) bool {
	pending := lists.Sum(e.Members, func(m Member) float64 { return m.load().Pending.Or(0) })
	rate := e.writeSource().load().Proposals.Or(0)
	return pending >= pendingProposalThreshold && rate >= highWriteRate/10 && pending/rate >= steps*e.slowestStep()
}

// slowestStep returns the duration, in seconds, of a round trip to a quorum or of a WAL fsync, whichever is longer.
func (e Evidence) slowestStep() float64 {
	slowest := e.writeSource().Linearizable.Min
	for _, m := range e.Members {
		slowest = max(slowest, mean(m.load().Fsyncs))
	}
	return slowest
}

// mostlyNonKeyProposals reports whether most proposals are something other than key writes, such as leases
// or logins.
func mostlyNonKeyProposals(s suspect) bool {
	source := s.cluster.writeSource().load()
	others := lists.Sum(s.cluster.Members, func(m Member) float64 { return m.load().callRate("KV/DeleteRange") + m.load().callRate("KV/Txn") })

	small := source.WrittenBytes.Or(0) < highWriteByteRate
	return small && source.Puts.OK && max(source.Puts.Or(0), others) < source.Proposals.Or(0)/2
}

// someMemberKeepsUp reports whether any member is applying all the writes without delaying its requests.
func someMemberKeepsUp(s suspect) bool {
	return !s.cluster.hasLongQueue() && slices.ContainsFunc(s.cluster.Members, func(m Member) bool {
		return m.Linearizable.p90Within(m.Serializable.Min+noticeableDelay) && m.load().SlowRequests == cluster.Known(0.0)
	})
}

// slowStepLimitsWrites reports whether fsyncs or round trips are so slow that small writes would be slow at
// any rate.
func slowStepLimitsWrites(s suspect) bool {
	small := s.cluster.writeSource().load().WrittenBytes.Or(0) < highWriteByteRate
	return small && s.cluster.slowestStep() >= slowRoundTripSeconds && !s.cluster.hasLongQueue()
}

// writeSource returns the member whose metrics best reflect the write rate. It prefers the leader, because a
// member that is catching up applies entries faster than clients write them.
func (e Evidence) writeSource() (source Member) {
	for _, m := range e.Members {
		if m.Load.OK && (!source.Load.OK || m.Leader) {
			source = m
		}
	}
	return source
}

// writeRate returns the writes per second. It counts each put in a transaction, although the transaction is a
// single proposal.
func (l Load) writeRate() float64 { return max(l.Proposals.Or(0), l.Puts.Or(0)) }
