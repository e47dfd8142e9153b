package promcheck

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// The positions of the sets in the facts.
const ofExporter, ofNative, ofAPIServer = 0, 1, 2

const discardingHelpers = "{receiver: pager, routes: [{receiver: nobody, matchers: [severity=none]}]}"

// parsedRules has a function for each site that reads its rules once, which takes seconds with the race detector.
var parsedRules sync.Map

// emptyFacts returns the same as newFacts.
func emptyFacts(t testing.TB, site promql.Site) *facts {
	once, _ := parsedRules.LoadOrStore(fmt.Sprint(site), sync.OnceValues(func() (*facts, error) { return newFacts(site) }))
	bundled, err := once.(func() (*facts, error))()
	etcdtest.OK(t, err)

	f := &facts{site: site, inhibitions: bundled.inhibitions}
	for _, set := range bundled.sets {
		f.sets = append(f.sets, &setFacts{ruleSet: set.ruleSet, presentInputs: map[string][]sample{}})
	}
	return f
}

// healthyFacts returns the cluster prod, with the exporter's and the native rules, and all their inputs.
func healthyFacts(t testing.TB) *facts {
	f := emptyFacts(t, promql.Site{})
	f.now = time.Date(2026, 6, 1, 12, 0, 0, 0, time.UTC)
	f.prometheus.version.value, f.alertmanager.version.value = "2.42.0+ds", "0.25.0"

	for _, set := range []int{ofExporter, ofNative} {
		f.load(set, nil)
		f.scrape(set, labels{"cluster": "prod"}, "a", 100)
	}
	f.alertmanagers.value = []string{"http://alertmanager.example"}
	f.route(discardingHelpers)
	return f
}

func (f *facts) load(set int, added labels) {
	for _, r := range f.sets[set].rules {
		f.rules.value = append(f.rules.value, loadedRule{
			Name: r.name(), Query: r.Expr, Health: "ok", Labels: mergeLabels(r.Labels, added), group: r.group, file: "a.yml",
			Duration: time.Duration(r.For).Seconds(), KeepFiringFor: new(time.Duration(r.KeepFiringFor).Seconds()),
		})
	}
}

// scrape adds a cluster of three members, whose IDs begin with that of the cluster.
func (f *facts) scrape(set int, own labels, id string, started sampleValue) {
	s := f.sets[set]
	for i := range 3 {
		name := fmt.Sprint(id, i)
		at := mergeLabels(own, labels{"job": s.name, "instance": name})
		info := labels{nameLabel: markerSeries[s.name][0], "server_id": name, "member_id": name, "cluster_id": id}
		s.markers, s.startTimes = append(s.markers, sample{mergeLabels(at, info), 1}), append(s.startTimes, sample{at, started})
		if i == 0 {
			s.leaders = append(s.leaders, sample{at, 1})
		}
		for _, input := range s.inputs {
			s.presentInputs[input] = append(s.presentInputs[input], sample{at, 1})
		}
		up := &f.up.value
		up.recentlySeen, up.inSameJobs = append(up.recentlySeen, sample{at, 1}), append(up.inSameJobs, sample{mergeLabels(at, labels{nameLabel: "up"}), 1})
		f.targets.value = append(f.targets.value, target{Labels: at, ScrapeInterval: "2m", ScrapeTimeout: "8s"})
	}
}

// scrapeExporterSeparately moves the exporter's own metrics to a target without clusters.
func (f *facts) scrapeExporterSeparately() {
	own := sample{labels{"job": "itself", "instance": "monitor:8080"}, 1}
	set := f.sets[ofExporter]
	for _, input := range filter(set.inputs, isProcessMetric) {
		set.presentInputs[input] = []sample{own}
	}

	up := &f.up.value
	up.recentlySeen = append(up.recentlySeen, own)
	up.inSameJobs = append(up.inSameJobs, own)
}

