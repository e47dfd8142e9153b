package cluster

import (
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// RevisionFindingTTL is how long a RevisionFinding is reported after it was last confirmed. A busy
// cluster soon exceeds its old high-water mark again, but its clients have still missed changes.
const RevisionFindingTTL = time.Hour

// RevisionMark is the high-water mark of a cluster's revision, together with the findings raised by
// reads that returned a lower revision.
//
// A linearizable read never returns a lower revision than a read that finished before it started,
// on any member. If all members violate this, the cluster was rolled back, for example by a
// restore. If only some do, the members' data has diverged.
//
// A RevisionMark is immutable. The zero value belongs to no cluster. It is persisted as JSON in the
// history database.
type RevisionMark struct {
	Cluster  ID    `json:"cluster_id"`
	Revision int64 `json:"revision"` // 0 until a revision has been read
	// Findings may include expired findings. Use the At method to remove them.
	Findings []RevisionFinding `json:"findings,omitempty"`

	// Read lists the members that returned a revision in the last round.
	Read []ID `json:"-"`

	unconfirmed     bool // see Unconfirmed
	singleVoterRead bool // the last round read only one of several voters
	// suspicion scores how strongly each member appears to be missing writes. See nextSuspicion.
	suspicion map[ID]int
	// Rounds that started before validFrom are ignored, because they may predate a restore.
	validFrom time.Time
	// lastChecked is the start of the last round that repeated its reads to verify a suspicious
	// revision.
	lastChecked time.Time
}

// RevisionFinding records that the cluster's revision went backwards, or that a member's data has
// diverged.
type RevisionFinding struct {
	Member   ID    `json:"member_id,omitempty"` // 0 if the finding applies to the whole cluster
	Revision int64 `json:"revision"`
	Expected int64 `json:"expected"` // the high-water mark, or the other members' revision
	// Minority is true if the rollback was observed on fewer members than a quorum.
	Minority bool      `json:"minority,omitempty"`
	First    time.Time `json:"first"` // when it was first confirmed
	Last     time.Time `json:"last"`
}

// Ahead reports whether the member's revision is higher than that of the majority.
func (f RevisionFinding) Ahead() bool { return f.Revision > f.Expected }

// Until returns the time at which the finding expires unless it is confirmed again.
func (f RevisionFinding) Until() time.Time { return f.Last.Add(RevisionFindingTTL) }

// Describe returns the finding as a sentence without a full stop. The member argument is the label
// of f.Member.
func (f RevisionFinding) Describe(member string) string {
	switch {
	case f.Member == 0 && f.Minority:
		return fmt.Sprintf("The revision went back from %d to %d on the members that could be read, which are a minority: "+
			"the cluster was restored or wiped, or these members have lost data", f.Expected, f.Revision)
	case f.Member == 0:
		return fmt.Sprintf("The revision went back from %d to %d, which suggests a restore or the loss of all data", f.Expected, f.Revision)
	case f.Ahead():
		return fmt.Sprintf("Member %s has different data from the majority: it returned revision %d, and the majority then returned %d",
			member, f.Revision, f.Expected)
	}
	return fmt.Sprintf("Member %s has different data from the rest: it returned revision %d after the cluster had reached %d",
		member, f.Revision, f.Expected)
}

// At returns a copy of the mark without the findings that have expired at the given time.
func (m RevisionMark) At(now time.Time) RevisionMark {
	m.Findings = slices.DeleteFunc(slices.Clone(m.Findings), func(f RevisionFinding) bool { return !now.Before(f.Until()) })
	return m
}

// Finding returns the finding for the given member. Pass 0 for the cluster-wide finding.
func (m RevisionMark) Finding(member ID) (RevisionFinding, bool) {
	return lists.Find(m.Findings, func(f RevisionFinding) bool { return f.Member == member })
}

// Unconfirmed reports whether the last round read a revision below the high-water mark but could
// not repeat the read to confirm it.
func (m RevisionMark) Unconfirmed() bool { return m.unconfirmed }

// WentBack reports whether the cluster's revision was found to have gone backwards. If there is no
// such finding and the last round was inconclusive, the result is unknown.
func (m RevisionMark) WentBack() Opt[bool] {
	_, found := m.Finding(0)
	conclusive := !m.unconfirmed && len(m.Read) > 0
	return KnownIf(found, found || conclusive)
}

// Differs reports whether the member's data was found to have diverged. If there is no such finding
// and the last round could not compare the member, the result is unknown.
func (m RevisionMark) Differs(member ID) Opt[bool] {
	_, found := m.Finding(member)
	compared := !m.unconfirmed && !m.singleVoterRead && slices.Contains(m.Read, member)
	return KnownIf(found, member != 0 && (found || compared))
}

// Next applies one round's RevisionCheck and returns the updated high-water mark and any new
// findings. Rounds may overlap and finish in any order. If the cluster ID has changed, the mark is
// reset.
func (m RevisionMark) Next(c *RevisionCheck, now time.Time) (RevisionMark, []RevisionFinding) {
	v := c.verdict
	if v.Start.Before(m.validFrom) {
		return m, nil
	}
	if len(c.readings) == 0 {
		m.Read = nil
		return m, nil
	}
	if m.Cluster != v.MainCluster {
		m = RevisionMark{Cluster: v.MainCluster, validFrom: v.Start}
	}

	t := c.tally()
	m.Read, m.suspicion, m.unconfirmed = t.members(), c.suspicion, false
	m.singleVoterRead = len(m.Read) == 1 && v.Voters != Known(1)
	// Drop the findings for members that have left the cluster.
	m.Findings = slices.DeleteFunc(m.At(now).Findings, func(f RevisionFinding) bool {
		return f.Member != 0 && IsFalse(v.MembershipStale) && v.Member(f.Member) == nil
	})

	var newFindings []RevisionFinding
	if len(c.Passes) > 0 {
		newFindings = m.recordFindings(c, t, now)
	}

	for id, revision := range t.latest {
		if _, differs := m.Finding(id); !differs {
			m.Revision = max(m.Revision, revision)
		}
	}
	return m, newFindings
}

// recordFindings stores the findings that the repeated reads in c.Passes confirmed, and returns
// those that are new.
func (m *RevisionMark) recordFindings(c *RevisionCheck, t revisionTally, now time.Time) (newFindings []RevisionFinding) {
	m.suspicion, m.lastChecked = nil, c.verdict.Start

	rollback, wentBack := c.findRollback(t)
	if wentBack { // Earlier findings refer to data that no longer exists.
		rollback.First, rollback.Last = now, now
		m.Revision, m.validFrom = 0, now
		m.Findings, newFindings = []RevisionFinding{rollback}, []RevisionFinding{rollback}
	}

	found := c.findMembersBehind(t, wentBack)
	// If a majority of the voters lag behind one member, that member is the outlier. The high-water
	// mark may have come from it, so reset the mark.
	if majority := c.majorityBehind(t); majority != nil {
		found = t.findOutliers(majority)
		m.Findings = slices.DeleteFunc(m.Findings, func(f RevisionFinding) bool { return slices.Contains(majority, f.Member) })
		m.Revision, m.validFrom = 0, now
	}
	for _, f := range found {
		f.First, f.Last = now, now
		if i := slices.IndexFunc(m.Findings, func(old RevisionFinding) bool { return old.Member == f.Member }); i >= 0 {
			f.First = m.Findings[i].First
			m.Findings[i] = f
			continue
		}
		m.Findings, newFindings = append(m.Findings, f), append(newFindings, f)
	}

	m.unconfirmed = c.belowMark && !wentBack && len(found) == 0 && slices.ContainsFunc(c.readings, func(r Reading) bool {
		return r.Revision < c.prevMark.Revision && t.reads[r.Member] < minConfirmations
	})
	return newFindings
}

// Resume merges a high-water mark saved by a previous process into m. It may be called after the
// first rounds have run. The stored mark is ignored if it belongs to a different cluster or if m
// already has findings.
func (m RevisionMark) Resume(stored RevisionMark) RevisionMark {
	if m.Cluster != 0 && m.Cluster != stored.Cluster || len(m.Findings) > 0 {
		return m
	}
	m.Cluster, m.Revision, m.Findings = stored.Cluster, max(m.Revision, stored.Revision), stored.Findings
	return m
}
