package ruletest

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// rule is a rule in a rule file.
type rule struct {
	Record        string            `json:"record,omitempty"`
	Alert         string            `json:"alert,omitempty"`
	Expr          string            `json:"expr"`
	For           string            `json:"for,omitempty"`
	KeepFiringFor string            `yaml:"keep_firing_for" json:"keep_firing_for,omitempty"`
	Labels        map[string]string `json:"labels,omitempty"`
	Annotations   map[string]string `json:"annotations,omitempty"`

	group string
}

// rulesOf reads a rule file.
func rulesOf(t *testing.T, file string) []rule {
	t.Helper()
	f := parsedRules(read(t, file))
	if f.err != nil {
		t.Fatalf("%s: %v", file, f.err)
	}
	return slices.Clone(f.rules)
}

type parsed struct {
	rules []rule
	err   error
}

var parsedRules = cached(func(text string) (f parsed) {
	var content struct {
		Groups []struct {
			Name, Interval string
			Rules          []rule
		}
	}
	d := yaml.NewDecoder(strings.NewReader(text))
	d.KnownFields(true)
	f.err = d.Decode(&content)
	for _, g := range content.Groups {
		for _, r := range g.Rules {
			r.group = g.Name
			f.rules = append(f.rules, r)
		}
	}
	return f
})

const exporterRules = "etcd-monitor.rules.yml"

// All files may be loaded, so no alert name may be in two.
func TestRuleNamesAreUniqueAcrossFiles(t *testing.T) {
	file := map[string]string{}
	for _, name := range ruleFiles {
		for _, r := range rulesOf(t, name) {
			n := r.Alert + r.Record
			if other, ok := file[n]; ok && other != name {
				t.Errorf("%s is in %s and in %s", n, other, name)
			}
			file[n] = name
		}
	}
}

// types are the broad categories: true for the original seven, false for the
// later ones.
var types = map[string]bool{
	"cluster_health": true, "leader_election": true, "network_partition": true, "high_latency": true,
	"disk_usage": true, "proposal_queue": true, "system_alarm": true,
	"backup": false, "benchmark": false, "certificate": false, "data_consistency": false, "errors": false, "monitoring": false,
	"resource": false, "version": false,
}

// origins is the label origin of each file's alerts.
var origins = map[string]string{exporterRules: "exporter", nativeRules: "native", apiServerRules: "apiserver", volumeRules: "exporter"}

// pages are the kinds of fault for which a person may be paged.
var pages = strings.Fields(`quorum_lost cluster_unreachable split_brain cluster_id_mismatch network_partition alarm_active
	data_inconsistent database_near_quota certificate_expiring wal_fsync_slow latency_slo_burn grpc_error_budget_burn monitor_down
	quorum_unknown revision_went_back member_data_differs apiserver_database_near_quota apiserver_writes_failing clients_locked_out
	database_filling_up data_volume_filling_up`)

func TestAlertLabelsFollowConventions(t *testing.T) {
	for file, origin := range origins {
		seen := map[string]bool{}
		for _, r := range rulesOf(t, file) {
			if r.Alert == "" {
				continue
			}
			names := slices.Sorted(maps.Keys(r.Labels))
			follows := strings.HasSuffix(r.Alert, "FaultKnown")
			if follows { // it has the kind of another alert
				names = append([]string{"kind"}, names...)
			}
			if !slices.Equal(names, []string{"kind", "origin", "severity", "type"}) {
				t.Errorf("%s has the labels %v, but must have kind, origin, severity and type", r.Alert, names)
			}
			if r.Labels["origin"] != origin {
				t.Errorf("%s has the origin %q, but the one of %s is %q", r.Alert, r.Labels["origin"], file, origin)
			}
			if _, ok := types[r.Labels["type"]]; !ok {
				t.Errorf("%s has the type %q, but the types are %v", r.Alert, r.Labels["type"], slices.Sorted(maps.Keys(types)))
			}
			seen[r.Labels["type"]] = true
			quiet := follows || strings.HasSuffix(r.Alert, "DefragRunning") || r.Alert == "EtcdMonitorWatchdog"
			switch s := r.Labels["severity"]; {
			case s == "none" && (quiet || r.Alert == "EtcdMonitorDown"): // this one mutes before the other pages
			case !quiet && slices.Contains([]string{"info", "warning", "critical"}, s):
			default:
				t.Errorf("%s has the severity %q, not info, warning or critical", r.Alert, s)
			}
			if r.Labels["severity"] == "critical" && !slices.Contains(pages, r.Labels["kind"]) {
				t.Errorf("%s is critical, and so wakes someone up: use warning, or add its kind, %s, to pages in this file", r.Alert, r.Labels["kind"])
			}
			for name, v := range r.Labels {
				if !regexp.MustCompile(`^[a-z][a-z0-9_]*$`).MatchString(v) {
					t.Errorf("%s: label %s is %q: a label that contains a measured value creates new alerts all the time", r.Alert, name, v)
				}
			}
		}
		for typ, old := range types {
			if old && !seen[typ] && (file == exporterRules || file == nativeRules) { // the others see no members
				t.Errorf("%s has no alert of type %s", file, typ)
			}
		}
	}
}

