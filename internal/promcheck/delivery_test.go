package promcheck

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

const (
	stackInhibitions = `
- {source_matchers: [severity = critical], target_matchers: [severity =~ warning|info], equal: [namespace, alertname]}
- {source_matchers: [severity = warning], target_matchers: [severity = info], equal: [namespace, alertname]}
- {source_matchers: [alertname = InfoInhibitor], target_matchers: [severity = info], equal: [namespace]}
- {target_matchers: [alertname = InfoInhibitor]}`

	someTimes = `
time_intervals:
- {name: night, time_intervals: [{times: [{start_time: "00:00", end_time: "06:00"}]}]}
- {name: december, time_intervals: [{months: [december]}]}
- {name: patches, time_intervals: [{days_of_month: ["20"], times: [{start_time: "02:15", end_time: "02:45"}]}]}
- {name: past, time_intervals: [{years: ["2001"]}]}
mute_time_intervals: [{name: ever, time_intervals: [{weekdays: ["sunday:saturday"]}]}]
`
)

func inTurn(changes ...func(*facts)) func(*facts) {
	return func(f *facts) {
		for _, change := range changes {
			change(f)
		}
	}
}

// routedFirst puts routes before the one that discards the helper alerts.
func routedFirst(routes string) func(*facts) {
	return func(f *facts) {
		f.route("{receiver: pager, routes: [" + routes + ", {receiver: nobody, matchers: [severity=none]}]}" + someTimes)
	}
}

func inhibited(list string) func(*facts) {
	return func(f *facts) {
		f.routing.value.Inhibitions = nil
		f.routing.err = parseYAML(list, &f.routing.value.Inhibitions)
	}
}

func relabelled(step string) func(*facts) {
	return func(f *facts) { f.alerting("{alert_relabel_configs: [" + step + "]}") }
}

func foreignRule(name, query string) func(*facts) {
	return func(f *facts) { f.rules.value = append(f.rules.value, loadedRule{Name: name, Query: query}) }
}

func addBilling(f *facts) { f.scrape(ofExporter, labels{"cluster": "billing"}, "b", 100) }

func noRules(f *facts) { f.rules.value = nil }

// release loads the exporter's rules for one cluster, as the chart does.
func release(namespace, name string) func(*facts) {
	return func(f *facts) {
		first := len(f.rules.value)
		f.load(ofExporter, nil)
		for i, r := range f.sets[ofExporter].rules {
			l := &f.rules.value[first+i]
			l.Query = strings.ReplaceAll(l.Query, clusterUp+"[", fmt.Sprintf(`%s{cluster=~"|%s"}[`, clusterUp, name))
			if r.Alert != "" {
				l.Labels = mergeLabels(l.Labels, labels{"namespace": namespace, releaseLabel: namespace + "/" + name})
			}
		}
	}
}

