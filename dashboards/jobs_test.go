package dashboards

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Machines that benchmark the same cluster push under jobs of their own.
func TestBenchmarkJobsAreShownSeparately(t *testing.T) {
	suite.Rules(t)
	t.Parallel()

	made := recording{End: madeEnd}
	push := func(job, outcome, success, throughput, p50 string) {
		labels := "cluster=prod type=write " + job
		made.add("etcd_monitor_benchmark_last_run_timestamp_seconds", labels, held("1"))
		made.add("etcd_monitor_benchmark_last_run_outcome", labels+" result="+outcome, held("1"))
		made.add("etcd_monitor_benchmark_last_run_success", labels, held(success))
		made.add("etcd_monitor_benchmark_throughput_ops_per_second", labels, held(throughput))
		made.add("etcd_monitor_benchmark_latency_p50_seconds", labels, held(p50))
	}
	push("job=near", "passed", "1", "900", "0.01")
	push("job=pushgateway exported_job=far", "passed", "1", "100", "0.2")
	push("job=pushgateway exported_job=broken", "failed", "0", "500", "0.5")
	for _, workload := range []string{"write", "mixed"} {
		made.add("etcd_monitor_benchmark_slo_target", "cluster=prod job=near slo=write_throughput type="+workload, held("800"))
	}

	s := made.replay(t).see(t, only(bundled(t), "benchmark"), nil)
	s.shows(t, "benchmark/Benchmarks", "3 [blue]")
	s.shows(t, "benchmark/Failed", "1 [red]")
	s.shows(t, "benchmark/Last results",
		"Job: near | Successful: yes [green] | Objectives: – [gray] | Throughput: 900 ops/s | p50: 10 ms",
		"Job: far | Successful: yes [green] | Objectives: – [gray] | Throughput: 100 ops/s | p50: 200 ms",
		"Job: broken | Successful: NO [red]",
	)

	s.shows(t, "benchmark/Throughput", "write (near) objective: 800 ops/s")
	if got := describe(s.panel(t, "benchmark/Throughput")); strings.Contains(got, "mixed") {
		t.Errorf("an objective for writes is drawn over the sum of reads and writes:\n%s", got)
	}
}
