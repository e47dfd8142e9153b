package check_test

import (
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func TestSlowRequestFractionDeterminesSeverity(t *testing.T) {
	slow := func(op string, slow, all uint64) Cluster { return ThreeHealthy().With(SlowRequests(op, slow, all)) }
	expect(t, check.Requests, []found{
		{name: "not measured", cluster: ThreeHealthy()},
		{name: "no writes", cluster: slow(cluster.RequestWrite, 0, 0)},
		{name: "fast writes", cluster: slow(cluster.RequestWrite, 0, 100)},
		{name: "two among thousands", cluster: slow(cluster.RequestWrite, 2, 5000), want: "info writes_slow m2"},
		{name: "a tenth", cluster: slow(cluster.RequestWrite, 10, 100), want: "info writes_slow m2"},
		{name: "more than a tenth", cluster: slow(cluster.RequestWrite, 11, 100), want: "warning writes_slow m2"},
		{name: "transactions", cluster: slow(cluster.RequestTransaction, 2, 2), want: "warning writes_slow m2"},
		{name: "lists", cluster: slow(cluster.RequestRead, 90, 100), want: "info client_reads_slow m2"},
		{name: "our own slow reads", cluster: slow(cluster.RequestRead, 5, 5).With(ReadsTake(5, 1.5, "m2"))},
	})
}

func TestSlowWritesDescribeWhatIsStillSlow(t *testing.T) {
	requests := func(op string, fast, slow uint64, sinceSlow time.Duration) cluster.RequestLatency {
		return cluster.RequestLatency{Op: op, Period: 5 * time.Minute, SinceSlow: sinceSlow, Durations: cluster.DigestIncrease{
			Count: fast + slow, Sum: 0.0002*float64(fast) + 2.4*float64(slow),
			Buckets: []cluster.DigestBucket{{Upper: 0.005, Count: fast}, {Upper: 1, Count: fast}, {Upper: 2.5, Count: fast + slow}},
		}}
	}
	oldPut, transactions := requests(cluster.RequestWrite, 0, 1, 4*time.Minute), requests(cluster.RequestTransaction, 50, 50, 0)

	for want, latencies := range map[string][]cluster.RequestLatency{
		"50 of 100 transactions":       {oldPut, transactions},
		"took about 2.4 s":             {transactions, oldPut},
		"took between 1.0 s and 2.5 s": {requests(cluster.RequestWrite, 800, 1, 0)},
	} {
		e := &check.Evidence{Now: Now, Verdict: ThreeHealthy().Verdict}
		e.SetRequestLatencies(1, latencies)

		var got check.Finding
		for _, f := range check.Assess(e).Findings {
			if f.ID == check.WritesSlow {
				got = f
			}
		}
		if !strings.Contains(got.Text, want) || !got.Ended.IsZero() {
			t.Errorf("got %q, ended at %v, want %q", got.Text, got.Ended, want)
		}
	}
}
