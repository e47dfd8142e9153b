package faulttest

import (
	"maps"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/prometheus/alertmanager/matcher/parse"
	"github.com/prometheus/alertmanager/pkg/labels"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// pager is what PagerDuty was told in a night, and what people silenced.
type pager struct {
	events   []message
	warnings []message // as Slack got them
	silences []silence
	matchers []labels.Matchers // of each silence
}

func newPager(t *testing.T, messages []message) pager {
	t.Helper()
	var p pager
	for _, m := range messages {
		if m.Receiver == "pagerduty" {
			p.events = append(p.events, m)
		}
		if m.Receiver == "slack" && m.Status == "firing" && m.Alerts[0].Labels["severity"] == "warning" {
			p.warnings = append(p.warnings, m)
		}
		for _, s := range m.Silences {
			matchers, err := parse.Matchers(s.Matchers)
			etcdtest.OK(t, err)
			p.silences, p.matchers = append(p.silences, s), append(p.matchers, matchers)
		}
	}
	return p
}

// open returns the firing alerts of the incidents that are open. The group is the key of an incident.
func (p pager) open(at time.Duration) (alerts []sentAlert) {
	last := map[string]message{}
	for _, m := range p.events {
		if m.At.Sub(epoch) <= at {
			last[m.Group] = m
		}
	}
	for _, m := range last {
		alerts = append(alerts, m.Alerts...)
	}
	return slices.DeleteFunc(alerts, func(a sentAlert) bool { return a.Status != "firing" })
}

// ringing returns those open alerts that no silence covers.
func (p pager) ringing(at time.Duration) []sentAlert {
	alerts := p.open(at)
	for i, s := range p.silences {
		alerts = slices.DeleteFunc(alerts, func(a sentAlert) bool {
			spared := slices.ContainsFunc(p.matchers[i], func(m *labels.Matcher) bool { return !m.Matches(a.Labels[m.Name]) })
			return s.At.Sub(epoch) <= at && !spared
		})
	}
	return alerts
}

// rings reports whether such an alert is open, and not silenced.
func (p pager) rings(at time.Duration, such func(sentAlert) bool) bool {
	return slices.ContainsFunc(p.ringing(at), such)
}

// dismissed reports whether people saw such a page when they pressed Silence.
func (p pager) dismissed(at time.Duration, such func(sentAlert) bool) bool {
	for _, s := range p.silences {
		for _, a := range s.Shown {
			if s.At.Sub(epoch) <= at && a.Labels["severity"] == "critical" && such(a) {
				return true
			}
		}
	}
	return false
}

// wakes reports whether such an alert wakes a person who has acknowledged all incidents and gone back to sleep.
// Only a new incident does that: an acknowledged one is updated in silence.
func (p pager) wakes(acknowledged, until time.Duration, such func(sentAlert) bool) bool {
	open := map[string]bool{}
	for _, m := range p.events {
		opens := m.Status == "firing" && !open[m.Group]
		asleep := acknowledged < m.At.Sub(epoch) && m.At.Sub(epoch) <= until
		if opens && asleep && slices.ContainsFunc(m.Alerts, such) {
			return true
		}
		open[m.Group] = m.Status == "firing"
	}
	return false
}

// pages returns the names of all alerts that paged for a cluster.
func (p pager) pages(cluster string) []string {
	names := map[string]bool{}
	for _, m := range p.events {
		for _, a := range m.Alerts {
			if a.names(cluster) {
				names[a.Labels["alertname"]] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// word does not split the name of an exporter, which begins with that of its cluster.
var word = regexp.MustCompile(`[\w-]+`)

func (a sentAlert) names(cluster string) bool {
	if own := a.Labels["cluster"]; own != "" {
		return own == cluster
	}
	return slices.Contains(word.FindAllString(a.Annotations["description"], -1), cluster)
}

var memberName = regexp.MustCompile(`\bm\d\b`)

// member returns the name of the member that an alert is about, or nothing if it is about no single one.
func (a sentAlert) member() string {
	for _, label := range []string{"member", "instance", "endpoint", "server_id"} {
		if name := memberName.FindString(a.Labels[label]); name != "" {
			return name
		}
	}
	return ""
}

func (a sentAlert) covers(member string) bool { return a.member() == "" || a.member() == member }

func (a sentAlert) native() bool { return a.Labels["origin"] == "native" }

// pageFor selects the alerts of a cluster that have one of the kinds.
func pageFor(cluster string, kinds ...string) func(sentAlert) bool {
	return func(a sentAlert) bool { return slices.Contains(kinds, a.Labels["kind"]) && a.names(cluster) }
}

func alertNames(alerts []sentAlert, such func(sentAlert) bool) []string {
	var names []string
	for _, a := range alerts {
		if such(a) {
			names = append(names, a.Labels["alertname"])
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
