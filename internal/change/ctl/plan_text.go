package ctl

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// printPlan prints a plan that was not refused.
func printPlan(w io.Writer, p *ops.Plan) error {
	_, err := io.WriteString(w, formatPlan(p)+formatAdvice(p))
	return err
}

// formatPlan returns the heading of a plan, its keys, its steps and the members that it skips.
func formatPlan(p *ops.Plan) string {
	var b strings.Builder
	fmt.Fprintf(&b, "Plan for cluster %s: %s\n", p.Cluster, p.Operation)
	if len(p.KeyGroups) > 0 {
		printKeyGroups(&b, p.KeyGroups)
	}
	if p.Keys != nil {
		printKeyPlan(&b, p.Keys)
	}

	for i, s := range p.Steps {
		fmt.Fprintf(&b, "  %d. %s\n", i+1, s.Text)
	}
	if len(p.Steps) == 0 && len(p.Refusals) == 0 {
		b.WriteString("  There is nothing to do.\n")
	}

	for _, l := range p.LeftOut {
		fmt.Fprintf(&b, "  Skipped: %s, because %s.\n", l.Member, l.Why)
	}
	return b.String()
}

// formatAdvice returns the settings, advice and commands that follow the steps of a plan.
func formatAdvice(p *ops.Plan) string {
	var b strings.Builder
	if len(p.Settings) > 0 {
		// The lines are not indented, so that they can be copied into a file or picked out with grep.
		fmt.Fprintf(&b, "  Settings for the new member, which replace any of the same name:\n%s\n", strings.Join(p.Settings, "\n"))
	}
	for _, what := range p.Advice {
		fmt.Fprintf(&b, "  %s\n", what)
	}
	if p.Keys != nil {
		printChoices(&b, p.Keys.Choices)
		printResumeCommand(&b, p.Keys)
	}
	return b.String()
}

const maxShownGroups = 10

// printKeyGroups prints the largest groups in their given order, and the sum of the others.
func printKeyGroups(w io.Writer, groups []ops.UsageGroup) {
	// The small parts of the first prefix must not displace a large group that follows them.
	bySize := slices.Clone(groups[1:])
	slices.SortStableFunc(bySize, func(a, b ops.UsageGroup) int { return cmp.Compare(b.Bytes, a.Bytes) })
	omitted := bySize[min(len(bySize), maxShownGroups-1):]

	t := &strings.Builder{}
	fmt.Fprintln(t, "  PREFIX\tKEYS\tSIZE\tWRITES PER KEY")
	for _, g := range groups {
		if !slices.Contains(omitted, g) {
			fmt.Fprintf(t, "  %s\t%d\t%s\t%.0f%s\n", cluster.SafeEndpoint(g.Name), g.Keys, display.Bytes(float64(g.Bytes)), g.Writes, groupNote(g))
		}
	}

	fmt.Fprintln(w, "Keys by prefix, largest first (sizes are estimates from a sample; ctl census measures them):")
	fmt.Fprint(w, display.Aligned(t.String()))
	if rest := ops.AmountOf(omitted); len(omitted) > 0 {
		fmt.Fprintf(w, "  and %d more with %s and %s, which -w json lists\n",
			len(omitted), display.Count(int(rest.Keys), "key"), display.Bytes(float64(rest.Bytes)))
	}
}

func groupNote(g ops.UsageGroup) string {
	switch {
	case g.Rest:
		return "  (the other keys there)"
	case g.Largest != nil:
		return fmt.Sprintf("  (may hold several kinds of keys; its largest directory is %s with %s)",
			cluster.SafeEndpoint(g.Largest.Name), display.Bytes(float64(g.Largest.Bytes)))
	case g.Mixed:
		return "  (may hold several kinds of keys)"
	}
	return ""
}
