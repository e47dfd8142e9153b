package cluster

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

// revisions simulates the rounds of a cluster with voters 1, 2 and 3.
type revisions struct {
	mark    RevisionMark
	cluster ID
	now     time.Time
	voters  []ID
	applied map[ID]uint64 // by default, all have applied as much as the highest revision needs
	passes  int           // of the last round
	news    []string      // of all rounds
}

func newRevisions() *revisions {
	return &revisions{cluster: 0xc1, now: time.Unix(1_700_000_000, 0), voters: []ID{1, 2, 3}}
}

// begin returns the check of a round that read these revisions. A member with 0 is down.
func (r *revisions) begin(read ...int64) *RevisionCheck {
	r.now = r.now.Add(10 * time.Second)
	v := &Verdict{Start: r.now, MainCluster: r.cluster, Voters: Known(3), QuorumSize: Known(2), MembershipStale: Known(false)}
	var o Observation
	for i, id := range r.voters {
		m := Member{ID: id, Label: "m" + id.String()}
		if read[i] > 0 {
			m.Status = &Status{Revision: Known(read[i]), Applied: Known(r.applied[id])}
			o.Answers = append(o.Answers, Answer{
				Endpoint: m.Label, Read: Read{Outcome: ReadServed, From: Identity{r.cluster, id}, Revision: Known(read[i])},
			})
		}
		v.Members = append(v.Members, m)
	}
	return new(r.mark.Check(o, v))
}

// end makes the passes that the check needs, with the revisions that read returns.
func (r *revisions) end(c *RevisionCheck, read func(i int) int64) {
	for c.NeedsPass(false) {
		var pass []Comparison
		for i, id := range r.voters {
			step := Comparison{First: Reading{id, read(i)}}
			if step.First.Revision == 0 {
				continue
			}
			for k, other := range r.voters {
				if n := read(k); k != i && n > 0 {
					step.Others = append(step.Others, Reading{other, n})
				}
			}
			pass = append(pass, step)
		}
		c.Passes = append(c.Passes, pass)
	}

	var news []RevisionFinding
	r.mark, news = r.mark.Next(c, r.now.Add(time.Second))
	r.passes = len(c.Passes)
	for _, f := range news {
		r.news = append(r.news, fmt.Sprintf("%d: %d not %d", f.Member, f.Revision, f.Expected))
	}
}

// round plays a round in which the revisions stay as they are.
func (r *revisions) round(read ...int64) {
	r.end(r.begin(read...), func(i int) int64 { return read[i] })
}

func TestRevisionMarkFindsRollbackAndDivergence(t *testing.T) {
	for _, c := range []struct {
		name   string
		rounds [][]int64
		want   string
		mark   int64
	}{
		{"it grows", [][]int64{{5, 5, 5}, {9, 7, 8}, {9, 9, 9}}, "", 9},
		{"a restore", [][]int64{{500, 500, 500}, {0, 0, 0}, {20, 20, 20}, {21, 21, 21}}, "0: 20 not 500", 21},
		{"two restores", [][]int64{{500, 500, 500}, {20, 20, 20}, {1, 1, 1}}, "0: 20 not 500, 0: 1 not 20", 1},
		{"a restore, with one member still down", [][]int64{{500, 500, 500}, {20, 0, 20}, {20, 20, 20}}, "0: 20 not 500", 20},
		{"a bump", [][]int64{{500, 500, 500}, {1e9, 1e9, 1e9}}, "", 1e9},
		{"one lacks keys from the start", [][]int64{{207, 207, 12}, {207, 207, 12}, {207, 207, 12}}, "3: 12 not 207", 207},
		{"one lacks a single key", [][]int64{{207, 206, 207}, {207, 206, 207}}, "2: 206 not 207", 207},
		{"then only that one answers", [][]int64{{207, 207, 207}, {207, 207, 12}, {0, 0, 12}}, "3: 12 not 207", 207},
		{"two lack different keys", [][]int64{{207, 207, 207}, {207, 50, 12}}, "2: 50 not 207, 3: 12 not 50", 207},
		{"one is ahead, and then goes down", [][]int64{{300, 207, 207}, {300, 207, 207}, {0, 207, 207}}, "1: 300 not 207", 207},
		{"a restore, and one lacks keys", [][]int64{{500, 500, 500}, {20, 20, 9}}, "0: 20 not 500, 3: 9 not 20", 20},
	} {
		r := newRevisions()
		for _, read := range c.rounds {
			r.round(read...)
		}
		if got := strings.Join(r.news, ", "); got != c.want || r.mark.Revision != c.mark {
			t.Errorf("%s: found %q with the mark at %d, want %q and %d", c.name, got, r.mark.Revision, c.want, c.mark)
		}
	}
}

