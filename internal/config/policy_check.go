package config

import (
	"fmt"
	"maps"
	"slices"
)

// checkPolicies validates the remediation policies.
func (d *document) checkPolicies(clusters []Cluster) {
	seen := map[string]Origin{}
	for _, path := range d.elementPaths("remediation.policies") {
		name := d.settings[path+".name"]
		if name.value == nil && !d.hasProblem(path) {
			d.fail(d.sections[path], path+".name", "the policy has no name")
			continue
		}

		if first, twice := seen[get[string](d, path+".name")]; twice {
			d.fail(name.origin, path+".name", "the name is already used by another policy (%s)", first.location())
		}
		seen[get[string](d, path+".name")] = name.origin

		p, key, err := d.policy(path)
		if err != nil && !d.hasProblem(path) {
			d.fail(d.settings[path+"."+key].origin, path+"."+key, "%s", err)
		}

		d.checkClustersExist(path, clusters)
		if p.Acts() && !d.hasProblem(path) {
			d.checkMode(path+".mode", p, clusters)
		}
	}
}

// checkMode checks the mode of a policy that may change clusters.
func (d *document) checkMode(path string, p Policy, clusters []Cluster) {
	at := d.settings[path].origin
	if p.Trigger == "learner" {
		d.fail(at, path, "must be off or plan, because some members are learners on purpose")
	}
	if get[bool](d, "remediation.dry_run") {
		return
	}

	// While remediation is disabled, missing credentials are only a warning, because the policy can still be
	// simulated against recorded history, which needs no credentials.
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

// checkClustersExist reports each unknown cluster name in the policy or binding at path.
func (d *document) checkClustersExist(path string, clusters []Cluster) {
	s := d.settings[path+".clusters"]
	for i, name := range get[[]string](d, path+".clusters") {
		if !slices.ContainsFunc(clusters, func(c Cluster) bool { return c.Name == name }) {
			d.fail(s.itemOrigin(i), path+".clusters", "there is no cluster %s", Quote(name))
		}
	}
}

// warnIneffectivePolicies warns about policies that are valid but cannot work as configured.
func (d *document) warnIneffectivePolicies() {
	if len(d.clusters) == 0 {
		return
	}

	r, paths := d.remediation(), d.elementPaths("remediation.policies")
	for i, p := range r.Policies {
		applies := slices.DeleteFunc(slices.Clone(d.clusters), func(c Cluster) bool { return r.SkipReason(i, c.Name, c.Labels) != "" })
		switch {
		case i < len(paths):
			d.warnPolicySelection(paths[i], r, i)
			d.warnUnreachableDailyLimit(paths[i]+".max_per_day", r, p)
			d.warnPolicyObstacles(paths[i], r, p, applies)
		case r.Enabled:
			d.warnPolicyObstacles("", r, p, applies)
		}
	}
}

// warnPolicySelection warns if the policy at index i applies to no cluster, or if it does not apply to a cluster
// that it lists by name.
func (d *document) warnPolicySelection(path string, r Remediation, i int) {
	p := r.Policies[i]
	selected := slices.DeleteFunc(slices.Clone(d.clusters), func(c Cluster) bool { return !p.selects(c.Name, c.Labels) })
	if len(selected) == 0 {
		d.warnNoEffect(d.settings[path+".labels"].origin, path+".labels", "has no effect: the policy selects no cluster%s", d.describeUnmatchedLabel(p.Labels))
		return
	}

	// Set the policy to plan mode for this check, so that SkipReason does not skip it for being off. A policy
	// that is off still has an effect, because it prevents later policies from applying.
	r.Policies = slices.Clone(r.Policies)
	r.Policies[i].Mode = Plan
	skips := func(c Cluster) string { return r.SkipReason(i, c.Name, c.Labels) }
	if !slices.ContainsFunc(selected, func(c Cluster) bool { return skips(c) == "" }) {
		d.warnNoEffect(d.settings[path+".name"].origin, path+".name", "has no effect: %s", skips(selected[0]))
		return
	}

	for _, c := range d.clusters {
		named, why := slices.Index(p.Clusters, c.Name), skips(c)
		if named < 0 || why == "" {
			continue
		}
		if !matchesLabels(c.Labels, p.Labels) {
			why = "the cluster does not match the policy's labels"
		}
		d.warnNoEffect(d.settings[path+".clusters"].itemOrigin(named), path+".clusters", "%s has no effect: %s", Quote(c.Name), why)
	}
}

// describeUnmatchedLabel describes the first wanted label that no cluster has, as a clause to append to a message. It
// returns "" if every wanted label is present on some cluster.
func (d *document) describeUnmatchedLabel(wanted map[string]string) string {
	values := map[string][]string{}
	for _, c := range d.clusters {
		for name, value := range c.Labels {
			values[name] = append(values[name], value)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		switch existing, value := values[name], wanted[name]; {
		case len(existing) == 0:
			return fmt.Sprintf(", because none has the label %s%s", name, didYouMean(ClosestMatch(name, slices.Sorted(maps.Keys(values)))))
		case !slices.Contains(existing, value):
			return fmt.Sprintf(", because none has %s: %s%s", name, Quote(value), didYouMean(ClosestMatch(value, existing)))
		}
	}
	return ""
}

// warnUnreachableDailyLimit warns if the user has set max_per_day higher than the cooldown allows the policy to reach.
func (d *document) warnUnreachableDailyLimit(path string, r Remediation, p Policy) {
	reachable := int((day + r.Cooldown - 1) / r.Cooldown)
	if p.Acts() && p.MaxPerDay > reachable && d.customized(d.keysByPath["remediation.policies[].max_per_day"], path) {
		d.warnNoEffect(d.settings[path].origin, path, "has no effect: remediation.cooldown is %s, which limits remedies to %d per 24 hours",
			FormatDuration(r.Cooldown), reachable)
	}
}

// warnPolicyObstacles records one warning for each obstacle to a policy, naming the affected clusters. The path
// is "" for a bundled policy.
func (d *document) warnPolicyObstacles(path string, r Remediation, p Policy, clusters []Cluster) {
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
		case !d.isExplicit(key):
			key = path + ".name"
		}
		d.warnNoEffect(d.settings[key].origin, key, "%s %s %s on %s: %s", subject, Quote(p.Name), o.effect, formatClusterNames(names[o]), o.Why)
	}
}

// formatClusterNames formats cluster names for a message. It lists the first two and counts the rest.
func formatClusterNames(names []string) string {
	switch len(names) {
	case 1:
		return "the cluster " + Quote(names[0])
	case 2:
		return "the clusters " + Quote(names[0]) + " and " + Quote(names[1])
	}
	return fmt.Sprintf("the clusters %s, %s and %d more", Quote(names[0]), Quote(names[1]), len(names)-2)
}
