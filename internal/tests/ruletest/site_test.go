package ruletest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/model"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

func renderFor(t *testing.T, name string, site promql.Site) string {
	t.Helper()
	text, err := rules.Render(name, rules.Options{Site: site})
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEveryNativeLimitAppearsInRenderedRules(t *testing.T) {
	t.Parallel()
	limits := map[string]float64{}
	for i, limit := range config.NativeLimits() {
		limits[limit.Name] = float64(77700 + i)
	}

	text := renderFor(t, rules.Native, promql.Site{Limits: limits})
	for name, value := range limits {
		want := 1
		if name == config.ThresholdWatchers || name == config.ThresholdWALFsyncCritical { // Two rules share each of these.
			want = 2
		}

		if n := strings.Count(text, fmt.Sprint(value)); n != want {
			t.Errorf("%s stands %d times in the rules, want %d", name, n, want)
		}
	}
}

// A site that kept a label by which the rules group or join would change what they mean.
func TestGroupingAndJoinLabelsAreReserved(t *testing.T) {
	t.Parallel()
	lists := regexp.MustCompile(`\b(?:by|without|on|ignoring|group_left|group_right) \(([\w, ]+)\)|"(\w+)", "\$1"`)
	for _, file := range ruleFiles {
		for _, list := range lists.FindAllStringSubmatch(read(t, file), -1) {
			for label := range strings.SplitSeq(list[1]+list[2], ", ") {
				if label != promql.Cluster && label != config.VolumeLabel && !slices.Contains(config.TakenLabels, label) {
					t.Errorf("%s uses the label %s: add it to config.TakenLabels", file, label)
				}
			}
		}
	}
}

// The label team comes from the cluster's configuration, so the exporter's `up` lacks it. Both sites have
// an exporter of the same name, and only that in the north fails, during an outage of its cluster.
func TestAlertsKeepLabelsMissingFromUpSeries(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	const target = `instance="localhost:8080",job="etcd-monitor"`
	testSite(t, rules.Exporter, promql.Site{Keep: []string{"site", "team"}}, `
    input_series:
      - {series: 'up{site="north",`+target+`}', values: '1x4 0x25'}
      - {series: 'etcd_monitor_build_info{site="north",`+target+`}', values: '1x4 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="main",site="north",team="a",`+target+`}', values: '1x4 stale'}
      - {series: 'etcd_monitor_cluster_has_quorum{cluster="main",site="north",team="a",`+target+`}', values: '0x4 stale'}
      - {series: 'up{site="south",`+target+`}', values: '1x30'}
      - {series: 'etcd_monitor_build_info{site="south",`+target+`}', values: '1x30'}
      - {series: 'etcd_monitor_cluster_up{cluster="main",site="south",team="a",`+target+`}', values: '1x30'}
    promql_expr_test:
      - eval_time: 30m
        expr: count by (alertname, severity, site, team) (ALERTS{alertname=~"EtcdQuorumLost|EtcdMonitorDown",alertstate="firing"})
        exp_samples:
          - {value: 1, labels: '{alertname="EtcdQuorumLost",severity="critical",site="north",team="a"}'}
          - {value: 1, labels: '{alertname="EtcdMonitorDown",severity="critical",site="north",team="a"}'}
          - {value: 1, labels: '{alertname="EtcdMonitorDown",severity="none",site="north",team="a"}'}
`)
}

// All series of a site vanish if its Prometheus stops writing to the central one.
func TestMonitorDownDistinguishesExportersBySite(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	testSite(t, rules.Exporter, promql.Site{Keep: []string{"site"}}, `
    input_series:
      - {series: 'etcd_monitor_build_info{site="north",`+scraped+`}', values: '1x2 stale'}
      - {series: 'etcd_monitor_cluster_up{cluster="main",site="north",`+scraped+`}', values: '1x2 stale'}
      - {series: 'etcd_monitor_build_info{site="south",`+scraped+`}', values: '1x20'}
      - {series: 'etcd_monitor_cluster_up{cluster="main",site="south",`+scraped+`}', values: '1x20'}
    promql_expr_test:
      - eval_time: 20m
        expr: count by (site) (ALERTS{alertname="EtcdMonitorDown",alertstate="firing",severity="critical"})
        exp_samples: [{value: 1, labels: '{site="north"}'}]
`)
}

func TestExporterWarningsFireForEachTeam(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	testSite(t, rules.Exporter, promql.Site{Keep: []string{"team"}}, `
    input_series:
      - {series: 'etcd_monitor_build_info{`+scraped+`}', values: '1x11'}
      - {series: 'etcd_monitor_cluster_up{cluster="one",team="a",`+scraped+`}', values: '1x11'}
      - {series: 'etcd_monitor_cluster_up{cluster="two",team="b",`+scraped+`}', values: '1x11'}
      - {series: 'etcd_monitor_config_last_reload_successful{`+scraped+`}', values: '0x11'}
      - {series: 'etcd_monitor_storage_up{`+scraped+`}', values: '0x11'}
      - {series: 'etcd_monitor_storage_dropped_rows_total{kind="samples",`+scraped+`}', values: '0+5x11'}
      - {series: 'etcd_monitor_storage_free_bytes{`+scraped+`}', values: '1000x11'}
    promql_expr_test:
      - eval_time: 11m
        expr: count by (team) (ALERTS{alertname=~"EtcdMonitor(ConfigRejected|Storage.+)",alertstate="firing"})
        exp_samples: [{value: 4, labels: '{team="a"}'}, {value: 4, labels: '{team="b"}'}]
`)
}

// Exporter a is down and b has vanished. Each had a cluster of both teams.
func TestMonitorDownListsOnlyEachTeamsClusters(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	const cluster = `
      - {series: 'etcd_monitor_cluster_up{cluster="TEAM-HOST",team="TEAM",instance="HOST",job="j"}', values: '1x2 stale'}`
	const page = `
          - exp_labels: {team: TEAM, instance: HOST, job: j, severity: critical, origin: exporter, kind: monitor_down, type: monitoring}
            exp_annotations:
              summary: etcd-monitor HOST is down, so no exporter is monitoring etcd cluster TEAM-HOST.
              description: >-
                Prometheus cannot scrape etcd-monitor at HOST. Clusters that only this exporter monitors could fail
                without an alert. Without an exporter: TEAM-HOST.
              resolved: etcd-monitor HOST was down, so no exporter was monitoring etcd cluster TEAM-HOST.
              command: journalctl -u etcd-monitor | tail -20
              run_on: the exporter's host, as root
              runbook_url: https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/EtcdMonitorDown.md
              dashboard_url: /d/etcd-monitor-cluster`
	each := func(text string) string {
		var all strings.Builder
		for _, host := range []string{"a", "b"} {
			for _, team := range []string{"red", "blue"} {
				all.WriteString(strings.NewReplacer("HOST", host, "TEAM", team).Replace(text))
			}
		}
		return all.String()
	}

	testRendered(t, rules.Exporter, rules.Options{Site: promql.Site{Keep: []string{"team"}}, NoHelpers: true}, `
    input_series:
      - {series: 'up{instance="a",job="j"}', values: '1x2 0x10'}
      - {series: 'etcd_monitor_build_info{instance="a",job="j"}', values: '1x2 stale'}
      - {series: 'etcd_monitor_build_info{instance="b",job="j"}', values: '1x2 stale'}
      - {series: 'etcd_monitor_build_info{instance="c",job="j"}', values: '1x12'}`+each(cluster)+`
    alert_rule_test:
      - eval_time: 12m
        alertname: EtcdMonitorDown
        exp_alerts:`+each(page)+"\n")
}

func TestEtcdSelectorOverridesJobNameMatching(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	testSite(t, rules.Native, promql.Site{Selector: `role="store"`}, `
    input_series:
      - {series: 'up{instance="1",job="etcd-backup-site",role="store"}', values: '0x20'}
      - {series: 'up{instance="1",job="etcd"}', values: '0x20'}
    promql_expr_test:
      - eval_time: 20m
        expr: count by (cluster) (ALERTS{alertname="EtcdServerTargetNeverUp",alertstate="firing"})
        exp_samples: [{value: 1, labels: '{cluster="etcd-backup-site"}'}]
`)
}

// testSite runs one test of promtool, with a sample each minute, on a rule set that is rendered for a site.
func testSite(t *testing.T, name string, site promql.Site, test string) {
	t.Helper()
	testRendered(t, name, rules.Options{Site: site}, test)
}

func testRendered(t *testing.T, name string, options rules.Options, test string) {
	t.Helper()
	text, err := rules.Render(name, options)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), rules.FileName(name))
	writeFile(t, file, string(text))

	head := "rule_files: [../" + rules.FileName(name) + "]\ntests:" + nextTest + " site\n    interval: 1m"
	files := withRules(t, map[string][]rule{rules.FileName(name): rulesOf(t, file)}, "site.yml", head+test)
	promtool(t, append([]string{"test", "rules"}, files...)...)
}

