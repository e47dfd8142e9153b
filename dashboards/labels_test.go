package dashboards

import (
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// followLinks opens each link from a cluster or a member, which must select that one and no other.
func followLinks(t *testing.T, r replay, all map[string]*grafanatest.Dashboard) {
	t.Helper()
	followed := map[string]bool{}
	r.see(t, only(all, "fleet", "cluster"), nil).eachCell(func(where string, _ grafanatest.RenderedPanel, c grafanatest.Cell) {
		target, ours := strings.CutPrefix(c.Link, "/d/etcd-monitor-")
		if !ours {
			return
		}
		followed[where] = true

		name, query, _ := strings.Cut(target, "?")
		values, err := url.ParseQuery(strings.ReplaceAll(query, "&var-", "&"))
		must(t, err)
		if label := c.Name + c.Text; !strings.Contains(label, values.Get(name)) {
			t.Errorf("%s: %q links to %s", where, label, c.Link)
		}

		// The first of these panels has a series for each cluster, or for each member.
		each := titled(all[name], "Quorum", "Member state").Panels[0].Targets[0]
		series, err := r.open(t, all[name], grafanatest.Values(values)).Query(t.Context(), each)
		if err != nil || len(series) != 1 {
			t.Errorf("%s: %s selects %v: %v", where, c.Link, series, err)
		}
	})

	if len(followed) != 6 {
		t.Errorf("the panels with links are %v, want five tables and a timeline", followed)
	}
}

func severalValues(t *testing.T, r replay) {
	t.Helper()
	s := r.see(t, bundled(t), grafanatest.Values{"cluster": {healthy, repaired}, "member": {"etcd+b", "etcd c"}})
	for path, want := range map[string]int{"fleet/Clusters/table": 2, "cluster/Member state": 4, "member/CPU usage (cores)": 4, "native/Member state": 6} {
		if p := s.panel(t, path); len(p.Rows) != want {
			t.Errorf("%s: want %d rows:\n%s", path, want, describe(p))
		}
	}
}

// twoSites has equal clusters, jobs, instances and members in two sites. The label cluster names the
// site, and the one that has lost its quorum has neither that nor a team.
func twoSites(s *recordedSeries) bool {
	from := s.Labels["cluster"]
	if from == "" {
		return s.Labels["alertname"] == "EtcdMonitorDown"
	}

	delete(s.Labels, "cluster")
	s.Labels["etcd"] = "main.1+2 3"
	if s.Labels["job"] == "etcd" {
		_, s.Labels["instance"], _ = strings.Cut(s.Labels["instance"], ".")
	}
	if from == healthy {
		s.Labels["cluster"], s.Labels["team"] = "east.1+2 3", "a&b"
	}
	return from == healthy || from == quorumLost
}

func TestKeptLabelsSeparateSameNamedClusters(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	r := readRecording(t).with(twoSites).replay(t)
	all := bundled(t)
	for name := range all {
		all[name], _ = rendered(t, name, promql.Site{ClusterLabel: "etcd", Keep: []string{"cluster", "team"}, Selector: `job="etcd"`})
	}

	both := r.see(t, all, nil)
	east := r.see(t, all, grafanatest.Values{"label_cluster": {"east.1+2 3", "north"}})
	other := r.see(t, all, grafanatest.Values{"label_team": {""}})
	missingIsPlain(t, both)
	east.shows(t, "fleet/Quorum lost", "0 [green]")
	east.shows(t, "fleet/Firing alerts/table", "EtcdMonitorDown")
	other.shows(t, "fleet/Quorum lost", "1 [red]")
	golden.Check(t, "testdata/two-sites.txt", scene{"fleet": both["fleet"]}.text())

	// Together, the sites have exactly the rows and lines that each has alone.
	for name, panels := range both {
		for i, p := range panels {
			if got, want := rowsOf(p), rowsOf(east[name][i], other[name][i]); !slices.Equal(got, want) {
				t.Errorf("%s/%s:\n got %q\nwant %q", name, p.Title, got, want)
			}
		}
	}

	for name, d := range only(all, "fleet", "cluster", "member", "benchmark", "native") {
		v := r.open(t, d, nil)
		got := slices.Concat(v.VariableOptions("label_cluster"), v.VariableOptions("label_team"), v.VariableOptions("cluster"))
		if !slices.Equal(got, []string{"east.1+2 3", "a&b", "main.1+2 3"}) {
			t.Errorf("%s: the variables offer %q", name, got)
		}
	}
	followLinks(t, r, all)
}

// rowsOf returns those rows of panels that name the cluster or an instance, without blank cells.
func rowsOf(panels ...grafanatest.RenderedPanel) []string {
	var rows []string
	for _, p := range panels {
		for _, cells := range p.Rows {
			cells = slices.DeleteFunc(slices.Clone(cells), func(c grafanatest.Cell) bool { return c.Text == "" })
			// The order of the columns for kept labels depends on the labels of the first row.
			slices.SortStableFunc(cells, func(a, b grafanatest.Cell) int { return strings.Compare(a.Name, b.Name) })
			row := describe(grafanatest.RenderedPanel{Type: p.Type, Rows: [][]grafanatest.Cell{cells}})
			if strings.Contains(row, "main.1") || strings.Contains(row, ":2379") {
				rows = append(rows, row)
			}
		}
	}
	slices.Sort(rows)
	return rows
}

// Where the input of the rules has no cluster, their series have a job instead.
func TestAPIServerDashboardFallsBackToJobLabel(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	made := recording{End: readRecording(t).End}
	add := func(metric, label, name, value string) {
		labels := map[string]string{"__name__": "etcd_apiserver:" + metric, label: name}
		made.Series = append(made.Series, recordedSeries{Labels: labels, Values: held(value)})
	}
	for label, size := range map[string]string{"cluster": "10", "job": "90"} {
		add("scraped", label, "a+"+label, "1")
		add("quota_bytes", label, "a+"+label, "100")
		add("db_size_bytes", label, "a+"+label, size)
	}
	add("scraped", "job", "no size", "1")
	made.add("ALERTS", "alertname=EtcdAPIServerDatabaseNearQuota alertstate=firing origin=apiserver cluster=a+job", held("1"))

	s := made.replay(t).see(t, only(bundled(t), "apiserver"), nil)
	s.shows(t, "apiserver/Quota used", "a+cluster: 10% [green]", "a+job: 90% [orange]", "no size: unknown [gray]")
	s.shows(t, "apiserver/Firing alerts", "EtcdAPIServerDatabaseNearQuota")
}
