package fleet

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// A finding keeps its start time through a brief absence, and gets a new one if it recurs after
// being resolved.
func TestFindingKeepsStartTimeThroughBriefGap(t *testing.T) {
	var p findingTracker
	began := time.Now()
	for _, c := range []struct{ at, since time.Duration }{
		{0, 0},
		{50 * time.Second, 0},
		{100 * time.Second, 0},
		{3 * time.Minute, 3 * time.Minute},
	} {
		reasons := []check.Finding{{ID: check.MemberDown, Member: "a"}, {ID: check.MemberDown, Member: "b"}}
		if c.at == 50*time.Second { // another problem does not matter
			reasons[1].ID = check.MemberUnknown
		}
		p.setSince(reasons, began.Add(c.at), 10*time.Second)
		if got := reasons[0].Since.Sub(began); got != c.since {
			t.Errorf("after %v: since %v, want %v", c.at, got, c.since)
		}
	}
	if len(p.seen) != 2 {
		t.Errorf("remembers %v", p.seen)
	}
}

// A member that fails twice within a minute has not been down since the first time.
func TestResolvedFindingGetsNewStartTime(t *testing.T) {
	down := check.Finding{ID: check.MemberDown, Member: "a"}
	first := time.Now()
	for name, c := range map[string]struct {
		began   time.Duration
		reasons []check.Finding
		since   time.Duration
	}{
		"healthy in between":       {time.Second, nil, 30 * time.Second},
		"another member was down":  {time.Second, []check.Finding{{ID: check.MemberDown, Member: "b"}}, 30 * time.Second},
		"down in between":          {time.Second, []check.Finding{down}, 0},
		"the round could not tell": {time.Second, []check.Finding{{Severity: cluster.SeverityUnknown}}, 0},
		"the round is older":       {-time.Second, nil, 0},
	} {
		var p findingTracker
		p.setSince([]check.Finding{down}, first, 10*time.Second)
		p.forgetResolved(c.reasons, first.Add(c.began))
		again := []check.Finding{down}
		p.setSince(again, first.Add(30*time.Second), 10*time.Second)
		if got := again[0].Since.Sub(first); got != c.since {
			t.Errorf("%s: since %v, want %v", name, got, c.since)
		}
	}
}
