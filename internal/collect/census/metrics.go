package census

import (
	"strings"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxResources limits the number of per-resource series for a cluster. The remaining resources are summed
// into a series labelled "other".
const maxResources = 20

// maxControlPlanes limits the number of control planes that are reported separately. The remaining ones are summed.
const maxControlPlanes = 100

// metrics defines the gauges that are pushed to a Pushgateway.
var metrics = []struct {
	name, help, label string
	values            func(*Census) map[string]float64
}{
	{"etcd_monitor_census_timestamp_seconds", "Unix time of the snapshot that the latest census analysed.", "", func(c *Census) map[string]float64 {
		return map[string]float64{"": float64(c.TakenAt.Unix())}
	}},
	{"etcd_monitor_census_database_bytes", "What the space in the database file is used for: current, old_revisions, free or other.", "use", func(c *Census) map[string]float64 {
		d := c.Database
		return map[string]float64{"current": float64(c.Bytes), "old_revisions": float64(c.OldBytes), "free": float64(d.Free), "other": float64(d.Other)}
	}},
	{"etcd_monitor_census_resource_bytes", "Size of the largest Kubernetes resources and other key prefixes, including old revisions.", "resource", func(c *Census) map[string]float64 {
		return c.perResource(Size.Stored)
	}},
	{"etcd_monitor_census_resource_keys", "Number of keys in the largest Kubernetes resources and other key prefixes.", "resource", func(c *Census) map[string]float64 {
		return c.perResource(func(s Size) int64 { return s.Keys })
	}},
	{"etcd_monitor_census_control_plane_bytes", "Size of each Kubernetes control plane, by key prefix, including old revisions.", "prefix", func(c *Census) map[string]float64 {
		return topGroupValues(c.Kubernetes.totals(), maxControlPlanes, Size.Stored)
	}},
	{"etcd_monitor_census_control_plane_keys", "Number of keys in each Kubernetes control plane, by key prefix.", "prefix", func(c *Census) map[string]float64 {
		return topGroupValues(c.Kubernetes.totals(), maxControlPlanes, func(s Size) int64 { return s.Keys })
	}},
	{"etcd_monitor_census_largest_value_bytes", "Size of the largest current value, without its key.", "", func(c *Census) map[string]float64 {
		return map[string]float64{"": float64(c.LargestValue)}
	}},
}

// MetricNames returns the names of all pushed metrics.
func MetricNames() []string {
	var names []string
	for _, m := range metrics {
		names = append(names, m.name)
	}
	return names
}

// Metrics returns the census's gauges, ready to be pushed.
func (c *Census) Metrics() prometheus.Gatherer {
	r := prometheus.NewRegistry()
	for _, m := range metrics {
		for labelValue, v := range m.values(c) {
			options := prometheus.GaugeOpts{Name: m.name, Help: m.help}
			if m.label != "" {
				options.ConstLabels = prometheus.Labels{m.label: labelValue}
			}
			r.MustRegister(prometheus.NewGaugeFunc(options, func() float64 { return v }))
		}
	}
	return r
}

// perResource returns a metric value for each of the largest resources and prefixes, and the sum of the rest
// as "other".
func (c *Census) perResource(of func(Size) int64) map[string]float64 {
	groups := c.LargePrefixes()
	if c.Kubernetes != nil {
		groups = append(groups, c.Kubernetes.Resources...)
	}
	sortBySize(groups)

	// LargePrefixes omits a small remainder, which may still have many keys.
	rest := Group{Name: restGroupName, Size: c.Size}
	for _, g := range groups {
		rest.subtract(g.Size)
	}
	if rest.Stored() > 0 {
		groups = append(groups, rest)
	}
	return topGroupValues(groups, maxResources, of)
}

// topGroupValues returns a metric value for each of the first n groups, keyed by label, and the sum of the rest as "other".
func topGroupValues(groups []Group, n int, of func(Size) int64) map[string]float64 {
	values := map[string]float64{}
	for i, g := range groups {
		name := cluster.FitLabel(strings.ToValidUTF8(g.Name, "\ufffd"))
		if i >= n || name == restGroupName {
			name = "other"
		}
		values[name] += float64(of(g.Size))
	}
	return values
}
