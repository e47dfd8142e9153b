package ctl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/undelete"
)

// commandLine returns a shell-quoted undelete command line for the same cluster and key selection. from, revision
// and deletion are omitted if they have their zero values.
func (u *undeleteCommand) commandLine(from string, revision int64, deletion undelete.Span, flags ...string) string {
	words := []string{u.request.Ctl, "undelete"}
	for _, f := range []struct {
		text   string
		needed bool
	}{
		{text: "--from=" + display.ShellQuote(from), needed: from != ""},
		{text: fmt.Sprintf("--rev=%d", revision), needed: revision != 0},
		{text: "--deletion=" + deletion.String(), needed: !deletion.IsZero()},
		{text: "--without-lease", needed: u.request.WithoutLease},
		{text: "--force", needed: u.request.Force},
		{text: "--work-dir=" + display.ShellQuote(u.workDir), needed: u.workDir != ""},
		{text: fmt.Sprintf("--min-free=%d", max(u.minFree, 0)), needed: u.minFree != 0},
	} {
		if f.needed {
			words = append(words, f.text)
		}
	}
	return strings.Join(slices.Concat(words, flags, []string{u.chooser.Arguments()}), " ")
}

// commandForDeletion returns the current command line, restricted to the given deletions. It includes --yes only if
// the current command has --yes and is not a dry run.
func (u *undeleteCommand) commandForDeletion(deletion undelete.Span) string {
	if u.change.yes && !u.change.dryRun {
		return u.commandLine(u.from, u.request.Revision, deletion, "--yes")
	}
	return u.commandLine(u.from, u.request.Revision, deletion)
}

// addCommands adds to p the command line that runs the plan, and one command line for each alternative. If
// several deletions could be meant, it refuses the plan when --yes was given or there is nothing to restore,
// and otherwise mentions the ambiguity in the plan's advice.
func (u *undeleteCommand) addCommands(p *undelete.Prepared) {
	for _, o := range p.Options {
		p.Keys.Choices = append(p.Keys.Choices, ops.KeyChoice{Text: o.Text, Command: u.commandForDeletion(o.Span)})
	}

	switch {
	case p.Doubt == "":
	case u.change.yes || p.Count() == 0:
		p.Refusals = append(p.Refusals, "it is not clear which deletion is meant: "+p.Doubt)
	default:
		p.Advice = append(p.Advice, "It is not clear which deletion is meant, so --yes would be refused: "+p.Doubt+".")
	}

	if p.Count() > 0 && len(p.Refusals) == 0 {
		p.Keys.Command = u.commandForDeletion(p.Span)
	}
}
