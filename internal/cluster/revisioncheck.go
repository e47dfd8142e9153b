package cluster

import (
	"maps"
	"slices"
	"time"
)

const (
	// minConfirmations is the number of reads that must return an outdated revision before we report
	// a problem. One is not enough, because etcd releases before 3.4.42, 3.5.28 and 3.6.9 can serve a
	// single stale read after a process pause.
	minConfirmations = 2
	// maxPasses limits the confirmation passes in one round. A busy cluster may need several, because
	// writes between two reads can hide a small revision gap.
	maxPasses = 8

	// etcd does not sample the revision and the applied index in a Status atomically. Under load they
	// are often one entry apart, and occasionally many. To filter out this noise, one round adds at
	// most maxSuspicionPerRound to a member's score. Confirmation passes start only when consecutive
	// rounds bring the score to suspicionThreshold.
	maxSuspicionPerRound, suspicionThreshold = 3, 6

	// recheckAfter is the interval between checks of a member that is known to have diverged.
	recheckAfter = time.Minute
)

// Reading is the revision that a member returned.
type Reading struct {
	Member   ID
	Revision int64
}

// Comparison holds one member's revision and the other members' revisions. The others were read
// after First returned, so none of them should be lower.
type Comparison struct {
	First  Reading
	Others []Reading
}

// RevisionCheck collects one round's evidence about revisions. It starts with the round's regular
// reads. If those look suspicious, the caller adds confirmation passes. A pass contains one
// Comparison for each member, in which that member is read first.
type RevisionCheck struct {
	// Endpoints maps each confirmed voter to the endpoint at which to read it.
	Endpoints map[ID]string
	Passes    [][]Comparison

	verdict           *Verdict
	prevMark          RevisionMark // the revision high-water mark when the round began
	readings          []Reading    // from the round's regular reads
	suspicion         map[ID]int
	belowMark         bool // a linearizable read returned a revision below prevMark
	needsConfirmation bool // confirmation passes should be run
}

// Check compares a round's revisions with the high-water mark m. The caller must have obtained m
// before the round began, because overlapping reads may return revisions in any order.
func (m RevisionMark) Check(o Observation, v *Verdict) RevisionCheck {
	if m.Cluster != v.MainCluster {
		m = RevisionMark{Cluster: v.MainCluster}
	}
	m = m.At(v.Start)
	c := RevisionCheck{Endpoints: map[ID]string{}, verdict: v, prevMark: m}
	if IsTrue(v.SplitBrain.Leaders) { // The sides of a split brain have unrelated revisions.
		return c
	}

	for _, a := range o.Answers {
		r, ok := a.Reading(v.MainCluster)
		if _, duplicate := c.Endpoints[r.Member]; !ok || duplicate || v.Member(r.Member) == nil {
			continue
		}
		c.Endpoints[r.Member] = a.Endpoint
		c.readings = append(c.readings, r)
		if _, known := m.Finding(r.Member); !known && r.Revision < m.Revision {
			c.needsConfirmation = true
			c.belowMark = c.belowMark || a.Read.Outcome == ReadServed
		}
	}

	c.suspicion = m.nextSuspicion(v, c.Endpoints)
	if !slices.ContainsFunc(m.Findings, func(f RevisionFinding) bool { return f.Member != 0 }) {
		c.needsConfirmation = c.needsConfirmation || c.hasSuspect()
	} else if v.Start.Sub(m.lastChecked) > recheckAfter && len(c.readings) > 1 {
		c.needsConfirmation = true
	}
	return c
}

// CheckAtOnce is like Check, but for a caller without earlier rounds. It asks for confirmation passes whenever the
// members' revisions differ, although a write between their reads is the usual reason.
func CheckAtOnce(o Observation, v *Verdict) RevisionCheck {
	c := RevisionMark{}.Check(o, v)
	for id := range c.suspicion {
		c.suspicion[id] = suspicionThreshold
	}

	differs := func(r Reading) bool { return r.Revision != c.readings[0].Revision }
	c.needsConfirmation = c.hasSuspect() || slices.ContainsFunc(c.readings, differs)
	return c
}

