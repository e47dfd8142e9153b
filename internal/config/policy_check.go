package config

import (
	"errors"
	"fmt"
	"maps"
	"slices"
)

// reporter records a problem or a warning.
type reporter func(at Origin, path, format string, args ...any)

// PolicyMistakes returns the errors in policies that are only warnings, because remediation is off
// or because a release has accepted them. [File.Remediation] may lack these policies.
func (f *File) PolicyMistakes() Problems { return slices.Clone(f.c.doc.mistakes) }

// mistake reports an error in a policy. Earlier versions accepted any words in policies as long as
// remediation was off, so it is only a warning then.
func (d *document) mistake(at Origin, path, format string, args ...any) {
	if get[bool](d, "remediation.enabled") {
		d.fail(at, path, format, args...)
		return
	}
	d.warnOfMistake(at, path, format, args...)
}

func (d *document) warnOfMistake(at Origin, path, format string, args ...any) {
	d.warn(at, path, format, args...)
	d.mistakes = append(d.mistakes, Problem(d.warnings[len(d.warnings)-1]))
}

// checkPolicies reports the errors in policies.
func (d *document) checkPolicies(clusters []Cluster) {
	seen := map[string]Origin{}
	for _, path := range d.elements("remediation.policies") {
		name := d.settings[path+".name"]
		if name.value == nil && !d.hasProblem(path) {
			d.mistake(d.sections[path], path+".name", "the policy has no name")
			continue
		}

		if first, twice := seen[get[string](d, path+".name")]; twice {
			d.mistake(name.origin, path+".name", "the name is already used by another policy (%s)", first.at())
		}
		seen[get[string](d, path+".name")] = name.origin

		p, key, err := d.policy(path)
		if _, tolerated := errors.AsType[toleratedError](err); tolerated {
			d.warnOfMistake(d.settings[path+"."+key].origin, path+"."+key, "%s", err)
		} else if err != nil && !d.hasProblem(path) {
			d.mistake(d.settings[path+"."+key].origin, path+"."+key, "%s", err)
		}

		d.checkClustersExist(path, clusters, d.mistake)
		if p.Acts() && !d.hasProblem(path) {
			d.checkMode(path+".mode", p, clusters)
		}
	}
}

// checkMode checks the mode of a policy that may change clusters.
func (d *document) checkMode(path string, p Policy, clusters []Cluster) {
	at := d.settings[path].origin
	if p.Trigger == "learner" {
		d.mistake(at, path, "must be off or plan, because some members are learners on purpose")
	}
	if get[bool](d, "remediation.dry_run") {
		return
	}

	// A missing login does not keep the policy from being tested on history.
	report := d.warn
	if get[bool](d, "remediation.enabled") {
		report = d.fail
	}
	for _, c := range clusters {
		if p.selects(c.Name, c.Labels) && !c.Operations.Enabled {
			report(at, path, "the cluster %s has no operations credentials, which this mode requires", Quote(c.Name))
		}
	}
}

// checkClustersExist checks that the clusters of a policy or a binding exist.
func (d *document) checkClustersExist(path string, clusters []Cluster, report reporter) {
	s := d.settings[path+".clusters"]
	for i, name := range get[[]string](d, path+".clusters") {
		if !slices.ContainsFunc(clusters, func(c Cluster) bool { return c.Name == name }) {
			report(s.item(i), path+".clusters", "there is no cluster %s", Quote(name))
		}
	}
}

// warnOfPolicies warns about valid policies that cannot do what they say.
func (d *document) warnOfPolicies() {
	if len(d.mistakes) > 0 || len(d.clusters) == 0 {
		return // Which policy applies is not known until the mistakes are corrected.
	}

	r, paths := d.remediation(), d.elements("remediation.policies")
	for i, p := range r.Policies {
		applies := slices.DeleteFunc(slices.Clone(d.clusters), func(c Cluster) bool { return r.Skips(i, c.Name, c.Labels) != "" })
		switch {
		case i < len(paths):
			d.warnOfSelection(paths[i], r, i)
			d.warnOfDailyLimit(paths[i]+".max_per_day", r, p)
			d.warnOfObstacles(paths[i], r, p, applies)
		case r.Enabled:
			d.warnOfObstacles("", r, p, applies)
		}
	}
}