func TestJudgeRoutes(t *testing.T) {
	const nobody, sent, atTimes = "alerts_reach_nobody", "helper_alerts_sent", "pages_muted_at_times"
	const page, watchdog = "{matchers: [severity=critical], ", "{matchers: [alertname=EtcdMonitorWatchdog]"
	lost := func(matcher string) func(*facts) {
		return routedFirst("{receiver: nobody, matchers: [" + matcher + "]}")
	}
	const stillMutes, mutesNothing = "EtcdMonitorScrapeSlow, EtcdNoFaultTolerance,", "Some alerts are turned off by name."
	dropMemberDown := relabelled("{source_labels: [alertname], regex: EtcdMemberDown, action: drop}")
	firing := func(f *facts) { f.alertDelivery.value.firing = []sample{{Labels: labels{"alertname": "EtcdA"}}} }

	judgeAll(t, []judgeCase{
		{name: "warnings", codes: nobody, says: "warning: Warnings reach nobody", change: lost("severity=warning")},
		{name: "info", says: "info: Info alerts reach nobody", change: lost("severity=info")},
		{name: "a warning by name", says: "turned off by name", change: lost("alertname=EtcdSlowApplies")},
		{name: "several by name", says: "turned off by name", change: lost("alertname=~EtcdBackup.+|EtcdWALFsyncSlow")},
		{name: "by name in one cluster", change: inTurn(addBilling, lost("alertname=EtcdSlowApplies, cluster=billing"))},
		{name: "muted by name", change: routedFirst("{match: {alertname: EtcdSlowApplies}, mute_time_intervals: [ever]}")},
		{name: "dropped by name", change: relabelled("{source_labels: [alertname], regex: EtcdSlowApplies, action: drop}")},
		{name: "what stays muted", says: stillMutes, change: lost("alertname=EtcdMemberDown")},
		{name: "muted through the helper", says: stillMutes, change: dropMemberDown},
		{name: "dropped, without helpers", says: mutesNothing, change: inTurn(dropMemberDown, func(f *facts) { f.dropHelpers() })},
		{name: "without inhibition rules", says: mutesNothing, change: inTurn(lost("alertname=EtcdMemberDown"), inhibited("[]"))},
		{name: "its target is off too", says: mutesNothing, change: lost("alertname=~EtcdSlowApplies|EtcdServerSlowApplies")},
		{name: "muted for some methods", says: "mutes EtcdServerWritesSlow, EtcdWritesSlow.", change: lost("alertname=EtcdServerGRPCRequestsSlow")},
		{name: "a page that mutes warnings", says: "mutes EtcdDatabaseFragmented,", change: lost("alertname=EtcdDatabaseFillingUp")},
		{name: "an outage by name", codes: nobody, says: "nobody: EtcdQuorumLost.", change: lost("alertname=~EtcdQuorumLost|EtcdLatencySLOBurn")},
		{name: "any name", codes: nobody, change: lost("alertname=~Etcd.+, severity=warning")},
		{name: "every name", codes: nobody, change: lost("alertname!=" + unmatchedValue + ", severity=warning")},
		{
			name: "by name, and its severity too", codes: nobody, says: "Warnings reach nobody",
			change: routedFirst("{receiver: nobody, match: {alertname: EtcdSlowApplies}}, {receiver: nobody, match: {severity: warning}}"),
		},
		{name: "the last member", codes: nobody, change: lost("instance=a2")},
		{name: "one alarm", codes: nobody, says: "nobody: EtcdAlarmActive,", change: lost("alarm=CORRUPT")},
		{name: "one operation", codes: nobody, says: "nobody: EtcdLatencySLOBurn.", change: lost("op=write")},
		{name: "a helper with the kind of a page", codes: sent, says: "EtcdFaultKnown", change: routedFirst("{match: {kind: quorum_lost}}")},
		{name: "the watchdog continues", codes: sent, change: func(f *facts) {
			f.dropHelpers(rules.WatchdogAlert)
			f.route("{receiver: pager, routes: [" + watchdog + ", continue: true}, {}]}")
		}},
		{
			name: "the watchdog comes too late", codes: "watchdog_lost",
			change: routedFirst("{receiver: nobody, matchers: [severity=none]}, " + watchdog + "}"),
		},

		{name: "the watchdog is muted", codes: "watchdog_lost", change: inTurn(
			routedFirst(watchdog+"}"), inhibited("[{source_matchers: [severity=critical], target_matchers: [severity=none]}]"))},
		{name: "pages go to another Alertmanager", codes: "alert-labels?", change: func(f *facts) {
			f.alertmanagerURL = "http://a"
			f.alerting(`{alertmanagers: [{}, {static_configs: [{targets: [a]}],
  alert_relabel_configs: [{source_labels: [severity], regex: critical, action: drop}]}]}`)
		}},

		{name: "not at night", codes: atTimes, change: routedFirst(page + "mute_time_intervals: [night]}")},
		{name: "not in December", codes: atTimes, change: routedFirst(page + "mute_time_intervals: [december]}")},
		{name: "not for half an hour a month", codes: atTimes, change: routedFirst(page + "mute_time_intervals: [patches]}")},
		{name: "never", codes: nobody, change: routedFirst(page + "active_time_intervals: [past]}")},
		{name: "warnings by day", change: routedFirst("{matchers: [severity=warning], mute_time_intervals: [night]}")},
		{
			name:   "two shifts",
			change: routedFirst(page + "mute_time_intervals: [night], continue: true}, " + page + "active_time_intervals: [night]}"),
		},
		{name: "an unknown zone", codes: "routes?", change: func(f *facts) {
			f.dropHelpers()
			f.route("{receiver: pager, routes: [{mute_time_intervals: [a]}]}\ntime_intervals: [{name: a, time_intervals: [{location: Moon}]}]")
		}},

		{name: "not arriving", codes: "alerts_not_arriving", change: firing},
		{name: "not sent", change: inTurn(firing, relabelled("{source_labels: [alertname], regex: EtcdA, action: drop}"))},
		{name: "arriving", change: inTurn(firing, func(f *facts) {
			f.alertDelivery.value.received = []receivedAlert{{Labels: labels{"alertname": "EtcdA"}}}
		})},
	})
}

