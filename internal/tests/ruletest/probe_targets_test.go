package ruletest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// targetLife holds the values of a target's metrics and of its `up` series, one a minute.
type targetLife struct{ metrics, up string }

func (l targetLife) exporter(name string) string {
	return fmt.Sprintf(`
      - {series: 'etcd_monitor_build_info{job="monitor",instance=%[1]q}', values: '%[2]s'}
      - {series: 'up{job="monitor",instance=%[1]q}', values: '%[3]s'}`, name, l.metrics, l.up)
}

func (l targetLife) probe(job, cluster string) string {
	return fmt.Sprintf(`
      - {series: 'etcd_monitor_cluster_up{job=%[1]q,instance=%[2]q,cluster=%[2]q,team="db"}', values: '%[3]s'}
      - {series: 'etcd_monitor_cluster_has_quorum{job=%[1]q,instance=%[2]q,cluster=%[2]q,team="db"}', values: '%[3]s'}
      - {series: 'etcd_monitor_cluster_identity{job=%[1]q,instance=%[2]q,cluster=%[2]q,team="db",subject="name"}', values: '%[3]s'}
      - {series: 'up{job=%[1]q,instance=%[2]q}', values: '%[4]s'}`, job, cluster, l.metrics, l.up)
}

// withTeamOnExporters adds the clusters' kept label to the exporters' targets.
func withTeamOnExporters(series string) string {
	return strings.ReplaceAll(series, `job="monitor"`, `job="monitor",team="db"`)
}

// In the manual's "One scrape per cluster", the exporter and each of its clusters are separate targets.
func TestProbeTargetsPageOnceForEachExporter(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	var (
		steady     = targetLife{metrics: "1x30", up: "1x30"}
		fails      = targetLife{metrics: "1x9 stale", up: "1x9 0x20"}
		failsNext  = targetLife{metrics: "1x11 stale", up: "1x11 0x18"}
		failsLater = targetLife{metrics: "1x19 stale", up: "1x19 0x10"}
		restarts   = targetLife{metrics: "1x9 stale 1x19", up: "1x9 0 1x19"}
		pauses     = targetLife{metrics: "1x11 stale _ _ 1x15", up: "1x11 0 0 0 1x15"}
		pausesSoon = targetLife{metrics: "1x9 stale _x3 1x16", up: "1x9 0x3 1x16"}
		pausesLate = targetLife{metrics: "1x12 stale _x3 1x13", up: "1x12 0x3 1x13"}
		vanishes   = targetLife{metrics: "1x9 stale", up: "1x9 stale"}
		expires    = targetLife{metrics: "1x9", up: "1x9"}
	)
	fleet := func(exporter, east, west targetLife) string {
		return exporter.exporter("a") + east.probe("a", "east") + west.probe("a", "west") + steady.exporter("b")
	}

	for _, c := range []struct {
		name, series string
		// pages lists instance@minute for the start of each page, and warnings does so for each warning.
		pages, warnings string
		// unseen is the number of clusters whose other pages are held at the end.
		unseen int
	}{
		{name: "healthy", series: fleet(steady, steady, steady)},
		{name: "cluster retired", series: fleet(steady, steady, vanishes)},
		{name: "cluster retired by a restart", series: fleet(restarts, restarts, vanishes)},
		{name: "exporter stops", series: fleet(fails, fails, failsNext), pages: "a@15", unseen: 2},
		{name: "exporter is scraped last", series: withTeamOnExporters(fleet(failsNext, fails, fails)), pages: "a@15", unseen: 2},
		{name: "exporter is scraped last and lacks the team", series: fleet(failsNext, fails, fails), pages: "a@17", unseen: 2},
		{name: "exporter vanishes", series: fleet(vanishes, fails, fails), pages: "a@15", unseen: 2},
		{name: "all its targets vanish", series: fleet(vanishes, vanishes, vanishes), pages: "a@15", unseen: 2},
		{name: "remote write ends", series: fleet(expires, expires, expires), pages: "a@19", unseen: 2},
		{name: "one scrape fails", series: fleet(steady, steady, fails), pages: "west@15", unseen: 1},
		{name: "one scrape fails after a restart", series: fleet(restarts, restarts, fails), pages: "west@15", unseen: 1},
		{name: "the exporter pauses after a scrape fails", series: fleet(pauses, steady, fails), pages: "west@15", unseen: 1},
		{name: "scrapes fail briefly in turn", series: fleet(steady, pausesSoon, pausesLate)},
		{name: "no cluster is scraped any more", series: fleet(steady, vanishes, vanishes), pages: "east@15 west@15", unseen: 2},
		{name: "a later fault", series: fleet(fails, fails, fails) + failsLater.probe("b", "north"), pages: "a@15 north@25", unseen: 3},
		{name: "one of a pair stops", series: fleet(fails, fails, fails) + steady.probe("b", "east") + steady.probe("b", "west"), warnings: "a@25"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			testSite(t, rules.Exporter, promql.Site{Keep: []string{"team"}}, fmt.Sprintf(`
    input_series:%s
    promql_expr_test:%s%s
      - eval_time: 30m
        expr: count(group by (cluster) (etcd_monitor:cluster_unseen)) or vector(0)
        exp_samples: [{value: %d}]
`, c.series, expectMonitorDown("critical", c.pages), expectMonitorDown("warning", c.warnings), c.unseen))
		})
	}
}