func TestRevisionFindingRequiresConfirmation(t *testing.T) {
	r := newRevisions()
	r.round(500, 500, 500)
	if r.passes != 0 || r.mark.WentBack() != Known(false) || r.mark.Differs(1) != Known(false) {
		t.Errorf("a healthy round: %d passes, %+v", r.passes, r.mark)
	}

	stale := 1 // one more stale read, in the first pass
	r.end(r.begin(500, 400, 500), func(i int) int64 {
		if i == 1 && stale > 0 {
			stale--
			return 400
		}
		return 500
	})
	if len(r.news) > 0 || r.mark.Differs(2) != Known(false) {
		t.Errorf("stale reads: %q, %+v", r.news, r.mark)
	}

	r.end(r.begin(20, 20, 20), func(int) int64 { return 0 })
	if _, known := r.mark.WentBack().Get(); known || len(r.news) > 0 || !r.mark.Unconfirmed() {
		t.Errorf("the members did not answer again: %q, %+v", r.news, r.mark)
	}

	r.round(20, 0, 0)
	if f, _ := r.mark.Finding(0); !f.Minority || !strings.Contains(f.Describe(""), "minority") {
		t.Errorf("only one member was read: %+v", f)
	}
}

// The diverged member exceeds the high-water mark in every round, so only its Status reveals the
// gap.
func TestRevisionDivergenceIsFoundUnderLoad(t *testing.T) {
	for missing, rounds := range map[int64]int{195: 2, 1: 6} {
		r := newRevisions()
		for i := range int64(rounds) {
			if r.passes > 0 {
				t.Errorf("%d missing: passes before round %d", missing, i)
			}
			r.round(1000*(i+1), 1000*(i+1), 1000*(i+1)-missing)
		}
		if len(r.news) != 1 || !IsTrue(r.mark.Differs(3)) {
			t.Errorf("%d missing: %q", missing, r.news)
		}
	}

	r := newRevisions()
	for i := range int64(10) {
		r.applied = map[ID]uint64{1: uint64(1000*i + 300), 2: uint64(1000*i + 300), 3: uint64(1000*i + 100)}
		if r.round(1000*i+201, 1000*i+201, 1000*i+1); r.passes > 0 {
			t.Fatal("a member that is only behind causes requests")
		}
	}
}

func TestRevisionFindingExpiresAfterAnHour(t *testing.T) {
	r := newRevisions()
	r.round(500, 500, 500)
	r.round(20, 20, 20)
	found := r.now
	for ; r.now.Sub(found) < 59*time.Minute; r.round(900, 900, 900) {
		if !IsTrue(r.mark.At(r.now).WentBack()) {
			t.Fatalf("after %s: %+v", r.now.Sub(found), r.mark)
		}
	}
	if r.now = found.Add(61 * time.Minute); r.mark.At(r.now).WentBack() != Known(false) {
		t.Errorf("after an hour: %+v", r.mark.At(r.now))
	}

	for range 720 { // two hours
		r.round(900, 900, 800)
	}
	if len(r.news) != 2 || !IsTrue(r.mark.At(r.now).Differs(3)) {
		t.Errorf("a member that stays different is one finding: %q", r.news)
	}

	r.voters = []ID{1, 2, 4}
	if r.round(900, 900, 900); len(r.mark.Findings) > 0 {
		t.Errorf("the member was replaced: %+v", r.mark.Findings)
	}
}

func TestRevisionMarkIgnoresLateRounds(t *testing.T) {
	r := newRevisions()
	r.round(500, 500, 500)
	slow, old, twin := r.begin(510, 510, 510), r.begin(520, 520, 520), r.begin(20, 20, 20)
	r.round(600, 600, 600)
	if r.end(slow, nil); len(r.news) > 0 || r.mark.Revision != 600 {
		t.Errorf("a slow round: %q, %+v", r.news, r.mark)
	}

	r.round(20, 20, 20)
	r.end(old, nil)
	r.end(twin, func(int) int64 { return 20 })
	if r.round(20, 20, 20); len(r.news) != 1 || r.mark.Revision != 20 {
		t.Errorf("rounds that began before the finding: %q, %+v", r.news, r.mark)
	}

	late := r.begin(30, 30, 30)
	r.cluster = 0xc2
	r.round(3, 3, 3)
	if r.end(late, nil); len(r.news) != 1 || len(r.mark.Findings) > 0 || r.mark.Cluster != 0xc2 || r.mark.Revision != 3 {
		t.Errorf("another cluster: %q, %+v", r.news, r.mark)
	}
}

func TestRevisionMarkResumesOnlyForSameCluster(t *testing.T) {
	for _, c := range []struct {
		stored ID
		late   bool
		want   int
	}{{0xc1, false, 1}, {0xc1, true, 1}, {0xc2, false, 0}, {0xc2, true, 0}} {
		r := newRevisions()
		if c.late {
			r.round(20, 20, 20)
		}
		r.mark = r.mark.Resume(RevisionMark{Cluster: c.stored, Revision: 500})
		if r.round(20, 20, 20); len(r.news) != c.want {
			t.Errorf("%+v: %q", c, r.news)
		}
	}
}
