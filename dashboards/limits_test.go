package dashboards

import (
	"encoding/json"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/limits"
)

var largestSite = promql.Site{ClusterLabel: limits.ClusterLabel, Keep: limits.KeptLabels(), Selector: `job="kube-etcd"`}

// filledIn returns the queries of panels, annotations and variables as Grafana sends them.
func filledIn(t *testing.T, v *grafanatest.View) map[string]string {
	t.Helper()
	queries := map[string]string{}
	add := func(name, query string) {
		filled, err := v.Interpolate(query)
		must(t, err)
		queries[v.Title+": "+name] = filled
	}

	for _, p := range v.ContentPanels() {
		for _, q := range p.Targets {
			add(p.Type+" "+p.Title+"/"+q.RefID, q.Expr)
		}
	}
	for _, a := range v.Annotations.List {
		add("annotation "+a.Name, a.Expr)
	}
	for _, variable := range v.Templating.List {
		add("variable "+variable.Name, variable.Definition)
	}
	return queries
}

func TestQueriesStayWithinSizeLimit(t *testing.T) {
	for name := range bundled(t) {
		d, _ := rendered(t, name, largestSite)
		fleet, one := grafanatest.Values{}, grafanatest.Values{}
		for _, v := range d.Templating.List {
			fleet[v.Name] = limits.LongNames(v.Name, limits.WorstCaseClusters*limits.WorstCaseMembers)
			one[v.Name] = fleet[v.Name][:1]
		}

		small := filledIn(t, d.OfflineView(one, nil))
		for where, query := range filledIn(t, d.OfflineView(fleet, nil)) {
			limits.Query.Check(t, where+" with All", query)
			if query != small[where] {
				t.Errorf("%s grows with the fleet", where)
			}
		}

		for where, query := range filledIn(t, d.OfflineView(fleet, one)) {
			limits.Query.Check(t, where+" with a value for each variable", query)
		}
	}
}

func TestDashboardsFitIntoConfigMaps(t *testing.T) {
	limit := limits.AppliedObject
	limit.Max -= 1500 // The object also has a name and labels, and a site may have longer links.

	for name := range bundled(t) {
		_, text := rendered(t, name, largestSite)
		applied, err := json.Marshal(text)
		must(t, err)
		limit.Check(t, name, string(applied))
	}
}

func TestExpandedRowsSendAtMost30Queries(t *testing.T) {
	const most = 30
	for name, d := range bundled(t) {
		sent := 0
		for _, p := range d.Panels {
			sent += len(p.Targets)
		}
		if name == "cluster" { // It stays open during an incident, so annotations and variables count too.
			sent += len(d.Annotations.List) + len(d.Templating.List)
		}
		if sent > most {
			t.Errorf("the open rows of %s have %d queries, want at most %d", name, sent, most)
		}
	}
}
