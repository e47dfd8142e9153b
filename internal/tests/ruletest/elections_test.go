package ruletest

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// A sample counts until the next scrape. An alert that waits less long than that would fire on a
// single one, unless it looks at the age of the sample.
func TestSingleScrapeCannotSatisfyForDuration(t *testing.T) {
	checks := []string{"time() - timestamp("}
	for _, r := range slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules)) {
		checksAge := slices.ContainsFunc(checks, func(check string) bool { return strings.Contains(r.Expr, check) })
		if checksAge && r.Record != "" {
			checks = append(checks, r.Record)
		}

		// The exporter itself has seen a split brain twice, and the page on a disk has its five minutes in its expression.
		if r.For == "" || r.Alert == "EtcdSplitBrain" || r.Alert == "EtcdWALFsyncSlow" {
			continue
		}
		readsOnlyAlerts := r.Labels["kind"] == "warning_returned"
		if duration(r.For) < longestInterval && !checksAge && !readsOnlyAlerts {
			t.Errorf("%s waits for %s, which a single scrape may outlast: see the conventions at the top of its file", r.Alert, r.For)
		}
	}
}

func TestElectionDoesNotAlertAtLongestScrapeInterval(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	elections(t, longestInterval)
}

// leaderLost is when the leader is lost in the stories.
const leaderLost = 4 * time.Minute

// story is what happens to a cluster with the members a, b and c, of which a leads at first.
type story struct {
	name       string
	leaderless time.Duration // how long it takes until b leads
	split      bool          // a goes on leading
	alerts     []string
}

var stories = []story{
	{name: "one election", leaderless: tick},
	{name: "a split brain", split: true, alerts: []string{"EtcdServerMultipleLeaders", "EtcdSplitBrain"}},
	{name: "a lost quorum", leaderless: time.Hour, alerts: []string{"EtcdServerQuorumLost", "EtcdQuorumLost", "EtcdNetworkPartition"}},
}

// elections tells each story to all alerts. The targets are scraped when the leader is lost, just
// before, just after or in between, in each combination. A real fault pages within two scrapes and
// a minute, and a single election raises nothing at all.
func elections(t *testing.T, every time.Duration) {
	t.Helper()
	const evaluation = 10 * time.Second
	end := leaderLost + 2*every + time.Minute + evaluation
	moments := []time.Duration{leaderLost, leaderLost + tick, leaderLost + every/2, leaderLost + every - tick}

	text := fmt.Sprintf("rule_files: [../%s, ../%s]\nevaluation_interval: %s\ntests:", exporterRules, nativeRules, evaluation)
	for _, s := range stories {
		text += fmt.Sprintf("%s %s\n    interval: %s\n    input_series:\n", nextTest, s.name, tick)
		for i, first := range moments {
			for j, second := range moments {
				text += s.series(fmt.Sprintf("c%d%d", i, j), every, end, first, second)
			}
		}

		const expectation = "      - {eval_time: %s, expr: '%s', exp_samples: [%s]}\n"
		text += "    promql_expr_test:\n"
		if s.alerts == nil {
			text += fmt.Sprintf(expectation, end, `count_over_time(ALERTS{alertstate="firing",severity!="none"}[1h])`, "")
		}
		text += fmt.Sprintf(expectation, end, `count_over_time(ALERTS{alertname="EtcdNetworkPartition",alertstate="firing",kind="exporters_disagree"}[1h])`, "")
		for _, name := range s.alerts {
			clusters := fmt.Sprintf(`count(group by (cluster) (ALERTS{alertname=%q,alertstate="firing",severity="critical"}))`, name)
			text += fmt.Sprintf(expectation, end, clusters, fmt.Sprintf("{value: %d}", len(moments)*len(moments)))
		}
	}
	promtool(t, append([]string{"test", "rules"}, withRules(t, bundled(t), "elections.yml", text)...)...)
}

// series returns the input for one cluster. The members a and c and one exporter are scraped at
// the first moment, b and another exporter at the second.
func (s story) series(cluster string, every, end, first, second time.Duration) string {
	type condition = func(at time.Duration) bool
	always := func(time.Duration) bool { return true }
	leaderless := func(at time.Duration) bool { return at >= leaderLost && at < leaderLost+s.leaderless }
	led := func(at time.Duration) bool { return !leaderless(at) }
	leads := map[string]condition{
		"a": func(at time.Duration) bool { return at < leaderLost || s.split },
		"b": func(at time.Duration) bool { return at >= leaderLost+s.leaderless },
		"c": func(time.Duration) bool { return false },
	}

	var out strings.Builder
	moments := map[string]time.Duration{"a": first, "b": second, "c": first, "exporter-1": first, "exporter-2": second}
	add := func(instance, name, labels string, is condition) {
		values := scrapes(every, moments[instance], end, func(at time.Duration) float64 {
			if is(at) {
				return 1
			}
			return 0
		})
		out.WriteString(input(name, fmt.Sprintf(`cluster=%q,job="etcd",instance=%q%s`, cluster, instance, labels), values))
	}

	for _, member := range []string{"a", "b", "c"} {
		add(member, "etcd_server_id", `,server_id="`+member+`"`, always)
		add(member, "etcd_server_has_leader", "", led)
		add(member, "etcd_server_is_leader", "", leads[member])
	}
	add("a", "etcd_network_peer_round_trip_time_seconds_count", `,To="b"`, always)

	for _, exporter := range []string{"exporter-1", "exporter-2"} {
		add(exporter, "etcd_monitor_build_info", "", always)
		add(exporter, "etcd_monitor_cluster_has_quorum", "", led)
		add(exporter, "etcd_monitor_member_partition_suspected", `,member="c"`, leaderless)
		add(exporter, "etcd_monitor_cluster_split_brain", `,reason="leaders"`, func(at time.Duration) bool { return leads["a"](at) && leads["b"](at) })
	}
	return out.String()
}
