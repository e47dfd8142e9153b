package remedy

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// A member with other data holds back every remedy, and a revision that went back those that compact.
func TestDivergenceAndRollbackBlockRemedies(t *testing.T) {
	for trigger, view := range map[string]fleet.View{
		"nospace": healthy(3, full), "fragmentation": healthy(3, fragmented), "slow_leader": healthy(3, slow(1)), "learner": healthy(4, learner(3)),
	} {
		decide := func(member cluster.ID, last time.Time) Proposal {
			view.Mark.Findings = []cluster.RevisionFinding{{Member: member, Revision: 10, Expected: 20, First: last, Last: last}}
			p, _ := Decide(Case{View: view, Policy: bundled(t, trigger), Since: noon.Add(-time.Hour), Now: noon})
			return p
		}

		p := decide(2, noon)
		named := strings.Contains(strings.Join(p.Plan.Advice, " "), "m2 has different data")
		if !strings.Contains(in(p), "different data") || !named && trigger != "learner" { // A promotion leaves that to its comparison.
			t.Errorf("%s, and a member differs: %q %q", trigger, in(p), p.Plan.Advice)
		}
		if got := in(decide(0, noon)); strings.Contains(got, "went back") != (trigger == "nospace") {
			t.Errorf("%s, and the revision went back: %q", trigger, got)
		}
		if got := in(decide(2, noon.Add(-cluster.RevisionFindingTTL))); strings.Contains(got, "different data") {
			t.Errorf("%s, and the finding has expired: %q", trigger, got)
		}
	}
}
