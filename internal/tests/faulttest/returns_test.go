package faulttest

import (
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	match "github.com/prometheus/alertmanager/pkg/labels"
	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// These are the minutes after the epoch at which a warning ends, returns and ends again, and the replay ends.
const firstEnd, returnsAt, secondEnd, returnReplayEnd = 12, 30, 40, 42

// relapse is a warning that is sent, ends, and returns, beside an alert that mutes it for a while.
type relapse struct {
	source, warning  model.LabelSet
	mutedFrom, until int // minutes
	announced        bool
}

// Each warning that an inhibition rule can mute is staged in a cluster of its own.
func TestWarningIsResentAfterResolvingWhileInhibited(t *testing.T) {
	suite.Rules(t)
	t.Parallel()

	all := relapses(t)
	posts := postsOfRelapses(t, all)

	for _, config := range []string{ourRoutes(), root + "/deploy/compose/alertmanager.yml"} {
		announced, resolved := map[string]bool{}, map[string]bool{}
		for _, m := range route(t, posts, config) {
			labels, minute := m.Alerts[0].Labels, int(m.At.Sub(epoch).Minutes())
			for _, name := range []string{labels["alertname"], labels["name"]} {
				key := labels["cluster"] + name + labels["severity"]
				announced[key] = announced[key] || m.Status == "firing" && minute >= returnsAt && minute < returnsAt+4
				resolved[key] = m.Status == "resolved"
			}
		}

		for _, r := range all {
			key := string(r.warning["cluster"] + r.warning["alertname"] + "warning")
			if announced[key] != r.announced || r.announced && !resolved[key] {
				t.Errorf("%s: announced %v and resolved %v for %+v", config, announced[key], resolved[key], r)
			}
		}
	}
}

// relapses pairs every target of every inhibition rule with a source, at several times.
func relapses(t *testing.T) (all []relapse) {
	var conf struct {
		Rules []struct {
			Source []string `yaml:"source_matchers"`
			Target []string `yaml:"target_matchers"`
			Equal  []model.LabelName
		} `yaml:"inhibit_rules"`
	}
	readBundled(t, "alertmanager.yml", &conf)
	alerts := bundledAlerts(t)

	for i, rule := range conf.Rules {
		before := len(all)
		sources := matchingAlerts(t, alerts, rule.Source...)
		for _, warning := range matchingAlerts(t, alerts, append(rule.Target, `severity = "warning"`)...) {
			source := slices.IndexFunc(sources, func(s model.LabelSet) bool {
				return !slices.ContainsFunc(rule.Equal, func(name model.LabelName) bool { return s[name] != warning[name] })
			})
			if warning["kind"] == "warning_returned" && source >= 0 {
				t.Errorf("inhibition rule %d mutes %v", i+1, warning)
			}
			if source < 0 {
				continue
			}

			for _, r := range []relapse{
				{mutedFrom: 4, until: 20, announced: true},
				{mutedFrom: firstEnd + 3, until: 20, announced: true}, // The resolution is still waiting.
				{mutedFrom: 4, until: secondEnd},
			} {
				cluster := model.LabelSet{"cluster": model.LabelValue(fmt.Sprintf("rule%d-%d", i+1, len(all)))}
				cluster["job"] = cluster["cluster"]
				r.source, r.warning = sources[source].Merge(cluster), warning.Merge(cluster)
				all = append(all, r)
			}
		}
		if len(all) == before {
			t.Errorf("inhibition rule %d mutes none of the warnings", i+1)
		}
	}

	t.Logf("%d cases for %d rules", len(all), len(conf.Rules))
	return all
}

// bundledAlerts returns the labels of all alerts, with those from their input that inhibition rules ask for.
func bundledAlerts(t *testing.T) (all []model.LabelSet) {
	for _, name := range []string{"etcd-monitor.rules.yml", "etcd-native.rules.yml", "etcd-apiserver.rules.yml"} {
		var file struct {
			Groups []struct {
				Rules []struct {
					Alert  model.LabelValue
					Labels model.LabelSet
				}
			}
		}
		readBundled(t, name, &file)

		for _, g := range file.Groups {
			for _, r := range g.Rules {
				labels := model.LabelSet{"alertname": r.Alert}
				switch r.Labels["origin"] {
				case "":
					continue
				case "exporter":
					maps.Copy(labels, model.LabelSet{"member": "m1", "instance": "monitor"})
				case "native":
					maps.Copy(labels, model.LabelSet{"member": "m1", "instance": "m1", "via": "proxy", "method": "Put"})
				}
				all = append(all, labels.Merge(r.Labels))
			}
		}
	}
	return all
}

func readBundled(t *testing.T, name string, into any) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(*rulesDir, name))
	etcdtest.OK(t, err)
	etcdtest.OK(t, yaml.Unmarshal(text, into))
}

func matchingAlerts(t *testing.T, alerts []model.LabelSet, matchers ...string) []model.LabelSet {
	t.Helper()
	alerts = slices.Clone(alerts)
	for _, text := range matchers {
		m, err := match.ParseMatcher(text)
		etcdtest.OK(t, err)
		alerts = slices.DeleteFunc(alerts, func(a model.LabelSet) bool { return !m.Matches(string(a[model.LabelName(m.Name)])) })
	}
	return alerts
}

// postsOfRelapses returns the staged alerts, and those that the rules raise when they read them in ALERTS.
func postsOfRelapses(t *testing.T, all []relapse) []byte {
	at := func(minute int) time.Time { return epoch.Add(time.Duration(minute) * time.Minute) }
	in := evaluation{
		First: epoch, From: epoch, Until: at(returnReplayEnd), Limit: at(returnReplayEnd),
		Scrape: time.Minute, Evaluation: time.Minute, Series: map[string][]run{},
	}

	staged := map[int][]model.Alert{}
	stage := func(labels model.LabelSet, spells ...[2]int) {
		var runs []run
		last := 0
		for _, s := range spells {
			runs = append(runs, run{Scrapes: s[0] - last, First: math.NaN()}, run{Scrapes: s[1] - s[0], First: 1})
			staged[s[0]] = append(staged[s[0]], model.Alert{Labels: labels, StartsAt: at(s[0]), EndsAt: at(s[1])})
			last = s[1]
		}
		name := "ALERTS" + labels.Merge(model.LabelSet{"alertstate": "firing"}).String()
		in.Series[name] = append(runs, run{Scrapes: returnReplayEnd + 1 - last, First: math.NaN()})
	}
	for _, r := range all {
		stage(r.warning, [2]int{1, firstEnd}, [2]int{returnsAt, secondEnd})
		stage(r.source, [2]int{r.mutedFrom, r.until})
	}

	var posts []struct {
		At     time.Time
		Alerts []model.Alert
	}
	raised := in.posts(t, filepath.Join(*rulesDir, "exporter/returns.yml"), filepath.Join(*rulesDir, "native/returns.yml"),
		filepath.Join(*rulesDir, "etcd-apiserver.rules.yml"))
	etcdtest.OK(t, json.Unmarshal(raised, &posts))
	for minute, alerts := range staged {
		posts[minute].Alerts = append(posts[minute].Alerts, alerts...)
	}

	encoded, err := json.Marshal(posts)
	etcdtest.OK(t, err)
	return encoded
}
