package dashboards

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// scene is what some dashboards show, by their names.
type scene map[string][]grafanatest.RenderedPanel

// panel returns the first panel with a title. A type after a second slash chooses among several.
func (s scene) panel(t *testing.T, path string) grafanatest.RenderedPanel {
	t.Helper()
	for name, panels := range s {
		for _, p := range panels {
			if path == name+"/"+p.Title || path == name+"/"+p.Title+"/"+p.Type {
				return p
			}
		}
	}
	t.Fatalf("there is no panel %s", path)
	return grafanatest.RenderedPanel{}
}

// shows checks that a panel has each text, written as in the golden files.
func (s scene) shows(t *testing.T, path string, texts ...string) {
	t.Helper()
	got := describe(s.panel(t, path))
	for _, want := range texts {
		if !strings.Contains(got, want) {
			t.Errorf("%s does not show %q:\n%s", path, want, got)
		}
	}
}

func (s scene) eachCell(visit func(where string, p grafanatest.RenderedPanel, c grafanatest.Cell)) {
	for name, panels := range s {
		for _, p := range panels {
			for _, c := range p.Cells() {
				visit(name+"/"+p.Title, p, c)
			}
		}
	}
}

func (r replay) open(t *testing.T, d *grafanatest.Dashboard, chosen grafanatest.Values) *grafanatest.View {
	t.Helper()
	v, err := d.Open(t.Context(), r.Prometheus, chosen, r.end.Add(-span), r.end, 2*step)
	must(t, err)
	return v
}

func (r replay) see(t *testing.T, all map[string]*grafanatest.Dashboard, chosen grafanatest.Values) scene {
	t.Helper()
	names := slices.Sorted(maps.Keys(all))
	var pages []grafanatest.Page
	for _, name := range names {
		page, err := r.open(t, all[name], chosen).Load(t.Context(), all[name].ContentPanels()...)
		must(t, err)
		pages = append(pages, page)
	}

	s := scene{}
	for i, panels := range grafanatest.Render(t, pages...) {
		s[names[i]] = panels
	}
	return s
}

func only(all map[string]*grafanatest.Dashboard, names ...string) map[string]*grafanatest.Dashboard {
	all = maps.Clone(all)
	maps.DeleteFunc(all, func(name string, _ *grafanatest.Dashboard) bool { return !slices.Contains(names, name) })
	return all
}

func ofClusters(names ...string) grafanatest.Values { return grafanatest.Values{"cluster": names} }

// TestPanelContentsMatchGoldenFiles compares what each panel shows with golden files. Its other checks must pass before they are rewritten.
func TestPanelContentsMatchGoldenFiles(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	recorded := readRecording(t)
	whole, nothing := recorded.replay(t), recording{End: recorded.End}.replay(t)
	// The alert on a dead exporter names no cluster, so it would be part of every scene.
	alive := recorded.with(func(s *recordedSeries) bool { return s.Labels["job"] != "etcd-monitor-lab" }).replay(t)
	federated := recorded.with(func(s *recordedSeries) bool {
		return strings.HasPrefix(s.Labels["__name__"], "etcd_monitor_cluster_")
	}).replay(t)

	all := bundled(t)
	usual := only(all, "fleet", "cluster", "member", "native")
	for _, c := range []struct {
		name       string
		from       replay
		dashboards map[string]*grafanatest.Dashboard
		chosen     grafanatest.Values
		check      func(*testing.T, scene)
	}{
		{name: "healthy", from: alive, dashboards: all, chosen: ofClusters(healthy), check: nothingWarns},
		{name: "member-down", from: alive, dashboards: usual, chosen: ofClusters(memberDown), check: memberIsDown},
		{name: "quorum-lost", from: alive, dashboards: usual, chosen: ofClusters(quorumLost), check: quorumIsLost},
		{name: "nospace", from: alive, dashboards: usual, chosen: ofClusters(noSpace), check: databaseIsFull},
		{name: "nospace-repaired", from: alive, dashboards: usual, chosen: ofClusters(repaired), check: nothingWarns},
		{name: "exporter-dead", from: whole, dashboards: usual, chosen: ofClusters(exporterDead), check: clusterIsUnknown},
		{name: "all-clusters", from: whole, dashboards: only(all, "fleet"), check: noClusterIsMissing},
		{name: "filtered", from: federated, dashboards: usual, chosen: ofClusters(memberDown), check: membersAreUnknown},
		{name: "no-data", from: nothing, dashboards: all, check: allIsEmpty},
	} {
		t.Run(c.name, func(t *testing.T) {
			s := c.from.see(t, c.dashboards, c.chosen)
			missingIsPlain(t, s)
			c.check(t, s)
			golden.Check(t, "testdata/"+c.name+".txt", s.text())
		})
	}

	t.Run("each metric missing", func(t *testing.T) { eachMetricMissing(t, alive) })
	t.Run("causes", func(t *testing.T) { causesComeFirst(t, whole, recorded.Causes) })
	t.Run("links", func(t *testing.T) { followLinks(t, whole, all) })
	t.Run("several values", func(t *testing.T) { severalValues(t, whole) })
}

// text returns the scene as its golden file has it.
func (s scene) text() string {
	var got strings.Builder
	for _, name := range slices.Sorted(maps.Keys(s)) {
		fmt.Fprintf(&got, "==== %s ====\n", name)
		for _, p := range s[name] {
			fmt.Fprintf(&got, "%s (%s)\n%s", p.Title, p.Type, describe(p))
		}
	}
	return got.String()
}

// describe writes each row of a panel as a line, and each cell as "name: text [colour]".
func describe(p grafanatest.RenderedPanel) string {
	var lines strings.Builder
	for _, row := range p.Rows {
		cells := make([]string, len(row))
		for i, c := range row {
			if c.Name != "" && (i == 0 || p.Type == "table") {
				cells[i] = c.Name + ": "
			}
			cells[i] += c.Text
			if c.Color != "" {
				cells[i] += " [" + c.Color + "]"
			}
		}
		fmt.Fprintf(&lines, "    %s\n", strings.TrimSpace(strings.Join(cells, " | ")))
	}
	return lines.String()
}
