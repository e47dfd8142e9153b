package promcheck

import (
	"errors"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

func configured(names ...string) func(*facts) {
	return func(f *facts) {
		var clusters []config.Cluster
		for _, name := range names {
			clusters = append(clusters, config.Cluster{Name: name, Labels: map[string]string{"rack": "not kept"}})
		}
		f.expectClusters(clusters)
	}
}

func onlyRulesOf(set int) func(*facts) {
	return func(f *facts) {
		f.rules.value = nil
		f.load(set, nil)
	}
}

func TestConfiguredClustersMustBeScraped(t *testing.T) {
	const code = "cluster_not_scraped"
	nativeWest := func(f *facts) { f.scrape(ofNative, labels{"cluster": "west"}, "w", 100) }
	unlabelled := func(f *facts) { f.scrape(ofNative, nil, "w", 100) }

	judgeAll(t, []judgeCase{
		{name: "all are", change: configured("prod")},
		{name: "one is forgotten", codes: code, says: `{cluster="west"}`, change: configured("prod", "west")},
		{name: "an unnamed one is forgotten", codes: code, change: configured("prod", config.DefaultName)},
		{name: "a flag may have named it", says: "under another name", change: configured(config.DefaultName)},
		{name: "the native rules watch it", change: inTurn(configured("prod", "west"), nativeWest)},
		{name: "its series have no rules", codes: code, change: inTurn(configured("prod", "west"), nativeWest, onlyRulesOf(ofExporter))},
		{name: "the native rules lack it", codes: code, change: inTurn(configured("west"), onlyRulesOf(ofNative))},
		{name: "they may call it after its job", says: "under another name", change: inTurn(configured("west"), onlyRulesOf(ofNative), unlabelled)},
		{name: "the series are unknown", codes: "series?", change: inTurn(configured("west"), func(f *facts) {
			f.sets[ofExporter].err = errors.New("timeout")
		})},
	})
}

func TestNamesakeAtAnotherSiteIsNotTheConfiguredCluster(t *testing.T) {
	for region, want := range map[string]bool{"eu": false, "us": true} {
		f := emptyFacts(t, promql.Site{Keep: []string{"region"}})
		f.load(ofExporter, nil)
		f.scrape(ofExporter, labels{"cluster": "prod", "region": "eu"}, "a", 100)
		f.expectClusters([]config.Cluster{{Name: "prod", Labels: map[string]string{"region": region}}})

		if got := slices.ContainsFunc(judge(f, nil).Findings, func(f Finding) bool { return f.Code == codeClusterNotScraped }); got != want {
			t.Errorf("for %s, the finding is %t", region, got)
		}
	}
}

func TestRuleThatTakesExporterForMemberIsFoundByWhatItSelects(t *testing.T) {
	for _, c := range []struct {
		query, exporterJob string
		want               bool
	}{
		{query: `count(up{job=~".*etcd.*"} == 1) < 2`, want: true},
		{query: `sum by (job) (max_over_time({__name__="up",job=~"(kube-)?etcd.*"}[5m]))`, want: true},
		{query: `changes(process_start_time_seconds{job=~".*etcd.*"}[1h]) > 3`, want: true},
		{query: `up{job=~"kube-etcd.*"}`, exporterJob: "kube-etcd-exporter", want: true},
		{query: `count(up{job="kube-etcd"})`, exporterJob: "kube-etcd", want: true},
		{query: `count(up{job=~".*etcd.*"})`, exporterJob: "etcd", want: true},

		{query: `up == 0`},
		{query: `up{namespace="etcd"} == 0`},
		{query: `up{job!="kube-etcd"} == 0`},
		{query: `up{job="kube-etcd"} == 0`},
		{query: `up{job="etcd-monitor"} == 0`},
		{query: `up{job=~"etcd-mon.*"} == 0`},
		{query: `up{job=~"kube-etcd|etcd-monitor"} == 0`},
		{query: `up{job=~".*etcd.*",job!="etcd-monitor"} == 0`},
		{query: `etcd_server_has_leader{job=~".*etcd.*"} == 0`},
		{query: `up{job=~".*etcd.*"} == 0`, exporterJob: "cluster-monitor"},
	} {
		exporter := labels{"job": "etcd-monitor", "instance": "monitor:8080", "namespace": "etcd"}
		if c.exporterJob != "" {
			exporter["job"] = c.exporterJob
		}
		query, err := promql.Parse(c.query)
		if err != nil {
			t.Fatal(err)
		}

		members := []sample{{Labels: labels{"job": "kube-etcd", "instance": "m1:2379", "namespace": "etcd"}}}
		mistakes := func(s promql.Selector) bool { return takesForMember(s, exporter, members) }
		if got := slices.ContainsFunc(query.Selectors(), mistakes); got != c.want {
			t.Errorf("%s, beside the job %s: got %t", c.query, exporter["job"], got)
		}
	}
}

func TestGlobalConflictIsCritical(t *testing.T) {
	const running = `
global: {slack_app_token: <secret>}
route: {receiver: pager, group_by: [alertname, cluster], routes: [{receiver: nobody, matchers: [severity=none]}, {matchers: ['alertname=~"Etcd.+"', 'origin=~"exporter|native|apiserver"'], receiver: etcd-slack}]}
receivers: [{name: nobody}, {name: pager}, {name: etcd-slack, slack_configs: [{api_url_file: /ours, app_token: <secret>}]}]`

	judgeAll(t, []judgeCase{{name: "a Slack app", codes: "global_conflict", says: "Move the token", change: func(f *facts) {
		f.routing = new(answerOf(parseRunningRouting(running)))
	}}})
}
