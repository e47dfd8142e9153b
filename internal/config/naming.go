package config

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
)

// Naming translates between the name of a cluster and the labels that identify it in Prometheus: the
// label for the name, and those of its own labels that are kept. A nil Naming has the default settings.
type Naming struct {
	Site promql.Site
	// LabelsOf returns the labels that are now configured for a cluster, and nil for an unknown one. Without
	// it, no cluster has labels.
	LabelsOf func(cluster string) map[string]string
}

// Naming returns the Naming of the clusters in this file.
func (f *File) Naming() *Naming { return (&Naming{Site: f.Prometheus()}).For(f.c.clusters...) }

// For returns a Naming of the same site for only these clusters, with the labels that they have here.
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

// Label returns the label that has the name of a cluster.
func (n *Naming) Label() string {
	if n == nil {
		return promql.Cluster
	}
	return n.Site.Label()
}

// Identity returns a new map of the labels that every series of a cluster has.
func (n *Naming) Identity(cluster string) map[string]string {
	identity := map[string]string{n.Label(): cluster}
	if n != nil && n.LabelsOf != nil {
		maps.Insert(identity, n.Site.Kept(n.LabelsOf(cluster)))
	}
	return identity
}

// Selector returns the matchers of PromQL for the series of a cluster, in braces.
func (n *Naming) Selector(cluster string) string {
	var matchers []string
	for name, value := range n.Identity(cluster) {
		matchers = append(matchers, name+"="+strconv.Quote(value))
	}
	slices.Sort(matchers)
	return "{" + strings.Join(matchers, ",") + "}"
}

// Cluster returns the cluster that an alert with these labels is about. It returns "" if they name none,
// or a cluster of another site that has the same name as one of ours. A kept label may be missing,
// because the alerts of the native rules have only the labels of etcd's own targets.
func (n *Naming) Cluster(labels map[string]string) string {
	cluster := labels[n.Label()]
	for name, ours := range n.Identity(cluster) {
		if value := labels[name]; value != "" && value != ours {
			return ""
		}
	}
	return cluster
}