// warnOfSelection warns if the policy at index i applies to no cluster, or not to one that it names.
func (d *document) warnOfSelection(path string, r Remediation, i int) {
	p := r.Policies[i]
	selected := slices.DeleteFunc(slices.Clone(d.clusters), func(c Cluster) bool { return !p.selects(c.Name, c.Labels) })
	if len(selected) == 0 {
		d.ignore(d.settings[path+".labels"].origin, path+".labels", "has no effect: the policy selects no cluster%s", d.unmatched(p.Labels))
		return
	}

	// A policy that is off has an effect as well: it keeps later ones from applying.
	r.Policies = slices.Clone(r.Policies)
	r.Policies[i].Mode = Plan
	skips := func(c Cluster) string { return r.Skips(i, c.Name, c.Labels) }
	if !slices.ContainsFunc(selected, func(c Cluster) bool { return skips(c) == "" }) {
		d.ignore(d.settings[path+".name"].origin, path+".name", "has no effect: %s", skips(selected[0]))
		return
	}

	for _, c := range d.clusters {
		named, why := slices.Index(p.Clusters, c.Name), skips(c)
		if named < 0 || why == "" {
			continue
		}
		if !includes(c.Labels, p.Labels) {
			why = "the cluster does not match the policy's labels"
		}
		d.ignore(d.settings[path+".clusters"].item(named), path+".clusters", "%s has no effect: %s", Quote(c.Name), why)
	}
}

// unmatched names the first of the labels that no cluster has, to follow a message; "" if each of
// them is on some cluster.
func (d *document) unmatched(wanted map[string]string) string {
	values := map[string][]string{}
	for _, c := range d.clusters {
		for name, value := range c.Labels {
			values[name] = append(values[name], value)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		switch existing, value := values[name], wanted[name]; {
		case len(existing) == 0:
			return fmt.Sprintf(", because none has the label %s%s", name, didYouMean(Nearest(name, slices.Sorted(maps.Keys(values)))))
		case !slices.Contains(existing, value):
			return fmt.Sprintf(", because none has %s: %s%s", name, Quote(value), didYouMean(Nearest(value, existing)))
		}
	}
	return ""
}

// warnOfDailyLimit warns if the user has chosen a limit that the cooldown does not let a policy reach.
func (d *document) warnOfDailyLimit(path string, r Remediation, p Policy) {
	reachable := int((day + r.Cooldown - 1) / r.Cooldown)
	if p.Acts() && p.PerDay > reachable && d.customized(d.rows["remediation.policies[].max_per_day"], path) {
		d.ignore(d.settings[path].origin, path, "has no effect: remediation.cooldown is %s, which limits remedies to %d per 24 hours",
			formatDuration(r.Cooldown), reachable)
	}
}

// warnOfObstacles gives one warning for each obstacle of a policy, with the clusters that have it.
// path is "" for a bundled policy.
func (d *document) warnOfObstacles(path string, r Remediation, p Policy, clusters []Cluster) {
	var found []Obstacle
	names := map[Obstacle][]string{}
	for _, c := range clusters {
		for _, o := range d.obstacles(r, p, c) {
			if names[o] == nil {
				found = append(found, o)
			}
			names[o] = append(names[o], c.Name)
		}
	}

	for _, o := range found {
		subject, key := "the policy", path+"."+o.key
		switch {
		case path == "":
			subject, key = "the bundled policy", "remediation.enabled"
		case !d.given(key):
			key = path + ".name"
		}
		d.ignore(d.settings[key].origin, key, "%s %s %s on %s: %s", subject, Quote(p.Name), o.effect, someClusters(names[o]), o.Why)
	}
}

// someClusters names the first of the clusters, and counts the others.
func someClusters(names []string) string {
	switch len(names) {
	case 1:
		return "the cluster " + Quote(names[0])
	case 2:
		return "the clusters " + Quote(names[0]) + " and " + Quote(names[1])
	}
	return fmt.Sprintf("the clusters %s, %s and %d more", Quote(names[0]), Quote(names[1]), len(names)-2)
}
