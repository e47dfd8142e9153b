package cluster

import (
	"fmt"
	"slices"
	"time"
)

// FindingLasts is how long a finding about the revision is reported after it was last
// confirmed. A busy cluster soon passes its old mark, but its clients have still missed changes.
const FindingLasts = time.Hour

// RevisionMark is the highest revision that a cluster has returned, with what was found below it.
//
// A linearizable read that begins after another has ended never returns a lower revision, on any
// member. If all members do, the cluster went back, as after a restore. If some do, members have
// different data.
//
// It is immutable, and its zero value knows no cluster. Stored history has its JSON.
type RevisionMark struct {
	Cluster  ID                `json:"cluster_id"`
	Revision int64             `json:"revision"`           // 0 until one was read
	Findings []RevisionFinding `json:"findings,omitempty"` // see At for those that have expired

	// Read lists the members whose revision the last round read.
	Read []ID `json:"-"`

	unconfirmed bool       // the last round was below the mark, and could not read again
	alone       bool       // the last round read only one of several voters
	doubt       map[ID]int // see doubtAfter
	since       time.Time  // rounds that began earlier may have read the revisions of another history
	checked     time.Time  // start of the last round that made passes
}

// RevisionFinding says that the cluster went back, or that a member has other data.
type RevisionFinding struct {
	Member   ID    `json:"member_id,omitempty"` // 0 for the whole cluster
	Revision int64 `json:"revision"`
	Expected int64 `json:"expected"` // the mark, or the revision of the other members
	// Minority: the cluster seems to have gone back, but fewer members than a quorum were read.
	Minority bool      `json:"minority,omitempty"`
	First    time.Time `json:"first"` // when it was first confirmed
	Last     time.Time `json:"last"`
}

// Ahead reports whether the member's revision is higher than that of the majority.
func (f RevisionFinding) Ahead() bool { return f.Revision > f.Expected }

// Until returns when the finding ends, unless it is confirmed again.
func (f RevisionFinding) Until() time.Time { return f.Last.Add(FindingLasts) }

// Describe returns the finding as a sentence without its period. member is the label of f.Member.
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

// At returns the mark without the findings that have expired by then.
func (m RevisionMark) At(now time.Time) RevisionMark {
	m.Findings = slices.DeleteFunc(slices.Clone(m.Findings), func(f RevisionFinding) bool { return !now.Before(f.Until()) })
	return m
}

// Finding returns the finding about a member, or about the cluster for 0.
func (m RevisionMark) Finding(member ID) (RevisionFinding, bool) {
	for _, f := range m.Findings {
		if f.Member == member {
			return f, true
		}
	}
	return RevisionFinding{}, false
}

// Unconfirmed reports whether the last round was below the mark, and could not read again.
func (m RevisionMark) Unconfirmed() bool { return m.unconfirmed }

// WentBack reports whether there is a finding that the cluster went back. Without one, it is
// unknown unless the last round read a revision.
func (m RevisionMark) WentBack() Opt[bool] {
	_, found := m.Finding(0)
	if !found && (m.unconfirmed || len(m.Read) == 0) {
		return Opt[bool]{}
	}
	return Known(found)
}

// Differs reports whether there is a finding that the member has other data. Without one, it is
// unknown unless the last round compared the member.
func (m RevisionMark) Differs(member ID) Opt[bool] {
	_, found := m.Finding(member)
	if member == 0 || !found && (m.unconfirmed || m.alone || !slices.Contains(m.Read, member)) {
		return Opt[bool]{}
	}
	return Known(found)
}

// Next returns the mark after a round that ended at now, and the findings that are new. Rounds
// may overlap and end in any order. Another cluster ID starts a new mark without findings.
func (m RevisionMark) Next(c *RevisionCheck, now time.Time) (RevisionMark, []RevisionFinding) {
	v := c.verdict
	if v.Start.Before(m.since) {
		return m, nil
	}
	if len(c.readings) == 0 {
		m.Read = nil
		return m, nil
	}
	if m.Cluster != v.MainCluster {
		m = RevisionMark{Cluster: v.MainCluster, since: v.Start}
	}

	t := c.tally()
	m.Read, m.doubt, m.unconfirmed = t.members(), c.doubt, false
	m.alone = len(m.Read) == 1 && v.Voters != Known(1)
	m.Findings = slices.DeleteFunc(m.At(now).Findings, func(f RevisionFinding) bool { // the member was replaced
		return f.Member != 0 && IsFalse(v.MembershipStale) && v.Member(f.Member) == nil
	})

	var news []RevisionFinding
	if len(c.Passes) > 0 {
		news = m.conclude(c, t, now)
	}

	for id, revision := range t.latest {
		if _, differs := m.Finding(id); !differs {
			m.Revision = max(m.Revision, revision)
		}
	}
	return m, news
}

// conclude records what the passes have confirmed, and returns what is new.
func (m *RevisionMark) conclude(c *RevisionCheck, t tally, now time.Time) (news []RevisionFinding) {
	m.doubt, m.checked = nil, c.verdict.Start

	back, wentBack := c.wentBack(t)
	if wentBack { // what was known about members concerns data that is gone
		back.First, back.Last = now, now
		m.Revision, m.since = 0, now
		m.Findings, news = []RevisionFinding{back}, []RevisionFinding{back}
	}

	found := c.lower(t, wentBack)
	if majority := c.lowMajority(t); majority != nil { // the mark may have come from the member that is ahead
		found = t.outside(majority)
		m.Findings = slices.DeleteFunc(m.Findings, func(f RevisionFinding) bool { return slices.Contains(majority, f.Member) })
		m.Revision, m.since = 0, now
	}
	for _, f := range found {
		f.First, f.Last = now, now
		if i := slices.IndexFunc(m.Findings, func(old RevisionFinding) bool { return old.Member == f.Member }); i >= 0 {
			f.First = m.Findings[i].First
			m.Findings[i] = f
			continue
		}
		m.Findings, news = append(m.Findings, f), append(news, f)
	}

	m.unconfirmed = c.below && !wentBack && len(found) == 0 && slices.ContainsFunc(c.readings, func(r Reading) bool {
		return r.Revision < c.before.Revision && t.reads[r.Member] < confirmations
	})
	return news
}

// Resume adds the mark of an earlier process, which may arrive after our first rounds. It is
// ignored if another cluster answers now, or if we have made findings of our own.
func (m RevisionMark) Resume(stored RevisionMark) RevisionMark {
	if m.Cluster != 0 && m.Cluster != stored.Cluster || len(m.Findings) > 0 {
		return m
	}
	m.Cluster, m.Revision, m.Findings = stored.Cluster, max(m.Revision, stored.Revision), stored.Findings
	return m
}
