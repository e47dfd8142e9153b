package ruletest

import (
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// layout changes the input of some files in rules/tests.
type layout struct {
	name, files string
	least       int // series that change
	relabel     func(string) (string, int)
	except      map[string]bool
}

// layouts are the ways in which other people's Prometheus changes our series and etcd's.
// Each returns a test file with other series, and how many it changed. The same alerts must
// fire, with the same labels, once each. intervals_test.go has other scrape intervals.
var layouts = []layout{
	{"Kubernetes", "exporter_*.yml", 300, inKubernetes, nil},
	{"labels replaced", "exporter_*.yml", 40, replaced, nil},
	// Those two are about the number of probes, which doubles. That does no harm: it is only
	// compared with the minimum for a percentile.
	{"two replicas", "*.yml", 1000, replicated, map[string]bool{"exporter_latency_rates.yml": true, "exporter_latency_budget.yml": true}},
	// Three of those have rates just above their limits. rate() returns less if the first scrape
	// in its range is lost. In native_members.yml, another program has taken the address of a
	// member, and counts as that for a quarter of an hour after a lost scrape.
	{"scrapes lost", "*.yml", 300, lossy, map[string]bool{
		"native_latency.yml": true, "native_members.yml": true, "native_raft.yml": true, "native_resources.yml": true,
	}},
	// The rules read a mean only from classic series. The other files take long, and are left to the soak test.
	{"histograms converted", "*.yml", 300, asConverted.store, map[string]bool{
		"exporter_disk_means.yml": true, "native_latency_means.yml": true,
		"exporter_latency_budget.yml": true, "exporter_latency_burn.yml": true, "exporter_all_quiet.yml": true, "native_all_quiet.yml": true,
	}},
}

// longFiles have hours or days of samples, and take nearly half of the time.
var longFiles = regexp.MustCompile(`_(quiet|planned|days|slowly|slowburn|watchers)\.yml$`)

func TestRulesWorkWithOtherLabelLayouts(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	inLayouts(t, func(file string) bool { return !longFiles.MatchString(file) }, layouts...)
}

func TestSoakRulesWorkWithOtherLabelLayouts(t *testing.T) {
	suite.Soak(t, "takes minutes")
	inLayouts(t, longFiles.MatchString, layouts...)
}

func TestSoakRulesWorkWithNativeHistograms(t *testing.T) {
	suite.Soak(t, "takes minutes")
	withMeans := map[string]bool{"exporter_disk_means.yml": true, "native_latency_means.yml": true} // The rules read those only from classic series.
	inLayouts(t, func(string) bool { return true },
		layout{"converted", "*.yml", 300, asConverted.store, withMeans}, layout{"stored twice", "*.yml", 300, asBoth.store, nil})
}

func inLayouts(t *testing.T, chosen func(file string) bool, all ...layout) {
	t.Helper()
	rules := bundled(t)
	for _, l := range all {
		changed := 0
		for _, file := range unitTests(t, l.files) {
			original := read(t, file)
			text, n := l.relabel(original)
			changed += n
			if n == 0 || !chosen(file) || l.except[filepath.Base(file)] {
				continue
			}
			text = different(original, text)
			t.Run(l.name+"/"+filepath.Base(file), func(t *testing.T) {
				t.Parallel()
				promtool(t, append([]string{"test", "rules"}, withRules(t, rules, filepath.Base(file), text)...)...)
			})
		}
		if changed < l.least {
			t.Errorf("%s: only %d series have changed", l.name, changed)
		}
	}
}

// different returns a test file without the tests that have not changed: TestRulesPassPromtoolUnitTests has seen them.
func different(original, changed string) string {
	before := strings.Split(original, nextTest)
	var kept []string
	for i, test := range strings.Split(changed, nextTest) {
		if i == 0 || !slices.Contains(before, test) {
			kept = append(kept, test)
		}
	}
	return strings.Join(kept, nextTest)
}

// ownLabels matches the labels of ours that targets on Kubernetes have too.
var ownLabels = regexp.MustCompile(`([{,])(endpoint|service)="([^"]+)"`)

// replaced gives the series with such labels those of a target of the Prometheus
// Operator, which must not honour ours and renames them.
func replaced(text string) (out string, changed int) {
	var lines []string
	for line := range strings.Lines(text) {
		// Prometheus writes ALERTS itself, so no target's labels apply to it.
		isScraped := strings.Contains(line, "{series: '") && !strings.Contains(line, "{series: 'ALERTS")
		if isScraped && ownLabels.MatchString(line) {
			changed++
			line = ownLabels.ReplaceAllString(line, `${1}exported_$2="$3"`)
			line = strings.Replace(line, scraped, scraped+`,namespace="monitoring",pod="etcd-monitor-1",container="etcd-monitor",service="etcd-monitor",endpoint="http"`, 1)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, ""), changed
}

// labelled matches a series with labels.
var labelled = regexp.MustCompile(`(\{series: '[a-zA-Z_:]+\{)`)

// replicated stores each series twice, as two replicas of Prometheus do that write to the
// same Thanos or Mimir, or are federated.
func replicated(text string) (out string, changed int) {
	var lines []string
	for line := range strings.Lines(text) {
		if labelled.MatchString(line) && !strings.Contains(line, "process_start_time_seconds") { // which a test queries itself
			changed++
			lines = append(lines, labelled.ReplaceAllString(line, `${1}stored_by="a",`))
			line = labelled.ReplaceAllString(line, `${1}stored_by="b",`)
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, ""), changed
}

// inKubernetes adds the labels of a pod to each series in a test file, and a
// second exporter that sees the same. Tests about exporters keep the exporters
// they have.
func inKubernetes(text string) (out string, changed int) {
	pod := func(n string) string {
		return fmt.Sprintf(`instance="10.0.0.%s:8080",job="kubernetes-pods",namespace="monitoring",pod="etcd-monitor-%s",prometheus="monitoring/k8s"`, n, n)
	}
	tests := strings.Split(text, "\n  - name:")
	for i, test := range tests {
		if strings.Contains(test, "EtcdMonitorDown") || strings.Contains(test, "EtcdMonitorConfigRejected") || strings.Contains(test, "EtcdMonitorLabelsReplaced") {
			continue
		}
		alone := !strings.Contains(test, "b:8080")
		var lines []string
		for line := range strings.Lines(test) {
			first := strings.NewReplacer(scraped, pod("1"), strings.Replace(scraped, "a:", "b:", 1), pod("2")).Replace(line)
			lines = append(lines, first)
			if first != line {
				changed++
				if alone {
					lines = append(lines, strings.Replace(line, scraped, pod("2"), 1))
				}
			}
		}
		tests[i] = strings.Join(lines, "")
	}
	return strings.Join(tests, "\n  - name:"), changed
}
