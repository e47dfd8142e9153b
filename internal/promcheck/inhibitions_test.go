package promcheck

import (
	"bytes"
	"compress/gzip"
	"io"
	"os"
	"slices"
	"strings"
	"testing"

	match "github.com/prometheus/alertmanager/pkg/labels"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// releasedFile returns the alertmanager.yml of a release.
func releasedFile(t *testing.T, release string) string {
	t.Helper()
	packed, err := os.ReadFile("testdata/alertmanager-" + release + ".yml.gz")
	etcdtest.OK(t, err)
	reader, err := gzip.NewReader(bytes.NewReader(packed))
	etcdtest.OK(t, err)
	text, err := io.ReadAll(reader)
	etcdtest.OK(t, err)
	return string(text)
}

func released(t *testing.T, release string) []inhibition {
	t.Helper()
	r, err := parseRouting(releasedFile(t, release))
	etcdtest.OK(t, err)
	return r.Inhibitions
}

// inNamespace returns the rules as the Prometheus Operator generates them from an AlertmanagerConfig.
func inNamespace(namespace string, all []inhibition) (generated []inhibition) {
	added := matchers{{Type: match.MatchEqual, Name: "namespace", Value: namespace}}
	for _, i := range all {
		i.Source, i.Target = slices.Concat(i.Source, added), slices.Concat(i.Target, added)
		generated = append(generated, i)
	}
	return generated
}

func TestReleasesWithOldInhibitRulesAreFlagged(t *testing.T) {
	t.Parallel()
	for _, release := range []string{"2026-11-28", "2026-12-24", "1.0.0", "1.1.0"} {
		f := healthyFacts(t)
		f.routing.value.Inhibitions = slices.Concat(f.inhibitions, released(t, release))
		r := judge(f, nil)
		if codes(r) != "inhibitions_mute_pages" || r.Health != cluster.Unhealthy {
			t.Fatalf("%s:\n%s", release, r.Text())
		}

		named := strings.Join(r.Findings[0].Items, "\n")
		if !strings.Contains(named, `via="proxy"`) || strings.Contains(named, `severity=~"warning|info"`) {
			t.Errorf("%s: want the rule for proxied members, and none for warnings:\n%s", release, named)
		}
	}
}

func TestJudgeInhibitions(t *testing.T) {
	const mutes = "inhibitions_mute_pages"
	old := released(t, "1.1.0")
	having := func(list string) func(*facts) {
		return func(f *facts) {
			f.routing.value.Inhibitions = nil
			etcdtest.OK(t, parseYAML(list, &f.routing.value.Inhibitions))
		}
	}
	fromChart := func(namespace string) func(*facts) {
		return func(f *facts) {
			f.rules.value = nil
			f.load(ofExporter, labels{"namespace": "ours"})
			f.routing.value.Inhibitions = inNamespace(namespace, old)
		}
	}

	judgeAll(t, []judgeCase{
		{name: "none", says: "optional", change: having("[]")},
		{name: "one is missing", says: "lacks 1 of", change: func(f *facts) { f.routing.value.Inhibitions = f.inhibitions[1:] }},
		{name: "old, by the operator", codes: mutes, says: "EtcdQuorumLost", change: fromChart("ours")},
		{name: "old, for another namespace", change: fromChart("theirs")},
		{name: "old, without helper alerts", codes: mutes, change: func(f *facts) {
			f.dropHelpers()
			f.routing.value.Inhibitions = old
		}},
		{name: "old, before the first scrape", codes: mutes + " no_series routes? targets?", change: func(f *facts) {
			f.sets[ofExporter].markers, f.sets[ofNative].markers, f.up.value = nil, nil, upSeries{}
			f.routing.value.Inhibitions = old
		}},
		{
			name: "deprecated keys", codes: "inhibitions_by_others",
			change: having("[{source_match: {severity: critical}, target_match: {severity: warning}}]"),
		},
		{name: "deprecated keys, for pages", codes: mutes, change: having("[{target_match_re: {severity: crit.*}}]")},
		{name: "another team", change: having("[{target_matchers: [team=web]}]")},
		{name: "another cluster", change: having("[{target_matchers: [cluster=test]}]")},
		{name: "the source is in another cluster", change: having("[{source_matchers: [cluster=b], equal: [cluster]}]")},
		{name: "the same node", change: having("[{source_matchers: [alertname=NodeDown], equal: [node]}]")},
		{name: "both sides match both", change: having("[{source_matchers: [severity=critical], equal: [alertname]}]")},
		{name: "the same cluster", codes: mutes, change: having("[{source_matchers: [alertname=Upgrade], equal: [cluster]}]")},
		{name: "one member", codes: mutes, change: having("[{target_matchers: [instance=a2]}]")},
		{name: "a label of the fault", codes: mutes, says: "EtcdAlarmActive", change: having("[{target_matchers: [alarm=NOSPACE]}]")},
	})
}

func TestJudgeInhibitionsWithCustomLabels(t *testing.T) {
	t.Parallel()
	site := promql.Site{ClusterLabel: "etcd", Keep: []string{"team"}}
	f, err := newFacts(site)
	etcdtest.OK(t, err)
	f.load(ofExporter, nil)
	f.scrape(ofExporter, labels{"etcd": "prod", "team": "db"}, "a", 100)
	f.alertmanagers.value = []string{"http://alertmanager.example"}
	f.route(discardingHelpers)
	if r := judge(f, nil); len(r.Findings) > 0 {
		t.Errorf("with the current rules:\n%s", r.Text())
	}

	old := released(t, "1.1.0")
	for n, i := range old {
		old[n].Equal = slices.Concat(site.Identity(), filter(i.Equal, func(name string) bool { return name != promql.Cluster }))
	}
	f.routing.value.Inhibitions = old
	if r := judge(f, nil); codes(r) != "inhibitions_mute_pages" {
		t.Errorf("with the old rules:\n%s", r.Text())
	}
}

func (f *facts) dropHelpers(except ...string) {
	f.rules.value = filter(f.rules.value, func(l loadedRule) bool {
		return l.Labels["severity"] != "none" || slices.Contains(except, l.Name)
	})
}

func TestJudgeHelperAlerts(t *testing.T) {
	const untouched, sent = "{receiver: pager}", "helper_alerts_sent"
	judgeAll(t, []judgeCase{
		{name: "an untouched Alertmanager", change: func(f *facts) {
			f.dropHelpers()
			f.route(untouched)
			f.routing.value.Inhibitions = nil
		}},
		{name: "sent", codes: sent, says: "EtcdDefragRunning", change: func(f *facts) { f.route(untouched) }},
		{name: "dropped by Prometheus", change: func(f *facts) {
			f.route(untouched)
			f.alerting("{alert_relabel_configs: [{source_labels: [severity], regex: none, action: drop}]}")
		}},
		{name: "a watchdog without a route", codes: sent, says: rules.WatchdogAlert, change: func(f *facts) {
			f.dropHelpers(rules.WatchdogAlert)
			f.route(untouched)
		}},
		{name: "a watchdog with a route", change: func(f *facts) {
			f.dropHelpers(rules.WatchdogAlert)
			f.route("{receiver: pager, routes: [{matchers: [alertname=~.*Watchdog]}]}")
		}},
		{name: "a receiver without a watchdog", codes: "rules_missing", says: rules.WatchdogAlert, change: func(f *facts) {
			f.dropHelpers()
			f.watchdog = true
		}},
		{name: "only one is missing", codes: "rules_missing", change: func(f *facts) { *f.loaded("EtcdDefragRunning") = loadedRule{} }},
	})
}
