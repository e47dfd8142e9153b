package dashboards

import (
	"maps"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// findingsIn returns what the findings tables show for each cluster, as in "critical quorum_lost, warning member_down".
func findingsIn(t *testing.T, r replay) (cluster, fleet map[string]string) {
	t.Helper()
	both := only(bundled(t), "cluster", "fleet")
	for _, d := range both {
		d.Panels = []grafanatest.Panel{*first(d, "table")}
	}

	read := func(p grafanatest.RenderedPanel) map[string]string {
		shown := map[string]string{}
		for _, row := range p.Rows {
			name, finding := row[0].Text, strings.TrimSpace(row[1].Text+" "+row[2].Text)
			shown[name] = strings.TrimPrefix(shown[name]+", "+finding, ", ")
		}
		return shown
	}
	s := r.see(t, both, nil)
	return read(s["cluster"][0]), read(s["fleet"][0])
}

// causesComeFirst compares the findings tables with what diagnose reported for the real clusters.
func causesComeFirst(t *testing.T, r replay, causes map[string]string) {
	t.Helper()
	cluster, fleet := findingsIn(t, r)
	for _, name := range []string{memberDown, quorumLost, noSpace} {
		first, _, _ := strings.Cut(cluster[name], ",")
		if !strings.HasSuffix(fleet[name], " "+causes[name]) || !strings.HasSuffix(first, " "+causes[name]) {
			t.Errorf("%s: diagnose names %s, Fleet %q, and Cluster %q", name, causes[name], fleet[name], cluster[name])
		}
	}
}

func TestRootCauseIsListedFirstIfReasonLabelIsDropped(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	bare := readRecording(t).with(func(s *recordedSeries) bool {
		delete(s.Labels, "reason")
		return s.Labels["__name__"] == "etcd_monitor_cluster_finding_rank" && !strings.HasSuffix(s.Values, gap)
	})

	causesComeFirst(t, bare.replay(t), bare.Causes)
}

func TestFindingsTablesShowSeverityAndOrder(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	type series = map[string]string // values by metric and labels
	const (
		rank   = "etcd_monitor_cluster_finding_rank "
		quorum = "etcd_monitor_cluster_has_quorum"
		member = "etcd_monitor_member_up member=a"
		reads  = "etcd_monitor_member_confirmed member=a"
		alarm  = "etcd_monitor_member_alarm_active member=a alarm=NOSPACE"
		up     = "etcd_monitor_cluster_up"
	)
	cases := []struct {
		name           string
		changes        series
		cluster, fleet string
	}{
		{name: "well", cluster: "none reported", fleet: "none reported"},
		{name: "ended", changes: series{rank + "code=a severity=critical": "1 _"}, cluster: "none reported", fleet: "none reported"},
		{name: "dead", changes: series{up: "1 _", quorum: "1 _", member: "1 _"}, cluster: "unknown", fleet: "unknown"},
		{name: "filtered-members", changes: series{member: gap}, cluster: "unknown", fleet: "unknown"},
		{name: "filtered-no-quorum", changes: series{quorum: "0"}, cluster: "unknown", fleet: "unknown"},
		{name: "filtered-down", changes: series{member: "0"}, cluster: "unknown", fleet: "unknown"},
		{name: "filtered-cut-off", changes: series{reads: "0"}, cluster: "unknown", fleet: "unknown"},
		{name: "filtered-full", changes: series{alarm: "1"}, cluster: "unknown", fleet: "unknown"},
		{
			name:    "only-an-alert",
			changes: series{"ALERTS alertname=EtcdCPUHigh alertstate=firing severity=warning": "1"},
			cluster: "unknown", fleet: "unknown",
		},
		{
			name:    "old-exporter",
			changes: series{"etcd_monitor_cluster_finding code=a severity=warning": "1"},
			cluster: "warning a", fleet: "unknown",
		},
		{
			name: "mild-cause",
			changes: series{
				rank + "code=c severity=warning status=fault":    "1",
				rank + "code=b severity=critical status=symptom": "2",
				rank + "code=a severity=info status=remark":      "3",
			},
			cluster: "warning c, critical b, info a", fleet: "critical c",
		},
		{
			name: "exporters-differ",
			changes: series{
				rank + "instance=x code=a severity=warning status=remark reason=x": "1",
				rank + "instance=y code=a severity=warning status=remark reason=y": "2",
				rank + "instance=y code=c severity=critical status=fault":          "1",
				rank + "instance=z code=b severity=unknown status=fault":           "1",
			},
			cluster: "critical c, unknown b, warning a", fleet: "critical c",
		},
		{
			name: "one-exporter-is-cut-off",
			changes: series{
				up + " instance=x": "0",
				rank + "instance=x code=unreachable severity=critical status=fault": "1",
				rank + "code=a severity=warning status=fault":                       "1",
			},
			cluster: "warning a", fleet: "warning a",
		},
		{
			name:    "unreachable",
			changes: series{up: "0", rank + "code=unreachable severity=critical status=fault": "1"},
			cluster: "critical unreachable", fleet: "critical unreachable",
		},
	}

	made := recording{End: madeEnd}
	for _, c := range cases {
		all := series{up: "1", quorum: "1", member: "1", reads: "1", alarm: "0"}
		maps.Copy(all, c.changes)
		for name, values := range all {
			metric, labels, _ := strings.Cut(name, " ")
			made.add(metric, labels+" cluster="+c.name, phases(strings.Fields(values)...))
		}
	}

	cluster, fleet := findingsIn(t, made.replay(t))
	for _, c := range cases {
		if cluster[c.name] != c.cluster || fleet[c.name] != c.fleet {
			t.Errorf("%s: Cluster shows %q and Fleet %q, want %q and %q", c.name, cluster[c.name], fleet[c.name], c.cluster, c.fleet)
		}
	}
}
