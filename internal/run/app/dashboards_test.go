package app

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/dashboards"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// quiet has the queries without results on the stage, and the reasons. Their panels show a
// text instead.
var quiet = map[string]string{
	"benchmark/Errors by code (last run)/A": "no operation of the benchmarks failed",
	"native/Leaderless members/A":           "a member is down, so a count of 0 would lack it",
	"cluster/Top resources by size/A":       "nobody has pushed a census",
	"cluster/Size by resource/A":            "nobody has pushed a census",
	"cluster/Database file breakdown/A":     "nobody has pushed a census",
}

// choices are the selections of variables to test, in addition to All.
var choices = map[string]grafanatest.Values{
	"fleet":     {"cluster": {prodName, fullName, goneName}},
	"cluster":   {"cluster": {prodName}},
	"member":    {"cluster": {prodName}, "member": {"m0", "m1", "m2"}},
	"benchmark": {"cluster": {prodName, fullName}},
	// If members have no label cluster, alerts have the job instead.
	"native": {"cluster": {"kube-etcd"}},
}

// lacking has the queries that may have no results for a selection.
var lacking = map[string]string{
	"cluster/Certificate expiry/B":       "this cluster does not use TLS",
	"cluster/Certificate expiry/A":       "this cluster does not use TLS",
	"native/etcd alarms/A":               "these members have raised none",
	"member/Errors by method and code/A": "only the full cluster has server errors",
	"native/Firing alerts/A":             "these members' alerts wait for minutes",
}

// TestDashboardQueriesWorkOnRealData runs every query of every panel on a Prometheus with data from a
// cluster with problems.
func TestDashboardQueriesWorkOnRealData(t *testing.T) {
	suite.Alone(t) // Prometheus evaluates all rules every two seconds.
	t.Parallel()
	began := time.Now()
	s := newStage(t, 2*time.Second, [3]string{prodName, fullName, goneName})
	s.fault()

	s.askDashboards(t, began, probesTwice)
	s.askHistory(t, began)
}

// askDashboards runs all queries of all dashboards.
func (s *stage) askDashboards(t *testing.T, began time.Time, histograms string) {
	t.Helper()
	empty := maps.Clone(quiet)
	if histograms == converted || histograms == exponential {
		empty["cluster/Read latency distribution/A"] = "there are no classic buckets"
	} else {
		empty["cluster/Read latency distribution/B"] = "the classic buckets have the same probes"
	}

	for name, d := range allDashboards(t) {
		if name == "apiserver" { // TestKubernetesManaged in internal/tests/deploytest has an API server for it
			continue
		}
		i := &interview{t: t, name: name, Dashboard: d, stage: s, began: began, empty: empty, excused: maps.Clone(empty)}
		i.excused["fleet/Quorum lost/A"] = "the quorum of the unreachable cluster is unknown"
		i.askAll()
		i.chosen = choices[name]
		maps.Copy(i.excused, lacking)
		i.askAll()
	}
}

func allDashboards(t *testing.T) map[string]*grafanatest.Dashboard {
	t.Helper()
	all, err := dashboards.All()
	if err != nil {
		t.Fatal(err)
	}
	found := map[string]*grafanatest.Dashboard{}
	for _, d := range all {
		text, err := dashboards.JSON(d.Name, "")
		if err != nil {
			t.Fatal(err)
		}
		if found[d.Name], err = grafanatest.Read(text); err != nil {
			t.Fatal(err)
		}
	}
	return found
}

// interview runs all queries of a dashboard with a selection of variables.
type interview struct {
	*grafanatest.Dashboard
	t       *testing.T
	name    string
	stage   *stage
	began   time.Time
	chosen  grafanatest.Values
	empty   map[string]string // queries that must have no results
	excused map[string]string // queries that may have no results
}