func TestJudgeGrouping(t *testing.T) {
	const delayed, grouped, page = "pages_delayed", "pages_grouped", "{matchers: [severity=critical], "
	const prompt = "group_by: [alertname, cluster], group_wait: 0s, group_interval: 1m"
	below := func(root, routes string) func(*facts) {
		return func(f *facts) {
			f.route("{receiver: pager, " + root + ", routes: [{receiver: nobody, matchers: [severity=none]}, " + routes + "]}" + someTimes)
		}
	}

	judgeAll(t, []judgeCase{
		{name: "a long interval", codes: delayed, says: `"pager" (group_interval: 2h)`, change: routedFirst(page + "group_interval: 2h}")},
		{name: "an inherited wait", codes: delayed, says: "group_wait: 10m", change: below("group_wait: 10m", page+"}")},
		{name: "one group", codes: grouped, says: "group_by: []", change: routedFirst(page + "group_by: []}")},
		{name: "by namespace", codes: grouped, says: "group_by: [namespace]", change: below("group_by: [namespace]", page+"}")},
		{name: "two clusters by name", codes: grouped, change: inTurn(addBilling, routedFirst(page+"group_by: [alertname]}"))},
		{
			name: "only the night shift is slow", codes: delayed,
			change: routedFirst(page + "mute_time_intervals: [night], continue: true}, " + page + "active_time_intervals: [night], group_wait: 1h}"),
		},

		{name: "one cluster by name", change: routedFirst(page + "group_by: [alertname]}")},
		{name: "by all labels", change: inTurn(addBilling, routedFirst(page+"group_by: ['...']}"))},
		{name: "a route for one page", change: routedFirst("{matchers: [alertname=EtcdQuorumLost], group_by: []}")},
		{name: "only warnings are slow", change: below("group_by: [], group_wait: 1h, group_interval: 2h", page+prompt+"}")},
		{name: "a slow copy", change: routedFirst(page + "group_by: [], group_wait: 1h, continue: true}, " + page + prompt + "}")},
	})
}

func TestAlertOfAnotherClusterDoesNotCountAsArrived(t *testing.T) {
	arrives := func(cluster string) func(*facts) {
		return func(f *facts) {
			f.alertDelivery.value.firing = []sample{{Labels: labels{"alertname": "EtcdA", "cluster": "a"}}}
			f.alertDelivery.value.received = []receivedAlert{{Labels: labels{"alertname": "EtcdA", "cluster": cluster, "replica": "2"}}}
		}
	}

	judgeAll(t, []judgeCase{
		{name: "the same cluster", change: arrives("a")},
		{name: "another cluster", codes: "alerts_not_arriving", change: arrives("b")},
		{name: "renamed on the way", change: inTurn(arrives("eu-a"), relabelled("{source_labels: [cluster], target_label: cluster, replacement: eu-$1}"))},
	})
}

