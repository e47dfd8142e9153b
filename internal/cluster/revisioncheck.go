package cluster

import (
	"maps"
	"slices"
	"time"
)

const (
	// confirmations is how often a revision must be too low before that is reported. Releases
	// before 3.4.42, 3.5.28 and 3.6.9 can return one stale read after the process was paused.
	confirmations = 2
	// maxPasses bounds the attempts to see a small gap between members of a busy cluster, whose
	// writes may close the gap between any two reads.
	maxPasses = 8

	// Under load, the revision and the applied index of one Status often differ by an entry,
	// and now and then by many. So a round adds at most maxDoubt to the doubt about a member,
	// and only a sum of enoughDoubt, in rounds that follow each other, is worth requests.
	maxDoubt, enoughDoubt = 3, 6

	// recheckAfter is the time between two checks of a member that is known to have other data.
	recheckAfter = time.Minute
)

// Reading is the revision that a member returned.
type Reading struct {
	Member   ID
	Revision int64
}

// Comparison holds the reading of one member, and those of the others, which were all
// requested after the first had returned.
type Comparison struct {
	First  Reading
	Others []Reading
}

// RevisionCheck is the evidence of one round about the revision: what the round read anyway and,
// if that is suspicious, the passes that confirm it. In a pass, each member is first once.
type RevisionCheck struct {
	// Endpoints says where to read each member. It has only voters that have a quorum.
	Endpoints map[ID]string
	Passes    [][]Comparison

	verdict  *Verdict
	before   RevisionMark // as it was when the round began
	readings []Reading    // of the round itself
	doubt    map[ID]int
	below    bool // a linearizable read was below the mark
	wanted   bool // there is a reason for passes
}

// Check returns the evidence of a round. The mark must be from before the round began,
// because reads that overlap may return their revisions in any order.
func (m RevisionMark) Check(o Observation, v *Verdict) RevisionCheck {
	if m.Cluster != v.MainCluster {
		m = RevisionMark{Cluster: v.MainCluster}
	}
	m = m.At(v.Start)
	c := RevisionCheck{Endpoints: map[ID]string{}, verdict: v, before: m}
	if IsTrue(v.SplitBrain.Leaders) { // each half has revisions of its own
		return c
	}

	for _, a := range o.Answers {
		r, ok := a.Reading(v.MainCluster)
		if _, twice := c.Endpoints[r.Member]; !ok || twice || v.Member(r.Member) == nil {
			continue
		}
		c.Endpoints[r.Member] = a.Endpoint
		c.readings = append(c.readings, r)
		if _, known := m.Finding(r.Member); !known && r.Revision < m.Revision {
			c.wanted = true
			c.below = c.below || a.Read.Outcome == ReadServed
		}
	}

	c.doubt = m.suspectRounds(v, c.Endpoints)
	if !slices.ContainsFunc(m.Findings, func(f RevisionFinding) bool { return f.Member != 0 }) {
		c.wanted = c.wanted || c.doubtful()
	} else if v.Start.Sub(m.checked) > recheckAfter && len(c.readings) > 1 {
		c.wanted = true
	}
	return c
}

// Reading returns the revision of a member of that cluster which has a quorum. A denied read has
// no header, so the revision then comes from Status. That is as good as a linearizable read
// only if it was requested after the read had returned.
func (a Answer) Reading(of ID) (Reading, bool) {
	from, revision := a.Read.From, a.Read.Revision
	if a.Read.Outcome == ReadDenied && a.Status != nil && !a.Scattered {
		from, revision = a.Identity(), a.Status.Revision
	}
	n, known := revision.Get()
	return Reading{from.Member, n}, known && n > 0 && a.Read.Confirmed() && from.Cluster == of && from.Member != 0
}

// suspectRounds returns the doubt about each member after one more round. A busy cluster passes
// the mark between two rounds even on a member that lacks keys. But an entry raises the
// revision by at most one, so a member cannot be more revisions behind than entries.
func (m RevisionMark) suspectRounds(v *Verdict, read map[ID]string) map[ID]int {
	type position struct {
		member            ID
		applied, revision int64
	}
	var positions []position
	for i := range v.Members {
		id, st := v.Members[i].ID, v.Members[i].Status
		if st == nil || read[id] == "" {
			continue
		}
		applied, hasApplied := st.Applied.Get()
		if revision, ok := st.Revision.Get(); ok && hasApplied {
			positions = append(positions, position{id, int64(applied), revision})
		}
	}

	var doubt map[ID]int
	for _, p := range positions {
		var missing int64
		for _, other := range positions {
			missing = max(missing, other.revision-p.revision-max(other.applied-p.applied, 0))
		}
		if missing == 0 {
			continue
		}
		if doubt == nil {
			doubt = map[ID]int{}
		}
		doubt[p.member] = m.doubt[p.member] + int(min(missing, maxDoubt))
	}
	return doubt
}

