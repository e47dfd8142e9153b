package ruletest

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Of 100 probes a minute, 98 are answered within a second, and two time out after 4 to 8 s. This is
// not in rules/tests, because an older promtool cannot read native histograms.
func TestNativeHistogramP99IncludesProbeTimeouts(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	const probe = `cluster="prod",member="m1",op="write"`
	text := "rule_files: [../rules.yml]\ntests:" + nextTest + " timeouts\n    interval: 1m\n    input_series:\n" +
		input("etcd_monitor_probe_wait_seconds", probe, "{{count:0 sum:0}}+{{count:100 sum:70 buckets:[98 0 0 2]}}x10") +
		input(probeHistogram, probe, "{{count:0 sum:0}}+{{count:98 sum:60 buckets:[98]}}x10") +
		input("etcd_monitor_probe_errors_total", probe+`,reason="timeout"`, "0+2x10") +
		"    promql_expr_test:\n" + expectation("10m", "absent(etcd_monitor:probe_latency_seconds:p99 > 4)")

	// If Prometheus converts classic buckets, the waits have only the bucket +Inf.
	text += nextTest + " converted\n    interval: 1m\n    input_series:\n" +
		input("etcd_monitor_probe_wait_seconds", probe, "{{schema:-53 count:0 sum:0}}+{{schema:-53 count:100 sum:70 buckets:[100]}}x10") +
		input(probeHistogram, probe, "{{schema:-53 custom_values:[1]}}+{{schema:-53 count:100 sum:70 custom_values:[1] buckets:[100]}}x10") +
		"    promql_expr_test:\n" + expectation("10m", "absent(etcd_monitor:probe_latency_seconds:p99 < 1)")

	file := withRules(t, map[string][]rule{"rules.yml": rulesOf(t, exporterRules)}, "test.yml", text)[0]
	if out, err := runPromtool(t, "test", "rules", file); err != nil {
		t.Error(out)
	}
}
