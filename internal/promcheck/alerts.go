package promcheck

import (
	"maps"
	"slices"
	"strings"

	match "github.com/prometheus/alertmanager/pkg/labels"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// faultLabels lists the labels whose values are not known until an alert fires.
var faultLabels = []string{"alarm", "code", "file", "member", "op", "peer", "storage", "subject", "via"}

// possibleAlert is an alert that could fire, with the labels that Alertmanager would receive.
type possibleAlert struct {
	rule *rule
	// cluster identifies the cluster whose series trigger the alert. It is "" if no cluster is known.
	cluster string
	// identifiesCluster is true if the alert's labels identify the cluster. It is false for alerts about an exporter.
	identifiesCluster bool
	// promLabels holds the alert's labels inside Prometheus. labels holds them as Alertmanager receives them,
	// if relabelling does not drop the alert.
	promLabels, labels labels
	dropped            bool
	// wildcardLabels lists the labels that can have any value.
	wildcardLabels []string
}

// severity returns the alert's severity after relabelling, or the rule's severity if the site uses custom
// severity names.
func (a possibleAlert) severity() cluster.Severity {
	if sent := cluster.Severity(a.labels["severity"]); slices.Contains(severities, sent) {
		return sent
	}
	return a.rule.severity()
}

func (a possibleAlert) canMatch(all matchers) bool {
	return !slices.ContainsFunc(all, func(m *match.Matcher) bool {
		return !m.Matches(a.labels[m.Name]) && !slices.Contains(a.wildcardLabels, m.Name)
	})
}

func (a possibleAlert) mustMatch(all matchers) bool {
	return a.mustMatchGiven(nil, all)
}

// possibleAlerts returns every alert that the rules can raise for each member of each cluster.
func (j *judgement) possibleAlerts() (all []possibleAlert) {
	known := slices.Concat(j.clusters, j.volumeClusters())
	for _, set := range j.sets {
		loaded := slices.ContainsFunc(j.rules.value, set.owns)
		clusters := filter(known, func(c *scrapedCluster) bool { return c.set == set })
		if len(clusters) == 0 && (len(j.clusters) == 0 || loaded) {
			clusters = []*scrapedCluster{{set: set, markers: []sample{{}}}}
		}

		// Trace the alerts whose rules are loaded. If the server lists none of the set's rules, trace all
		// bundled alerts except the helper alerts.
		followed := filter(set.writers[alertsMetric], func(r *rule) bool { return len(j.loadedCopies[r]) > 0 || !loaded && !r.isHelper() })
		for _, c := range clusters {
			members := c.memberLabels()
			for _, r := range followed {
				all = append(all, j.alertsOf(r, c, members)...)
			}
		}
	}
	return all
}

// memberLabels returns one label set per member: the labels that all its series share.
func (c *scrapedCluster) memberLabels() (all []labels) {
	for _, w := range c.markers {
		if w.Labels[nameLabel] == c.markers[0].Labels[nameLabel] {
			all = append(all, mergeLabels(w.Labels.ofMember(), c.identity))
		}
	}
	return all
}

func (j *judgement) alertsOf(r *rule, c *scrapedCluster, members []labels) (all []possibleAlert) {
	a := possibleAlert{rule: r}
	a.wildcardLabels = filter(faultLabels, func(name string) bool { return r.Labels[name] == "" && c.set.canHaveLabel(r, name) })
	if c.identity != nil {
		a.cluster, a.identifiesCluster = c.identity.String(), c.set.canHaveLabel(r, j.site.Label())
	}
	if r.copiesFaultLabels() {
		members = members[:1] // One member only, or this helper alert's variants would outnumber all other alerts.
	}

	copies := filter(j.loadedCopies[r], func(one loadedCopy) bool { return j.covers(one, c.markers[0]) })
	if len(j.loadedCopies[r]) == 0 {
		copies = []loadedCopy{{Labels: r.Labels}}
	}

	seen := map[string]bool{}
	for _, series := range members {
		kept := maps.Clone(series)
		maps.DeleteFunc(kept, func(name, _ string) bool { return !c.set.canHaveLabel(r, name) })
		if seen[kept.String()] {
			continue
		}
		seen[kept.String()] = true

		for _, ofRule := range ruleLabels(copies, series) {
			for _, fault := range c.set.faultLabelSets(r) {
				a.promLabels = j.alertLabels(r, mergeLabels(kept, fault), ofRule)
				a.labels, a.dropped = j.outgoingLabels(a.promLabels)
				all = append(all, a)
			}
		}
	}
	return all
}

// faultLabelSets returns the possible values of those alert labels that depend on the fault and come from a fixed
// list, such as the alarm type.
func (s *ruleSet) faultLabelSets(r *rule) (all []labels) {
	switch {
	case r.copiesFaultLabels():
		for _, other := range s.writers[alertsMetric] {
			if !other.isHelper() && other.Labels["type"] != "monitoring" {
				all = append(all, labels{"kind": other.Labels["kind"], "fault_severity": other.Labels["severity"]})
			}
		}
		return all
	case strings.HasSuffix(r.Alert, "AlarmActive"):
		return []labels{{"alarm": "NOSPACE"}, {"alarm": "CORRUPT"}}
	case r.Labels["type"] == "high_latency" && s.canHaveLabel(r, "op") && !s.canHaveLabel(r, "job"):
		return []labels{{"op": "write"}, {"op": "read_linearizable"}, {"op": "read_serializable"}}
	}
	return []labels{nil}
}

// ruleLabels returns the labels of the loaded copies of a rule that would read the given series. Thanos lists
// one copy per server, with that server's external labels, so the copies that share the most labels with the
// series are chosen.
func ruleLabels(copies []loadedCopy, series labels) (best []labels) {
	most := 0
	for _, c := range copies {
		shared := 0
		for name, value := range c.Labels {
			if name != "namespace" && value == series[name] { // The namespace label comes from the Helm release, not from the server.
				shared++
			}
		}

		switch {
		case shared > most:
			best, most = []labels{c.Labels}, shared
		case shared == most:
			best = append(best, c.Labels)
		}
	}
	return best
}

// labelTemplate matches the templates that only copy a label.
var labelTemplate = lazyregexp.New(`{{ *(\$labels|\.Labels|\$externalLabels|\.ExternalLabels)\.(\w+) *}}`)

// alertLabels returns an alert's labels in Prometheus. The rule's labels override those of the query result.
func (j *judgement) alertLabels(r *rule, result, ofRule labels) labels {
	copied := func(template string) string {
		parts := labelTemplate.FindStringSubmatch(template)
		if strings.HasSuffix(parts[1], "xternalLabels") {
			return j.settings.value.Global.ExternalLabels[parts[2]]
		}
		return result[parts[2]]
	}

	alert := mergeLabels(result, ofRule)
	for name, value := range ofRule {
		if !strings.Contains(value, "{{") {
			continue
		}
		alert[name] = labelTemplate.ReplaceAllStringFunc(value, copied)
		if strings.Contains(alert[name], "{{") {
			if !j.isUnreadCustomLabel(r, name) {
				j.reportUnchecked(subjectAlertLabels, "this check cannot evaluate the template in the rules' %s label", name)
			}
			alert[name] = result[name]
		}
	}

	maps.DeleteFunc(alert, func(_, value string) bool { return value == "" })
	alert["alertname"] = r.Alert
	return alert
}

// outgoingLabels returns an alert's labels as Prometheus would send them, after adding missing external labels and
// applying alert relabelling.
func (j *judgement) outgoingLabels(own labels) (sent labels, dropped bool) {
	alerting := j.settings.value.Alerting
	sent, kept := alerting.Relabelling.Apply(mergeLabels(j.settings.value.Global.ExternalLabels, own))
	if kept && j.destRelabelling != nil {
		sent, kept = j.destRelabelling.Apply(sent)
	}
	return sent, !kept
}

// goesToOtherAlertmanager reports whether relabelling drops an alert for the Alertmanager being checked but keeps it
// for another.
func (j *judgement) goesToOtherAlertmanager(a possibleAlert) bool {
	if !a.dropped {
		return false
	}

	alerting := j.settings.value.Alerting
	sent, kept := alerting.Relabelling.Apply(mergeLabels(j.settings.value.Global.ExternalLabels, a.promLabels))
	return kept && slices.ContainsFunc(alerting.Alertmanagers, func(d alertmanagerConfig) bool {
		if d.Relabelling == nil {
			return true
		}
		_, keptThere := d.Relabelling.Apply(sent)
		return keptThere
	})
}

// sentAlerts returns the alerts that survive relabelling, for the rules for which chosen returns true.
func (j *judgement) sentAlerts(chosen func(*rule) bool) []possibleAlert {
	return filter(j.alerts, func(a possibleAlert) bool { return !a.dropped && chosen(a.rule) })
}

// alertNames returns the distinct names of the alerts, sorted.
func alertNames(all []possibleAlert) []string {
	return unique(lists.Map(all, func(a possibleAlert) string { return a.rule.Alert }))
}