// VictoriaMetrics does not have these functions of Prometheus, and vmalert does not start if a
// rule uses one. Its timestamp() ignores that a series has ended.
func TestRulesAreCompatibleWithVictoriaMetrics(t *testing.T) {
	unknown := regexp.MustCompile(`\b(histogram_count|histogram_sum|double_exponential_smoothing|info|max_of|min_of|ts_of_\w+|start_timestamp)\(`)
	age := regexp.MustCompile(`\btimestamp\((\w+)\)(?: >= \d+ and (\w+))?`)
	for _, file := range ruleFiles {
		for _, r := range rulesOf(t, file) {
			if f := unknown.FindString(r.Expr); f != "" {
				t.Errorf("%s: %s%s uses %s)", file, r.Alert, r.Record, f)
			}
			for _, m := range age.FindAllStringSubmatch(r.Expr, -1) {
				if m[1] != m[2] {
					t.Errorf("%s: %s%s would see the age of a series that has ended: add `and %s`", file, r.Alert, r.Record, m[1])
				}
			}
		}
	}
}

// Prometheus 2.42, the oldest that the manual names, does not load a file with these functions.
func TestRulesAreCompatibleWithOldestPrometheus(t *testing.T) {
	unknown := regexp.MustCompile(`\b(histogram_(?:avg|stddev|stdvar|quantiles)|first_over_time|mad_over_time|sort_by_label\w*|limitk|limit_ratio)\(`)
	for _, file := range ruleFiles {
		for _, r := range rulesOf(t, file) {
			if f := unknown.FindString(r.Expr); f != "" {
				t.Errorf("%s: %s%s uses %s)", file, r.Alert, r.Record, f)
			}
		}
	}
}

// Mimir and Grafana Cloud reject groups with more than 20 rules, unless somebody raises
// their limit (ruler_max_rules_per_rule_group).
func TestRuleGroupsHaveAtMost20Rules(t *testing.T) {
	for _, file := range ruleFiles {
		var doc struct {
			Groups []struct {
				Name  string      `yaml:"name"`
				Rules []yaml.Node `yaml:"rules"`
			} `yaml:"groups"`
		}
		if err := yaml.Unmarshal([]byte(read(t, file)), &doc); err != nil || len(doc.Groups) == 0 {
			t.Fatalf("%s: %d groups, %v", file, len(doc.Groups), err)
		}
		for _, g := range doc.Groups {
			if len(g.Rules) > 20 {
				t.Errorf("%s: %s has %d rules", file, g.Name, len(g.Rules))
			}
		}
	}
}

// dashboardOf is the dashboard for each file's alerts.
var dashboardOf = map[string]string{
	exporterRules: "etcd-monitor-cluster", nativeRules: "etcd-monitor-native", apiServerRules: "etcd-monitor-apiserver", volumeRules: "etcd-monitor-cluster",
}

const runbooks = "https://github.com/etcd-monitor/etcd-monitor/blob/main/docs/runbooks/"

// valued matches a value in an annotation, humane one that is formatted for
// people. Rates may be below one, which humanize would write in thousandths.
var (
	valued = regexp.MustCompile(`\{\{[^}]*(?:\$value|\.Value)\b[^}]*\}\}`)
	humane = regexp.MustCompile(`^\{\{[- ]*(?:\$value|\.Value) \| (?:printf "%\.3g" \| )?` +
		`(?:humanize(?:1024|Duration|Percentage|Timestamp)?|printf "%\.[02]f")(?: \| reReplaceAll .+)?[- ]*\}\}$`)
)