// doubtful reports whether the Status of some member has shown a gap for long enough.
func (c *RevisionCheck) doubtful() bool {
	for _, doubt := range c.doubt {
		if doubt >= enoughDoubt {
			return true
		}
	}
	return false
}

// NeedsPass reports whether the members must be read once more. It is false for a healthy
// cluster. In a hurry, only the passes are made that any finding needs.
func (c *RevisionCheck) NeedsPass(hurry bool) bool {
	switch n := len(c.Passes); {
	case !c.wanted:
		return false
	case n < confirmations:
		return true
	case hurry || n >= maxPasses:
		return false
	}

	gaps := c.tally().gaps
	for _, g := range gaps {
		if g.times < len(c.Passes) {
			return true
		}
	}
	return len(gaps) == 0 && c.doubtful()
}

// pair is two members, of which the lower one was read later.
type pair struct{ lower, higher ID }

// gap is how often a revision was too low, with the last example.
type gap struct {
	times         int
	lower, higher int64
}

// tally sums up the readings of a check.
type tally struct {
	gaps   map[pair]gap
	reads  map[ID]int   // in the passes
	below  map[ID]int   // those of them that were below the mark
	lowest map[ID]int64 // in the round and the passes
	latest map[ID]int64
}

func (c *RevisionCheck) tally() tally {
	t := tally{map[pair]gap{}, map[ID]int{}, map[ID]int{}, map[ID]int64{}, map[ID]int64{}}
	for _, r := range c.readings {
		t.lowest[r.Member], t.latest[r.Member] = r.Revision, r.Revision
	}

	for _, step := range slices.Concat(c.Passes...) {
		for _, r := range append([]Reading{step.First}, step.Others...) {
			t.reads[r.Member]++
			t.lowest[r.Member], t.latest[r.Member] = min(t.lowest[r.Member], r.Revision), r.Revision
			if r.Revision < c.before.Revision {
				t.below[r.Member]++
			}
			if p := (pair{r.Member, step.First.Member}); r.Revision < step.First.Revision {
				t.gaps[p] = gap{t.gaps[p].times + 1, r.Revision, step.First.Revision}
			}
		}
	}
	return t
}

// members returns the members that were read, in a stable order.
func (t tally) members() []ID { return slices.Sorted(maps.Keys(t.lowest)) }

// behind returns the gap if it is confirmed that one member has a lower revision than the other.
func (t tally) behind(lower, higher ID) (gap, bool) {
	g := t.gaps[pair{lower, higher}]
	return g, g.times >= confirmations
}

// wentBack returns a finding if every member is below the mark, apart from those that are known
// to have other data. One confirmed member is enough, because a busy cluster may pass the mark
// during the check.
func (c *RevisionCheck) wentBack(t tally) (RevisionFinding, bool) {
	f := RevisionFinding{Expected: c.before.Revision}
	confirmed, read := false, 0
	for _, id := range t.members() {
		if _, known := c.before.Finding(id); known {
			continue
		}
		if t.lowest[id] >= c.before.Revision {
			return RevisionFinding{}, false
		}
		read++
		confirmed = confirmed || t.below[id] >= confirmations
		f.Revision = max(f.Revision, t.lowest[id])
	}

	f.Minority = read < c.verdict.QuorumSize.Or(0)
	return f, confirmed
}

// lower returns a finding for each member that is behind another one, or below the mark
// unless the whole cluster is.
func (c *RevisionCheck) lower(t tally, wentBack bool) (found []RevisionFinding) {
	for _, id := range t.members() {
		f := RevisionFinding{Member: id}
		if !wentBack && t.below[id] >= confirmations {
			f.Revision, f.Expected = t.lowest[id], c.before.Revision
		}
		for _, other := range t.members() {
			known, _ := c.before.Finding(other)
			if g, ok := t.behind(id, other); ok && !known.Ahead() {
				f.Revision, f.Expected = g.lower, g.higher
			}
		}
		if f.Expected > 0 {
			found = append(found, f)
		}
	}
	return found
}

// lowMajority returns a majority of the voters that agree with each other, and are all behind
// some other member. It is that member which has other data then, as after it has applied
// entries twice. The result is nil if there is no such majority.
func (c *RevisionCheck) lowMajority(t tally) []ID {
	quorum, known := c.verdict.QuorumSize.Get()
	if !known {
		return nil
	}

	members := t.members()
	low := slices.DeleteFunc(slices.Clone(members), func(id ID) bool {
		return !slices.ContainsFunc(members, func(other ID) bool { _, is := t.behind(id, other); return is })
	})
	for _, id := range low {
		alike := slices.DeleteFunc(slices.Clone(low), func(other ID) bool {
			_, lower := t.behind(id, other)
			_, higher := t.behind(other, id)
			return lower || higher
		})
		if len(alike) >= quorum {
			return alike
		}
	}
	return nil
}

// outside returns a finding for each member that differs from a member of the majority.
func (t tally) outside(majority []ID) (found []RevisionFinding) {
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
			found = append(found, f)
		}
	}
	return found
}
