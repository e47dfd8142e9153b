package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// printRemedies prints the remediation policies that are allowed to modify each cluster.
func printRemedies(w io.Writer, f *config.File) {
	r := f.Remediation()
	if reason := inactiveReason(r); reason != "" {
		fmt.Fprintf(w, "Remedies will not change any cluster: %s.\n", reason)
		return
	}

	fmt.Fprintf(w, "\nRemedies, at least %s apart on each cluster:\n", config.FormatDuration(r.Cooldown))
	table := &strings.Builder{}
	fmt.Fprintln(table, "CLUSTER\tPOLICY\tACTS\tACTION\tWHEN\tLIMITS")
	for _, c := range f.Clusters() {
		activePolicies := slices.DeleteFunc(r.For(c.Name, c.Labels), func(p config.Policy) bool { return !p.Acts() })
		if len(activePolicies) == 0 {
			fmt.Fprintf(table, "%s\t-\tnever\t-\t-\tnothing is changed\n", c.Name)
		}
		for _, p := range activePolicies {
			fmt.Fprintf(table, "%s\t%s\t%s\t%s\t%s\t%s\n", c.Name, p.Name, describeMode(p, f.Obstacles(p, c)), p.Action, describeCondition(p), describeLimits(p, f.Defragment()))
		}
	}
	fmt.Fprint(w, display.Aligned(table.String()))
}

// inactiveReason explains why remediation cannot modify any cluster. It returns "" if it can.
func inactiveReason(r config.Remediation) string {
	switch {
	case !r.Enabled:
		return "remediation.enabled is false"
	case r.DryRun:
		return "remediation.dry_run is true, so policies only make proposals"
	case !slices.ContainsFunc(r.Policies, func(p config.Policy) bool { return p.Acts() }):
		return "no policy has its mode set to act or approve"
	}
	return ""
}

func describeMode(p config.Policy, obstacles []config.Obstacle) string {
	mode := "automatically"
	if p.Mode == config.Approve {
		mode = "on approval"
	}

	switch {
	case slices.ContainsFunc(obstacles, config.Obstacle.AlwaysBlocks):
		return "never (see warning)"
	case len(obstacles) > 0:
		return mode + " (see warning)"
	}
	return mode
}

func describeCondition(p config.Policy) string {
	var parts []string
	if len(p.When.All) == 0 || p.Trigger == "nospace" {
		parts = append(parts, p.Trigger)
	}
	for _, c := range p.When.All {
		parts = append(parts, c.String())
	}
	return strings.Join(parts, " and ") + " for " + config.FormatDuration(p.When.For)
}

func describeLimits(p config.Policy, d config.Defragment) string {
	text := fmt.Sprintf("at most %d in 24h", p.MaxPerDay)
	if hours := p.Hours.String(); hours != "" {
		text += ", within " + hours
	}
	if hours := d.Hours.String(); hours != "" && p.Action == "defragment" {
		text += ", within " + hours + " (maintenance)"
	}
	return text
}
