package testfile

import (
	"fmt"
	"maps"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/rulefile"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Cluster is a cluster as one rule set sees it.
type Cluster struct {
	Name   string
	Labels map[string]string
	Limits map[string]float64
	// Volume has the matchers of the key data_volume.
	Volume string

	identity map[string]string // the cluster label and the kept labels
}

// ClustersOf returns the clusters of a configuration, with the limits that apply in a rule set.
func ClustersOf(f *config.File, set string, quotas rulefile.Quotas) (all []Cluster) {
	for _, c := range f.Clusters() {
		limits := c.Thresholds.Effective(0, false)
		if set == rulefile.Native {
			limits = config.NativeLimits()
		}
		own := Cluster{Name: c.Name, Labels: c.Labels, Limits: map[string]float64{}}
		for _, limit := range limits {
			own.Limits[limit.Name] = limit.Value
		}
		if set == rulefile.Native {
			maps.Copy(own.Limits, f.Prometheus().Limits)
		}
		own.Volume = lists.First(f.DataVolumes(), func(v config.DataVolume) bool { return v.Cluster == c.Name }).Matchers
		all = append(all, own)
	}
	if set == rulefile.APIServer {
		return withQuotas(all, quotas)
	}
	return all
}

// withQuotas returns the clusters that have a quota, whether or not they are configured.
func withQuotas(configured []Cluster, quotas rulefile.Quotas) (all []Cluster) {
	for _, name := range slices.Sorted(maps.Keys(quotas)) {
		if name != "" && !slices.ContainsFunc(configured, func(c Cluster) bool { return c.Name == name }) {
			configured = append(configured, Cluster{Name: name})
		}
	}
	for _, c := range configured {
		quota, isSet := quotas[c.Name]
		if !isSet {
			quota, isSet = quotas[""]
		}
		if isSet {
			c.Limits = map[string]float64{QuotaLimit: float64(quota)}
			all = append(all, c)
		}
	}
	return all
}

// fromTargets stands for the value of a kept label that the configuration does not know.
const fromTargets = "example"

// identify returns the clusters with their identifying labels. For the native rules, it leaves out those that
// prometheus.etcd_selector excludes. If that leaves none, it makes one up.
func (o Options) identify() (selected []Cluster, _ error) {
	selector := ""
	if o.Set == rulefile.Native {
		selector = o.Site.Selector
	}

	var madeUp []Cluster
	for _, c := range o.Clusters {
		known := maps.Collect(o.Site.Kept(c.Labels))
		known[o.Site.Label()] = c.Name

		c.identity = map[string]string{}
		for _, name := range o.Site.Identity() {
			c.identity[name] = fromTargets
		}
		maps.Copy(c.identity, known)

		// A label of the targets that a volume's selector restricts must have a value that it accepts.
		for _, matchers := range []string{selector, c.Volume} {
			accepted, err := promql.Matching(matchers, listsOf(c.identity))
			if err != nil {
				return nil, err
			}
			for name, values := range accepted {
				if _, identifies := c.identity[name]; identifies && len(values) > 0 && (matchers == selector || known[name] == "") {
					c.identity[name] = values[0]
				}
			}
		}

		excluded := slices.ContainsFunc(o.Site.Identity(), func(name string) bool { return known[name] != "" && known[name] != c.identity[name] })
		if excluded {
			madeUp = append(madeUp, c)
		} else {
			selected = append(selected, c)
		}
	}

	switch {
	case len(selected) > 0:
		return selected, nil
	case len(madeUp) > 0:
		return madeUp[:1], nil
	}
	return nil, fmt.Errorf("there is no cluster to test the %s rules with", o.Set)
}

func listsOf(labels map[string]string) map[string][]string {
	all := map[string][]string{}
	for name, value := range labels {
		all[name] = []string{value}
	}
	return all
}