// These steps are written as Prometheus 2.42 reports them.
func TestJudgeRelabellingWithEmptyStrings(t *testing.T) {
	judgeAll(t, []judgeCase{
		{name: "regex", change: inTurn(addBilling, relabelled(
			"{source_labels: [cluster], separator: ;, regex: null, target_label: cluster, replacement: none, action: replace}"))},
		{name: "separator", codes: "alerts_reach_nobody", change: relabelled(
			"{source_labels: [origin, severity], regex: nativecritical, replacement: $1, action: drop}")},
		{name: "replacement", codes: "alerts_alike inhibitions_cross_clusters", change: inTurn(addBilling, relabelled(
			"{source_labels: [cluster], separator: ;, regex: (.*), target_label: cluster, action: replace}"))},
	})
}

func TestJudgeAcceptsClustersThatDoNotPage(t *testing.T) {
	delivery, err := rules.Alertmanager(config.Alerts{
		NoPaging:  []string{"billing"},
		Slack:     config.Slack{Enabled: true},
		PagerDuty: config.PagerDuty{Enabled: true},
		Routes:    map[string][]string{"critical": {"pagerduty"}},
	}, rules.DeliveryOptions{})
	etcdtest.OK(t, err)

	load := func(f *facts) { f.routing = new(answerOf(parseRouting(string(delivery.Config)))) }
	judgeAll(t, []judgeCase{{name: "one of two", change: inTurn(addBilling, load)}})
}

func TestJudgeReportsOverbroadInhibitRules(t *testing.T) {
	const cross, others = "inhibitions_cross_clusters", "inhibitions_by_others"
	stack, inhibitor, forInfo := inhibited(stackInhibitions), foreignRule(infoInhibitor, alertsMetric), routedFirst("{match: {severity: info}}")
	ofWarnings := func(source, equal string) func(*facts) {
		return inhibited(fmt.Sprintf("[{source_matchers: [%s], target_matchers: [severity=warning], equal: [%s]}]", source, equal))
	}
	ofPages := inhibited("[{source_matchers: [alertname=A], target_matchers: [severity=critical], equal: [node]}]")
	fires := func(alert labels) func(*facts) {
		return func(f *facts) { f.foreignAlerts.value = []receivedAlert{{Labels: alert}} }
	}

	judgeAll(t, []judgeCase{
		{name: "ours, with one exporter for two clusters", change: func(f *facts) {
			f.scrape(ofExporter, labels{"cluster": "billing"}, "a", 200)
		}},
		{name: "the stack, one cluster", says: "If you add a second cluster", change: stack},
		{name: "the stack, two clusters", codes: cross, says: "EtcdDatabaseNearQuota", change: inTurn(stack, addBilling)},
		{name: "at equal cluster", change: inTurn(ofWarnings("severity=critical", "cluster"), addBilling)},
		{
			name: "the cluster is overwritten", codes: "alerts_alike " + cross,
			change: inTurn(addBilling, relabelled("{target_label: cluster, replacement: eu}")),
		},

		{name: "InfoInhibitor", says: "info: InfoInhibitor mutes", change: inTurn(stack, inhibitor)},
		{name: "InfoInhibitor, and a route for info", codes: others, change: inTurn(forInfo, stack, inhibitor)},
		{name: "InfoInhibitor is off", change: inTurn(forInfo, stack)},
		{name: "a label that both lack", codes: others, change: ofWarnings("severity=critical", "node")},
		{name: "a source that may lack a label", says: "unrelated alerts", change: ofPages},
		{name: "a source that lacks it", codes: "inhibitions_mute_pages", change: inTurn(ofPages, fires(labels{"alertname": "A"}))},
		{name: "a source that has it", change: inTurn(ofPages, fires(labels{"alertname": "A", "node": "a"}))},
		{
			name:   "pages are on both sides",
			change: inhibited("[{source_matchers: [severity=critical], target_matchers: [severity=~critical|warning], equal: [cluster]}]"),
		},
		{name: "pages mute everything else", codes: others, says: "DEGRADED", change: inhibited("[{source_matchers: [severity=critical]}]")},
		{
			name: "only our pages are on both sides", codes: "inhibitions_mute_pages",
			change: inhibited("[{source_matchers: [severity=critical], target_matchers: [alertname=~Etcd.+], equal: [cluster]}]"),
		},
		{name: "pages become warnings", change: relabelled("{source_labels: [severity], regex: critical, target_label: severity, replacement: warning}")},
		{name: "a warning becomes a page", codes: "inhibitions_mute_pages", change: inTurn(
			relabelled("{source_labels: [alertname], regex: EtcdMemberDown, target_label: severity, replacement: critical}"),
			inhibited("[{source_matchers: [alertname=A], target_matchers: [alertname=EtcdMemberDown]}]"))},
		{name: "the cluster under another label", change: inTurn(
			relabelled("{source_labels: [cluster], target_label: etcd}"), ofWarnings("severity=critical", "etcd"))},
		{name: "a maintenance", says: "unrelated alerts", change: ofWarnings("alertname=Maintenance", "")},
		{name: "a watchdog", codes: "alerts_always_muted", change: inTurn(ofWarnings("alertname=A", "node"), foreignRule("A", "vector(1)"))},
	})
}

