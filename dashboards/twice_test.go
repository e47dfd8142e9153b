package dashboards

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// twin marks the labels of a second target. It is a number, so that it can make another port.
const twin = "00000"

// lines returns the rows of a panel, whichever of its targets a member is named after.
func lines(p grafanatest.RenderedPanel) []string {
	return slices.Sorted(strings.Lines(strings.ReplaceAll(describe(p), twin, "")))
}

// secondTargets are the ways to scrape a member twice. Each changes the labels of a series, or drops it.
var secondTargets = map[string]func(labels map[string]string) bool{
	"another job": func(l map[string]string) bool {
		l["job"] += twin
		return true
	},
	"another port": func(l map[string]string) bool {
		l["instance"] += twin
		return true
	},
	"another replica of Prometheus": func(l map[string]string) bool {
		l["replica"] = "b"
		return true
	},
	"some members by another name": func(l map[string]string) bool {
		l["job"], l["instance"], l["via"] = twin+l["job"], twin+l["instance"], "proxy"
		return !strings.HasSuffix(l["instance"], ".2:2379")
	},
	"no cluster, and another name": func(l map[string]string) bool {
		l["job"], l["instance"] = "kube-etcd", "direct-"+l["instance"]
		delete(l, "cluster")
		return true
	},
	"a job that keeps few metrics": func(l map[string]string) bool {
		l["job"], l["instance"] = twin+twin+l["job"], twin+twin+l["instance"]
		return l["__name__"] == "up" || l["__name__"] == "etcd_server_id"
	},
}

// No panel changes if exporters and the Pushgateway are scraped twice, and members in all these ways at once.
func TestDuplicateScrapesDoNotChangePanels(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	single := readRecording(t).with(func(s *recordedSeries) bool {
		// The buckets of one cluster are enough, and they are most of the series.
		cluster := s.Labels["cluster"]
		return cluster == memberDown || cluster != "" && cluster != repaired && s.Labels["le"] == ""
	})
	double := single.with(func(s *recordedSeries) bool {
		if strings.HasPrefix(s.Labels["__name__"], "etcd_monitor_benchmark_") {
			s.Labels["exported_job"] = s.Labels["job"]
		}
		s.Labels["job"], s.Labels["instance"] = twin, twin
		return strings.HasPrefix(s.Labels["__name__"], "etcd_monitor_")
	})
	double.Series = append(double.Series, single.Series...)
	for _, change := range secondTargets {
		copies := single.with(func(s *recordedSeries) bool { return s.Labels["job"] == "etcd" && change(s.Labels) })
		double.Series = append(double.Series, copies.Series...)
	}

	want := single.replay(t).see(t, bundled(t), nil)
	for name, panels := range double.replay(t).see(t, bundled(t), nil) {
		for i, p := range panels {
			if got, want := lines(p), lines(want[name][i]); !slices.Equal(got, want) {
				t.Errorf("%s/%s:\n got %q\nwant %q", name, p.Title, got, want)
			}
		}
	}
}

// add adds a series. Its labels are given as in "job=a instance=b".
func (r *recording) add(metric, labels, values string) {
	s := recordedSeries{Labels: map[string]string{"__name__": metric}, Values: values}
	for pair := range strings.FieldsSeq(labels) {
		name, value, _ := strings.Cut(pair, "=")
		s.Labels[name] = value
	}
	r.Series = append(r.Series, s)
}

// phases returns the values of a series that has each of them for an equal part of the span.
func phases(values ...string) string {
	all := make([]string, span/step+1)
	for i := range all {
		all[i] = values[i*len(values)/len(all)]
	}
	return strings.Join(all, " ")
}