func (f *facts) route(tree string) {
	f.routing = new(answerOf(parseRouting("receivers: [{name: nobody}, {name: pager, slack_configs: [{}]}]\nroute: " + tree)))
	f.routing.value.Inhibitions = f.inhibitions
	if root := f.routing.value.Route; root != nil && root.GroupBy == nil {
		root.GroupBy = append(f.site.Identity(), "alertname")
	}
}

func (f *facts) alerting(section string) {
	f.settings = answerOf(parsePromConfig("global: {evaluation_interval: 1m}\nalerting: " + section))
}

func (f *facts) loaded(name string) *loadedRule {
	return &f.rules.value[slices.IndexFunc(f.rules.value, func(l loadedRule) bool { return l.Name == name })]
}

func (f *facts) drop(set int, prefixes ...string) {
	maps.DeleteFunc(f.sets[set].presentInputs, func(name string, _ []sample) bool { return hasPrefix(name, prefixes...) })
}

func (f *facts) addTarget(job, instance string, up sampleValue) {
	f.up.value.inSameJobs = append(f.up.value.inSameJobs, sample{labels{"cluster": "prod", "job": job, "instance": instance}, up})
}

// codes returns the codes of the problems, and with a question mark what is not checked.
func codes(r Report) string {
	var all []string
	for _, f := range filter(r.Findings, func(f Finding) bool { return f.Severity != Info }) {
		all = append(all, string(f.Code))
	}
	for _, u := range filter(r.NotChecked, func(u Unchecked) bool { return !u.Allowed }) {
		all = append(all, u.Subject+"?")
	}
	return strings.Join(unique(all), " ")
}

type judgeCase struct {
	name        string
	change      func(*facts)
	codes, says string
}

func judgeAll(t *testing.T, cases []judgeCase) {
	t.Parallel()
	for _, c := range cases {
		f := healthyFacts(t)
		c.change(f)
		r := judge(f, nil)
		if codes(r) != c.codes || !strings.Contains(r.fullText(), c.says) || (r.Health == cluster.Healthy) != (c.codes == "") {
			t.Errorf("%s: %q, want %q and %q in\n%s", c.name, codes(r), c.codes, c.says, r.fullText())
		}
		if r.Health == cluster.Healthy && terminalRows(r.Text()) > screenRows {
			t.Errorf("%s: more than a screen:\n%s", c.name, r.Text())
		}
		if text, err := json.Marshal(r); err != nil || strings.Contains(string(text), ":null") {
			t.Errorf("%s: %v in %s", c.name, err, text)
		}
	}
}

func TestJudgeTargets(t *testing.T) {
	judgeAll(t, []judgeCase{
		{name: "never up, in our job", codes: "target_down", says: "only on 127.0.0.1", change: func(f *facts) {
			f.addTarget("native", "n:2381", 0)
			f.targets.value = []target{{Labels: f.up.value.inSameJobs[6].Labels, ScrapeURL: "http://n:2381/", LastError: "connection refused"}}
		}},
		{name: "down, in a job for all pods", says: "6 of 6 are up", change: func(f *facts) {
			f.addTarget("native", "web", 1)
			f.addTarget("native", "db", 0)
		}},
		{name: "no list of targets", codes: "target_down targets?", says: "reason is unknown", change: func(f *facts) {
			f.addTarget("native", "n", 0)
			f.targets.err = errNoEndpoint
		}},
		{name: "selected, without series", codes: "target_empty", change: func(f *facts) {
			f.up.value.selected = []sample{{labels{"job": "other"}, 1}}
		}},
	})
}

// TestClassifyErrorsFromOlderScrapers covers the errors that TestRealScrapeErrorsAreClassified cannot trigger. They were seen when Prometheus
// 2.42 and VictoriaMetrics 1.79 scraped etcd 3.5 and 3.6.
func TestClassifyErrorsFromOlderScrapers(t *testing.T) {
	t.Parallel()
	for message, want := range map[string]string{
		`Get "https://a/metrics": EOF`:                                                             "needs_http",
		`Get "http://a/metrics": EOF`:                                                              "needs_https",
		`error when scraping "https://a/metrics": unexpected EOF`:                                  "tls",
		`unexpected status code returned when scraping "http://a:401/metrics": 404; expecting 200`: "not_found",
	} {
		if got := classifyScrapeError(target{ScrapeURL: anyURL.FindString(message), LastError: message}); got.reason != want {
			t.Errorf("%s: %s, want %s", message, got.reason, want)
		}
	}
}

