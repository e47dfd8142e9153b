package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/remedy"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// summary says what a replay has tested, and what it could not.
func (r *testRemedies) summary(past *remedy.Replay) string {
	var b strings.Builder
	name := past.Now.Verdict.Cluster
	fmt.Fprintf(&b, "%s: %s history from %s to %s\n", name, foundIn(past), r.from.UTC().Format(time.DateTime), r.to.UTC().Format(time.DateTime))
	if past.Points == 0 {
		return b.String()
	}

	asked := r.to.Sub(r.from).Round(time.Minute)
	switch {
	case past.Gaps > 0:
		fmt.Fprintf(&b, "  The history has %s and covers %s of the requested %s.\n", display.Count(past.Gaps, "gap"), inMinutes(past.Length), inMinutes(asked))
	case asked-past.Length > 2*past.Interval:
		fmt.Fprintf(&b, "  The history covers only %s of the requested %s.\n", inMinutes(past.Length), inMinutes(asked))
	}
	if len(past.Now.Verdict.Members) == 0 {
		b.WriteString("  The cluster is not responding, so its versions are unknown. Its quotas are also unknown unless db_quota_bytes is set.\n")
	}

	for _, c := range past.Coverage() {
		b.WriteString(coverageText(&c))
	}
	for i, p := range past.Own() {
		if why := past.Skips(i, name, past.Now.Labels); why != "" {
			fmt.Fprintf(&b, "  %s: not tested, because %s\n", p.Name, why)
		}
	}
	return b.String()
}

// foundIn returns the words before "history" in the first line of a summary. They have "0 proposals"
// only if every policy was tested.
func foundIn(past *remedy.Replay) string {
	proposals, tested, policies := 0, 0, past.Coverage()
	for _, c := range policies {
		proposals += c.Proposals
		if c.Tested > 0 {
			tested++
		}
	}

	points := display.Count(past.Points, "point") + " of"
	switch {
	case past.Points == 0:
		return "no policy was tested, because there is no"
	case proposals > 0, tested > 0 && tested == len(policies):
		return display.Count(proposals, "proposal") + " in " + points
	case tested == 0:
		return "no policy could be tested on " + points
	}
	return fmt.Sprintf("only %d of %d policies could be tested on %s", tested, len(policies), points)
}

// coverageText returns the lines about one policy.
func coverageText(c *remedy.Coverage) string {
	var result string
	switch {
	case c.Tested > 0 && c.Proposals > 0:
		result = display.Count(c.Proposals, "proposal") + " in " + inMinutes(c.Tested)
	case c.Tested > 0:
		result = "nothing proposed in " + inMinutes(c.Tested)
	case c.Proposals > 0:
		result = "not tested, so " + display.Count(c.Proposals, "proposal") + " above may be wrong"
	default:
		result = "not tested"
	}
	lines := []string{"  " + c.Policy.Name + ": " + result}

	prefix := "for "
	if c.Tested > 0 {
		prefix = "not tested for another "
	}
	for _, u := range c.Untested {
		lines = append(lines, prefix+inMinutes(u.Length)+": "+u.Why)
	}

	if c.Idle > 0 {
		idle := "for " + inMinutes(c.Idle) + ", its conditions were met, but " + c.Policy.Action + " had nothing to do"
		if c.Policy.Action == "defragment" {
			idle += ": see min_gain and min_quota_share in maintenance.defragment"
		}
		lines = append(lines, idle)
	}
	return strings.Join(lines, "\n    ") + "\n"
}

func inMinutes(d time.Duration) string { return config.FormatDuration(d.Round(time.Minute)) }

// untestedOn returns a line of the final error if a replay could not test a policy at all.
func untestedOn(past *remedy.Replay) []string {
	name, policies := past.Now.Verdict.Cluster, past.Coverage()
	var names []string
	for _, c := range policies {
		if c.Tested == 0 {
			names = append(names, c.Policy.Name)
		}
	}

	switch {
	case len(policies) == 0:
		return []string{"cluster " + name + ": nothing was tested, because all its policies are off"}
	case len(names) > 0:
		return []string{"cluster " + name + ": could not test " + strings.Join(names, ", ")}
	}
	return nil
}

// appliedNowhere returns a line of the final error for each policy of the configuration that is not
// off, and yet applies to no cluster.
func appliedNowhere(r config.Remediation, clusters []config.Cluster) []string {
	var lines []string
	for i, p := range r.Own() {
		applies := func(c config.Cluster) bool { return r.Skips(i, c.Name, c.Labels) == "" }
		if p.Mode != config.Off && !slices.ContainsFunc(clusters, applies) {
			lines = append(lines, "the policy "+p.Name+" does not apply to any cluster, so it was not tested")
		}
	}
	return lines
}