// condition matches an action that prints nothing.
var condition = regexp.MustCompile(`\{\{ (?:else )?if [^{}]*\}\}`)

// ofNoCluster matches the alerts that are about an exporter.
var ofNoCluster = regexp.MustCompile(`^EtcdMonitor(Down|NeverUp|ConfigRejected|Watchdog|Storage)`)

func TestAlertAnnotationsFollowConventions(t *testing.T) {
	for file := range origins {
		for _, r := range rulesOf(t, file) {
			if r.Alert == "" {
				continue
			}
			names := slices.Sorted(maps.Keys(r.Annotations))
			expected := []string{"command", "dashboard_url", "description", "resolved", "run_on", "runbook_url", "summary"}
			if r.Labels["severity"] == "none" {
				expected = []string{"dashboard_url", "description", "runbook_url", "summary"}
			}
			if !slices.Equal(names, expected) {
				t.Errorf("%s: annotations %v", r.Alert, names)
			}
			if got := r.Annotations["runbook_url"]; got != runbooks+docs.RunbookName(r.Alert)+".md" {
				t.Errorf("%s: runbook_url %q", r.Alert, got)
			}
			want := "/d/" + dashboardOf[file]
			if !ofNoCluster.MatchString(r.Alert) {
				want += "?var-cluster={{ $labels.cluster | urlquery }}"
			}
			if got := r.Annotations["dashboard_url"]; got != want {
				t.Errorf("%s: dashboard_url %q, want %q", r.Alert, got, want)
			}
			for _, a := range []string{"summary", "description"} {
				text := strings.TrimPrefix(r.Annotations[a], causeQuery(r))
				for _, v := range valued.FindAllString(condition.ReplaceAllString(text, ""), -1) {
					if !humane.MatchString(v) {
						t.Errorf("%s: the %s has a number that is not formatted for people: %s", r.Alert, a, v)
					}
				}
				if text != strings.TrimSpace(text) || !strings.HasSuffix(text, ".") {
					t.Errorf("%s: the %s is not a sentence: %q", r.Alert, a, text)
				}
			}
			if strings.Contains(want, "$labels.cluster") && !strings.Contains(r.Annotations["summary"], "etcd cluster {{ $labels.cluster }}") {
				t.Errorf("%s: the summary does not say which cluster it is", r.Alert)
			}
			if strings.Contains(r.Annotations["summary"], "\n") {
				t.Errorf("%s: the summary has more than one line", r.Alert)
			}
		}
	}
}

// defined matches the use of a shell function that the introduction defines.
var defined = regexp.MustCompile("(?m)(?:^ *|`)metrics ['a-z]")

var oneEndpoint = regexp.MustCompile(`etcdctl [^` + "`" + `\n]*--endpoints=`)

// Every alert has a runbook, and every runbook belongs to an alert. The file of an
// alert that shares the runbook of another one only links to it.
func TestEveryAlertHasAWellFormedRunbook(t *testing.T) {
	pages, err := filepath.Glob("../docs/runbooks/*.md")
	if err != nil {
		t.Fatal(err)
	}
	var known []string
	for _, file := range ruleFiles {
		known = append(known, alerts(t, file)...)
	}
	for _, name := range known {
		text, err := os.ReadFile("../docs/runbooks/" + name + ".md")
		if err != nil {
			t.Errorf("%s has no runbook: %v", name, err)
			continue
		}
		if page := docs.RunbookName(name); page != name {
			if want := "See the runbook [" + page + "](" + page + ".md).\n"; string(text) != want {
				t.Errorf("the file of %s has %q, not only %q", name, text, want)
			}
			continue
		}
		last := -1
		for _, part := range []string{"# " + name, "\n## Meaning\n", "\n## Impact\n", "\n## Diagnosis\n", "\n## Mitigation\n"} {
			i := strings.Index(string(text), part)
			if i <= last {
				t.Errorf("the runbook of %s has no %q, or in the wrong place", name, strings.TrimSpace(part))
			}
			last = i
		}
	}
	for _, page := range pages {
		// etcdctl rejects the flag if the variable is set, as it is for people
		// who follow the runbooks.
		if oneEndpoint.MatchString(read(t, page)) {
			t.Errorf("%s: etcdctl --endpoints does not go together with ETCDCTL_ENDPOINTS", page)
		}
		name := strings.TrimSuffix(filepath.Base(page), ".md")
		if name != "README" && defined.MatchString(read(t, page)) && !strings.Contains(read(t, page), "(README.md#prerequisites)") {
			t.Errorf("%s uses the function metrics, but does not link to its definition", page)
		}
		if name != "README" && !slices.Contains(known, name) {
			t.Errorf("%s belongs to no alert", page)
		}
	}
}