func TestScrapeErrorsThatResembleOthers(t *testing.T) {
	t.Parallel()
	const status = "server returned HTTP status "
	for _, c := range []struct{ path, message, says string }{
		{path: "/metrics", message: "dial tcp: lookup a on [::1]:53: read udp: connection refused", says: "cannot be resolved"},
		{path: "/metrics", message: `label_value_length_limit exceeded (value: "m1: connection refused")`, says: "limits"},
		{path: "/metrics", message: "label_limit exceeded (metric: probe_timeouts_total)", says: "limits"},
		{path: "/metrics", message: status + "400 Bad Request", says: "expect HTTPS"},
		{path: "/probe", message: status + "400 Bad Request", says: "parameter"},
		{path: "/probe?target=a", message: status + "404 Not Found", says: "cluster or member"},
		{path: "/proxy?member=1", message: status + "404 Not Found", says: "cluster or member"},
	} {
		got := classifyScrapeError(target{ScrapeURL: "http://a" + c.path, LastError: c.message})
		if !strings.Contains(got.text, c.says) {
			t.Errorf("%s, %s: %q, want %q", c.path, c.message, got.text, c.says)
		}
	}
}

func TestJudgeRules(t *testing.T) {
	const lost = "EtcdQuorumLost"
	judgeAll(t, []judgeCase{
		{name: "one set, from the chart", says: "native rule set is not in use", change: func(f *facts) {
			f.rules.value = nil
			f.load(ofExporter, labels{"namespace": "a"})
		}},
		{
			name:   "a namesake",
			change: func(f *facts) { f.rules.value = append(f.rules.value, loadedRule{Name: lost, Query: "up"}) },
		},
		{name: "two servers behind Thanos", change: func(f *facts) { f.load(ofNative, labels{"site": "b"}) }},
		{name: "two charts", codes: "rules_duplicated", change: func(f *facts) { f.load(ofNative, labels{"namespace": "b"}) }},
		{name: "none", codes: "no_rules", says: "UNHEALTHY", change: func(f *facts) { f.rules.value = nil }},
		{
			name: "no alert", codes: "rules_missing", says: lost + " (critical)",
			change: func(f *facts) { *f.loaded(lost) = loadedRule{} },
		},
		{
			name: "no record", codes: "rules_missing series_missing", says: "cannot fire without etcd_server:keys_fell",
			change: func(f *facts) {
				*f.loaded("etcd_server:keys_fell") = loadedRule{}
			},
		},
		{name: "renamed", codes: "rules_missing rules_outdated", change: func(f *facts) { f.loaded(lost).Name = "EtcdOld" }},
		{name: "expression", codes: "rules_outdated", says: "DEGRADED", change: func(f *facts) { f.loaded(lost).Query = "(" }},
		{name: "wait", codes: "rules_outdated", says: "`for`", change: func(f *facts) { f.loaded(lost).Duration++ }},
		{name: "keeps firing", codes: "rules_outdated", change: func(f *facts) { *f.loaded(lost).KeepFiringFor++ }},
		{name: "label", codes: "rules_other_settings", change: func(f *facts) {
			f.loaded(lost).Query = strings.ReplaceAll(f.loaded(lost).Query, "(cluster", "(team, cluster")
		}},
		{
			name: "failing", codes: "rules_failing", says: "many-to-many",
			change: func(f *facts) { f.loaded(lost).LastError = "many-to-many" },
		},
		{name: "a failing record beside an edit", codes: "rules_failing rules_outdated series_missing", change: func(f *facts) {
			f.loaded("etcd_server:keys_fell").LastError = "many-to-many"
			f.loaded("EtcdServerQuorumLost").Duration++
		}},
		{name: "not evaluated", codes: "rules?", says: "UNKNOWN", change: func(f *facts) { f.loaded(lost).Health = "unknown" }},
		{name: "evaluated elsewhere", codes: "alertmanagers? rules?", change: func(f *facts) {
			f.rules.value, f.alertmanagers.value, f.sets[ofNative].recorded = nil, nil, []sample{{}}
		}},
		{name: "no quota, no API server", codes: "no_quota no_series", change: func(f *facts) { f.load(ofAPIServer, nil) }},
		{name: "a quota, and one name of the size", change: func(f *facts) {
			f.load(ofAPIServer, nil)
			f.loaded("etcd_apiserver:configured_quota_bytes").Query = "vector(8e9)"
			f.scrape(ofAPIServer, nil, "k", 0)
			f.drop(ofAPIServer, "etcd_db_total", "apiserver_storage_db_total")
		}},
	})
}

