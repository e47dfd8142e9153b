package fleet

import (
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// maxQuorumAge is how long a cached quorum result remains usable. We fall back on the cache when a round
	// has too little time to determine whether there is a quorum.
	maxQuorumAge = 5 * time.Second
	// quorumPollDuration is how long the fleet keeps polling the quorum in the background after a
	// round whose deadline was too short. It is longer than a typical scrape interval.
	quorumPollDuration = 2 * time.Minute
)

// quorumCache holds the last round that determined whether there is a quorum. Confirming a quorum
// is fast, but proving its loss takes seconds, which a scrape with a short timeout does not have.
// The fleet then runs longer rounds in the background, and scrapes use the cached result.
type quorumCache struct {
	wake chan struct{} // signalled when a round was too short to determine the quorum

	mu       sync.Mutex      // guards the fields below
	finished cluster.Verdict // the last finished round that determined the quorum
	// latest is the newest verdict with a known quorum state, even if its round is still running.
	latest         cluster.Verdict
	lastShortRound time.Time // start of the last round that was too short
}

// record stores a finished round.
func (q *quorumCache) record(v cluster.Verdict) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.update(v)
	if v.HasQuorum.OK && v.Start.After(q.finished.Start) {
		q.finished = v
	}
	if v.QuorumUnknown == cluster.UnknownDeadlineTooShort && v.Start.After(q.lastShortRound) {
		q.lastShortRound = v.Start
		background.Wake(q.wake)
	}
}

// update caches v if it is the newest verdict with a known quorum state. The caller must hold mu.
func (q *quorumCache) update(v cluster.Verdict) {
	if v.HasQuorum.OK && !v.Start.Before(q.latest.Start) {
		q.latest = v
	}
}

// fillIn copies the cached quorum state into a verdict whose round was too short to determine it.
// It does so only if the cached state is recent and the round's responses do not contradict it.
func (q *quorumCache) fillIn(v cluster.Verdict) cluster.Verdict {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.update(v) // A partial verdict can show a lost quorum seconds before the round finishes.
	last := &q.latest
	// Estimate when the cached responses arrived. Cap last.Took, because a round that got stuck
	// received its responses long before it finished.
	respondedAt := last.Start.Add(min(last.Took, maxRoundDuration))
	if v.QuorumUnknown != cluster.UnknownDeadlineTooShort || last.Start.IsZero() || v.Start.Sub(respondedAt) > maxQuorumAge {
		return v
	}
	v.Up = v.Up || last.Up      // The members may not have had time to respond.
	voters := last.Voters.Or(1) // Without a member list, the loss of any voter may have cost the quorum.
	if cluster.IsFalse(last.HasQuorum) || lostVoters(v) <= voters-cluster.QuorumSize(voters) {
		v.HasQuorum, v.HasLeader, v.QuorumUnknown = last.HasQuorum, last.HasLeader, ""
	}
	return v
}

// lostVoters counts the voters that are known to be down, or to have no leader.
func lostVoters(v cluster.Verdict) int {
	knownFalse := cluster.Known(false)
	return lists.Count(v.Members, func(m cluster.Member) bool { return !m.Learner && (m.Up == knownFalse || m.HasLeader == knownFalse) })
}

// needsPolling reports whether background rounds are needed because recent scrapes were too short
// to determine the quorum.
func (q *quorumCache) needsPolling() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.lastShortRound.IsZero() || time.Since(q.lastShortRound) > quorumPollDuration {
		return false
	}
	return !cluster.IsTrue(q.finished.HasQuorum) || q.finished.Start.Before(q.lastShortRound)
}
