package promcheck

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/rules"
)

// judgeForeignRules reports the site's rules that mistake the exporter for an etcd member, usually because they
// select every job with "etcd" in its name.
func (j *judgement) judgeForeignRules() {
	// If each cluster is scraped through /probe, the exporter itself is one more target.
	itself := targetAddressSet(j.sets[slices.Index(rules.Names, rules.Exporter)].presentInputs[buildInfo])
	exporters := filter(j.ourTargets(), func(s sample) bool { return itself[s.Labels.address()] })
	exporters = append(exporters, j.targetsOf(rules.Exporter)...)
	members := j.targetsOf(rules.Native)

	for _, l := range j.rules.value {
		isOurs := slices.ContainsFunc(j.sets, func(s *setFacts) bool { return s.owns(l) })
		if isOurs || !strings.Contains(l.Query, "etcd") {
			continue
		}
		query, err := promql.Parse(l.Query)
		if err != nil {
			reason := "whether " + l.Name + " takes the exporter for a member: its query is not PromQL"
			j.addUnchecked(Unchecked{Subject: subjectRules, Reason: reason, Allowed: true})
			continue
		}

		for _, up := range exporters {
			mistakes := func(s promql.Selector) bool { return takesForMember(s, up.Labels, members) }
			if slices.ContainsFunc(query.Selectors(), mistakes) {
				j.addFinding(Finding{
					Code: codeExporterTakenForEtcd, Severity: cluster.Warning,
					Text:   "Other rules take the exporter for an etcd member, so they can miss an outage, or report one when the exporter stops.",
					Advice: "Exclude the exporter's job in their selectors, give that job a name without \"etcd\", or remove these rules.",
				}, sanitize(l.Name)+" reads "+up.Labels.only("job").String())
			}
		}
	}
}

// takesForMember reports whether a selector is meant for etcd's members, and also reads the exporter's target.
func takesForMember(s promql.Selector, exporter labels, members []sample) bool {
	// Only these series exist for both programs.
	name := "up"
	if hasPrefix(s.Name, "process_", "go_") {
		name = s.Name
	}
	reads := func(target labels) bool { return s.Reads(mergeLabels(target, labels{nameLabel: name})) }

	// A rule for all targets, or for a whole namespace, would also read the exporter under another name.
	if !reads(exporter) || reads(replaceEtcd(exporter, "other")) {
		return false
	}

	// A rule that takes exactly the exporter's job means to read it, unless the members are in that job too.
	job := exporter["job"]
	readsJob := func(name string) bool { return reads(mergeLabels(exporter, labels{"job": name})) }
	if !readsJob(job+"-other") && !readsJob("other-"+job) {
		return slices.ContainsFunc(members, func(m sample) bool { return m.Labels["job"] == job && reads(m.Labels) })
	}

	// The site may not scrape the members at all, so one more is made up from the exporter's labels.
	return slices.ContainsFunc(members, func(m sample) bool { return reads(m.Labels) }) || reads(replaceEtcd(exporter, "etcd"))
}

// replaceEtcd returns a target's labels with another value in place of each one that mentions etcd, except
// for the namespace.
func replaceEtcd(target labels, replacement string) labels {
	replaced := target.without()
	for name, value := range replaced {
		if name != "namespace" && strings.Contains(value, "etcd") {
			replaced[name] = replacement
		}
	}
	return replaced
}
