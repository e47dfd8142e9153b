package remedy

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// A restored cluster may well be full, and the finding about its revision lasts an hour.
func TestRevisionHoldsNoRemedy(t *testing.T) {
	for trigger, view := range map[string]fleet.View{
		"nospace": healthy(3, full), "fragmentation": healthy(3, fragmented), "slow_leader": healthy(3, slow(1)), "learner": healthy(4, learner(3)),
	} {
		c := Case{View: view, Policy: bundled(t, trigger), Since: noon.Add(-time.Hour), Now: noon}
		want, _ := Decide(c)

		c.View.Mark = cluster.RevisionMark{Findings: []cluster.RevisionFinding{
			{Revision: 20, Expected: 500, First: noon, Last: noon}, {Member: 3, Revision: 10, Expected: 20, First: noon, Last: noon},
		}}
		c.View.Health = cluster.Assess(cluster.Circumstances{Verdict: view.Verdict, Mark: c.View.Mark, Now: noon})
		if got, ok := Decide(c); !ok || in(got) != in(want) || c.View.Health.State != cluster.Unhealthy {
			t.Errorf("%s in a cluster that is %s: %q, want %q", trigger, c.View.Health.State, in(got), in(want))
		}
	}
}
