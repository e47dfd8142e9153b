package check_test

import (
	"testing"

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
