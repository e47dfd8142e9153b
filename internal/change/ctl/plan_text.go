package ctl

import (
	"fmt"
	"io"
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
		printPrefixes(&b, p.KeyGroups)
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

const maxShownPrefixes = 10

func printPrefixes(w io.Writer, list []ops.Prefix) {
	_, _ = fmt.Fprintln(w, "Keys by prefix, largest first (sizes are estimates from a sample; ctl census measures them):")
	t := &strings.Builder{}
	_, _ = fmt.Fprintln(t, "  PREFIX\tKEYS\tSIZE\tWRITES PER KEY")
	for _, p := range list[:min(len(list), maxShownPrefixes)] {
		note := ""
		if p.Mixed {
			note = "  (may hold several kinds of keys)"
		}
		_, _ = fmt.Fprintf(t, "  %s\t%d\t%s\t%.0f%s\n", cluster.SafeEndpoint(p.Prefix), p.Keys, display.Bytes(float64(p.Bytes)), p.Writes, note)
	}
	fmt.Fprint(w, display.Aligned(t.String()))
}
