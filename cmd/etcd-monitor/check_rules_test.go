package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// TestCheckRulesReportsUnknownBenchmarkMetrics: misspelt names of benchmark metrics are reported
// too.
func TestCheckRulesReportsUnknownBenchmarkMetrics(t *testing.T) {
	file := filepath.Join(t.TempDir(), "benchmark.rules.yml")
	for metric, want := range map[string]int{
		"etcd_monitor_benchmark_latency_p99_seconds": cli.ExitOK,
		"etcd_monitor_benchmark_latency_p98_seconds": cli.ExitFailed,
		"etcd_monitor_benchmark_":                    cli.ExitFailed,
	} {
		etcdtest.OK(t, os.WriteFile(file, []byte("groups: [{name: benchmark, rules: [{record: 'team:slow', expr: '"+metric+" > 1'}]}]\n"), 0o600))
		code, _, errs := commandLine(t.Context(), "check rules", file)
		if code != want || (code != cli.ExitOK) != strings.Contains(errs, metric) {
			t.Errorf("%s: exit %d, want %d: %s", metric, code, want, errs)
		}
	}
}

func TestCheckRulesKnowsBundledRecordsAndOperatorMetrics(t *testing.T) {
	file := filepath.Join(t.TempDir(), "team.rules.yml")
	for rule, want := range map[string]int{
		"record: 'team:a', expr: etcd_monitor_operator_leader": cli.ExitOK,
		"record: 'team:a', expr: 'etcd_monitor:db_size_bytes'": cli.ExitOK,
		"record: 'team:a', expr: 'etcd_monitor:db_size'":       cli.ExitFailed,

		// This is a bundled file that has lost a rule.
		"record: 'etcd_monitor:db_quota_ratio', expr: 'etcd_monitor:db_size_bytes'": cli.ExitFailed,
	} {
		etcdtest.OK(t, os.WriteFile(file, []byte("groups: [{name: team, rules: [{"+rule+"}]}]\n"), 0o600))
		if code, _, errs := commandLine(t.Context(), "check rules", file); code != want {
			t.Errorf("%s: exit %d, want %d: %s", rule, code, want, errs)
		}
	}
}
