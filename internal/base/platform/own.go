package platform

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
)

// Guards holds what a plan knows that can guard a platform's own procedure.
type Guards struct {
	Backup step.Backup // for a restore
	Size   int64       // for a recovery, the least size of the database in bytes
	Roles  step.Roles  // for a recovery
	OldIDs []step.ID   // of the old cluster's members, as far as they are known
	Quorum *step.Quorum
}

// HasOwnProcedures reports whether the platform restores and recovers etcd in its own way.
func HasOwnProcedures(s Site) bool { return s.Name.platform().Restore.text != "" }

// OwnRestore returns the platform's procedure for restoring a backup. The platform must have one.
func OwnRestore(s Site, g Guards) step.Entry { return s.entryOf(s.Name.platform().Restore, g) }

// OwnRecovery returns the platform's procedure for rebuilding the cluster from one member's data. It must have one.
func OwnRecovery(s Site, g Guards) step.Entry { return s.entryOf(s.Name.platform().Recover, g) }

// RecoversRemotely reports whether the platform's own recovery changes all members from one machine.
func RecoversRemotely(s Site) bool {
	p := s.Name.platform()
	return p.Recover.text != "" && p.Unit == "" && p.Manifest == ""
}

// MovedDirectory returns the directory that a restore or a recovery moves aside.
func MovedDirectory(s Site) string {
	switch s.Name {
	case K3s, RKE2:
		return s.rancherRoot() + "/server/db"
	case K0s:
		return strings.TrimSuffix(s.Data(), "/etcd")
	default:
		return s.Data() + "/member"
	}
}

// entryOf returns a procedure as one step of a plan, with numbered parts.
func (s Site) entryOf(p procedure, g Guards) step.Entry {
	entry := step.Entry{Outline: p.outline, Text: p.text, Listed: &display.Step{Text: p.text}}

	machine := "" // where the last of the listed commands runs
	for i, part := range p.parts {
		own := step.Entry{
			Outline: part.on + ": " + part.does, Text: "On " + part.on + ": " + part.text,
			Step: new(s.stepOf(part, g)), Shown: s.shownCommands(part, g.Backup),
		}
		entry.Parts = append(entry.Parts, own)

		listed := entry.Listed
		listed.Text += fmt.Sprintf(" (%d) %s", i+1, own.Text)
		switch {
		case part.separate:
			listed.Text += " Run this separately: `" + own.Shown[len(own.Shown)-1] + "`."
			continue
		case part.on == machine:
			listed.Commands[len(listed.Commands)-1] += " && " + own.Step.Call()
		case machine != "" || part.heading != "":
			listed.Commands = append(listed.Commands, cmp.Or(part.heading, "# On "+part.on+":"), own.Step.Call())
		default:
			listed.Commands = append(listed.Commands, own.Step.Call())
		}
		machine = part.on
	}
	return entry
}

func (s Site) stepOf(p part, g Guards) step.Step {
	run := s.Step(cmp.Or(p.do, step.Run))
	run.Commands, run.Attempts = s.fillProcedure(p.commands, g.Backup), s.fillProcedure(p.attempts, g.Backup)
	run.Needs, run.File = p.needs, p.onlyWith

	if len(p.needs) > 0 {
		run.Backup, run.Bytes = g.Backup, g.Backup.Size+g.Size
	}
	if !p.unguarded {
		run.Quorum = g.Quorum
	}

	switch {
	case p.do == step.Reset:
		run.Machines = g.Roles.Survivor(rejoiningServers)
	case p.do == step.Rejoin:
		run.Machines, run.Member.IDs = g.Roles.Rest(resettingServer), g.OldIDs
	case p.do == step.StopServer:
		run.Member.IDs = g.OldIDs
	case p.onSurvivor:
		run.Machines = g.Roles.Survivor("")
	}
	return run
}

// shownCommands returns what a part runs, as the platform's manual would have it.
func (s Site) shownCommands(p part, backup step.Backup) []string {
	own := s.fillProcedure(slices.Concat(p.commands, p.attempts), backup)
	move := []string{"mv " + quoted(MovedDirectory(s)) + " " + quoted(MovedDirectory(s)+".old.XXXX")}
	start := slices.Concat(s.Reload(), s.StartAndWait())

	switch p.do {
	case step.StopServer:
		return s.Stop()
	case step.Reset:
		return append(own, start...)
	case step.Rejoin:
		return append(move, start...)
	case step.ReplaceServer:
		return slices.Concat(s.Stop(), move, start)
	}
	return own
}

func (s Site) fillProcedure(commands []string, backup step.Backup) []string {
	skipHash := ""
	if backup.Copied {
		skipHash = " --recover-skip-hash-check"
	}
	return s.fillPlaceholders(commands, "{file}", quoted(backup.File), "{skip hash}", skipHash)
}

// Replace returns the platform's own steps for replacing a member while the others have a quorum, or nil if the generic
// etcd commands apply. They are meant for a report, and have one step for each part.
func (s Site) Replace() (steps []display.Step) {
	p := s.Name.platform().Replace
	if p.text != "" && len(p.parts) == 0 {
		return []display.Step{display.Do(p.text)}
	}

	opening := p.text + " On "
	for i, part := range p.parts {
		commands := s.fillPlaceholders(part.commands)
		switch call := WithAssumedDataDir(s).stepOf(part, Guards{}).Call(); {
		case i > 0 && p.parts[i-1].on == part.on: // The same shell knows whether the part before has failed.
			commands = []string{step.AfterSuccess(call)}
		case part.do != "":
			commands = []string{call}
		}

		steps = append(steps, display.Do(opening+part.on+", "+strings.TrimSuffix(part.text, ".")+":", commands...))
		opening = "Then, on "
	}
	return steps
}
