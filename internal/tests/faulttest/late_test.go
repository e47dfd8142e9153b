package faulttest

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const (
	// latestStart is how long after a repair an alert may still start.
	latestStart = 2 * time.Minute
	// recommendedEvaluation is the interval that the manual recommends.
	recommendedEvaluation = 10 * time.Second
	// watchedAfterRepair covers a range of five minutes and a `for` of five.
	watchedAfterRepair = 11 * time.Minute
	// pagesPast is more than any page needs of recorded series.
	pagesPast = 75 * time.Minute
)

// mayStartLate lists the pages that report a lasting result, each with its reason. The other exception
// is a fault that recurs, which TestPagesStartNoLaterThanInRelease170 covers.
var mayStartLate = map[string]string{
	"EtcdRevisionWentBack":       "writes stay lost after the restore that repairs the cluster",
	"EtcdServerRevisionWentBack": "writes stay lost after the restore that repairs the cluster",
}

// TestNoPageStartsLongAfterRepair replays each recorded fault, cut short at several lengths.
func TestNoPageStartsLongAfterRepair(t *testing.T) {
	suite.Rules(t)
	files := []string{promptRules(t, readRuleGroups(t, ruleFiles()...))}

	for _, s := range recorded() {
		if readRecording(t, s.recordingFile("busy")).faulty == 0 {
			continue
		}

		// These are added to the 90 seconds that were recorded.
		for i, added := range []time.Duration{scrapeEvery, 90 * time.Second, 210 * time.Second, 510 * time.Second} {
			// The variants take turns, because all combinations would take too long.
			v := s.variants()[(i+1)%len(s.variants())]
			t.Run(fmt.Sprintf("%s/%v", s.file(v.name), added), func(t *testing.T) {
				t.Parallel()
				short := *s
				short.lasts = added
				in, repaired := short.input(t, v)
				in.Past = min(in.Past, pagesPast)
				in.endAt(repaired.Add(watchedAfterRepair))

				// Few pages start after the repair at all. A coarse replay shows that at a sixth of the cost, and is
				// enough for warnings.
				fired := in.firing(t, files)
				if pageStartsAfter(fired, repaired.Sub(epoch)) {
					in.Evaluation = recommendedEvaluation
					fired = in.firing(t, files)
				}
				checkNoneStartsLate(t, fired, repaired.Sub(epoch))
			})
		}
	}
}

func pageStartsAfter(fired firings, repaired time.Duration) bool {
	for key, spans := range fired {
		if strings.Contains(key, "/critical ") && slices.ContainsFunc(spans, func(s span) bool { return s.From > repaired }) {
			return true
		}
	}
	return false
}

func checkNoneStartsLate(t *testing.T, fired firings, repaired time.Duration) {
	t.Helper()
	for _, key := range slices.Sorted(maps.Keys(fired)) {
		name, _, _ := strings.Cut(key, "/")
		for _, s := range fired[key] {
			if delay := s.From - repaired; delay > latestStart && mayStartLate[name] == "" {
				t.Errorf("%s starts %v after the repair", key, delay)
			}
		}
	}
}

// endAt ends the scrapes and the evaluations early, even if alerts remain.
func (in *evaluation) endAt(end time.Time) {
	in.Until, in.Limit = end, end
	for _, runs := range in.Series {
		left := int(end.Sub(in.First)/in.Scrape) + 1
		for i := range runs {
			runs[i].Scrapes = min(runs[i].Scrapes, left)
			left -= runs[i].Scrapes
		}
	}
}

type ruleGroup struct {
	Name  string           `json:"name"`
	Rules []map[string]any `json:"rules"`
}

func readRuleGroups(t *testing.T, files ...string) []ruleGroup {
	t.Helper()
	var groups []ruleGroup
	for _, file := range files {
		var text []byte
		if strings.HasSuffix(file, ".gz") {
			text = readCompressed(t, file)
		} else {
			var err error
			text, err = os.ReadFile(file)
			etcdtest.OK(t, err)
		}

		var content struct{ Groups []ruleGroup }
		etcdtest.OK(t, yaml.Unmarshal(text, &content))
		groups = append(groups, content.Groups...)
	}
	return groups
}

// mustBePrompt reports whether a rule is an alert that may not start long after the repair.
func mustBePrompt(rule map[string]any) bool {
	labels, _ := rule["labels"].(map[string]any)
	// Invented faults lack most metrics, also after their repair.
	kind, _ := labels["kind"].(string)
	return rule["alert"] != nil && labels["severity"] != "none" && !strings.HasSuffix(kind, "metrics_missing")
}

var recordedName = regexp.MustCompile(`etcd_\w+:[\w:]+`)

// promptRules writes a file with the alerts that must be prompt and the recording rules that they need.
// The other rules and the annotations would take most of the time.
func promptRules(t *testing.T, groups []ruleGroup) string {
	t.Helper()
	needed := map[any]bool{}
	isKept := func(rule map[string]any) bool { return mustBePrompt(rule) || needed[rule["record"]] }
	for known := -1; known < len(needed); {
		known = len(needed)
		for _, g := range groups {
			for _, rule := range g.Rules {
				if !isKept(rule) {
					continue
				}
				for _, name := range recordedName.FindAllString(fmt.Sprint(rule["expr"]), -1) {
					needed[name] = true
				}
			}
		}
	}

	var kept []ruleGroup
	for _, g := range groups {
		g.Rules = slices.DeleteFunc(slices.Clone(g.Rules), func(rule map[string]any) bool { return !isKept(rule) })
		for _, rule := range g.Rules {
			delete(rule, "annotations")
		}
		kept = append(kept, g)
	}

	text, err := json.Marshal(map[string]any{"groups": kept})
	etcdtest.OK(t, err)
	path := filepath.Join(t.TempDir(), "prompt.rules.yml")
	etcdtest.OK(t, os.WriteFile(path, text, 0o600))
	return path
}
