package snapshot

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
)

// suspicion ranks how likely a member's data is to be wrong or outdated. Only a backup from an unsuspected member counts.
type suspicion int

const (
	unsuspected     suspicion = iota
	matchesMajority           // CORRUPT is active, but a majority of voters has the same data
	undecided                 // members contradict each other, and nothing shows who is right
	unconfirmed               // the member may lack the latest writes
	namedByAlarm              // CORRUPT names the member, and no majority confirms its data
	dataDiffers               // the member's data is known to differ from its peers' data
)

// catchUpTimeout is how long learners have to reach the revision that the voters have confirmed.
const catchUpTimeout = time.Second

// suspect records a reason for doubt, unless the source has a worse one.
func (s *source) suspect(level suspicion, doubt string) {
	if level > s.suspicion {
		s.suspicion, s.doubt = level, doubt
	}
}

// assessSources finds the reasons to doubt each source. It hashes the members only if the CORRUPT alarm is active.
func assessSources(ctx context.Context, found []source, seen *look.Look, observer *observe.Observer) {
	awaitLearners(ctx, found)

	for i := range found {
		s := &found[i]
		if split := cluster.DescribeSplit(&seen.Verdict); split != "" {
			s.suspect(undecided, split+", and this is the data of only one")
		}
		if !s.confirmed {
			s.suspect(unconfirmed, s.whyUnconfirmed())
		}
	}
	assessRevisions(found, seen)
	assessHashes(ctx, found, &seen.Verdict, observer)
}

// awaitLearners confirms the learners that reach the voters' revision. A learner serves no linearizable read of its own.
func awaitLearners(ctx context.Context, found []source) {
	var confirmed int64
	for _, s := range found {
		confirmed = max(confirmed, s.revision)
	}

	ctx, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	for i := range found {
		s := &found[i]
		if !s.status.IsLearner || confirmed == 0 {
			continue
		}

		for s.status.Revision.Or(0) < confirmed && background.Sleep(ctx, catchUpTimeout/20) {
			if now, _ := s.conn.Status(ctx); now != nil && now.MemberID == s.status.MemberID { // Silence leaves it unconfirmed.
				s.status = *now
			}
		}
		if s.status.Revision.Or(0) >= confirmed {
			s.confirmed, s.revision = true, confirmed
		}
	}
}

func (s *source) whyUnconfirmed() string {
	if s.status.IsLearner {
		return "it is a learner, and has not reached a revision that a voting member confirms: unless it is behind, add one to the endpoints"
	}
	return "it has no contact with a quorum, so the latest writes may be missing"
}

// assessRevisions doubts the members that have diverged. The others are trusted only if they are a majority, and if
// no member is ahead of them: it may have applied writes twice, but they may also have lost them.
func assessRevisions(found []source, seen *look.Look) {
	divergence := cluster.DescribeDivergence(&seen.Verdict, seen.Findings)
	if divergence == "" {
		return
	}

	agreeing := map[cluster.ID]bool{} // by member, as two endpoints may lead to the same one
	for i := range found {
		s := &found[i]
		if slices.ContainsFunc(seen.Findings, func(f cluster.RevisionFinding) bool { return f.Member == s.status.MemberID }) {
			s.suspect(dataDiffers, divergence)
		} else if s.confirmed && !s.status.IsLearner {
			agreeing[s.status.MemberID] = true
		}
	}

	quorum, known := seen.Verdict.QuorumSize.Get()
	if known && len(agreeing) >= quorum && !slices.ContainsFunc(seen.Findings, cluster.RevisionFinding.Ahead) {
		return
	}
	for i := range found {
		found[i].suspect(undecided, "it is not certain which data is right. "+divergence)
	}
}

// assessHashes ranks the sources by their hashes if the CORRUPT alarm is active. Being named by the alarm carries
// little weight, because etcd's periodic check blames a follower when it is the leader's data that differs.
func assessHashes(ctx context.Context, found []source, v *cluster.Verdict, observer *observe.Observer) {
	var named []cluster.ID
	for a := range v.ActiveAlarms {
		if a.Type == cluster.Corrupt {
			named = append(named, a.Member)
		}
	}
	if len(named) == 0 {
		return
	}

	hashes, err := observer.Hashes(ctx, *v)
	votes := map[cluster.ID]cluster.Fingerprint{}
	for _, h := range hashes {
		votes[h.Member] = cluster.Fingerprint{Sum: h.Hash, Revision: h.Revision, Compacted: h.CompactRevision}
	}
	common, exists := cluster.MajorityFingerprint(votes, v.Voters.Or(0))

	for i := range found {
		s := &found[i]
		own, hashed := votes[s.status.MemberID]
		level, finding := undecided, "no majority of the members was found to have the same data"
		switch {
		case !hashed && err != nil:
			finding = "its data could not be compared: " + err.Error()
		case hashed && exists && own == common:
			level, finding = matchesMajority, "a majority of the members has the same data as this one"
		case hashed && exists:
			level, finding = dataDiffers, "a majority of the members has different data from this one"
		}

		alarm := "the alarm CORRUPT is active"
		if slices.Contains(named, s.status.MemberID) {
			alarm += " and names this member"
			if level == undecided {
				level = namedByAlarm
			}
		}
		s.suspect(level, alarm+"; "+finding)
	}
}