// Targets with the same ID are one member if they have the same cluster or, without one, the same host or start time.
func TestNativeDashboardMergesTargetsOfSameMember(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	cases := []struct {
		name            string
		up, down, never []string // Targets that never responded have no ID.
		rows            int
		failing         string
	}{
		{name: "no-cluster", up: []string{"instance=a:1", "instance=a:2"}, rows: 1, failing: "0"},
		{name: "one-has-a-cluster", up: []string{"instance=a:1", "instance=a:2 cluster=x"}, rows: 1, failing: "0"},
		{name: "two-processes", up: []string{"instance=a:1", "instance=x/a cluster=x"}, rows: 2, failing: "0"},
		{name: "two-hosts", up: []string{"instance=a:1", "instance=b:1"}, rows: 2, failing: "0"},
		{name: "two-clusters", up: []string{"instance=a:1 cluster=x", "instance=a:1 cluster=y"}, rows: 2, failing: "0"},
		{name: "one-fails", up: []string{"instance=b:1 cluster=x"}, down: []string{"instance=a:1 cluster=x"}, rows: 1, failing: "1"},
		{name: "the-unnamed-fails", up: []string{"instance=a:1 cluster=x"}, down: []string{"instance=a:2"}, rows: 1, failing: "1"},
		{name: "the-named-fails", up: []string{"instance=a:1"}, down: []string{"instance=a:2 cluster=x"}, rows: 1, failing: "1"},
		{name: "other-fails", up: []string{"instance=a:1 cluster=x"}, down: []string{"instance=a:1 cluster=y"}, rows: 2, failing: "1"},
		{name: "all-fail", down: []string{"instance=a:1", "instance=a:2", "instance=a:3 cluster=x"}, rows: 1, failing: "1"},
		{name: "never-up", never: []string{"instance=a:1 cluster=x", "instance=a:1 cluster=x", "instance=a:2 cluster=x"}, rows: 2, failing: "2"},
	}

	made, jobs := recording{End: madeEnd}, map[string][]string{}
	for _, c := range cases {
		for values, targets := range map[string][]string{held("1"): c.up, phases("1", gap): c.down, held(gap): c.never} {
			for _, target := range targets {
				job := "etcd-" + c.name + strings.Repeat("+", len(jobs[c.name]))
				jobs[c.name] = append(jobs[c.name], job)
				made.add("etcd_server_id", "instance=z cluster=other server_id=2 job="+job, held("1")) // This shows that the job is etcd.
				made.add("up", target+" job="+job, strings.ReplaceAll(values, gap, "0"))
				made.add("etcd_server_id", target+" server_id=1 job="+job, values)
				made.add("process_start_time_seconds", target+" job="+job, strings.ReplaceAll(values, "1", strconv.Itoa(len(made.Series))))
			}
		}
	}

	r, d := made.replay(t), bundled(t)["native"]
	var pages []grafanatest.Page
	for _, c := range cases {
		chosen := grafanatest.Values{"job": jobs[c.name], "cluster": slices.Concat(jobs[c.name], []string{"x", "y"})}
		page, err := r.open(t, d, chosen).Load(t.Context(), titled(d, "Targets down", "Member details").Panels...)
		must(t, err)
		pages = append(pages, page)
	}

	for i, panels := range grafanatest.Render(t, pages...) {
		tile, table := panels[0], panels[1]
		if c := cases[i]; tile.Cells()[0].Text != c.failing || table.Empty || len(table.Rows) != c.rows {
			t.Errorf("%s: want %s down and %d rows:\n%s%s", c.name, c.failing, c.rows, describe(tile), describe(table))
		}
	}
}

// Other programs do not change any panel, and choosing a cluster hides the others, with or without the label cluster.
func TestNativeDashboardShowsOnlySelectedClusters(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	members := readRecording(t).with(func(s *recordedSeries) bool { return s.Labels["job"] == "etcd" && s.Labels["le"] == "" })
	asJob := func(cluster, job string) recording {
		return members.with(func(s *recordedSeries) bool {
			from := s.Labels["cluster"]
			s.Labels["job"] = job
			delete(s.Labels, "cluster")
			return from == cluster
		})
	}

	alone, amongPrograms := asJob(memberDown, "store"), asJob(memberDown, "store")
	for _, job := range []string{"loki", "etcd-proxy", "store"} {
		program := asJob(quorumLost, job).with(func(s *recordedSeries) bool {
			name := s.Labels["__name__"]
			return name != "etcd_server_id" && name != "etcd_server_is_leader" && !strings.Contains(name, ":")
		})
		amongPrograms.Series = append(amongPrograms.Series, program.Series...)
	}

	amongClusters := members.with(func(s *recordedSeries) bool { return s.Labels["cluster"] == memberDown })
	amongClusters.Series = slices.Concat(amongClusters.Series, alone.Series, asJob(quorumLost, "etcd-a").Series, asJob(noSpace, "etcd-b").Series)

	native := only(bundled(t), "native")
	want := alone.replay(t).see(t, native, nil)
	want.shows(t, "native/Targets down", "1 [orange]")
	for name, s := range map[string]scene{
		"among programs": amongPrograms.replay(t).see(t, native, nil),
		"among clusters": amongClusters.replay(t).see(t, native, ofClusters("store")),
	} {
		for i, p := range s["native"] {
			if got, want := lines(p), lines(want["native"][i]); !slices.Equal(got, want) {
				t.Errorf("%s: %s:\n got %q\nwant %q", name, p.Title, got, want)
			}
		}
	}
}

// titled returns a dashboard with some of its panels.
func titled(d *grafanatest.Dashboard, titles ...string) *grafanatest.Dashboard {
	part := *d
	part.Panels = slices.DeleteFunc(d.ContentPanels(), func(p grafanatest.Panel) bool { return !slices.Contains(titles, p.Title) })
	return &part
}