// Reading returns the revision in the answer, if it comes from a confirmed member of the given
// cluster. A denied read has no response header, so the revision is taken from Status instead. That
// revision is linearizable only if Status was requested after the read returned.
func (a Answer) Reading(clusterID ID) (Reading, bool) {
	from, revision := a.Read.From, a.Read.Revision
	if a.Read.Outcome == ReadDenied && a.Status != nil && !a.Scattered {
		from, revision = a.Identity(), a.Status.Revision
	}
	n, known := revision.Get()
	return Reading{from.Member, n}, known && n > 0 && a.Read.Confirmed() && from.Cluster == clusterID && from.Member != 0
}

// nextSuspicion returns the suspicion scores after this round, for the members that have an endpoint.
func (m RevisionMark) nextSuspicion(v *Verdict, endpoints map[ID]string) map[ID]int {
	suspicion := map[ID]int{}
	for id, missing := range v.missingRevisions(func(id ID) bool { return endpoints[id] != "" }) {
		suspicion[id] = m.suspicion[id] + int(min(missing, maxSuspicionPerRound))
	}
	return suspicion
}

// MayHaveDiverged reports whether any member seems to lack revisions. That is only a hint, because etcd does not
// sample the revision and the applied index atomically.
func (v *Verdict) MayHaveDiverged() bool {
	return len(v.missingRevisions(func(ID) bool { return true })) > 0
}

// missingRevisions compares the selected members, and returns how many revisions each suspect seems to lack.
//
// The high-water mark alone cannot detect divergence in a busy cluster, because even a member that has lost
// writes exceeds the mark by the next round. However, a raft entry raises the revision by at most one, so a
// member that is n applied entries behind another should be at most n revisions behind. A larger gap makes it
// suspect.
func (v *Verdict) missingRevisions(selected func(ID) bool) map[ID]int64 {
	var compared []*Status
	for m := range v.EachMember {
		if st := m.Status; st != nil && st.Applied.OK && st.Revision.OK && selected(m.ID) {
			compared = append(compared, st)
		}
	}

	missing := map[ID]int64{}
	for _, behind := range compared {
		for _, ahead := range compared {
			entries := max(int64(ahead.Applied.Or(0))-int64(behind.Applied.Or(0)), 0)
			if gap := ahead.Revision.Or(0) - behind.Revision.Or(0) - entries; gap > missing[behind.MemberID] {
				missing[behind.MemberID] = gap
			}
		}
	}
	return missing
}

// hasSuspect reports whether any member's score has reached suspicionThreshold.
func (c *RevisionCheck) hasSuspect() bool {
	for _, suspicion := range c.suspicion {
		if suspicion >= suspicionThreshold {
			return true
		}
	}
	return false
}

// NeedsPass reports whether another confirmation pass is needed. A healthy cluster needs none. If
// shortOfTime is true, it asks only for the minimum number of passes needed to confirm a finding.
func (c *RevisionCheck) NeedsPass(shortOfTime bool) bool {
	switch n := len(c.Passes); {
	case !c.needsConfirmation:
		return false
	case n < minConfirmations:
		return true
	case shortOfTime || n >= maxPasses:
		return false
	}

	gaps := c.tally().gaps
	for _, g := range gaps {
		if g.count < len(c.Passes) {
			return true
		}
	}
	return len(gaps) == 0 && c.hasSuspect()
}

// memberPair identifies two members whose revisions were out of order. The "lower" member was read
// after the "higher" member, but returned a lower revision.
type memberPair struct{ lower, higher ID }

// revisionGap counts how often a memberPair was out of order, and holds the revisions from the last
// occurrence.
type revisionGap struct {
	count         int
	lower, higher int64
}

// revisionTally aggregates all readings of a RevisionCheck.
type revisionTally struct {
	gaps           map[memberPair]revisionGap
	reads          map[ID]int   // the number of reads in the confirmation passes
	readsBelowMark map[ID]int   // how many of those reads were below the high-water mark
	lowest         map[ID]int64 // the lowest revision, including the round's regular read
	latest         map[ID]int64
}