func TestJudgeMultipleHelmReleases(t *testing.T) {
	first := inTurn(noRules, addBilling, release("a", "prod"), inhibited(stackInhibitions))
	judgeAll(t, []judgeCase{
		{name: "each for its own", change: inTurn(first, release("b", "billing"))},
		{name: "in one namespace", codes: "inhibitions_cross_clusters", change: inTurn(first, release("a", "billing"))},
		{name: "both for one", codes: "cluster_not_covered rules_duplicated", change: inTurn(first, release("b", "prod"))},
		{
			name: "one for all", codes: "inhibitions_cross_clusters rules_duplicated",
			change: inTurn(first, func(f *facts) { f.load(ofExporter, nil) }),
		},
		{
			name: "one has no receiver", codes: "alerts_reach_nobody", says: ".\n  {cluster=\"billing\"}\n  ->",
			change: inTurn(first, release("b", "billing"), routedFirst("{receiver: nobody, matchers: [namespace=b]}")),
		},
	})
}

func TestJudgeChecksServerVersionsAndIntervals(t *testing.T) {
	const old = "version_unsupported"
	scraped := func(interval, timeout string) func(*facts) {
		return func(f *facts) {
			f.targets.value[0].ScrapeInterval, f.targets.value[0].ScrapeTimeout = interval, timeout
		}
	}

	limited := func(global int, job string, own int) func(*facts) {
		return func(f *facts) {
			for i := range f.targets.value {
				f.targets.value[i].ScrapePool = "ours"
			}
			f.settings = answerOf(parsePromConfig(fmt.Sprintf(`
global: {evaluation_interval: 1m, label_value_length_limit: %d}
scrape_config_files: [jobs.yml]
scrape_configs: [{job_name: %s, label_value_length_limit: %d}]`, global, job, own)))
		}
	}

	judgeAll(t, []judgeCase{
		{name: "old Prometheus", codes: old, change: func(f *facts) { f.prometheus.version.value = "2.9.2" }},
		{name: "old Alertmanager", codes: old, change: func(f *facts) { f.alertmanager.version.value = "0.24.0" }},
		{name: "VictoriaMetrics", codes: "alert-labels?", says: "the version of Prometheus: not reported", change: func(f *facts) {
			f.prometheus = serverState{version: answerOf("2.24.0", nil), reloadFailed: answerOf(false, errNoEndpoint)}
			f.settings.err = errNoEndpoint
		}},
		{name: "no answer", codes: "servers?", change: func(f *facts) { f.prometheus.reloadFailed.err = errors.New("timeout") }},

		{name: "the shortest interval", change: scraped("5s", "5s")},
		{name: "too often", codes: "scrape_interval", says: "DEGRADED", change: scraped("1s", "1s")},
		{name: "too seldom", codes: "scrape_interval", says: "UNHEALTHY", change: scraped("5m", "10s")},
		{name: "impatient", codes: "scrape_timeout", change: scraped("15s", "5s")},
		{name: "short labels", codes: "scrape_limit", change: limited(0, "ours", 189)},
		{name: "short labels everywhere", codes: "scrape_limit", change: limited(128, "theirs", 1000)},
		{name: "short labels for others", change: limited(128, "ours", 190)},
		{name: "a job in another file", says: "of jobs in scrape_config_files", change: limited(0, "theirs", 0)},
		{name: "short labels without prose", change: inTurn(limited(0, "ours", 128), func(f *facts) {
			f.proseDisabled.value = f.sets[ofExporter].markers
		})},
		{name: "one slow group", codes: "evaluation_interval", change: func(f *facts) {
			f.loaded("EtcdQuorumLost").interval = model.Duration(3 * time.Minute)
		}},

		{name: "a rule for every etcd", codes: "exporter_taken_for_etcd", says: "Quorum reads", change: inTurn(
			foreignRule("Quorum", `count(up{job=~".*etcd.*"} == 1) < 2`),
			func(f *facts) {
				f.up.value.likelyEtcd = []sample{{labels{"job": "etcd-monitor", "instance": "a"}, 1}}
				f.up.value.recentlySeen = append(f.up.value.recentlySeen, f.up.value.likelyEtcd...)
				f.sets[ofExporter].presentInputs[buildInfo] = f.up.value.likelyEtcd
			},
		)},
		{name: "the mixin, for etcd", change: foreignRule("etcdMembersDown", `up{job="native"} == 0 or etcd_server_id`)},
	})
}

