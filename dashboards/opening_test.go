package dashboards

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/grafanatest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// rowHeight is the height of a row in Grafana's grid, in pixels.
const rowHeight = 38

var headlineTiles = []string{"Quorum", "Split brain", "Read p99", "Time to quota"}

// openPanels returns a dashboard without its collapsed rows.
func openPanels(d *grafanatest.Dashboard) *grafanatest.Dashboard {
	open := *d
	open.Panels = slices.DeleteFunc(slices.Clone(d.Panels), func(p grafanatest.Panel) bool { return p.Type == "row" })
	return &open
}

func TestMainClusterPanelsFitOnFirstScreen(t *testing.T) {
	const screenHeight, toolbars = 768, 320 // The desktop, the browser and Grafana each have toolbars.
	d := openPanels(bundled(t)["cluster"])

	for _, title := range slices.Concat(headlineTiles, []string{"Findings"}) {
		found := titled(d, title).Panels
		if len(found) != 1 {
			t.Errorf("%s is not open", title)
			continue
		}
		if bottom := toolbars + (found[0].GridPos.Y+found[0].GridPos.H)*rowHeight; bottom > screenHeight {
			t.Errorf("%s ends at pixel %d, below the first screen", title, bottom)
		}
	}

	for _, title := range []string{
		"Read latency p99", "WAL fsync p99 (lower bound)", "Request rate", "Client read and write latency p99", "Database growth rate",
	} {
		if len(titled(d, title).Panels) != 1 {
			t.Errorf("%s is not open", title)
		}
	}
}

// addAPIServer adds what the rules record for a healthy API server of any release.
func (r *recording) addAPIServer(cluster string) {
	for metric, value := range map[string]string{
		"scraped": "1", "quota_bytes": "100", "db_size_bytes": "10", "objects": "5", "writes:rate5m": "2",
		"request_duration_seconds:p99": "0.02", "write_errors:ratio_rate5m": "0.001",
	} {
		labels := map[string]string{"__name__": "etcd_apiserver:" + metric, "cluster": cluster}
		r.Series = append(r.Series, recordedSeries{Labels: labels, Values: held(value)})
	}
}

// A healthy cluster in use fills every open panel, without optional settings and without metrics of newer releases.
func TestExpandedRowsHaveDataForHealthyCluster(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	k := loadKnown(t)
	recorded := readRecording(t).with(func(s *recordedSeries) bool {
		// A target that the Prometheus operator creates has a service label too.
		if service := s.Labels["service"]; service != "" && s.Labels["cluster"] == memberDown {
			s.Labels["service"], s.Labels["exported_service"] = "etcd-monitor", service
		}

		metric := selector{metric: s.Labels["__name__"]}.family(k)
		optional := k.metrics[metric].since != "" || metric == "etcd_monitor_benchmark_expected_interval_seconds" ||
			strings.Contains(metric, "_slo_") || strings.Contains(metric, "_census_") || strings.HasPrefix(metric, "etcd_monitor_snapshot")
		selected := slices.Contains(inUse, s.Labels["cluster"]) || strings.Contains(metric, "_benchmark_")
		return selected && !optional || s.Labels["alertname"] == "EtcdMonitorWatchdog"
	})
	recorded.addAPIServer(healthy)
	for _, cluster := range inUse { // The recording is older than this series.
		recorded.Series = append(recorded.Series, recordedSeries{Labels: map[string]string{"__name__": availabilitySeries, "cluster": cluster}, Values: held("1")})
	}
	r := recorded.replay(t)
	beforeFault := replay{Prometheus: r.Prometheus, end: r.end.Add(5*step - span)}

	all := bundled(t)
	for name, d := range all {
		all[name] = openPanels(d)
	}
	growth := titled(all["apiserver"], "Database growth (1h)").Panels[0].Targets
	growth[0].Expr = strings.ReplaceAll(growth[0].Expr, "offset 1h", "offset 5m") // The recording is shorter than an hour.

	live := only(all, "fleet", "cluster", "member", "native")
	for cluster, s := range map[string]scene{
		healthy:      r.see(t, only(all, "apiserver", "benchmark"), ofClusters(healthy)),
		memberDown:   beforeFault.see(t, live, ofClusters(memberDown)),
		singleMember: r.see(t, live, ofClusters(singleMember)),
	} {
		for name, panels := range s {
			for _, p := range panels {
				if p.Empty || !slices.ContainsFunc(p.Cells(), showsData) {
					t.Errorf("%s: %s/%s is empty:\n%s", cluster, name, p.Title, describe(p))
				}
			}
		}
	}
}

func showsData(c grafanatest.Cell) bool {
	return c.Text != "" && !missing.MatchString(c.Text) && !strings.HasSuffix(c.Name, " threshold")
}
