package promcheck

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

func (c *scrapedCluster) hasLabel(name string) bool {
	return slices.ContainsFunc(c.markers, func(s sample) bool { return s.Labels[name] != "" })
}

// judgeLabels reports conflicts between the site's labels and etcd-monitor's labels, and expected labels that
// are missing.
func (j *judgement) judgeLabels() {
	if j.settings.err != nil {
		j.reportUnchecked(subjectAlertLabels, "external labels and alert relabelling are unknown, so this check ignores them: %v", j.settings.err)
	}
	label, external := j.site.Label(), j.settings.value.Global.ExternalLabels

	for _, c := range j.clusters {
		if name := c.identity[label]; external[label] != "" && name != "" && name != external[label] {
			j.addFinding(Finding{
				Code: codeExternalLabelHidden, Severity: cluster.Warning,
				Text: fmt.Sprintf("etcd-monitor's %s label overrides the external label %s, so alerts for these clusters do not identify the site.",
					label, external.only(label)),
				Advice: "Set `prometheus.cluster_label` to another name, such as etcd_cluster, and render the files again.",
			}, c.String())
		}
		if c.set.name == rules.Exporter {
			j.judgeExporterLabels(c)
		}
	}

	for _, kept := range j.site.Keep {
		found := slices.ContainsFunc(j.clusters, func(c *scrapedCluster) bool { return c.hasLabel(kept) })
		if !found && len(j.clusters) > 0 && external[kept] == "" {
			j.addFinding(Finding{
				Code: codeKeptLabelMissing, Severity: cluster.Warning,
				Text:   "These labels are listed in `prometheus.keep_labels`, but no series has them.",
				Advice: "Add them to the targets, or to each cluster's `labels`.",
			}, kept)
		}
	}
}

func (j *judgement) judgeExporterLabels(c *scrapedCluster) {
	if !c.hasLabel(j.site.Label()) {
		j.addFinding(Finding{
			Code: codeClusterLabelMissing, Severity: cluster.Warning,
			Text:   fmt.Sprintf("The exporter's series have no %s label, so its clusters are unnamed.", j.site.Label()),
			Advice: "Give the exporter, the rules and this command the same `prometheus.cluster_label`.",
		}, c.markers[0].Labels.address())
	}

	for _, label := range j.site.Identity() {
		for _, w := range c.markers {
			if ours := w.Labels["exported_"+label]; ours != "" && ours != w.Labels[label] {
				j.addFinding(Finding{
					Code: codeLabelReplaced, Severity: cluster.Warning,
					Text:   fmt.Sprintf("A target label overrides the exporter's %s label.", label),
					Advice: "Set `honor_labels: true` in the job, or rename one of the two labels.",
				}, fmt.Sprintf("%q became %q in the job %q", ours, w.Labels[label], w.Labels["job"]))
			}
		}
	}
}

// judgeClusterNames reports clusters that appear under two names, and different clusters that share a name.
func (j *judgement) judgeClusterNames() {
	byID, byName := map[string][]*scrapedCluster{}, map[string][]*scrapedCluster{}
	for _, c := range j.clusters {
		if len(c.members) == 0 {
			if c.set.name != rules.APIServer { // API server metrics do not identify etcd members.
				j.reportUnchecked(subjectNames, "cannot identify a cluster's members, because the %s series is missing", markerSeries[c.set.name][0])
			}
			continue
		}
		byName[c.identity.String()] = append(byName[c.identity.String()], c)
		for _, m := range c.members {
			byID[m.id] = append(byID[m.id], c)
		}
	}

	for _, sharing := range sortedValues(byID) {
		for i, c := range sharing {
			first := slices.IndexFunc(sharing[:i], c.sharesMember)
			if first >= 0 && sharing[first].identity.String() != c.identity.String() {
				j.addFinding(Finding{
					Code: codeNamesDiffer, Severity: cluster.Warning,
					Text: "The same members appear under two cluster names, so each fault is reported twice, " +
						"and a silence or `alerts.no_paging` for one name misses the other.",
					Advice: fmt.Sprintf("Give both sources the same value of %s, or exclude one with `prometheus.etcd_selector`.",
						strings.Join(j.site.Identity(), " and ")),
				}, fmt.Sprintf("%s and %s", sharing[first], c))
			}
		}
	}

	for _, namesakes := range sortedValues(byName) {
		if why := nameCollisionEvidence(namesakes); why != "" {
			j.addFinding(Finding{
				Code: codeNamesAlike, Severity: cluster.Critical,
				Text: "Several clusters share a name, so alerts cannot say which one has an outage, and can miss a lesser fault.",
				Advice: fmt.Sprintf("Give each cluster a unique %s label, or add a label that distinguishes them to `prometheus.keep_labels`. "+
					"If they should be one cluster, run `etcd-monitor diagnose`.", j.site.Label()),
			}, namesakes[0].identity.String()+": "+why)
			continue
		}
		for _, c := range namesakes {
			j.judgeLoneExporters(c)
		}
	}
}

// judgeLoneExporters reports exporters that watch one cluster without being declared to. The caller has ruled out
// that the members have different cluster IDs.
func (j *judgement) judgeLoneExporters(c *scrapedCluster) {
	declared := targetAddressSet(filter(c.set.presentInputs[clusterIdentity], func(s sample) bool {
		return j.identity(c.set.name, s.Labels).String() == c.identity.String()
	}))
	alone := targetAddressSet(filter(c.markers, func(s sample) bool {
		return s.Labels[nameLabel] == memberInfo && s.Labels["cluster_id"] != "" && !declared[s.Labels.address()]
	}))
	if len(alone) < 2 {
		return
	}
	j.addFinding(Finding{
		Code: codeNameMissing, Severity: cluster.Warning,
		Text: "Several exporters watch the same unnamed cluster. Each of them stands alone, " +
			"so one that cannot reach the cluster pages even while the others see that it is healthy.",
		Advice: "Give the cluster the same name in each exporter, with `etcd.name`. " +
			"If these are different clusters from one template, give each a name of its own. " +
			"If it has one, upgrade the exporters, and let your metric filter pass " + clusterIdentity + ".",
	}, fmt.Sprintf("%s: %d exporters", c.identity, len(alone)))
}

func (c *scrapedCluster) sharesMember(other *scrapedCluster) bool {
	return slices.ContainsFunc(c.members, func(m member) bool { return slices.ContainsFunc(other.members, m.isSameProcess) })
}

// nameCollisionEvidence describes the evidence that series with the same cluster name come from more than one cluster.
// It returns "" if there is none.
func nameCollisionEvidence(namesakes []*scrapedCluster) string {
	for _, c := range namesakes {
		known := filter(c.members, func(m member) bool { return m.clusterID != "" })
		leaders := filter(c.members, func(m member) bool { return m.isLeader })
		inFirst := func(m member) bool {
			return slices.ContainsFunc(namesakes[0].members, func(other member) bool { return other.id == m.id })
		}
		single := func(m member) bool {
			return !slices.ContainsFunc(c.members, func(other member) bool { return other.id == m.id && !other.isSameProcess(m) })
		}

		switch {
		case slices.ContainsFunc(known, func(m member) bool { return m.clusterID != known[0].clusterID }):
			return "the members have different cluster IDs"
		case slices.ContainsFunc(leaders, func(m member) bool { return !m.isSameProcess(leaders[0]) }):
			return "there is more than one leader"
		case !slices.ContainsFunc(c.members, single):
			return "every member ID belongs to several processes"
		case !slices.ContainsFunc(c.members, inFirst):
			return "the exporter and etcd's own targets have no member in common"
		}
	}
	return ""
}
