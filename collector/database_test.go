package collector

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// The file has 64 MiB.
func TestDefragIsDueUnderTheConditionsOfTheJob(t *testing.T) {
	const size = 64 << 20
	yes, no := cluster.Known(true), cluster.Known(false)
	half := config.Defragment{MinQuotaShare: 0.5}

	for name, c := range map[string]struct {
		conditions                      config.Defragment
		free                            int64
		quota                           float64
		unscheduled, learner, unsampled bool
		want                            cluster.Opt[bool]
	}{
		"enough to gain":          {conditions: config.Defragment{MinGain: 16 << 20}, free: 16 << 20, want: yes},
		"too little to gain":      {conditions: config.Defragment{MinGain: 16 << 20}, free: 15 << 20, want: no},
		"a few pages after a run": {free: 8 << 10, want: no},
		"at its share":            {conditions: half, free: 16 << 20, quota: 2 * size, want: yes},
		"below its share":         {conditions: half, free: 16 << 20, quota: 3 * size, want: no},
		"an unknown quota":        {conditions: half, free: 16 << 20, want: yes},
		"no job":                  {free: 16 << 20, unscheduled: true},
		"a learner":               {free: 16 << 20, learner: true},
		"an unknown use":          {unsampled: true},
	} {
		m := &cluster.Member{Learner: c.learner, Status: &cluster.Status{DBSize: cluster.Known[int64](size)}}
		if !c.unsampled {
			m.Status.DBInUse = cluster.Known(size - c.free)
		}
		view := &fleet.View{Config: config.Cluster{ScheduledDefrag: !c.unscheduled, Defragment: c.conditions}}
		if c.quota > 0 {
			view.Quotas = map[cluster.ID]cluster.Quota{m.ID: {Bytes: c.quota}}
		}

		if got := isDefragDue(view, m); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
