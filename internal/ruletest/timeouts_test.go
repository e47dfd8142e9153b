package ruletest

import (
	"strings"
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

	file := withRules(t, map[string][]rule{"rules.yml": rulesOf(t, exporterRules)}, "test.yml", text)[0]
	if out, err := runPromtool(t, "test", "rules", file); err != nil {
		t.Error(out)
	}
}

// Every probe that these members answer is fast, so only their timeouts raise the percentile.
func TestRecurringTimeoutsAloneRaiseLatencyWarning(t *testing.T) {
	suite.Rules(t)
	t.Parallel()

	var inputs strings.Builder
	inputs.WriteString(input("etcd_monitor_cluster_up", `cluster="prod"`, "1x25"))
	for member, timeouts := range map[string]string{"recurring": "0x4 5+5x20", "one episode": "0x4 9 18 27x18", "rare": "0+0.5x25"} {
		probe := `cluster="prod",op="write",member="` + member + `"`
		inputs.WriteString(input("etcd_monitor_probe_errors_total", probe+`,reason="timeout"`, timeouts))
		inputs.WriteString(input(probeHistogram+"_count", probe, "0+95x25"))
		for _, bound := range []string{"0.1", "5", "+Inf"} {
			inputs.WriteString(input(probeHistogram+"_bucket", probe+`,le="`+bound+`"`, "0+95x25"))
		}
	}

	const fired = `group by (member) (count_over_time(ALERTS{alertname="EtcdProbeLatencyHigh",alertstate="firing"}[25m]))`
	judge(t, rulesOf(t, exporterRules), "1m", inputs.String(), expectation("25m", fired, `member="recurring"`))
}
