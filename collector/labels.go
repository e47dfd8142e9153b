package collector

import (
	"maps"
	"slices"

	dto "github.com/prometheus/client_model/go"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// clusterLabels holds the labels that every series of a cluster carries. Families always declare
// the first label as "cluster", even if the user has configured another name.
type clusterLabels struct {
	name        *dto.LabelPair
	extraLabels []*dto.LabelPair
}

func newClusterLabels(site promql.Site, cluster string, labels map[string]string) clusterLabels {
	pairs := clusterLabels{name: labelPair(site.Label(), cluster)}
	for name, value := range site.Kept(labels) {
		pairs.extraLabels = append(pairs.extraLabels, labelPair(name, value))
	}
	return pairs
}

func labelPair(name, value string) *dto.LabelPair {
	return &dto.LabelPair{Name: &name, Value: new(toValidUTF8(value))}
}

// gatherSelf returns the exporter's own metrics. It adds the configured cluster labels after
// gathering, because a registry requires a fixed set of label names for each family.
func (e *Exporter) gatherSelf(views []fleet.View) ([]*dto.MetricFamily, error) {
	families, err := e.selfRegistry.Gather()
	if e.site.IsDefault() {
		return families, err
	}

	labels := make(map[string]map[string]string, len(views))
	for i := range views {
		labels[views[i].Verdict.Cluster] = views[i].Labels
	}

	for _, f := range families {
		for _, m := range f.Metric {
			i := slices.IndexFunc(m.Label, func(l *dto.LabelPair) bool { return l.GetName() == promql.Cluster })
			if i < 0 {
				continue
			}
			cluster := m.Label[i].GetValue()
			pairs := newClusterLabels(e.site, cluster, labels[cluster])
			m.Label = slices.Concat([]*dto.LabelPair{pairs.name}, m.Label[:i], m.Label[i+1:], pairs.extraLabels)
		}
	}
	return families, err
}

// By default, a cluster's configured labels appear only on this metric and on the /sd targets. If
// every series carried them, changing a label would replace all the series.
var clusterInfo = gauge("etcd_monitor_cluster_info",
	"Always 1, with the labels configured for the cluster, for use in joins. Every cluster has every label, empty if not configured. Absent if no cluster has labels.",
	"cluster")

// clusterInfoFamily declares etcd_monitor_cluster_info with all the label names configured for the
// clusters. It returns nil if there are none. Labels listed in the keep argument are omitted, because the
// sink adds them to every series.
func clusterInfoFamily(views []fleet.View, keep []string) *family {
	var names []string
	for i := range views {
		names = slices.AppendSeq(names, maps.Keys(views[i].Labels))
		names = append(names, views[i].LabelNames...) // those of other clusters, if this scrape covers only one
	}
	if len(names) == 0 {
		return nil
	}

	names = slices.DeleteFunc(names, func(name string) bool { return slices.Contains(keep, name) })
	slices.Sort(names)

	f := *clusterInfo
	f.labels = slices.Concat(f.labels, slices.Compact(names))
	return &f
}

func collectLabels(s *sink, view *fleet.View) {
	if s.info == nil {
		return
	}
	values := lists.Map(s.info.labels[1:], func(name string) string { return view.Labels[name] })
	s.add(s.info, 1, values...)
}
