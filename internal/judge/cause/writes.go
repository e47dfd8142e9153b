package cause

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// These loads a second are far above those of a large Kubernetes cluster at rest.
	manyWrites       = 1000
	manyWrittenBytes = 5 << 20

	// manyPending is the default threshold of the alert on pending proposals.
	manyPending = 100
)

// writeFlood is too many writes. Every member applies all of them, so no member is to blame.
var writeFlood = sign{
	kind:   Writes,
	seen:   manyProposals,
	unless: []condition{mostProposalsWriteNoKey, someMemberKeepsUp, writesWaitForASlowStep},
	describe: func(s suspect) Finding {
		source := s.cluster.writeSource()
		rate := fmt.Sprintf("%.0f writes", source.load().writes())
		if written, known := source.load().WrittenBytes.Get(); known {
			rate += " totalling " + display.Bytes(written)
		}

		f := Finding{
			Text:    fmt.Sprintf("Clients are flooding the cluster with writes: %s per second.", rate),
			Figures: []string{source.figure("commits %s per second", rate)},
		}
		for _, m := range s.cluster.Members {
			if pending := m.load().Pending.Or(0); pending > 0 {
				f.Figures = append(f.Figures, m.figure("%s pending", display.Count(int(pending), "proposal")))
			}
		}
		return f
	},
}

var flooded = writeFlood.holds

// manyProposals reports whether very much goes through raft, or more than a small machine can take.
func manyProposals(s suspect) bool {
	l := s.cluster.writeSource().load()
	return l.writes() >= manyWrites || l.WrittenBytes.Or(0) >= manyWrittenBytes || s.cluster.longQueue()
}

// longQueue reports whether writes wait for each other. They also queue up behind a slow disk or network,
// but then each waits for only a few syncs or round trips.
func (e Evidence) longQueue() bool { return e.queueOutlasts(10) }

// queueOutlasts reports whether many writes wait for longer than so many of the slowest steps take. The time
// in a queue is its length divided by its rate.
func (e Evidence) queueOutlasts(steps float64) bool {
	pending, rate := 0.0, e.writeSource().load().Proposals.Or(0)
	for _, m := range e.Members {
		pending += m.load().Pending.Or(0)
	}
	return pending >= manyPending && rate >= manyWrites/10 && pending/rate >= steps*e.slowestStep()
}

// slowestStep is the seconds of a round trip to a quorum or of a WAL fsync, whichever takes longest.
func (e Evidence) slowestStep() float64 {
	slowest := e.writeSource().Linearizable.Min
	for _, m := range e.Members {
		slowest = max(slowest, mean(m.load().Fsyncs))
	}
	return slowest
}

// mostProposalsWriteNoKey reports whether raft is busy with something else, such as leases or logins.
func mostProposalsWriteNoKey(s suspect) bool {
	source := s.cluster.writeSource().load()
	others := 0.0
	for _, m := range s.cluster.Members {
		others += m.load().calls("KV/DeleteRange") + m.load().calls("KV/Txn")
	}

	small := source.WrittenBytes.Or(0) < manyWrittenBytes
	return small && source.Puts.OK && max(source.Puts.Or(0), others) < source.Proposals.Or(0)/2
}

// someMemberKeepsUp reports whether a member applies all those writes without delaying anything.
func someMemberKeepsUp(s suspect) bool {
	return !s.cluster.longQueue() && slices.ContainsFunc(s.cluster.Members, func(m Member) bool {
		return m.Linearizable.within(m.Serializable.Min+noticeable) && m.load().SlowRequests == cluster.Known(0.0)
	})
}

// writesWaitForASlowStep reports whether small writes would be slow at any rate.
func writesWaitForASlowStep(s suspect) bool {
	small := s.cluster.writeSource().load().WrittenBytes.Or(0) < manyWrittenBytes
	return small && s.cluster.slowestStep() >= slowRoundTrip && !s.cluster.longQueue()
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

// writes counts each put of a transaction, which is one proposal.
func (l Load) writes() float64 { return max(l.Proposals.Or(0), l.Puts.Or(0)) }
