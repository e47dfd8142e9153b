package promcheck

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// TestInoperativeAlertsMatchPromtool covers alerts with each kind of logic: or, and, unless, absent and self-reference.
func TestInoperativeAlertsMatchPromtool(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	suite.Starts(t, "promtool")
	takeAwayEach(t, "QuorumLost|AlarmActive|MonitorDown .critical|MultipleLeaders|WritesFailing")
}

func TestSoakInoperativeAlertsMatchPromtool(t *testing.T) {
	suite.Soak(t, "runs promtool for every input of every alert")
	takeAwayEach(t, "")
}

// takeAwayEach replays the faults of the rules' own tests without each input of an alert. If the alert is
// called disarmed, promtool must not see it fire. Otherwise it must, with one of the faults.
func takeAwayEach(t *testing.T, pattern string) {
	faults := readFaults(t)
	for _, name := range rules.Names {
		set, err := readSet(name, promql.Site{}, nil)
		etcdtest.OK(t, err)
		byTitle := map[string][]*rule{}
		for _, r := range set.writers[alertsMetric] {
			byTitle[r.title()] = append(byTitle[r.title()], r)
		}
		for _, alert := range sortedValues(byTitle) {
			if regexp.MustCompile(pattern).MatchString(alert[0].title()) {
				t.Run(alert[0].title(), func(t *testing.T) { takeAway(t, set, alert, faults[alert[0].Alert]) })
			}
		}
	}
}

func takeAway(t *testing.T, set *ruleSet, alert []*rule, faults []fault) {
	needed := map[*rule]bool{}
	for _, r := range alert {
		set.addReader(r.Alert, r, needed)
	}
	inputs := filter(set.inputs, func(input string) bool { return slices.Contains(set.readers[input], alert[0].Alert) })

	silent, fired, doubted, replayed := map[string]bool{}, map[string]bool{}, map[string]bool{}, false
	for _, f := range faults {
		f.Inputs = filter(f.withThresholds(set), func(s inputSeries) bool { return s.readBy(needed) })
		disarmed := func(without string) bool {
			absent := map[string]bool{}
			for _, input := range inputs {
				absent[input] = input == without || !f.has(input)
			}
			_, is := set.inoperativeAlerts(absent, nil)[alert[0].title()]
			return is
		}
		recorded := func(s inputSeries) bool { return strings.Contains(strings.Split(s.Series, "{")[0], ":") }
		if disarmed("") && slices.ContainsFunc(f.Inputs, recorded) {
			continue // The fault has a recorded series in place of its inputs.
		}

		open := filter(inputs, func(input string) bool {
			if disarmed(input) {
				return f.has(input) && !silent[input]
			}
			return !fired[input]
		})
		if len(open) == 0 && replayed {
			continue
		}

		fires := f.replay(t, filter(set.rules, func(r *rule) bool { return needed[r] }), alert[0], filter(open, f.has))
		if !fires("") {
			continue // The fault has another severity.
		}
		replayed = true
		for _, input := range open {
			switch {
			case fires(input) && disarmed(input):
				t.Errorf("it fires without %s in %q, but is called disarmed", input, f.Name)
			case fires(input):
				fired[input] = true
			case disarmed(input):
				silent[input] = true
			case slices.Contains(slices.Concat(renamedMetrics...), input):
				// A fault has the other names of the metric in other clusters, which need not be as full.
			default:
				doubted[input] = true
			}
		}
	}

	maps.DeleteFunc(doubted, func(input string, _ bool) bool { return fired[input] })
	if len(doubted) > 0 || !replayed {
		t.Errorf("no fault makes it fire without each of %v, but it is not called disarmed", slices.Sorted(maps.Keys(doubted)))
	}
	t.Logf("disarmed by %d, fires without %d", len(silent), len(fired))
}

type inputSeries struct{ Series, Values string }

func (s inputSeries) is(input string) bool {
	name, matcher, _ := strings.Cut(strings.TrimSuffix(input, "}"), "{")
	return strings.HasPrefix(s.Series+"{", name+"{") && strings.Contains(s.Series, matcher)
}

var labelPair = regexp.MustCompile(`(\w+)="([^"]*)"`)

func (s inputSeries) readBy(needed map[*rule]bool) bool {
	name, rest, _ := strings.Cut(s.Series, "{")
	own := labels{nameLabel: name}
	for _, pair := range labelPair.FindAllStringSubmatch(rest, -1) {
		own[pair[1]] = pair[2]
	}
	for r := range needed {
		if slices.ContainsFunc(r.query.Selectors(), func(s promql.Selector) bool { return s.MayMatch(own) }) {
			return true
		}
	}
	return false
}

