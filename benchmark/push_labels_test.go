package benchmark

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/pushgateway"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// A push fails if a metric has a label of its grouping key.
func TestPushedMetricLabelsAreReservedInConfig(t *testing.T) {
	for _, m := range slices.Concat(outcomeMetrics(OutcomePassed, time.Time{}, 0), resultMetrics(Report{})) {
		if m.label != "" && !slices.Contains(config.TakenLabels, m.label) {
			t.Errorf("config.TakenLabels lacks %s, a label of %s", m.label, m.name)
		}
	}
}

func TestTwoSitesShareAPushgateway(t *testing.T) {
	suite.Integration(t)
	shared, read := gateway(t)
	report := sampleReport()
	at := func(site string, interval time.Duration) Gateway {
		g := shared
		g.Interval, g.Naming = interval, &config.Naming{
			Site:     promql.Site{ClusterLabel: "etcd", Keep: []string{"cluster", "team"}},
			LabelsOf: func(string) map[string]string { return map[string]string{"cluster": site, "env": "live"} },
		}
		return g
	}

	// The runs without an interval must each find that of their own site.
	for _, g := range []Gateway{at("eu/paris", time.Hour), at("new york", time.Minute), at("eu/paris", 0), at("new york", 0)} {
		etcdtest.OK(t, g.Push(t.Context(), report))
	}
	const rest = `,etcd="prod/eu 1",instance="",job="etcd-monitor-benchmark",type="write"} `
	const paris, york = intervalMetric + `{cluster="eu/paris"` + rest + "3600\n", intervalMetric + `{cluster="new york"` + rest + "60\n"
	if got := read("/metrics"); !strings.Contains(got, paris) || !strings.Contains(got, york) {
		t.Errorf("want %s and %s in:\n%s", paris, york, got)
	}

	etcdtest.OK(t, at("eu/paris", 0).Delete(t.Context(), pushgateway.Group{Cluster: report.Cluster, Type: report.Type}))
	etcdtest.Eventually(t, time.Minute, "the results of only one site to be deleted", func() bool {
		got := read("/metrics")
		return !strings.Contains(got, "paris") && strings.Contains(got, york)
	})
}

func TestScenariosHaveTheirOwnGroups(t *testing.T) {
	suite.Integration(t)
	g, read := gateway(t)
	scenarios := []string{"", "large", "a/b", "a b", "a+b", "a%20b", "größe", "../..", "a?b#c"}
	report := func(scenario, commit string) Report {
		r := sampleReport()
		r.Scenario, r.Labels, r.Settings.Connections = scenario, map[string]string{"commit": commit}, 7
		r.Server.Members = []MemberReport{{Version: "3.7.3"}, {}, {Version: "3.6.16"}, {Version: "3.7.3"}}
		return r
	}
	for _, commit := range []string{"old", "new"} {
		for _, scenario := range scenarios {
			etcdtest.OK(t, g.Push(t.Context(), report(scenario, commit)))
		}
	}

	const info = `cluster="prod/eu 1",commit="new",instance="",job="etcd-monitor-benchmark",server_version="3.6.16,3.7.3",setting_connections="7"`
	got := read("/metrics")
	if strings.Count(got, info) != len(scenarios) || strings.Count(got, "commit=") != len(scenarios) {
		t.Errorf("want one info series for each scenario in:\n%s", got)
	}

	for i, scenario := range scenarios {
		if scenario != "" && !strings.Contains(read("/metrics"), config.ScenarioLabel+`="`+scenario+`"`) {
			t.Errorf("the scenario %q is missing", scenario)
		}
		etcdtest.OK(t, g.Delete(t.Context(), report(scenario, "").Group()))
		etcdtest.Eventually(t, time.Minute, "only one group to be deleted", func() bool {
			return strings.Count(read("/metrics"), info) == len(scenarios)-i-1
		})
	}
}
