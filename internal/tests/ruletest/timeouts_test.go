package ruletest

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Of 100 probes a minute, 97 are answered at once, one within a second, and two time out. This is
// not in rules/tests, because an older promtool cannot read native histograms.
func TestProbeTimeoutsCountOnce(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	const probe = `cluster="prod",member="m1",op="write"`
	classic := func(le, values string) string { return input(probeHistogram+"_bucket", probe+`,le="`+le+`"`, values) }
	native := func(layout, buckets string) string {
		return input(probeHistogram, probe, "{{"+layout+"}}+{{"+layout+" count:100 sum:12 buckets:"+buckets+"}}x10")
	}

	text := "rule_files: [../rules.yml]\ntests:"
	for name, histogram := range map[string]string{
		"classic":   classic("0.1", "0+97x10") + classic("5", "0+98x10") + classic("+Inf", "0+100x10"),
		"native":    native("schema:0 offset:-4", "[97 0 0 0 1 0 0 2]"),
		"converted": native("schema:-53 custom_values:[0.1 5]", "[97 1 2]"),
	} {
		text += nextTest + " " + name + "\n    interval: 1m\n    input_series:\n" + histogram +
			input("etcd_monitor_cluster_up", `cluster="prod"`, "1x10") +
			input("etcd_monitor_probes_answered_total", probe, "0+98x10") +
			input("etcd_monitor_probes_slow_total", probe, "0+1x10") +
			input("etcd_monitor_probe_errors_total", probe+`,reason="timeout"`, "0+2x10") +
			"    promql_expr_test:\n" + expectation("10m", "absent(etcd_monitor:probe_latency_seconds:p99 > 4)") +
			expectation("10m", "absent(0.0299 < etcd_monitor:probes_bad:ratio5m < 0.0301)")
	}

	file := withRules(t, map[string][]rule{"rules.yml": rulesOf(t, exporterRules)}, "test.yml", text)[0]
	if out, err := runPromtool(t, "test", "rules", file); err != nil {
		t.Error(out)
	}
}