// fault is a test of the rules in which an alert is expected.
type fault struct {
	Name, Interval string
	Inputs         []inputSeries `yaml:"input_series"`
	Checks         []struct {
		At      model.Duration `yaml:"eval_time"`
		Expr    string
		Samples []struct{ Labels string } `yaml:"exp_samples"`
	} `yaml:"promql_expr_test"`

	every, until model.Duration
}

func (f fault) has(input string) bool {
	return slices.ContainsFunc(f.Inputs, func(s inputSeries) bool { return s.is(input) })
}

// withThresholds adds the default thresholds, which every exporter has, but most faults leave out.
func (f fault) withThresholds(set *ruleSet) []inputSeries {
	all := slices.Clone(f.Inputs)
	for _, up := range filter(f.Inputs, func(s inputSeries) bool { return s.is(clusterUp) }) {
		cluster := regexp.MustCompile(`\bcluster="[^"]*"`).FindString(up.Series)
		for _, r := range set.writers["etcd_monitor:threshold"] {
			name := fmt.Sprintf("etcd_monitor_threshold{name=%q", r.Labels["name"])
			given := slices.ContainsFunc(all, func(s inputSeries) bool { return s.is(name) && strings.Contains(s.Series, cluster) })
			if _, usual, ok := strings.Cut(r.Expr, " * "); ok && !given {
				all = append(all, inputSeries{Series: name + "," + cluster + "}", Values: usual + "x2000"})
			}
		}
	}
	return all
}

// readFaults returns the faults by alert, the quickest first.
func readFaults(t *testing.T) map[string][]fault {
	files, err := filepath.Glob("../../rules/tests/*.yml")
	etcdtest.OK(t, err)
	all, named := map[string][]fault{}, regexp.MustCompile(`alertname="(\w+)"`)
	for _, name := range files {
		text, err := os.ReadFile(name)
		etcdtest.OK(t, err)
		var file struct {
			Every model.Duration `yaml:"evaluation_interval"`
			Tests []fault
		}
		etcdtest.OK(t, yaml.Unmarshal(text, &file))

		for _, f := range file.Tests {
			until := map[string]model.Duration{}
			for _, check := range f.Checks {
				for _, s := range check.Samples {
					if m := named.FindStringSubmatch(s.Labels + check.Expr); m != nil {
						until[m[1]] = max(until[m[1]], check.At)
					}
				}
			}
			for alert, at := range until {
				f.every, f.until = file.Every, at
				all[alert] = append(all[alert], f)
			}
		}
	}
	for _, list := range all {
		slices.SortStableFunc(list, func(a, b fault) int { return cmp.Compare(a.until/a.every, b.until/b.every) })
	}
	return all
}

// replay returns whether the alert fires without each of some inputs, and for any other word with all.
func (f fault) replay(t *testing.T, needed []*rule, alert *rule, without []string) func(string) bool {
	type object = map[string]any
	var list, tests []object
	for _, r := range needed {
		one := object{"record": r.Record, "expr": r.Expr, "labels": r.Labels}
		if r.Alert != "" {
			one = object{"alert": r.Alert, "expr": r.Expr, "labels": r.Labels, "for": r.For}
		}
		list = append(list, one)
	}

	// Every result is unexpected, so promtool prints it.
	const query = `label_replace(group(last_over_time(ALERTS{alertname=%q,severity=%q,alertstate="firing"}[1y])),
		"fired", "%d", "", "")`
	for i, gone := range append([]string{""}, without...) {
		series := filter(f.Inputs, func(s inputSeries) bool { return !s.is(gone) })
		check := object{"eval_time": f.until, "expr": fmt.Sprintf(query, alert.Alert, alert.Labels["severity"], i)}
		tests = append(tests, object{
			"interval": cmp.Or(f.Interval, f.every.String()), "input_series": series, "promql_expr_test": []object{check},
		})
	}

	ruleFile := yamlFile(t, object{"groups": []object{{"name": "all", "rules": list}}})
	testFile := yamlFile(t, object{"rule_files": []string{ruleFile}, "evaluation_interval": f.every, "tests": tests})
	out, err := suite.Command(t, buildtest.Tool(t, "promtool"), "test", "rules", testFile).CombinedOutput()
	if err != nil && !strings.Contains(string(out), "got:") || strings.Contains(string(out), "err:") {
		t.Fatalf("%s: %v\n%s", f.Name, err, out)
	}
	return func(input string) bool {
		return strings.Contains(string(out), fmt.Sprintf(`{fired="%d"}`, slices.Index(without, input)+1))
	}
}

func yamlFile(t *testing.T, value any) string {
	text, err := yaml.Marshal(value)
	etcdtest.OK(t, err)
	return tempFile(t, string(text))
}

func tempFile(t *testing.T, text string) string {
	name := filepath.Join(t.TempDir(), "file.yml")
	etcdtest.OK(t, os.WriteFile(name, []byte(text), 0o600))
	return name
}