func TestJudgeSeries(t *testing.T) {
	const fsync = "etcd_disk_wal_fsync_duration_seconds"
	judgeAll(t, []judgeCase{
		{name: "only native histograms", change: func(f *facts) { f.drop(ofNative, fsync+"_") }},
		{
			name: "neither form", codes: "series_missing",
			says: "EtcdServerWALFsyncSlow (critical) cannot fire without " + fsync + "_bucket, " + fsync + "_count, " + fsync + "_sum\n",
			change: func(f *facts) {
				f.drop(ofNative, fsync)
			},
		},
		{
			name: "right of unless", codes: "series_missing", says: "raise false alarms",
			change: func(f *facts) { f.drop(ofNative, fsync+"_count", "etcd_disk_defrag") },
		},
		{
			name: "optional", says: "only with backups: EtcdSnapshot",
			change: func(f *facts) { f.drop(ofExporter, "etcd_monitor_snapshot") },
		},
		{
			name:   "a new exporter",
			change: func(f *facts) { f.drop(ofExporter, "etcd_monitor_member_db_seconds") },
		},
		{
			name: "no alarm yet", says: "exported only during a fault",
			change: func(f *facts) { f.drop(ofNative, "etcd_debugging_server_alarms") },
		},
		{name: "no request histogram in etcd 3.5", says: "--metrics=extensive: EtcdWritesSlow", change: func(f *facts) {
			f.drop(ofExporter, "etcd_monitor_member_request_duration")
			f.sets[ofExporter].markers[0].Labels["version"] = "3.5.1"
		}},
		{name: "no request histogram in etcd 3.7", codes: "series_missing", change: func(f *facts) {
			f.drop(ofExporter, "etcd_monitor_member_request_duration")
			f.sets[ofExporter].markers[0].Labels["version"] = "3.7.1"
		}},
		{name: "one scrape per cluster", change: (*facts).scrapeExporterSeparately},
		{name: "one scrape per cluster, with a filter", codes: "series_missing", change: func(f *facts) {
			f.scrapeExporterSeparately()
			f.drop(ofExporter, "etcd_monitor_config_")
		}},
		{name: "etcd 3.5", says: "only with etcd 3.6: EtcdServerAlarmActive", change: func(f *facts) {
			f.drop(ofNative, "etcd_debugging_server_alarms")
			version := &f.sets[ofNative].presentInputs[serverVersion][0]
			version.Labels = mergeLabels(version.Labels, labels{"server_version": "3.5.1"})
		}},
		{
			name: "one of two clusters", codes: "series_missing", says: `missing series, rule set native: {cluster="prod"}` + "\n",
			change: func(f *facts) {
				f.drop(ofNative, "process_")
				f.scrape(ofNative, labels{"cluster": "whole"}, "b", 100)
			},
		},
		{name: "one of three members", codes: "series_uneven", says: `instance="a0"`, change: func(f *facts) {
			f.sets[ofNative].presentInputs["process_open_fds"] = f.sets[ofNative].presentInputs["process_open_fds"][1:]
		}},
		{name: "unreachable", codes: "cluster_unreachable", change: func(f *facts) {
			s := f.sets[ofExporter]
			s.markers = append(s.markers, sample{Labels: mergeLabels(s.startTimes[0].Labels, labels{nameLabel: clusterUp})})
		}},
		{name: "a query fails", codes: "series?", change: func(f *facts) {
			f.drop(ofNative, "")
			f.sets[ofNative].err = errors.New("timeout")
		}},
	})
}

