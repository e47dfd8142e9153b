package ctl

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/undelete"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// Limits on the number of deletions and keys in the text form of a plan. The JSON form lists them all.
const (
	maxShownDeletions = 10
	maxShownKeys      = 20
)

// printKeyPlan prints the deletions and the lists of keys in a plan.
func printKeyPlan(w *strings.Builder, p *ops.KeyPlan) {
	fmt.Fprintf(w, "Values from %s.\n", p.Source)
	if len(p.Groups) > 0 {
		w.WriteString("Deletions, latest first:\n")
		t := &strings.Builder{}
		_, _ = fmt.Fprintln(t, "  REVISION\tKEYS\tMISSING NOW\tCHOSEN\tFIRST KEY")
		for _, g := range p.Groups[:min(len(p.Groups), maxShownDeletions)] {
			chosen := "no"
			if g.Chosen {
				chosen = "yes"
			}
			revisions := undelete.Span{First: g.Revision, Last: max(g.Revision, g.UndatedUntil)}
			_, _ = fmt.Fprintf(t, "  %s\t%d\t%d\t%s\t%s\n", revisions, g.Keys, g.Missing, chosen, g.First)
		}
		fmt.Fprint(w, display.Aligned(t.String()))
		printOmittedCount(w, len(p.Groups)-maxShownDeletions)
	}

	for _, l := range p.Lists {
		printKeys(w, l.Title, l.Keys)
	}
	w.WriteString("What will be done:\n")
}

func printKeys(w io.Writer, title string, keys []string) {
	fmt.Fprintf(w, "%s (%d):\n", title, len(keys))
	for _, key := range keys[:min(len(keys), maxShownKeys)] {
		fmt.Fprintf(w, "  %s\n", key)
	}
	printOmittedCount(w, len(keys)-maxShownKeys)
}

func printChoices(w io.Writer, choices []ops.KeyChoice) {
	if len(choices) > 0 {
		fmt.Fprintln(w, "Choose one, or pass any other range from the table to --deletion:")
	}
	for _, c := range choices {
		fmt.Fprintf(w, "  %s:\n    %s\n", c.Text, c.Command)
	}
}

// printResumeCommand prints the command that runs or resumes this plan. It is printed before the plan is
// executed, because the process may be killed.
func printResumeCommand(w io.Writer, p *ops.KeyPlan) {
	if p.Command != "" {
		fmt.Fprintf(w, "To run or resume exactly this plan: %s\n", p.Command)
	}
}

// printKeyResult prints the keys that are still missing after the run, and advice on how to recover them.
func printKeyResult(w io.Writer, p *ops.KeyPlan, r *ops.KeyResult) {
	if len(r.Missing) > 0 {
		printKeys(w, "Still missing", r.Missing)
	}

	chosen := slices.ContainsFunc(p.Groups, func(g ops.KeyGroup) bool { return g.Chosen })
	switch {
	case r.Uncounted != "":
		fmt.Fprintf(w, "Not all keys could be counted, because %s.\n", r.Uncounted)
	case chosen && len(r.Missing) == 0:
		fmt.Fprintln(w, "Checked: the chosen keys exist, except any that were left out or whose lease has ended.")
	}

	for _, text := range r.Advice {
		fmt.Fprintln(w, text)
	}
}

func printOmittedCount(w io.Writer, more int) {
	if more > 0 {
		fmt.Fprintf(w, "  and %d more, which -w json lists\n", more)
	}
}

// describeKeyCounts summarises what happened to the keys of a step, as a suffix for the step's result line.
func describeKeyCounts(c *ops.KeyCounts) string {
	parts := []string{fmt.Sprintf("; %d of %s created, %d verified", c.Created, display.Count(c.Planned, "key"), c.Verified)}
	for _, other := range []struct {
		count int
		what  string
	}{
		{count: c.Existed, what: "already present and left unchanged"},
		{count: c.LeaseGone, what: "left out because the lease has since ended"},
		{count: c.TooLarge, what: "too large"},
	} {
		if other.count > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", other.count, other.what))
		}
	}
	return strings.Join(parts, ", ")
}

// progressPrinter returns a function that prints how many keys the running step has processed. It prints at
// most once a second on a terminal, and otherwise at most once every five seconds.
func progressPrinter(w io.Writer) func(ops.Result) {
	interval := 5 * time.Second
	if cli.IsTerminal(w) {
		interval = time.Second
	}

	var last time.Time
	return func(r ops.Result) {
		if len(r.Steps) == 0 {
			return
		}
		s := r.Steps[len(r.Steps)-1]
		if s.Keys == nil || s.State != ops.Running || s.Keys.Handled() == 0 || time.Since(last) < interval {
			return
		}
		last = time.Now()
		_, _ = fmt.Fprintf(w, "  %d. %d of %d keys (%d%%)\n", len(r.Steps), s.Keys.Handled(), s.Keys.Planned, 100*s.Keys.Handled()/s.Keys.Planned)
	}
}