// Without helper alerts, no EtcdMonitorDown names the /probe targets of an exporter that has stopped.
func TestProbeTargetsThatWereUpAreNotReportedAsNeverUp(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	var (
		steady = targetLife{metrics: "1x30", up: "1x30"}
		fails  = targetLife{metrics: "1x2 stale", up: "1x2 0x28"}
		never  = targetLife{metrics: "_", up: "0x30"}
	)
	series := fails.exporter("a") + steady.exporter("b") +
		fails.probe("etcd-clusters", "east") + fails.probe("etcd-monitor-clusters", "west") +
		never.probe("etcd-clusters", "north") + never.probe("etcd-monitor-clusters", "south")

	all := slices.Concat(rulesOf(t, exporterRules), rulesOf(t, nativeRules))
	all = slices.DeleteFunc(all, func(r rule) bool { return r.Labels["severity"] == "none" })
	judge(t, all, "1m", series+"\n",
		expectation("30m", `group by (instance) (ALERTS{alertname=~".*NeverUp",alertstate="firing"})`, `instance="north"`, `instance="south"`))
}

// A site may have only the exporter's rules, and may give the job of its /probe targets any name.
func TestProbeTargetsThatNeverWorkedAreReported(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	var (
		steady = targetLife{metrics: "1x30", up: "1x30"}
		never  = targetLife{metrics: "_", up: "0x30"}
	)
	manual := regexp.MustCompile(`job_name: (\S+)\n +metrics_path: /probe`).FindStringSubmatch(read(t, "../docs/prometheus.md"))
	if manual == nil {
		t.Fatal("the manual has no job for /probe")
	}

	series := steady.exporter("a") + never.probe(manual[1], "alone") +
		steady.probe("etcd-clusters", "east") + never.probe("etcd-clusters", "misspelt") + never.probe("node", "foreign")
	judge(t, rulesOf(t, exporterRules), "1m", series+"\n",
		expectation("30m", `group by (instance) (ALERTS{kind="monitor_never_up",alertstate="firing"})`, `instance="alone"`, `instance="misspelt"`))
}

// expectMonitorDown returns a test of the instances for which EtcdMonitorDown has fired, and of when it began.
func expectMonitorDown(severity, starts string) string {
	var samples []string
	for start := range strings.FieldsSeq(starts) {
		instance, minute, _ := strings.Cut(start, "@")
		samples = append(samples, fmt.Sprintf(`{value: %s, labels: '{instance=%q,team="db"}'}`, minute, instance))
	}
	return fmt.Sprintf(`
      - eval_time: 30m
        expr: 31 - sum by (instance, team) (count_over_time(ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity=%q}[1h]))
        exp_samples: [%s]`, severity, strings.Join(samples, ", "))
}
