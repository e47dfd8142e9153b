package promcheck

import (
	"maps"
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

	scraped := filter(j.clusters, func(c *scrapedCluster) bool { return c.set.name != rules.APIServer })
	unexpected := filter(scraped, func(c *scrapedCluster) bool { return !slices.ContainsFunc(j.configured, c.hasLabels) })

	for _, wanted := range j.configured {
		// A flag can name a cluster that the file does not, and the native rules call one without a label after its job.
		mayBeWanted := func(c *scrapedCluster) bool {
			isCalledAfterJob := !usesExporter && c.markers[0].Labels[j.site.Label()] == ""
			return wanted[j.site.Label()] == config.DefaultName || isCalledAfterJob
		}

		switch {
		case slices.ContainsFunc(scraped, func(c *scrapedCluster) bool { return c.hasLabels(wanted) }):
			continue
		case slices.ContainsFunc(unexpected, mayBeWanted):
			reason := "whether the configured cluster " + wanted.String() + " is scraped under another name"
			j.addUnchecked(Unchecked{Subject: subjectNames, Reason: reason, Allowed: true})
		default:
			j.addFinding(Finding{
				Code: codeClusterNotScraped, Severity: cluster.Critical,
				Text: "These clusters are in the configuration, but the rules have no series with their labels, so no alert about them can fire.",
				Advice: "Add them to the targets, and check that the exporter runs with this configuration. " +
					"If another Prometheus is in charge of them, name this one's clusters with `--cluster`.",
			}, wanted.String())
		}
	}
}

// hasLabels reports whether these labels are among those that identify the cluster.
func (c *scrapedCluster) hasLabels(some labels) bool {
	return maps.Equal(mergeLabels(c.identity, some), c.identity)
}