// askAll repeats the queries until all have results, for at most half a minute.
func (i *interview) askAll() {
	i.t.Helper()
	missing := map[string]grafanatest.Target{}
	for _, p := range i.ContentPanels() {
		if p.Title == "Backups" { // The stage takes none, but the scenes in dashboards/ do.
			continue
		}
		if p.Title == "Read p99" { // It has a query for each colour, and the machine's speed decides which one has data.
			either := p.Targets[0]
			either.Expr = "(" + either.Expr + ") or (" + p.Targets[1].Expr + ")"
			p.Targets = []grafanatest.Target{either}
		}

		for _, q := range p.Targets {
			key := i.name + "/" + p.Title + "/" + q.RefID
			missing[key] = q
			if quiet[key] != "" && p.FieldConfig.Defaults.NoValue == "" {
				i.t.Errorf("%s may be empty, but its panel has no text that explains why", key)
			}
		}
	}
	end := time.After(30 * time.Second)
	tick := time.NewTicker(i.stage.scrape)
	defer tick.Stop()
	for {
		v := i.open()
		var all sync.WaitGroup
		var mu sync.Mutex // guards missing
		for key, q := range maps.Clone(missing) {
			all.Go(func() {
				if i.answered(v, key, q) {
					mu.Lock()
					defer mu.Unlock()
					delete(missing, key)
				}
			})
		}
		all.Wait()
		if len(missing) == 0 {
			break
		}
		select {
		case <-tick.C:
			continue
		case <-end:
		}
		break
	}
	for _, key := range slices.Sorted(maps.Keys(missing)) {
		if i.excused[key] == "" {
			i.t.Errorf("%s, with %v: no data from %s", key, i.chosen, missing[key].Expr)
		}
		delete(missing, key)
	}
	i.askEvents()
}

func (i *interview) open() *grafanatest.View {
	i.t.Helper()
	prom := grafanatest.Prometheus{URL: i.stage.prometheus.url, ScrapeInterval: i.stage.scrape}
	v, err := i.Open(i.t.Context(), prom, i.chosen, i.began, time.Now(), i.stage.scrape)
	if err != nil {
		i.t.Fatal(err)
	}
	return v
}

// answered runs a query and reports whether the result is as expected. Queries in empty must
// have no results.
func (i *interview) answered(v *grafanatest.View, key string, q grafanatest.Target) bool {
	found, err := ask(i.t.Context(), v, q)
	if err != nil {
		i.t.Errorf("%s, with %v: %v", key, i.chosen, err)
	}
	if found && i.empty[key] != "" {
		i.t.Errorf("%s, with %v, has results, although %s", key, i.chosen, i.empty[key])
	}
	return found || err != nil || i.excused[key] != ""
}

// askEvents runs the query for annotations, which may have no results.
func (i *interview) askEvents() {
	i.t.Helper()
	v := i.open()
	for _, a := range i.Annotations.List {
		found, err := ask(i.t.Context(), v, grafanatest.Target{Expr: a.Expr, LegendFormat: a.TextFormat, Format: "time_series"})
		if err != nil || !found && a.Name == "Leader changes" {
			i.t.Errorf("%s, annotation %s: found %v, %v", i.name, a.Name, found, err)
		}
	}
}

// ask reports whether a query has results. Series with the same text in the legend are an
// error, which would happen with two exporters.
func ask(ctx context.Context, v *grafanatest.View, q grafanatest.Target) (bool, error) {
	series, err := v.Query(ctx, q)
	if err != nil {
		return false, err
	}
	names, numbers := map[string]bool{}, false
	for _, s := range series {
		name := grafanatest.LegendName(q.LegendFormat, s)
		if q.Format == "table" {
			name = s.String()
		}
		if names[name] {
			return false, fmt.Errorf("%s: two series are called %q", q.Expr, name)
		}
		names[name] = true
		numbers = numbers || slices.ContainsFunc(s.Points, func(p grafanatest.Point) bool { return !math.IsNaN(p.Value) })
	}
	return numbers, nil
}