func TestHealthyFleetReportFitsOnOneScreen(t *testing.T) {
	t.Parallel()
	f := healthyFacts(t)
	routes := "{receiver: nobody, matchers: [severity=~none|info]}"
	for i := range 8 {
		name := fmt.Sprint("a-cluster-with-a-long-name-", i)
		f.scrape(ofExporter, labels{"cluster": name}, fmt.Sprint(i, "-"), 100)
		routes += fmt.Sprintf(", {match: {cluster: %[1]s}, mute_time_intervals: [%[1]s]}", name)
	}
	f.drop(ofExporter, "etcd_monitor_snapshot", "etcd_monitor_census_", "etcd_monitor_remed")
	f.dropHelpers(rules.WatchdogAlert)
	inTurn(routedFirst(routes), inhibited("[]"))(f)

	r := judge(f, nil)
	if text := r.Text(); r.Health != cluster.Healthy || terminalRows(text) > screenRows || !strings.Contains(text, "Info alerts reach nobody") {
		t.Error(text)
	}
}

func TestAllFindingCodesAreDocumented(t *testing.T) {
	t.Parallel()
	found := func(file, pattern string) (all []string) {
		text, err := os.ReadFile(file)
		etcdtest.OK(t, err)
		for _, m := range regexp.MustCompile(pattern).FindAllStringSubmatch(string(text), -1) {
			all = append(all, m[1])
		}
		return all
	}

	declared, documented := found("codes.go", `Code = "(\w+)"`), found("../../docs/prometheus.md", "\\| `(\\w+_\\w+)` \\|")
	documented = slices.DeleteFunc(documented, func(name string) bool { return strings.HasPrefix(name, "etcd_monitor_") }) // The page lists metrics too.
	if len(declared) == 0 || !slices.Equal(declared, documented) {
		t.Errorf("declared:\n%v\ndocumented:\n%v", declared, documented)
	}
}
