package config

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// Naming translates between a cluster's name and the Prometheus labels that identify the cluster. The
// identifying labels are the cluster label, plus any of the cluster's configured labels that
// prometheus.keep_labels lists. A nil Naming uses the default settings.
type Naming struct {
	Site promql.Site
	// LabelsOf returns the labels that are currently configured for a cluster, or nil for an unknown cluster.
	// If LabelsOf is nil, clusters have no labels.
	LabelsOf func(cluster string) map[string]string
}

// Naming returns the Naming of the clusters in this file.
func (f *File) Naming() *Naming { return (&Naming{Site: f.Prometheus()}).For(f.c.clusters...) }

// For returns a Naming that has the same Site but takes its labels only from the given clusters.
func (n *Naming) For(clusters ...Cluster) *Naming {
	if n == nil {
		return nil
	}

	labels := map[string]map[string]string{}
	for _, c := range clusters {
		labels[c.Name] = c.Labels
	}
	return &Naming{Site: n.Site, LabelsOf: func(cluster string) map[string]string { return labels[cluster] }}
}

// Label returns the name of the label whose value is the cluster name.
func (n *Naming) Label() string {
	if n == nil {
		return promql.Cluster
	}
	return n.Site.Label()
}

// Identity returns a new map of the labels that are common to all series of a cluster.
func (n *Naming) Identity(cluster string) map[string]string {
	identity := map[string]string{n.Label(): cluster}
	if n != nil && n.LabelsOf != nil {
		maps.Insert(identity, n.Site.Kept(n.LabelsOf(cluster)))
	}
	return identity
}

// Selector returns a PromQL label selector, including the braces, that matches the series of a cluster.
func (n *Naming) Selector(cluster string) string {
	var matchers []string
	for name, value := range n.Identity(cluster) {
		matchers = append(matchers, name+"="+strconv.Quote(value))
	}
	slices.Sort(matchers)
	return "{" + strings.Join(matchers, ",") + "}"
}

// Cluster returns the name of the cluster that an alert's labels refer to. It returns "" if the labels name
// no cluster, or if a label in prometheus.keep_labels has a different value, which indicates a cluster of the
// same name at another site. Those labels may be absent, because alerts on etcd's own metrics have only the
// labels of etcd's scrape targets.
func (n *Naming) Cluster(labels map[string]string) string {
	cluster := labels[n.Label()]
	for name, ours := range n.Identity(cluster) {
		if value := labels[name]; value != "" && value != ours {
			return ""
		}
	}
	return cluster
}

// UnkeptLabels returns the sorted names of the clusters' labels that reach no alert, because prometheus.keep_labels
// lacks them. They are no mistake: the status page, the remedies and service discovery use them too.
func (f *File) UnkeptLabels() (names []string) {
	kept := f.Prometheus().Keep
	for _, c := range f.c.clusters {
		names = slices.AppendSeq(names, maps.Keys(c.Labels))
	}
	slices.Sort(names)
	return slices.DeleteFunc(slices.Compact(names), func(name string) bool { return slices.Contains(kept, name) })
}
