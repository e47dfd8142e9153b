package promcheck

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// releaseLabel is the label that a Helm release adds to its alerts if it covers only its own clusters.
const releaseLabel = "etcd_monitor_release"

func hasReleases(loaded []loadedRule) bool {
	return slices.ContainsFunc(loaded, func(l loadedRule) bool { return l.Labels[releaseLabel] != "" })
}

// extractScopes removes the Helm release's cluster selector from each rule's query and stores it in the rule's
// scope. The selector is taken from any rule of the release, because some rules read no per-cluster series.
func (f *facts) extractScopes(loaded []loadedRule) []loadedRule {
	if !hasReleases(loaded) {
		return loaded
	}

	all, scopes := slices.Clone(loaded), map[string]*promql.Selector{}
	for i, l := range all {
		query, scope := promql.Unscope(l.Query)
		all[i].Query = query
		if release := l.Labels[releaseLabel]; release != "" && !scope.MayMatch(labels{f.site.Label(): unmatchedValue}) {
			scopes[release] = &scope
		}
	}

	for i, l := range all {
		all[i].scope = scopes[l.Labels[releaseLabel]]
	}
	return all
}

// covers reports whether a loaded alerting rule applies to the cluster that a series belongs to.
func (f *facts) covers(c loadedCopy, series sample) bool {
	return c.scope == nil || c.scope.MayMatch(labels{f.site.Label(): series.Labels[f.site.Label()]})
}

// judgeDuplicateRules reports rules that one server evaluates more than once for the same cluster.
func (j *judgement) judgeDuplicateRules(set *setFacts, copies []loadedCopy) {
	// Thanos lists the rules of all its servers, which differ in their external labels.
	servers := map[string][]loadedCopy{}
	for _, c := range filter(copies, func(c loadedCopy) bool { return c.similarity == same }) {
		server := c.Labels.without("namespace", releaseLabel).String()
		servers[server] = append(servers[server], c)
	}

	for _, list := range servers {
		for i, a := range list {
			for _, b := range list[:i] {
				shared := func(w sample) bool { return j.covers(a, w) && j.covers(b, w) }
				if a.scope == b.scope || slices.ContainsFunc(set.markers, shared) {
					j.addFinding(Finding{
						Code: codeRulesDuplicated, Severity: cluster.Warning,
						Text: "Some " + set.name + " rules are loaded more than once.",
						Advice: "Load them from only one of these files. With several Helm releases, " +
							"give each one different clusters and set `prometheusOperator.ownClustersOnly`.",
					}, sanitize(a.file), sanitize(b.file))
				}
			}
		}
	}
}

// judgeCoverage reports clusters that are not covered by the critical alerts of any Helm release or rule set.
func (j *judgement) judgeCoverage() {
	covered := map[string]bool{}
	for _, c := range j.clusters {
		covers := func(one loadedCopy) bool { return j.covers(one, c.markers[0]) }
		forOthers := func(r *rule) bool {
			return r.isCritical() && len(j.loadedCopies[r]) > 0 && !slices.ContainsFunc(j.loadedCopies[r], covers)
		}
		if !slices.ContainsFunc(c.set.rules, forOthers) {
			covered[c.identity.String()] = true
		}
	}

	for _, c := range filter(j.clusters, func(c *scrapedCluster) bool { return !covered[c.identity.String()] }) {
		j.addFinding(Finding{
			Code: codeClusterNotCovered, Severity: cluster.Critical,
			Text: "These clusters are scraped, but the loaded critical alerts cover only other clusters.",
			Advice: "Make sure that Prometheus selects the PrometheusRule from these clusters' Helm release, " +
				"and that the release uses the same cluster names.",
		}, c.String())
	}
}
