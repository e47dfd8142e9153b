package dashboards

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func warns(c grafanatest.Cell) bool { return c.Color == "orange" || c.Color == "red" }

// missing matches the texts for something that is not known.
var missing = regexp.MustCompile(`^(unknown$|–$|No data)`)

// missingIsPlain holds in every scene.
func missingIsPlain(t *testing.T, s scene) {
	t.Helper()
	s.eachCell(func(where string, p grafanatest.RenderedPanel, c grafanatest.Cell) {
		switch {
		case p.Empty && !missing.MatchString(c.Text):
			t.Errorf("%s has no data, and shows %q", where, c.Text)
		case missing.MatchString(c.Text) && c.Color != "" && c.Color != "gray":
			t.Errorf("%s shows %q in %s", where, c.Text, c.Color)
		case !p.Empty && strings.HasPrefix(c.Text, "No data"):
			t.Errorf("%s has data, and shows %q for %s", where, c.Text, c.Name)
		case p.Type == "stat" && c.Text == "":
			t.Errorf("%s has a blank tile", where)
		case p.Type == "bargauge" && !p.Empty && c.Name == "":
			t.Errorf("%s has a bar without a name", where)
		}
	})
}

// ofNow reports whether a panel shows the present, and not a history.
func ofNow(kind string) bool { return kind == "stat" || kind == "table" || kind == "bargauge" }

func nothingWarns(t *testing.T, s scene) {
	t.Helper()
	s.eachCell(func(where string, p grafanatest.RenderedPanel, c grafanatest.Cell) {
		if warns(c) && ofNow(p.Type) {
			t.Errorf("%s shows %s %q in %s", where, c.Name, c.Text, c.Color)
		}
	})
	s.shows(t, "fleet/Firing alerts/table", "none firing [green]")
	s.shows(t, "fleet/Members down", "0 [green]")
	s.shows(t, "cluster/Findings", "none reported")
	s.shows(t, "native/etcd alarms", "none [green]")
	s.shows(t, "member/Version", "etcd.a: 3.")
	s.shows(t, "cluster/Write latency (slowest member)", "No data: requires --probe.write")
	s.shows(t, "fleet/Clusters/table", "Alarms: 0 [green]", "Alerts: 0 [green]")
	s.shows(t, "cluster/Unreachable endpoints", "all members are up [green]")
}

func memberIsDown(t *testing.T, s scene) {
	t.Helper()
	s.shows(t, "fleet/Firing alerts/table", "EtcdMemberDown")
	s.shows(t, "fleet/Members down", "1 [orange]")
	s.shows(t, "cluster/Fault tolerance", "0 [orange]")
	s.shows(t, "cluster/Member state", "down [red]\n", "leader [blue]\n", "follower [green]\n")
	s.shows(t, "native/Targets down", "1 [orange]")
}

func quorumIsLost(t *testing.T, s scene) {
	t.Helper()
	s.shows(t, "fleet/Firing alerts/table", "EtcdQuorumLost")
	s.shows(t, "fleet/Top finding per cluster", "Finding: member_down", "Effect: quorum lost [red]")
	s.shows(t, "fleet/Quorum lost", "1 [red]")
	s.shows(t, "fleet/Quorum", "yes [green]", "LOST [red]\n")
	s.shows(t, "fleet/Clusters/table", "Fault tolerance: no quorum [red]")
	s.shows(t, "cluster/Fault tolerance", "no quorum [red]")
	s.shows(t, "cluster/Read p99", " s [orange]")
	s.shows(t, "cluster/Leader", quorumLost+": no leader [red]")
	s.shows(t, "native/Firing alerts", "Alert: EtcdServer")
	s.shows(t, "native/Leader", "no leader [red]")
}

func databaseIsFull(t *testing.T, s scene) {
	t.Helper()
	s.shows(t, "fleet/Firing alerts/table", "EtcdAlarmActive")
	s.shows(t, "fleet/etcd alarms", "1 [red]")
	s.shows(t, "cluster/Time to quota", "FULL [red]")
	s.shows(t, "native/etcd alarms", "RAISED [red]")

	// No alert fires for a single member, or for a certificate with 20 days left.
	s.shows(t, "cluster/Fault tolerance", "[blue]")
	s.shows(t, "cluster/Certificate expiry", "State: ok [green]")
}

func clusterIsUnknown(t *testing.T, s scene) {
	t.Helper()
	s.eachCell(func(where string, p grafanatest.RenderedPanel, c grafanatest.Cell) {
		if c.Color == "green" && ofNow(p.Type) && !strings.HasPrefix(where, "native/") {
			t.Errorf("%s shows %s %q in green", where, c.Name, c.Text)
		}
	})
	s.shows(t, "fleet/Firing alerts/table", "EtcdMonitorDown")
	s.shows(t, "cluster/Findings", "Severity: unknown [gray]")
	for _, title := range headlineTiles {
		s.shows(t, "cluster/"+title, exporterDead+": unknown [gray]")
	}
	s.shows(t, "fleet/Quorum unknown", "1 [orange]")
	s.shows(t, "fleet/Quorum", "unknown [gray]\n")
	s.shows(t, "cluster/Member state", "unknown [gray]\n")
}

