package ctl

import (
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/undelete"
)

// command returns a command line for the same cluster and the same keys, quoted for a shell. The backup, the
// revision and the deletion may be zero.
func (u *undeleteCommand) command(from string, revision int64, deletion undelete.Span, flags ...string) string {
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
		{text: "--work-dir=" + display.ShellQuote(u.work), needed: u.work != ""},
		{text: fmt.Sprintf("--min-free=%d", max(u.minFree, 0)), needed: u.minFree != 0},
	} {
		if f.needed {
			words = append(words, f.text)
		}
	}
	return strings.Join(slices.Concat(words, flags, []string{u.chooser.Arguments()}), " ")
}

// sameSource returns this command for exactly these deletions. It asks for confirmation unless this one
// would have changed the cluster without.
func (u *undeleteCommand) sameSource(deletion undelete.Span) string {
	if u.change.yes && !u.change.dryRun {
		return u.command(u.from, u.request.Revision, deletion, "--yes")
	}
	return u.command(u.from, u.request.Revision, deletion)
}

// repeatableSwitch lets a script add --yes to a printed command, whether that has it or not.
type repeatableSwitch struct{ kingpin.Value }

// IsBoolFlag tells kingpin that the flag needs no value.
func (repeatableSwitch) IsBoolFlag() bool { return true }

// IsCumulative tells kingpin that the flag can be repeated.
func (repeatableSwitch) IsCumulative() bool { return true }

// addCommands adds the command of the plan, and those of the other choices. A doubt becomes a refusal unless the
// operator is asked about the plan.
func (u *undeleteCommand) addCommands(p *undelete.Prepared) {
	for _, o := range p.Options {
		p.Keys.Choices = append(p.Keys.Choices, ops.KeyChoice{Text: o.Text, Command: u.sameSource(o.Span)})
	}

	switch {
	case p.Doubt == "":
	case u.change.yes || p.Count() == 0:
		p.Refusals = append(p.Refusals, "it is not clear which deletion is meant: "+p.Doubt)
	default:
		p.Advice = append(p.Advice, "It is not clear which deletion is meant, so --yes would be refused: "+p.Doubt+".")
	}

	if p.Count() > 0 && len(p.Refusals) == 0 {
		p.Keys.Command = u.sameSource(p.Span)
	}
}
