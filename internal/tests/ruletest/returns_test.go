package ruletest

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"

	match "github.com/prometheus/alertmanager/pkg/labels"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// mutedRecord matches the rule that says which warnings are muted. The groups are the prefix of its
// name, and its clauses.
var mutedRecord = regexp.MustCompile(`record: (\w+):warning_muted\n.*\n.*\n((?: {12}.*\n)+)`)

// Prometheus cannot ask Alertmanager what it mutes, so each rule file has the inhibition rules in PromQL.
func TestMutedRecordsMatchInhibitionRules(t *testing.T) {
	var conf struct {
		Rules []struct {
			Source []string `yaml:"source_matchers"`
			Target []string `yaml:"target_matchers"`
			Equal  []string
		} `yaml:"inhibit_rules"`
	}
	etcdtest.OK(t, yaml.Unmarshal([]byte(read(t, "alertmanager.yml")), &conf))

	for file, origin := range origins {
		if file == volumeRules { // The exporter's records follow these warnings too.
			continue
		}
		if dir, generated := subjectDirs[file]; generated {
			file = dir + "returns.yml"
		}
		text := read(t, file)
		found := mutedRecord.FindStringSubmatch(text)
		if found == nil {
			t.Fatalf("%s does not record which warnings are muted", file)
		}

		const indent = "            "
		var clauses []string
		for _, r := range conf.Rules {
			target, applies := selectorFor(t, r.Target, map[string]string{"origin": origin, "severity": "warning"})
			source, _ := selectorFor(t, slices.Concat(r.Source, []string{`alertstate="firing"`}), nil)
			if applies {
				clauses = append(clauses, fmt.Sprintf("%s:warning_firing%s\n%s  and on (%s) ALERTS%s\n",
					found[1], target, indent, strings.Join(r.Equal, ", "), source))
			}
		}
		golden.Check(t, file, strings.Replace(text, found[2], indent+strings.Join(clauses, indent+"or "), 1))
	}
}

// selectorFor translates Alertmanager's matchers for series whose known labels need no matcher. It
// returns false if those labels do not match.
func selectorFor(t *testing.T, matchers []string, known map[string]string) (string, bool) {
	t.Helper()
	var open []string
	for _, text := range matchers {
		m, err := match.ParseMatcher(text)
		etcdtest.OK(t, err)

		value, isKnown := known[m.Name]
		if !isKnown {
			open = append(open, m.String())
		} else if !m.Matches(value) {
			return "", false
		}
	}

	if len(open) == 0 {
		return "", true
	}
	return "{" + strings.Join(open, ",") + "}", true
}
