package promcheck

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// expectClusters records the labels by which the series of each configured cluster are recognised.
func (f *facts) expectClusters(clusters []config.Cluster) {
	f.configured = lists.Map(clusters, func(c config.Cluster) labels {
		return mergeLabels(labels(c.Labels).only(f.site.Identity()...), labels{f.site.Label(): c.Name})
	})
}

// judgeConfiguredClusters reports the configured clusters for which no rule set in use has series. The rules cannot
// miss a cluster that they have never seen, so no alert says this.
func (j *judgement) judgeConfiguredClusters(used []*setFacts) {
	if slices.ContainsFunc(used, func(s *setFacts) bool { return s.err != nil }) {
		return // judgeSeries lists the series as not checked.
	}
	usesExporter := slices.ContainsFunc(used, func(s *setFacts) bool { return s.name == rules.Exporter })

	for _, wanted := range j.configured {
		// The native rules call an unnamed cluster after its job, which the configuration does not know.
		if !usesExporter && wanted[j.site.Label()] == config.DefaultName {
			j.addUnchecked(Unchecked{Subject: subjectNames, Reason: "whether the configured cluster is scraped: it has no name", Allowed: true})
			continue
		}

		isWanted := func(c *scrapedCluster) bool {
			return c.set.name != rules.APIServer && mergeLabels(c.identity, wanted).String() == c.identity.String()
		}
		if !slices.ContainsFunc(j.clusters, isWanted) {
			j.addFinding(Finding{
				Code: codeClusterNotScraped, Severity: cluster.Critical,
				Text: "These clusters are in the configuration, but the rules have no series with their labels, so no alert about them can fire.",
				Advice: "Add them to the targets, and check that the exporter runs with this configuration. " +
					"If another Prometheus is in charge of them, name this one's clusters with `--cluster`.",
			}, wanted.String())
		}
	}
}
