package logs

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

func TestForcedStartSeverityDependsOnRemovals(t *testing.T) {
	info := func(message string) string { return line(100, "info", message, "") }
	start := func(indexes string) string {
		return begins("m1", "3.6.16") + line(100, "info", "forcing restart member", indexes)
	}
	var (
		ready    = info("ready to serve client requests")
		replay   = info("added member") + info("removed member") + ready
		removes  = start(`,"wal-commit-index":8,"commit-index":10`) + replay
		alone    = start(`,"wal-commit-index":12,"commit-index":12`) + replay
		rejected = line(101, "warn", "rejected stream from remote peer because it was removed", "")
	)

	for name, c := range map[string]struct {
		log  string
		want cluster.Severity
	}{
		"the others were down":    {log: removes, want: cluster.Warning},
		"the others were running": {log: removes + rejected, want: cluster.Critical},
		"and another start":       {log: removes + rejected + alone, want: cluster.Critical},
		"an older release":        {log: start("") + replay, want: cluster.Warning},
		"an old removal":          {log: alone, want: cluster.Info},
		"they were added again":   {log: removes + rejected + info("added member"), want: cluster.Info},
		"and removed again":       {log: removes + info("added member") + removes, want: cluster.Warning},
	} {
		if r := explain(t, c.log); ids(r) != string(check.NewClusterForced) || r.Findings[0].Severity != c.want {
			t.Errorf("%s: %+v", name, r.Findings)
		}
	}

	for second, want := range map[float64]check.ID{1: "", 101: check.NewClusterForced} {
		gone := line(second, "warn", "server error", `,"error":"the member has been permanently removed from the cluster"`)
		for _, f := range explain(t, removes+rejected, begins("m2", "3.6.16")+gone).Findings {
			if f.ID == check.MemberRemoved && f.ExplainedBy != want {
				t.Errorf("a removal at second %v is explained by %q", second, f.ExplainedBy)
			}
		}
	}
}
