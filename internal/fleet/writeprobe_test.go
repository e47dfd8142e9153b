package fleet

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

func TestWriteProbeIsSkippedNearQuota(t *testing.T) {
	for name, c := range map[string]struct {
		size, quota    int64 // in MiB; a quota of 0 is unknown
		alarm, early   bool
		held, reported bool
	}{
		"room":                         {size: 50, quota: 100, early: true},
		"near the quota":               {size: 96, quota: 100, held: true, reported: true},
		"beyond it":                    {size: 120, quota: 100, held: true, reported: true},
		"the alarm is raised":          {size: 120, quota: 100, alarm: true},
		"the quota is not known yet":   {size: 50, early: true, held: true},
		"it stays unknown":             {size: 50},
		"unknown, near the default":    {size: 2040, held: true, reported: true},
		"unknown, far beyond that one": {size: 4000},
	} {
		v := cluster.Verdict{Members: []cluster.Member{{
			ID: 1, Listed: true, Started: true,
			Status: &cluster.Status{DBSize: cluster.Known(c.size << 20)}, Alarms: map[string]bool{cluster.NoSpace: c.alarm},
		}}}
		held, why := shouldSkipWrite(&v, map[cluster.ID]cluster.Quota{1: {Bytes: float64(c.quota << 20)}}, c.early)
		if held != c.held || (why != nil) != c.reported {
			t.Errorf("%s: held %t, %v", name, held, why)
		}
	}
}
