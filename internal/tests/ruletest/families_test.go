package ruletest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// scrapedBy returns the scraped metrics that the rules of a file read. Those that only the warning
// about missing metrics reads are left out, so that it cannot demand anything else.
func scrapedBy(t *testing.T, file string) []string {
	t.Helper()
	var all []string
	for _, r := range rulesOf(t, file) {
		names, err := promql.Metrics(r.Expr)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.HasSuffix(r.Record, ":metrics_missing") {
			all = append(all, names...)
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(name string) bool { return strings.Contains(name, ":") })
}

// healthyTarget returns a series for each metric whose name does not match a pattern. The target is a
// follower, or the exporter of a cluster with a quorum.
func healthyTarget(cluster string, metrics []string, dropped string) (inputs string) {
	for _, name := range metrics {
		labels, values := fmt.Sprintf(`cluster=%q,job="j",instance="i"`, cluster), "1x5"
		switch {
		case whole(dropped).MatchString(name):
			continue
		case strings.HasSuffix(name, "_bucket"):
			labels += `,le="+Inf"`
		case strings.HasPrefix(name, "grpc_"):
			labels += `,grpc_service="etcdserverpb.KV",grpc_code="OK"`
		case name == "etcd_monitor_threshold":
			labels += `,name="max_latency_seconds"`
		case name == "etcd_server_is_leader", name == "etcd_monitor_cluster_quorum_unknown":
			values = "0x5"
		}
		inputs += input(name, labels, values)
	}
	return inputs
}

// Patterns for the names of histograms in their two forms.
const (
	classicForm = `.*_(bucket|count)`
	nativeForm  = `.*_(duration|trip_time|handling)_seconds`
)

// Each family that the rules read, and that all releases export, is dropped in a cluster of its own.
func TestAlertFiresIfEtcdMetricFamilyIsMissing(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	common := scrapedBy(t, nativeRules)
	for _, release := range releases {
		exported := exposed(t, release)
		common = slices.DeleteFunc(common, func(name string) bool { _, ok := exported[name]; return !ok })
	}

	families, prefix := []string{"etcd_server_id", "etcd_server_has_leader", ".*_bucket"}, regexp.MustCompile(`^(etcd_)?[a-z]+_`)
	for _, name := range common {
		families = append(families, prefix.FindString(name)+".*")
	}

	inputs := healthyTarget("classic", common, nativeForm) + healthyTarget("native", common, classicForm)
	var warned []string
	for _, family := range slices.Compact(families) {
		inputs += healthyTarget(family, common, family+"|"+nativeForm)
		warned = append(warned, fmt.Sprintf("cluster=%q", family))
	}
	const query = `group by (cluster) (ALERTS{alertname="EtcdServerMetricsMissing",alertstate="firing"})`
	judge(t, rulesOf(t, nativeRules), "5m", inputs, expectation("25m", query, warned...))
}

// The metrics of each collector are dropped in one cluster, and the collector is off in another.
func TestAlertFiresIfCollectorMetricsAreMissing(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	mayBeEmpty := []string{"hash", "certificates", "backups", "prose"}
	metrics, row := scrapedBy(t, exporterRules), regexp.MustCompile("(?m)^\\| `(etcd_monitor_\\w+)`")
	var inputs string
	var warned []string
	add := func(cluster, collector, dropped string) {
		inputs += healthyTarget(cluster, metrics, dropped)
		if collector != "scrape" {
			labels := fmt.Sprintf(`cluster=%q,job="j",instance="i",collector=%q`, cluster, collector)
			inputs += input("etcd_monitor_scrape_collector_success", labels, "1x5")
		}
	}

	collectors, _, _ := strings.Cut(read(t, "../docs/metrics.md"), "\n### The exporter")
	for _, section := range strings.Split(collectors, "\n### ")[1:] {
		collector, _, _ := strings.Cut(section, "\n")
		var names []string
		for _, m := range row.FindAllStringSubmatch(section, -1) {
			names = append(names, m[1]+"(_bucket|_count)?")
		}

		add(collector+" classic", collector, nativeForm)
		add(collector+" native", collector, classicForm)
		add(collector+" off", "another", strings.Join(names, "|"))
		add(collector, collector, strings.Join(names, "|"))
		if collector == "thresholds" { // Pages need its metric, so its absence is reported whatever the reason.
			warned = append(warned, `cluster="thresholds off"`)
		}
		if !slices.Contains(mayBeEmpty, collector) {
			warned = append(warned, fmt.Sprintf("cluster=%q", collector))
		}
	}

	if len(warned) < 10 {
		t.Errorf("only %v are in docs/metrics.md", warned)
	}
	const query = `group by (cluster) (ALERTS{alertname="EtcdMetricsMissing",alertstate="firing"})`
	judge(t, rulesOf(t, exporterRules), "5m", inputs, expectation("25m", query, warned...))
}