func (c *RevisionCheck) tally() revisionTally {
	t := revisionTally{map[memberPair]revisionGap{}, map[ID]int{}, map[ID]int{}, map[ID]int64{}, map[ID]int64{}}
	for _, r := range c.readings {
		t.lowest[r.Member], t.latest[r.Member] = r.Revision, r.Revision
	}

	for _, step := range slices.Concat(c.Passes...) {
		for _, r := range append([]Reading{step.First}, step.Others...) {
			t.reads[r.Member]++
			t.lowest[r.Member], t.latest[r.Member] = min(t.lowest[r.Member], r.Revision), r.Revision
			if r.Revision < c.prevMark.Revision {
				t.readsBelowMark[r.Member]++
			}
			if p := (memberPair{r.Member, step.First.Member}); r.Revision < step.First.Revision {
				t.gaps[p] = revisionGap{t.gaps[p].count + 1, r.Revision, step.First.Revision}
			}
		}
	}
	return t
}

// members returns the members that were read, in a stable order.
func (t revisionTally) members() []ID { return slices.Sorted(maps.Keys(t.lowest)) }

// behind returns the revision gap between two members, and whether the gap was seen at least
// minConfirmations times.
func (t revisionTally) behind(lower, higher ID) (revisionGap, bool) {
	g := t.gaps[memberPair{lower, higher}]
	return g, g.count >= minConfirmations
}

// findRollback returns a finding if every member's revision is below the high-water mark. Members already
// known to have diverged are ignored. It is enough for repeated reads to confirm the low revision on one
// member, because a busy cluster may exceed the mark again during the check.
func (c *RevisionCheck) findRollback(t revisionTally) (RevisionFinding, bool) {
	f := RevisionFinding{Expected: c.prevMark.Revision}
	confirmed, read := false, 0
	for _, id := range t.members() {
		if _, known := c.prevMark.Finding(id); known {
			continue
		}
		if t.lowest[id] >= c.prevMark.Revision {
			return RevisionFinding{}, false
		}
		read++
		confirmed = confirmed || t.readsBelowMark[id] >= minConfirmations
		f.Revision = max(f.Revision, t.lowest[id])
	}

	f.Minority = read < c.verdict.QuorumSize.Or(0)
	return f, confirmed
}

// findMembersBehind returns a finding for each member whose revision is below another member's or
// below the high-water mark. The mark is ignored if the whole cluster was rolled back.
func (c *RevisionCheck) findMembersBehind(t revisionTally, wentBack bool) (findings []RevisionFinding) {
	for _, id := range t.members() {
		f := RevisionFinding{Member: id}
		if !wentBack && t.readsBelowMark[id] >= minConfirmations {
			f.Revision, f.Expected = t.lowest[id], c.prevMark.Revision
		}
		for _, other := range t.members() {
			known, _ := c.prevMark.Finding(other)
			if g, ok := t.behind(id, other); ok && !known.Ahead() {
				f.Revision, f.Expected = g.lower, g.higher
			}
		}
		if f.Expected > 0 {
			findings = append(findings, f)
		}
	}
	return findings
}

// majorityBehind returns a majority of voters that agree with each other but are all behind some other
// member, or nil if there is none. If such a majority exists, the member ahead of it has diverged, for
// example by applying entries twice.
func (c *RevisionCheck) majorityBehind(t revisionTally) []ID {
	quorum, known := c.verdict.QuorumSize.Get()
	if !known {
		return nil
	}

	members := t.members()
	laggingMembers := slices.DeleteFunc(slices.Clone(members), func(id ID) bool {
		return !slices.ContainsFunc(members, func(other ID) bool { _, behind := t.behind(id, other); return behind })
	})
	for _, id := range laggingMembers {
		agreeingMembers := slices.DeleteFunc(slices.Clone(laggingMembers), func(other ID) bool {
			_, lower := t.behind(id, other)
			_, higher := t.behind(other, id)
			return lower || higher
		})
		if len(agreeingMembers) >= quorum {
			return agreeingMembers
		}
	}
	return nil
}

// findOutliers returns a finding for each member that differs from a member of the majority.
func (t revisionTally) findOutliers(majority []ID) (findings []RevisionFinding) {
	for _, id := range t.members() {
		if slices.Contains(majority, id) {
			continue
		}
		f := RevisionFinding{Member: id}
		for _, other := range majority {
			if g, ok := t.behind(id, other); ok {
				f.Revision, f.Expected = g.lower, g.higher
			} else if g, ok := t.behind(other, id); ok {
				f.Revision, f.Expected = g.higher, g.lower
			}
		}
		if f.Expected > 0 {
			findings = append(findings, f)
		}
	}
	return findings
}
