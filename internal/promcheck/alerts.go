package promcheck

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	match "github.com/prometheus/alertmanager/pkg/labels"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// faultLabels are those whose values are known only when an alert fires.
var faultLabels = []string{"alarm", "code", "file", "member", "op", "peer", "storage", "subject", "via"}

// possibleAlert is an alert as Alertmanager may receive it.
type possibleAlert struct {
	rule *rule
	// cluster is the identity of the cluster from whose series it comes, and "" if none is known.
	cluster string
	// named says that the alert names this cluster, unlike one about an exporter.
	named bool
	// own are its labels in Prometheus, and labels those with which it is sent, unless it is dropped.
	own, labels labels
	dropped     bool
	// open has the labels that can have any value.
	open []string
}

// severity is the one with which the alert is sent, unless the site has names of its own for that.
func (a possibleAlert) severity() cluster.Severity {
	if sent := cluster.Severity(a.labels["severity"]); slices.Contains(severities, sent) {
		return sent
	}
	return a.rule.severity()
}

func (a possibleAlert) canMatch(all matchers) bool {
	return !slices.ContainsFunc(all, func(m *match.Matcher) bool {
		return !m.Matches(a.labels[m.Name]) && !slices.Contains(a.open, m.Name)
	})
}

func (a possibleAlert) mustMatch(all matchers) bool {
	return a.canMatch(all) && !slices.ContainsFunc(all, func(m *match.Matcher) bool { return slices.Contains(a.open, m.Name) })
}

// possibleAlerts returns what the rules can send about each member of each cluster.
func (j *judgement) possibleAlerts() (all []possibleAlert) {
	for _, set := range j.sets {
		loaded := slices.ContainsFunc(j.rules.value, set.owns)
		clusters := filter(j.clusters, func(c *scraped) bool { return c.set == set })
		if len(clusters) == 0 && (len(j.clusters) == 0 || loaded) {
			clusters = []*scraped{{set: set, witnesses: []sample{{}}}}
		}

		// If the server lists no rule of the set, the alerts for people are followed as they are bundled.
		followed := filter(set.writers[alerts], func(r *rule) bool { return len(j.copies[r]) > 0 || !loaded && !r.isHelper() })
		for _, c := range clusters {
			members := c.memberLabels()
			for _, r := range followed {
				all = append(all, j.alertsOf(r, c, members)...)
			}
		}
	}
	return all
}

// memberLabels returns the labels of one series of each member, as the rules see them.
func (c *scraped) memberLabels() (all []labels) {
	for _, w := range c.witnesses {
		if w.Labels[nameLabel] == c.witnesses[0].Labels[nameLabel] {
			series := w.Labels.without(nameLabel, "server_id", "member_id", "cluster_id", "version", "storage_version")
			all = append(all, with(series, c.identity))
		}
	}
	return all
}

func (j *judgement) alertsOf(r *rule, c *scraped, members []labels) (all []possibleAlert) {
	a := possibleAlert{rule: r}
	a.open = filter(faultLabels, func(name string) bool { return r.Labels[name] == "" && c.set.canHave(r, name) })
	if c.identity != nil {
		a.cluster, a.named = c.identity.String(), c.set.canHave(r, j.site.Label())
	}
	if r.standsForOthers() {
		members = members[:1] // It has so many faults that it would outnumber all other alerts.
	}

	copies := filter(j.copies[r], func(one copyOf) bool { return j.covers(one, c.witnesses[0]) })
	if len(j.copies[r]) == 0 {
		copies = []copyOf{{loadedRule: loadedRule{Labels: r.Labels}}}
	}

	var seen []labels
	for _, series := range members {
		kept := maps.Clone(series)
		maps.DeleteFunc(kept, func(name, _ string) bool { return !c.set.canHave(r, name) })
		if slices.ContainsFunc(seen, func(other labels) bool { return maps.Equal(other, kept) }) {
			continue
		}
		seen = append(seen, kept)

		for _, ofRule := range ruleLabels(copies, series) {
			for _, fault := range c.set.faultsOf(r) {
				a.own = j.alertLabels(r, with(kept, fault), ofRule)
				a.labels, a.dropped = j.send(a.own)
				all = append(all, a)
			}
		}
	}
	return all
}

