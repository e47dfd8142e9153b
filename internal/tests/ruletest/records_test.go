package ruletest

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// expectation returns a line of promql_expr_test: the query returns a 1 with each set of labels.
func expectation(at, query string, labels ...string) string {
	var samples []string
	for _, l := range labels {
		samples = append(samples, "{value: 1, labels: '{"+l+"}'}")
	}
	return fmt.Sprintf("      - {eval_time: %s, expr: '%s', exp_samples: [%s]}\n", at, query, strings.Join(samples, ", "))
}

// judge has promtool run one test of some rules, which it evaluates as often as there are samples.
func judge(t *testing.T, rules []rule, interval, inputs, expected string) {
	t.Helper()
	text := fmt.Sprintf("rule_files: [../rules.yml]\nevaluation_interval: %s\ntests:%s %q\n    interval: %[1]s\n", interval, nextTest, t.Name()) +
		"    input_series:\n" + inputs + "    promql_expr_test:\n" + expected
	promtool(t, "test", "rules", withRules(t, map[string][]rule{"rules.yml": rules}, "test.yml", text)[0])
}

// ofOneTarget are the recorded series that always keep the job, because they are joined with targets.
var ofOneTarget = strings.Fields(`etcd_server:proposals_failing:ongoing
	etcd_server:heartbeats_late etcd_server:heartbeats_late:ongoing etcd_server:read_index_slow etcd_server:read_index_slow:ongoing
	etcd_server:target etcd_server:alarms etcd_server:puts_at_alarm etcd_server:alarm_disarmed
	etcd_server:stall_timestamp_seconds etcd_server:metrics_missing etcd_server:wal_fsync_seconds:p99_floor
	etcd_server:backend_commit_seconds:p99_floor etcd_server:peer_round_trip_seconds:p25 etcd_server:quorum_round_trip_seconds`)

// ofRareFaults are the recorded series that recorded.txt cannot cause together with the others. Tests
// in rules/tests cover them.
var ofRareFaults = strings.Fields(`etcd_server:cluster_retired etcd_server:rival_leaders etcd_server:data_differs
	etcd_server:grpc_errors:slow_burn etcd_server:wal_fsync_stuck etcd_server:target_removed
	etcd_server:name_shared etcd_server:namesake_peer etcd_server:peers_have_leader etcd_server:namesake_leaderless
	etcd_server:namesake_unreachable etcd_server:requests_unseen etcd_server:restarts:count2h
	etcd_server:db_growth_paused etcd_server:db_growth_undone etcd_server:db_fragmented_bytes etcd_server:no_targets
	etcd_server:cluster_watchers:delta1d etcd_server:cluster_watchers:delta3d etcd_server:watchers_growing etcd_server:watchers_settled`)

// An invented cluster would hide the external label of that name, and the series of two sites would
// collide in a central store.
func TestRecordingRulesDoNotAddClusterLabel(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	const quota = "etcd_apiserver:configured_quota_bytes" // TestAPIServerRulesUsePerClusterQuotas has its labels.
	targets := []string{`job="bare"`, `cluster="named",job="one"`, `cluster="named",job="two"`}

	inputs := input(quota, `name="bare"`, "99x12") + input(quota, `name="named"`, "99x12")
	for line := range strings.Lines(read(t, testdata+"recorded.txt")) {
		name, rest, _ := strings.Cut(strings.TrimSpace(line), "{")
		if labels, values, ok := strings.Cut(rest, "} "); ok {
			for _, target := range targets {
				inputs += input(name, labels+target+`,instance="same"`, values)
			}
		}
	}

	all := slices.Concat(rulesOf(t, nativeRules), rulesOf(t, apiServerRules))
	expected := expectation("12m", `group by (cluster, job) (ALERTS)`, `cluster="bare"`, `cluster="named"`)
	for _, r := range all {
		query := fmt.Sprintf("group by (cluster, job) (count_over_time(%s[1h]))", r.Record)
		switch {
		case slices.Contains(ofRareFaults, r.Record):
		case strings.Contains(r.Record, ":warning_"): // They have the labels of ALERTS, and exist only around a warning.
		case slices.Contains(ofOneTarget, r.Record):
			expected += expectation("12m", query, targets...)
		case strings.HasSuffix(r.Record, "_unseen"), r.Record == "etcd_server:quorum_unsettled": // They appear once the input has ended.
			expected += expectation("20m", query, `job="bare"`, `cluster="named"`)
		case r.Record != "" && r.Record != quota:
			expected += expectation("12m", query, `job="bare"`, `cluster="named"`)
		}
	}
	judge(t, all, "1m", inputs, expected)
}

// Every alert uses the job if there is no label cluster. Otherwise one cluster would have two names.
func TestAlertsUseJobIfClusterLabelIsMissing(t *testing.T) {
	for _, r := range slices.Concat(rulesOf(t, nativeRules), rulesOf(t, apiServerRules)) {
		if r.Alert == "EtcdServerFaultKnown" || r.Labels["kind"] == "warning_returned" { // They have the labels of the other alerts.
			continue
		}
		if r.Record == "etcd_server:partly_unseen" { // It removes the copy again, as TestRecordingRulesDoNotAddClusterLabel shows.
			continue
		}
		if copies := strings.Contains(r.Expr, `"cluster", "$1", "either"`); copies != (r.Alert != "") {
			t.Errorf("%s%s: every alert must copy the job to the label cluster, and no recording rule may", r.Alert, r.Record)
		}
	}
}

// inputs returns the series of the cluster as lines of a test.
func (e *etcd) inputs() string {
	var lines strings.Builder
	for name, values := range e.series() {
		fmt.Fprintf(&lines, "      - {series: '%s', values: '%s'}\n", name, values)
	}
	return lines.String()
}

// Pending alerts are series too, and those do have the job as their cluster.
func TestNoAlertIsPendingAfterClusterStartup(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	e := newEtcd(nativeLayouts[0])
	for i, p := range e.members {
		p.runs, p.target = from(1), from(2+i%2)
	}
	judge(t, rulesOf(t, nativeRules), "30s", e.inputs(), expectation("12m", "count_over_time(ALERTS[1h])"))
}
