package faults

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

// dismissed returns the kinds of a cluster's pages that people saw when they pressed Silence.
func (p pager) dismissed(cluster string, at time.Duration) (kinds []string) {
	for _, s := range p.silences {
		for _, a := range s.Shown {
			if s.At.Sub(epoch) <= at && a.Labels["severity"] == "critical" && a.names(cluster) {
				kinds = append(kinds, a.Labels["kind"])
			}
		}
	}
	return kinds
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

func anyNames(alerts []sentAlert, cluster string) bool {
	return slices.ContainsFunc(alerts, func(a sentAlert) bool { return a.names(cluster) })
}