// A critical alert reads its own ALERTS series to keep firing, but that branch cannot make it start firing.
func TestSelfReferencingAlertsNeedTheirInputs(t *testing.T) {
	t.Parallel()
	set := healthyFacts(t).sets[ofExporter]
	for alert, input := range map[string]string{
		"EtcdQuorumLost":        "etcd_monitor_cluster_has_quorum",
		"EtcdAlarmActive":       "etcd_monitor_member_alarm_active",
		"EtcdSplitBrain":        "etcd_monitor_cluster_split_brain",
		"EtcdMemberDataDiffers": "etcd_monitor_member_data_differs",
	} {
		if got := set.inoperativeAlerts(map[string]bool{input: true}, nil)[alert+" (critical)"]; !slices.Equal(got.Lacks, []string{input}) {
			t.Errorf("without %s, %s lacks %v", input, alert, got.Lacks)
		}
	}

	if readers := set.readers["etcd_monitor_cluster_split_brain"]; slices.Contains(readers, "EtcdMemberDataDiffers") {
		t.Errorf("the input of one page counts for others: %v", readers)
	}
}

func TestAlertsDoNotDependOnHelperAlerts(t *testing.T) {
	t.Parallel()
	for _, set := range healthyFacts(t).sets {
		for _, r := range filter(set.rules, func(r *rule) bool { return !r.isHelper() }) {
			for _, selector := range r.query.Selectors() {
				if sources := set.sources(selector); len(sources) > 0 && len(filter(sources, (*rule).isHelper)) == len(sources) {
					t.Errorf("%s reads %s, which is empty without helper alerts", r.title(), selector)
				}
			}
		}
	}
}

func TestJudgeClusterNamesAndLabels(t *testing.T) {
	prod, other := labels{"cluster": "prod", "site": "b"}, labels{"cluster": "other"}
	judgeAll(t, []judgeCase{
		{
			name: "named by the job", codes: "names_differ", says: `and native {cluster="native"}`,
			change: func(f *facts) { f.scrape(ofNative, nil, "a", 100) },
		},
		{name: "another kept label", codes: "names_differ", change: func(f *facts) {
			f.site.Keep = []string{"site"}
			f.routing = nil // The rules are not rendered for that label.
			f.scrape(ofNative, prod, "a", 100)
		}},
		{name: "a clone with its own name", change: func(f *facts) { f.scrape(ofNative, other, "a", 200) }},
		{name: "scraped twice", change: func(f *facts) { f.scrape(ofNative, prod, "a", 100) }},
		{
			name: "a clone with the same name", codes: "names_alike", says: "one leader",
			change: func(f *facts) { f.scrape(ofNative, prod, "a", 200) },
		},
		{name: "exporters of two clones", codes: "names_alike", change: func(f *facts) { f.scrape(ofExporter, prod, "a", 200) }},
		{
			name: "two exporters", codes: "names_alike", says: "cluster IDs",
			change: func(f *facts) { f.scrape(ofExporter, prod, "b", 100) },
		},
		{name: "exporters that stand alone", codes: "name_missing", says: "3 exporters", change: func(f *facts) { f.drop(ofExporter, clusterIdentity) }},
		{name: "one exporter that stands alone", change: func(f *facts) {
			f.drop(ofExporter, clusterIdentity)
			for _, marker := range f.sets[ofExporter].markers[1:] {
				marker.Labels[nameLabel] = clusterUp
			}
		}},
		{name: "one that stands alone beside a group", change: func(f *facts) {
			inputs := f.sets[ofExporter].presentInputs
			inputs[clusterIdentity] = inputs[clusterIdentity][1:]
		}},
		{name: "clones that stand alone", codes: "names_alike", change: func(f *facts) {
			f.scrape(ofExporter, prod, "a", 200)
			f.drop(ofExporter, clusterIdentity)
		}},
		{name: "one of each source", codes: "names_alike", says: "in common", change: func(f *facts) {
			f.scrape(ofExporter, other, "b", 100)
			f.scrape(ofNative, other, "c", 100)
		}},
		{
			name: "hidden", codes: "external_label_hidden",
			change: func(f *facts) { f.settings.value.Global.ExternalLabels = other },
		},
		{
			name: "replaced", codes: "label_replaced",
			change: func(f *facts) { f.sets[ofExporter].markers[0].Labels["exported_cluster"] = "x" },
		},
		{name: "no name", codes: "cluster_label_missing", change: func(f *facts) { f.scrape(ofExporter, nil, "b", 100) }},
		{name: "kept, but nowhere", codes: "kept_label_missing", change: func(f *facts) { f.site.Keep = []string{"site"} }},
		{
			name:   "kept and external",
			change: func(f *facts) { f.site.Keep, f.settings.value.Global.ExternalLabels = []string{"site"}, prod },
		},
	})
}

