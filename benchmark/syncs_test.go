package benchmark

import (
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

func TestReportListsLongSyncsDuringRun(t *testing.T) {
	const ms = time.Millisecond
	fast := slices.Repeat([]time.Duration{ms / 10}, 2000)
	earlier := []time.Duration{5000 * ms}

	for name, test := range map[string]struct {
		syncs           []time.Duration
		fsyncs, commits LongSyncs
		says            string
	}{
		"none": {syncs: []time.Duration{30 * ms}},
		"long only for the WAL": {
			syncs: []time.Duration{50 * ms}, fsyncs: LongSyncs{Count: 1, LongestAbove: 0.032},
			says: "had a long WAL fsync of over 32 ms",
		},
		"in neighbouring buckets": {
			syncs:  []time.Duration{100 * ms, 1000 * ms, 1100 * ms},
			fsyncs: LongSyncs{Count: 2, LongestAbove: 1.024}, commits: LongSyncs{Count: 2, LongestAbove: 1.024},
			says: "had 2 long backend commits, the longest over 1.02 s",
		},
		"above the last bucket": {
			syncs:  []time.Duration{time.Minute},
			fsyncs: LongSyncs{Count: 1, LongestAbove: 8.192}, commits: LongSyncs{Count: 1, LongestAbove: 8.192},
			says: "over 8.19 s",
		},
	} {
		t.Run(name, func(t *testing.T) {
			onFakes(t, 1, func(t *testing.T, c *fake.Cluster, cfg Config) {
				expose := func(syncs []time.Duration) {
					c.SetMetricsText((&fake.Activity{Fsyncs: syncs, Commits: syncs}).Metrics())
				}
				expose(earlier)
				cfg.Ready = func() { expose(slices.Concat(earlier, fast, test.syncs)) }

				r := mustComplete(t, cfg, Operations{Succeeded: 300})
				m := r.Server.Members[0]
				if m.LongFsyncs == nil || m.LongCommits == nil || *m.LongFsyncs != test.fsyncs || *m.LongCommits != test.commits {
					t.Errorf("fsyncs %+v and commits %+v, want %+v and %+v", m.LongFsyncs, m.LongCommits, test.fsyncs, test.commits)
				}
				assertPrints(t, r, test.says)
			})
		})
	}
}
