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

// summary describes which policies a replay tested and which it could not test.
func (r *replayFlags) summary(replay *remedy.Replay) string {
	var b strings.Builder
	name := replay.Now.Verdict.Cluster
	fmt.Fprintf(&b, "%s: %s history from %s to %s\n", name, summaryHeadline(replay), r.from.UTC().Format(time.DateTime), r.to.UTC().Format(time.DateTime))
	if replay.Points == 0 {
		return b.String()
	}

	requested := r.to.Sub(r.from).Round(time.Minute)
	switch {
	case replay.Gaps > 0:
		fmt.Fprintf(&b, "  The history has %s and covers %s of the requested %s.\n", display.Count(replay.Gaps, "gap"), formatMinutes(replay.Length), formatMinutes(requested))
	case requested-replay.Length > 2*replay.Interval:
		fmt.Fprintf(&b, "  The history covers only %s of the requested %s.\n", formatMinutes(replay.Length), formatMinutes(requested))
	}
	if len(replay.Now.Verdict.Members) == 0 {
		b.WriteString("  The cluster is not responding, so its versions are unknown. Its quotas are also unknown unless db_quota_bytes is set.\n")
	}

	for _, c := range replay.Coverage() {
		b.WriteString(coverageText(&c))
	}
	for i, p := range replay.UserPolicies() {
		if reason := replay.SkipReason(i, name, replay.Now.Labels); reason != "" {
			fmt.Fprintf(&b, "  %s: not tested, because %s\n", p.Name, reason)
		}
	}
	return b.String()
}

// summaryHeadline returns the start of a phrase such as "2 proposals in 60 points of history". The caller adds
// the word "history". The phrase reports zero proposals only if every policy was tested.
func summaryHeadline(replay *remedy.Replay) string {
	proposals, tested, policies := 0, 0, replay.Coverage()
	for _, c := range policies {
		proposals += c.Proposals
		if c.Tested > 0 {
			tested++
		}
	}

	points := display.Count(replay.Points, "point") + " of"
	switch {
	case replay.Points == 0:
		return "no policy was tested, because there is no"
	case proposals > 0, tested > 0 && tested == len(policies):
		return display.Count(proposals, "proposal") + " in " + points
	case tested == 0:
		return "no policy could be tested on " + points
	}
	return fmt.Sprintf("only %d of %d policies could be tested on %s", tested, len(policies), points)
}

// coverageText formats the replay results for one policy.
func coverageText(c *remedy.Coverage) string {
	var result string
	switch {
	case c.Tested > 0 && c.Proposals > 0:
		result = display.Count(c.Proposals, "proposal") + " in " + formatMinutes(c.Tested)
	case c.Tested > 0:
		result = "nothing proposed in " + formatMinutes(c.Tested)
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
		lines = append(lines, prefix+formatMinutes(u.Length)+": "+u.Why)
	}

	if c.Idle > 0 {
		idle := "for " + formatMinutes(c.Idle) + ", its conditions were met, but " + c.Policy.Action + " had nothing to do"
		if c.Policy.Action == "defragment" {
			idle += ": see min_gain and min_quota_share in maintenance.defragment"
		}
		lines = append(lines, idle)
	}
	return strings.Join(lines, "\n    ") + "\n"
}

func formatMinutes(d time.Duration) string { return config.FormatDuration(d.Round(time.Minute)) }

// untestedPolicyErrors returns an error message if any of the cluster's policies could not be tested, or if
// all are disabled.
func untestedPolicyErrors(replay *remedy.Replay) []string {
	name, policies := replay.Now.Verdict.Cluster, replay.Coverage()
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

// unusedPolicyErrors returns an error message for each enabled user-defined policy that does not apply to any
// cluster.
func unusedPolicyErrors(r config.Remediation, clusters []config.Cluster) []string {
	var lines []string
	for i, p := range r.UserPolicies() {
		applies := func(c config.Cluster) bool { return r.SkipReason(i, c.Name, c.Labels) == "" }
		if p.Mode != config.Off && !slices.ContainsFunc(clusters, applies) {
			lines = append(lines, "the policy "+p.Name+" does not apply to any cluster, so it was not tested")
		}
	}
	return lines
}