func TestQuorumRulesKeepTwoSitesSeparate(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	inTwoSites(t, "*_quorum.yml")
}

func TestSoakAllRulesKeepTwoSitesSeparate(t *testing.T) {
	suite.Soak(t, "takes minutes")
	inTwoSites(t, "*.yml")
}

// inTwoSites stores the input of each test for two sites, under another label for the cluster. The rules
// for those labels must raise for one site exactly what the bundled rules raise for the original.
func inTwoSites(t *testing.T, pattern string) {
	t.Helper()
	ours, theirs := bundled(t), map[string][]rule{}
	for _, name := range append([]string{rulefile.DataVolume}, rules.Names...) {
		file := filepath.Join(t.TempDir(), rules.FileName(name))
		writeFile(t, file, renderFor(t, name, promql.Site{ClusterLabel: "etcd", Keep: []string{"site"}}))
		theirs[rules.FileName(name)] = rulesOf(t, file)
	}

	for _, file := range unitTests(t, pattern) {
		t.Run(filepath.Base(file), func(t *testing.T) {
			t.Parallel()
			tests := read(t, file)
			want := firings(t, ours, tests, `count_over_time(ALERTS{cluster!~"|unknown"}[1y])`)
			got := firings(t, theirs, twice(tests),
				`label_replace(count_over_time(ALERTS{etcd!="",site="north"}[1y]), "cluster", "$1", "etcd", "(.*)")`)
			for i := range want {
				if got[i] != want[i] {
					t.Errorf("test %d:\nfor a site, %s\nbut by default, %s", i+1, got[i], want[i])
				}
			}
		})
	}
}