func TestJudgeDelivery(t *testing.T) {
	const byNamespace = "{receiver: nobody, routes: [{receiver: pager, matchers: [namespace=a], mute_time_intervals: [night]}]}"
	judgeAll(t, []judgeCase{
		{name: "a label that rules drop", codes: "alerts_reach_nobody", says: `"nobody" (no channel)`, change: func(f *facts) {
			f.route(byNamespace)
			f.dropHelpers()
			f.sets[ofExporter].markers[0].Labels["namespace"], f.sets[ofNative].markers[0].Labels["namespace"] = "a", "a"
		}},
		{name: "a label that the chart adds", says: `"pager" (slack; depends on the time: night)`, change: func(f *facts) {
			f.route(byNamespace)
			f.rules.value = nil
			f.load(ofExporter, labels{"namespace": "a"})
			f.dropHelpers()
		}},
		{name: "dropped", codes: "alerts_reach_nobody", says: "drops them", change: func(f *facts) {
			f.alerting("{alert_relabel_configs: [{source_labels: [origin], regex: native, action: drop}]}")
		}},
		{
			name: "relabelled for one", codes: "alert-labels?",
			change: func(f *facts) { f.alerting("{alertmanagers: [{}, {alert_relabel_configs: [{action: drop}]}]}") },
		},
		{name: "no Alertmanager", codes: "no_alertmanager", change: func(f *facts) { f.alertmanagers.value = nil }},
		{name: "invalid routes", codes: "routes?", change: func(f *facts) { f.route("{match_re: {a: (}}") }},
	})
}

func TestLargeFleetReportFitsOnOneScreen(t *testing.T) {
	t.Parallel()
	f := healthyFacts(t)
	for i := range 50 {
		f.scrape(ofNative, labels{"cluster": fmt.Sprint("\x1b[2J\n", i)}, fmt.Sprint(i, "-"), 100)
	}
	f.drop(ofNative, "process_max_fds")
	r := judge(f, nil)
	if text := r.Text(); len(r.Findings[0].Items) != 51 || strings.Count(text, "\n") > 26 || strings.Contains(text, "\x1b") {
		t.Error(text)
	}
}

// TestEveryInputExceptionMatchesAnInput detects entries in exceptions for metrics that nothing reads.
func TestEveryInputExceptionMatchesAnInput(t *testing.T) {
	t.Parallel()
	var inputs []string
	for _, set := range healthyFacts(t).sets {
		inputs = append(inputs, set.inputs...)
	}
	for _, e := range inputExceptions {
		for prefix := range strings.FieldsSeq(e.prefixes) {
			if !slices.ContainsFunc(inputs, func(input string) bool { return strings.HasPrefix(input, prefix) }) {
				t.Errorf("nothing reads %s", prefix)
			}
		}
	}
}