func noClusterIsMissing(t *testing.T, s scene) {
	t.Helper()
	s.shows(t, "fleet/Clusters", "clusters: 7 ")
	s.shows(t, "fleet/Clusters/table", "Cluster: lab | Data:  | Reachable: unknown [gray] | Quorum: unknown [gray]")
	s.shows(t, "fleet/Unreachable", "unknown [gray]")
	s.shows(t, "fleet/Backups", "Backup: NONE [orange]", "Restore test: NONE [orange]", "Restore test: latest backup [green]")
}

func membersAreUnknown(t *testing.T, s scene) {
	t.Helper()
	for _, path := range []string{"fleet/Members down", "fleet/etcd alarms", "fleet/Firing alerts", "cluster/Leader"} {
		s.shows(t, path, "unknown [gray]")
	}
	s.shows(t, "fleet/No fault tolerance", "1 [orange]")
}

func allIsEmpty(t *testing.T, s scene) {
	t.Helper()
	s.eachCell(func(where string, p grafanatest.RenderedPanel, c grafanatest.Cell) {
		if !p.Empty {
			t.Errorf("%s shows %q", where, c.Text)
		}
	})
}

// eachMetricMissing takes the metrics of each tile and table away, one at a time. Nothing may turn green
// because of that, and nothing about a healthy cluster may turn into a warning.
func eachMetricMissing(t *testing.T, r replay) {
	t.Helper()
	type trial struct {
		cluster, metric string
		whole           int // the page with all metrics
	}
	var trials []trial
	var pages []grafanatest.Page

	for _, cluster := range []string{healthy, quorumLost, noSpace} {
		for _, d := range bundled(t) {
			v := r.open(t, d, ofClusters(cluster))
			for _, p := range slices.DeleteFunc(d.ContentPanels(), func(p grafanatest.Panel) bool { return !ofNow(p.Type) }) {
				whole := len(pages)
				for _, metric := range append([]string{"nothing"}, metricsOf(t, p)...) {
					page, err := v.Load(t.Context(), without(p, metric))
					must(t, err)
					pages, trials = append(pages, page), append(trials, trial{cluster, metric, whole})
				}
			}
		}
	}

	sights := grafanatest.Render(t, pages...)
	for i, trial := range trials {
		before, after := sights[trial.whole][0], sights[i][0]
		for _, c := range after.Cells() {
			alarming := trial.cluster == healthy && warns(c) && after.Title != "Quorum unknown"
			if (c.Color == "green" || alarming) && occurrences(after, c) > occurrences(before, c) {
				t.Errorf("%s without %s: %s shows %s %q in %s", trial.cluster, trial.metric, after.Title, c.Name, c.Text, c.Color)
			}
		}
	}
}

func occurrences(p grafanatest.RenderedPanel, c grafanatest.Cell) int {
	return len(slices.DeleteFunc(p.Cells(), func(other grafanatest.Cell) bool { return other != c }))
}

func metricsOf(t *testing.T, p grafanatest.Panel) []string {
	t.Helper()
	var all []string
	for _, q := range p.Targets {
		metrics, err := promql.Metrics(q.Expr)
		must(t, err)
		all = append(all, metrics...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// without returns a panel whose queries do not find a metric.
func without(p grafanatest.Panel, metric string) grafanatest.Panel {
	name := regexp.MustCompile(`\b` + metric + `\{`)
	p.Targets = slices.Clone(p.Targets)
	for i := range p.Targets {
		p.Targets[i].Expr = name.ReplaceAllString(p.Targets[i].Expr, "no_$0")
	}
	return p
}

// held returns the values of a series that never changes.
func held(value string) string { return strings.Repeat(value+" ", int(span/step)+1) }

// Like the alerts, the colours follow the thresholds of each cluster.
func TestColoursFollowThresholds(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	changed := map[string]string{"db_quota_ratio_critical": "2", "certificate_warning_seconds": "2592000", "snapshot_max_age_seconds": "60"}
	r := readRecording(t).with(func(s *recordedSeries) bool {
		if value, ok := changed[s.Labels["name"]]; ok && s.Labels["cluster"] != memberDown {
			s.Values = held(value)
		}
		return s.Labels["job"] == "etcd-monitor" && s.Labels["le"] == ""
	}).replay(t)

	s := r.see(t, only(bundled(t), "fleet"), nil)
	s.shows(t, "fleet/Clusters/table", "Space: low [orange]")
	s.shows(t, "fleet/Certificate expiry", "State: renew [orange]")
	s.shows(t, "fleet/Backups", healthy+" | Backup: TOO OLD [orange]", memberDown+" | Backup: recent [green]")
}

// What failed before the time range began must not drop out of the counts.
func TestFaultsOlderThanTimeRangeAreStillShown(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	r := readRecording(t).with(func(s *recordedSeries) bool {
		if s.Labels["__name__"] == "etcd_monitor_cluster_up" && s.Labels["cluster"] == memberDown {
			s.Values = held("0")
		}
		return s.Labels["le"] == "" && !strings.HasSuffix(s.Values, gap)
	}).replay(t)

	s := r.see(t, only(bundled(t), "fleet", "cluster", "native"), ofClusters(memberDown, exporterDead))
	s.shows(t, "native/Targets down", "1 [orange]")
	s.shows(t, "fleet/Clusters/table", "Cluster: lab | Reachable: unknown [gray]")
	s.shows(t, "cluster/Failed probes", "refused: 0.9")
}