// twice gives each series of a test file to two sites. The API server's own label, as in etcd-0, stays.
func twice(tests string) string {
	cluster, theirs := regexp.MustCompile(`\b(exported_)?cluster="[^"]*"`), regexp.MustCompile(`"etcd-\d"`)
	series := regexp.MustCompile(`(\{series: '[\w:]+\{)`)

	var lines []string
	for line := range strings.Lines(tests) {
		if series.MatchString(line) {
			line = cluster.ReplaceAllStringFunc(line, func(label string) string {
				if theirs.MatchString(label) && strings.Contains(line, "apiserver_") {
					return label
				}
				return strings.Replace(label, "cluster", "etcd", 1)
			})
		}
		// The quota is a constant of the rule file, and belongs to no site.
		if series.MatchString(line) && !strings.Contains(line, "configured_quota_bytes") {
			lines = append(lines, series.ReplaceAllString(line, `${1}site="north",`))
			line = series.ReplaceAllString(line, `${1}site="south",`)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "")
}

// firings returns, for each test, in how many evaluations each alert was pending or firing. promtool
// prints a result only if it is unexpected, so the query always has one, and none is expected.
func firings(t *testing.T, all map[string][]rule, tests, query string) []string {
	t.Helper()
	expectations := regexp.MustCompile(`(?m)^    (promql_expr_test|alert_rule_test):`)
	files := withRules(t, all, "test.yml", inOrder(all, tests))
	for _, file := range files {
		text, end := read(t, file), model.Duration(0)
		for _, found := range regexp.MustCompile(`eval_time: (\w+)`).FindAllStringSubmatch(text, -1) {
			at, err := model.ParseDuration(found[1])
			if err != nil {
				t.Fatal(err)
			}
			end = max(end, at)
		}
		writeFile(t, file, fmt.Sprintf("%s    promql_expr_test: [{eval_time: %s, expr: %q}]\n", expectations.Split(text, 2)[0], end,
			"sum by (alertname, alertstate, severity, cluster, member, instance) ("+query+") or vector(1)"))
	}

	out, _ := runPromtool(t, append([]string{"test", "rules"}, files...)...)
	results := regexp.MustCompile(`got: .*`).FindAllString(out, -1)
	if len(results) != len(files) {
		t.Fatalf("%d results of %d tests:\n%s", len(results), len(files), out)
	}
	return results
}

// inOrder makes a test file name the order of all groups. promtool evaluates the others in a random one,
// which moves an alert by one evaluation.
func inOrder(all map[string][]rule, tests string) string {
	var groups []string
	for _, file := range ruleFiles {
		for _, r := range all[file] {
			groups = append(groups, r.group)
		}
	}
	tests = regexp.MustCompile(`(?m)^group_eval_order: \[[^]]*\]`).ReplaceAllString(tests, "")
	return "group_eval_order: [" + strings.Join(slices.Compact(groups), ", ") + "]\n" + tests
}

// Many sites load the native rules without scraping etcd, so only a selector shows that targets are expected.
func TestMissingTargetsWarnOnlyWithEtcdSelector(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	const node = `up{job="node",instance="1"}`
	for name, c := range map[string]struct {
		site         promql.Site
		series, want string
	}{
		"no selector":             {series: node},
		"no selector, no targets": {series: "other"},
		"other settings":          {site: promql.Site{Keep: []string{"team"}}, series: "other"},
		"job":                     {site: promql.Site{Selector: `job="etcd"`}, series: node, want: `{cluster="etcd"}`},
		"pattern":                 {site: promql.Site{Selector: `job=~"a|b"`}, series: node, want: `{cluster="unknown"}`},
		"target is down":          {site: promql.Site{Selector: `job="etcd"`}, series: `up{job="etcd",instance="1"}`},
		"up lacks the label":      {site: promql.Site{Selector: `role="store"`}, series: `etcd_server_id{role="store",instance="1"}`},
		"own labels": {
			site:   promql.Site{Selector: `etcd="a",team="b"`, ClusterLabel: "etcd", Keep: []string{"team"}},
			series: node, want: `{etcd="a",team="b"}`,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			want := ""
			if c.want != "" {
				want = "{value: 1, labels: '" + c.want + "'}"
			}
			testSite(t, rules.Native, c.site, `
    input_series:
      - {series: '`+c.series+`', values: '0x20'}
    promql_expr_test:
      - eval_time: 20m
        expr: count by (cluster, etcd, team) (ALERTS{alertname="EtcdServerNoTargets",alertstate="firing",severity="warning"})
        exp_samples: [`+want+`]
`)
		})
	}
}
