package check_test

import (
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

// The limits are written out, so that a change of a default fails here.
func TestLatencyFindingsUseDefaultThresholds(t *testing.T) {
	p99 := func(fsync, commit float64) Cluster {
		disk := cluster.Disk{WALFsync: cluster.Known(fsync), BackendCommit: cluster.Known(commit)}
		return ThreeHealthy().With(func(v *View) { v.Disks = map[cluster.ID]cluster.Disk{2: disk} })
	}
	mean := func(seconds float64) Cluster {
		disk := cluster.Disk{WALFsync: cluster.Known(0.127), WALFsyncMean: seconds}
		return ThreeHealthy().With(func(v *View) { v.Disks = map[cluster.ID]cluster.Disk{2: disk} })
	}
	few := func(slow, of int) Cluster {
		fsyncs := syncs(of-slow, slices.Repeat([]float64{0.2}, slow)...)
		return ThreeHealthy().With(func(v *View) { v.FewSyncs = map[cluster.ID]cluster.Syncs{2: {Fsyncs: fsyncs}} })
	}
	sinceStart := func(seconds float64) Cluster {
		buckets := []cluster.DigestBucket{{Upper: seconds, Count: 990}, {Upper: 1, Count: 1000}}
		return ThreeHealthy().Metrics(2, nil, cluster.DigestHistogram{Name: cluster.DigestWALFsync, Count: 1000, Buckets: buckets})
	}
	reads := func(n int, seconds float64) Cluster { return ThreeHealthy().With(ReadsTake(n, seconds, "m2")) }
	stretched := func(n int, recent, old float64) Cluster {
		return reads(n, recent).With(OlderReadsTook(old))
	}
	stalls := func(why cluster.StallCause, milliseconds int, secondsAgo ...int) Cluster {
		return ThreeHealthy().With(Stalled(why, time.Duration(milliseconds)*time.Millisecond, secondsAgo...))
	}

	expect(t, check.Speed, []found{
		// An estimate of 127 ms also results from fsyncs of 65 ms.
		{name: "fsyncs in the bucket of the limit", cluster: p99(0.128, 0.001)},
		{name: "fsyncs of 99 ms on average", cluster: mean(0.099)},
		{name: "fsyncs of 101 ms on average", cluster: mean(0.101), want: "warning wal_fsync_slow m2"},
		{name: "fsyncs of 129 ms", cluster: p99(0.129, 0.001), want: "warning wal_fsync_slow m2"},
		{name: "fsyncs of 512 ms", cluster: p99(0.512, 0.001), want: "warning wal_fsync_slow m2"},
		{name: "fsyncs of 513 ms", cluster: p99(0.513, 0.001), want: "critical wal_fsync_slow m2"},
		{name: "commits of 256 ms", cluster: p99(0.001, 0.256)},
		{name: "commits of 257 ms", cluster: p99(0.001, 0.257), want: "warning backend_commit_slow m2"},

		{name: "2 slow fsyncs of 2", cluster: few(2, 2)},
		{name: "3 slow fsyncs of 7", cluster: few(3, 7)},
		{name: "3 slow fsyncs of 6", cluster: few(3, 6), want: "warning wal_fsync_slow m2"},
		{name: "9 slow fsyncs of 99", cluster: few(9, 99)},
		{name: "10 slow fsyncs of 99", cluster: few(10, 99), want: "warning wal_fsync_slow m2"},
		{name: "fsyncs of 128 ms since the start", cluster: sinceStart(0.128)},
		{name: "fsyncs of 256 ms since the start", cluster: sinceStart(0.256), want: "info disk_was_slow m2"},

		{name: "10 reads of 200 ms", cluster: reads(10, 0.2)},
		{name: "10 reads of 201 ms", cluster: reads(10, 0.201), want: "warning reads_slow m2"},
		{name: "5 reads of 200 ms", cluster: reads(5, 0.2)},
		{name: "5 reads of 201 ms", cluster: reads(5, 0.201), want: "warning reads_slow m2"},
		{name: "4 reads of 500 ms", cluster: reads(4, 0.5)},
		{name: "3 reads of 501 ms", cluster: reads(3, 0.501), want: "warning reads_slow m2"},
		{name: "3 slow reads after old fast ones", cluster: stretched(3, 0.501, 0.001), want: "warning reads_slow m2"},
		{name: "3 fast reads after old slow ones", cluster: stretched(3, 0.001, 0.501)},
		{name: "1 slow read after old slow ones", cluster: stretched(1, 0.501, 0.501)},

		{name: "the disk stalls for 1999 ms", cluster: stalls(cluster.StallDisk, 1999, 1)},
		{name: "the disk stalls for 2 s", cluster: stalls(cluster.StallDisk, 2000, 1), want: "warning member_stalled m2"},
		{name: "a pause of 3999 ms", cluster: stalls(cluster.StallOther, 3999, 1)},
		{name: "a pause of 4 s", cluster: stalls(cluster.StallOther, 4000, 1), want: "warning member_stalled m2"},
		{name: "a stall 301 s ago", cluster: stalls(cluster.StallDisk, 2000, 301)},
		{name: "a stall 299 s ago", cluster: stalls(cluster.StallDisk, 2000, 299), want: "warning member_stalled m2"},
		{name: "3 stalls in 3601 s", cluster: stalls(cluster.StallDisk, 1100, 3601, 9, 1)},
		{
			name: "3 stalls in 3599 s", cluster: stalls(cluster.StallDisk, 1100, 3599, 9, 1),
			want: "warning member_stalls_repeatedly m2",
		},
	})
}
