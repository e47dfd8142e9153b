package ruletest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// stallSeries returns the input series of a member whose disk stands still for six seconds at those
// minutes, and syncs once per scrape otherwise.
func stallSeries(member string, interval time.Duration, classic, native bool, minutes ...int) string {
	var fast, stalls, all, histograms []string
	for n := range int(70*time.Minute/interval) + 1 {
		long := 0
		for _, m := range minutes {
			if time.Duration(n)*interval >= time.Duration(m)*time.Minute {
				long++
			}
		}
		fast, stalls, all = append(fast, fmt.Sprint(n)), append(stalls, fmt.Sprint(long)), append(all, fmt.Sprint(n+long))
		histograms = append(histograms, fmt.Sprintf("{{schema:-53 count:%d sum:%d custom_values:[1.024 4.096 8.192] buckets:[%d 0 %d]}}", n+long, 6*long, n, long))
	}

	var text strings.Builder
	add := func(name, labels string, values []string) {
		fmt.Fprintf(&text, "      - {series: '%s{cluster=\"prod\",job=\"etcd\",instance=%q,member=%[2]q%s}', values: '%s'}\n", name, member, labels, strings.Join(values, " "))
	}
	const fsync = "etcd_disk_wal_fsync_duration_seconds"
	add("etcd_monitor_member_stalls_total", `,cause="disk"`, stalls)
	if classic {
		add(fsync+"_bucket", `,le="1.024"`, fast)
		add(fsync+"_bucket", `,le="4.096"`, fast)
		add(fsync+"_bucket", `,le="8.192"`, all)
		add(fsync+"_bucket", `,le="+Inf"`, all)
	}
	if native {
		add(fsync, "", histograms)
	}
	return text.String()
}

// Three stalls raise both alerts and two never do, however often Prometheus scrapes, and however it
// stores histograms.
func TestStallAlertsWorkAtAnyScrapeInterval(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	text := "rule_files: [../" + exporterRules + ", ../" + nativeRules + "]\nevaluation_interval: 1m\ntests:\n"
	for _, interval := range []time.Duration{5 * time.Second, 30 * time.Second, 2 * time.Minute} {
		for _, stored := range [][2]bool{{true, false}, {false, true}, {true, true}} {
			text += fmt.Sprintf("  - name: every %v, classic and native %v\n    interval: %ds\n    input_series:\n", interval, stored, int(interval.Seconds())) +
				stallSeries("thrice", interval, stored[0], stored[1], 5, 15, 25) +
				stallSeries("seldom", interval, stored[0], stored[1], 4, 32, 60) +
				stallSeries("twice", interval, stored[0], stored[1], 2, 4) + `    promql_expr_test:
      - eval_time: 70m
        expr: group by (alertname, member) (count_over_time(ALERTS{alertname=~".*MemberStalling",alertstate="firing"}[1h]))
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdMemberStalling",member="thrice"}'}
          - {value: 1, labels: '{alertname="EtcdServerMemberStalling",member="thrice"}'}
          - {value: 1, labels: '{alertname="EtcdServerMemberStalling",member="seldom"}'}
`
		}
	}
	promtool(t, append([]string{"test", "rules"}, withRules(t, bundled(t), "stalls.yml", text)...)...)
}