// faultsOf returns each value of the labels that the fault chooses from a known list.
func (s *ruleSet) faultsOf(r *rule) (all []labels) {
	switch {
	case r.standsForOthers():
		for _, other := range s.writers[alerts] {
			if !other.isHelper() && other.Labels["type"] != "monitoring" {
				all = append(all, labels{"kind": other.Labels["kind"], "fault_severity": other.Labels["severity"]})
			}
		}
		return all
	case strings.HasSuffix(r.Alert, "AlarmActive"):
		return []labels{{"alarm": "NOSPACE"}, {"alarm": "CORRUPT"}}
	case r.Labels["type"] == "high_latency" && s.canHave(r, "op") && !s.canHave(r, "job"):
		return []labels{{"op": "write"}, {"op": "read_linearizable"}, {"op": "read_serializable"}}
	}
	return []labels{nil}
}

// ruleLabels returns the labels of each loaded copy of a rule that reads a series. Thanos lists one for each
// server, with the external labels of that one, so those count that have the most in common with the series.
func ruleLabels(copies []copyOf, series labels) (best []labels) {
	most := 0
	for _, c := range copies {
		shared := 0
		for name, value := range c.Labels {
			if name != "namespace" && value == series[name] { // Each release of the chart adds its namespace.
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
var labelTemplate = regexp.MustCompile(`{{ *(\$labels|\.Labels|\$externalLabels|\.ExternalLabels)\.(\w+) *}}`)

// alertLabels returns the labels that an alert has in Prometheus: those of its rule override those of the result.
func (j *judgement) alertLabels(r *rule, result, ofRule labels) labels {
	copied := func(template string) string {
		parts := labelTemplate.FindStringSubmatch(template)
		if strings.HasSuffix(parts[1], "xternalLabels") {
			return j.settings.value.Global.ExternalLabels[parts[2]]
		}
		return result[parts[2]]
	}

	alert := with(result, ofRule)
	for name, value := range ofRule {
		if !strings.Contains(value, "{{") {
			continue
		}
		alert[name] = labelTemplate.ReplaceAllStringFunc(value, copied)
		if strings.Contains(alert[name], "{{") {
			j.skip(subjectAlertLabels, "this check cannot evaluate the template in the rules' %s label", name)
			alert[name] = result[name]
		}
	}

	maps.DeleteFunc(alert, func(_, value string) bool { return value == "" })
	alert["alertname"] = r.Alert
	return alert
}

// send adds the external labels that an alert lacks, and relabels it.
func (j *judgement) send(own labels) (sent labels, dropped bool) {
	alerting := j.settings.value.Alerting
	sent, kept := alerting.Relabelling.Apply(with(j.settings.value.Global.ExternalLabels, own))
	if kept && j.destination != nil {
		sent, kept = j.destination.Apply(sent)
	}
	return sent, !kept
}

// goesElsewhere reports whether an alert is dropped for the given Alertmanager, but not for another.
func (j *judgement) goesElsewhere(a possibleAlert) bool {
	if !a.dropped {
		return false
	}

	alerting := j.settings.value.Alerting
	sent, kept := alerting.Relabelling.Apply(with(j.settings.value.Global.ExternalLabels, a.own))
	return kept && slices.ContainsFunc(alerting.Alertmanagers, func(d destination) bool {
		if d.Relabelling == nil {
			return true
		}
		_, keptThere := d.Relabelling.Apply(sent)
		return keptThere
	})
}

// sent returns the alerts of the chosen rules that leave Prometheus.
func (j *judgement) sent(chosen func(*rule) bool) []possibleAlert {
	return filter(j.alerts, func(a possibleAlert) bool { return !a.dropped && chosen(a.rule) })
}

// namesOf returns the different names of alerts.
func namesOf(all []possibleAlert) (names []string) {
	for _, a := range all {
		names = append(names, a.rule.Alert)
	}
	return unique(names)
}