// Alerts for the same fault share a runbook, whichever file they are in, and it says
// what each of them measures.
func TestAlertsForSameFaultShareRunbook(t *testing.T) {
	alertsOf := map[string][]string{} // by kind
	for _, file := range ruleFiles {
		for _, r := range rulesOf(t, file) {
			if kind := r.Labels["kind"]; r.Alert != "" && !slices.Contains(alertsOf[kind], r.Alert) {
				alertsOf[kind] = append(alertsOf[kind], r.Alert)
			}
		}
	}
	for kind, names := range alertsOf {
		page := docs.RunbookName(names[0])
		text, err := docs.Runbook(page)
		if err != nil {
			t.Errorf("%s: %v", names[0], err)
		}
		for _, name := range names {
			if got := docs.RunbookName(name); got != page {
				t.Errorf("%s and %s are about %s, but have the runbooks %s and %s", names[0], name, kind, page, got)
			}
			if len(names) > 1 && !strings.Contains(string(text), "**"+name+"**") {
				t.Errorf("the runbook %s does not say what %s measures", page, name)
			}
		}
	}
}

var (
	metricName = regexp.MustCompile(`\b(?:etcd_monitor|push)_[a-z0-9_]+\b`)
	recorded   = regexp.MustCompile(`\betcd_monitor:[a-z0-9_:]+`)
	partOf     = regexp.MustCompile(`_(bucket|sum|count)$`)
	inQuotes   = regexp.MustCompile(`"[^"]*"`)
)

// The rules use only existing metrics: of the exporter, of benchmarks and censuses, of the
// Pushgateway, or recorded by other rules.
func TestExporterRulesUseOnlyExistingMetrics(t *testing.T) {
	known := map[string]bool{"push_time_seconds": true, "push_failure_time_seconds": true}
	for _, m := range regexp.MustCompile("(?m)^\\| `([a-z0-9_]+)` \\| (?:gauge|counter|histogram|summary)").FindAllStringSubmatch(read(t, "../docs/metrics.md"), -1) {
		known[m[1]] = true
	}
	for _, m := range regexp.MustCompile(`"(etcd_monitor_(?:benchmark|census)_[a-z0-9_]+)"`).FindAllStringSubmatch(read(t, "../benchmark/push.go")+read(t, "../internal/collect/census/metrics.go"), -1) {
		known[m[1]] = true
	}
	all := rulesOf(t, exporterRules)
	used := map[string]bool{availabilityRecord: true} // by the dashboards
	for _, r := range all {
		if r.Record != "" {
			known[r.Record] = true
		}
	}
	for _, r := range all {
		expr := inQuotes.ReplaceAllString(r.Expr, "")
		text := r.Annotations["description"] // it may contain queries
		for _, name := range slices.Concat(metricName.FindAllString(expr+"\n"+text, -1), recorded.FindAllString(expr+"\n"+text, -1)) {
			used[name] = true
			if !known[name] && !known[partOf.ReplaceAllString(name, "")] {
				t.Errorf("%s%s: there is no metric %s", r.Alert, r.Record, name)
			}
		}
	}
	for _, r := range all {
		if r.Record != "" && !used[r.Record] && !strings.Contains(read(t, nativeRules), r.Record) {
			t.Errorf("nothing uses the record %s", r.Record)
		}
	}
}

// A limit that no rule reads would be accepted, and change nothing.
func TestRulesReadEveryThreshold(t *testing.T) {
	inExporter := []string{config.ThresholdKeysFallRatio, config.ThresholdKeysFallMin}
	for _, limit := range config.Thresholds(nil).Effective(0, false) {
		isRead := strings.Contains(read(t, exporterRules), `etcd_monitor:threshold{name="`+limit.Name+`"}`)
		if !isRead && !slices.Contains(inExporter, limit.Name) {
			t.Errorf("no rule reads the limit %s", limit.Name)
		}
	}
}
