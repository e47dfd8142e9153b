package fleet

import (
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// substituteAge is the maximum age of an earlier answer about the quorum that
	// may stand in for that of a round which was too short to find out.
	substituteAge = 5 * time.Second
	// overdueFor is how long after such a round the fleet makes its own rounds
	// instead. Scrapes come at shorter intervals.
	overdueFor = 2 * time.Minute
)

// lastQuorum keeps the last round that determined whether there is a quorum. A
// read that succeeds is quick, but it takes seconds to find out that none
// succeeds, and short scrapes do not have that time. The fleet then makes longer
// rounds of its own.
type lastQuorum struct {
	wake chan struct{} // receives a value when a round was too short to find out

	mu       sync.Mutex      // guards the fields below
	finished cluster.Verdict // the last round that determined the quorum
	shown    cluster.Verdict // the same, but it may still be running
	tooShort time.Time       // start of the last round that was too short
}

// record stores a round, and returns the last one before it that determined the
// quorum.
func (q *lastQuorum) record(v cluster.Verdict) (before cluster.Verdict) {
	q.mu.Lock()
	defer q.mu.Unlock()
	before = q.finished
	q.update(v)
	if v.HasQuorum.OK && v.Start.After(q.finished.Start) {
		q.finished = v
	}
	if v.QuorumUnknown == cluster.UnknownDeadlineTooShort && v.Start.After(q.tooShort) {
		q.tooShort = v.Start
		background.Wake(q.wake)
	}
	return before
}

// update remembers the newest answer about the quorum. The caller holds mu.
func (q *lastQuorum) update(v cluster.Verdict) {
	if v.HasQuorum.OK && !v.Start.Before(q.shown.Start) {
		q.shown = v
	}
}

// complete fills in the quorum of a verdict whose round was too short to find out, from the
// last round that did, if that is recent enough and the answers do not contradict it.
func (q *lastQuorum) complete(v cluster.Verdict) cluster.Verdict {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.update(v) // a lost quorum shows seconds before its round ends
	last := &q.shown
	answered := last.Start.Add(min(last.Took, longestRound)) // A round that hung had its answers long before it ended.
	if v.QuorumUnknown != cluster.UnknownDeadlineTooShort || last.Start.IsZero() || v.Start.Sub(answered) > substituteAge {
		return v
	}
	v.Up = v.Up || last.Up      // without any answer, nobody had the time
	voters := last.Voters.Or(1) // Without a member list, the loss of any voter may have cost the quorum.
	if cluster.IsFalse(last.HasQuorum) || lostVoters(v) <= voters-cluster.QuorumSize(voters) {
		v.HasQuorum, v.HasLeader, v.QuorumUnknown = last.HasQuorum, last.HasLeader, ""
	}
	return v
}

// lostVoters counts the voters that are known to be down, or to have no leader.
func lostVoters(v cluster.Verdict) (n int) {
	no := cluster.Known(false)
	for i := range v.Members {
		if m := &v.Members[i]; !m.Learner && (m.Up == no || m.HasLeader == no) {
			n++
		}
	}
	return n
}

// overdue reports whether scrapes are too short to determine the quorum.
func (q *lastQuorum) overdue() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.tooShort.IsZero() || time.Since(q.tooShort) > overdueFor {
		return false
	}
	return !cluster.IsTrue(q.finished.HasQuorum) || q.finished.Start.Before(q.tooShort)
}
