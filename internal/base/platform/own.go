package platform

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// NativeRestore is like [Site.Restore], but also checks the backup's size and hash. Each script block runs the
// guard lines first.
func NativeRestore(s Site, backup Backup, guard []string) (_ display.Step, ok bool) {
	return s.expandProcedure(s.Name.platform().Restore, procedureInput{Backup: backup, guard: guard})
}

// NativeRecovery is like [Site.Recover], but also takes the database size in bytes. Each script block runs the
// guard lines first.
func NativeRecovery(s Site, size int64, guard []string) (_ display.Step, ok bool) {
	return s.expandProcedure(s.Name.platform().Recover, procedureInput{Backup: Backup{Size: size}, guard: guard})
}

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

// procedureInput holds the plan-specific values for a platform's own procedure.
type procedureInput struct {
	Backup // For a quorum recovery, only Size is set: the minimum database size.

	guard []string
}

// expandProcedure returns a platform's own procedure as a step with parts. It returns false if the platform has no
// such procedure.
func (s Site) expandProcedure(p procedure, in procedureInput) (display.Step, bool) {
	step := display.Step{Outline: p.outline}
	var sentences, combined []string
	for _, part := range p.parts {
		expanded := s.expandPart(part, in)
		step.Parts = append(step.Parts, expanded)

		if part.separate {
			last := s.expandCommand(part.commands[len(part.commands)-1], in)
			sentences = append(sentences, expanded.Text+" Run this separately: `"+strings.Join(last, "; ")+"`.")
			continue
		}

		sentences = append(sentences, expanded.Text)
		if part.heading != "" {
			combined = append(combined, part.heading)
		}
		combined = append(combined, part.commands...)
	}

	step.Text = display.Enumerate(p.text, sentences)
	step.Commands = s.expandCommands(combined, in)

	// Commands that must not follow a failure within one block must not do so as parts either.
	if slices.ContainsFunc(step.Commands, display.IsBlock) {
		for i, part := range step.Parts {
			step.Parts[i].Commands = Blocks(part.Commands)
		}
	}
	return step, p.text != ""
}

func (s Site) expandPart(p part, in procedureInput) display.Step {
	if p.unguarded {
		in.guard = nil
	}
	return display.Step{Outline: p.on + ": " + p.does, Text: "On " + p.on + ": " + p.text, Commands: s.expandCommands(p.commands, in)}
}

// expandCommands expands a procedure's commands into script blocks, starting a new block after each written
// instruction such as "On the others:".
func (s Site) expandCommands(listed []string, in procedureInput) []string {
	if len(listed) == 1 && len(in.guard) == 0 {
		return s.expandCommand(listed[0], in)
	}

	var commands, lines []string
	endBlock := func() {
		if len(lines) == 0 {
			return
		}
		block := Script(slices.Concat(in.guard, lines)...)[0]
		if slices.ContainsFunc(commands, display.IsBlock) {
			block = display.SkipIfLastFailed(block)
		}
		commands = append(commands, block)
		lines = nil
	}

	for _, command := range listed {
		if display.IsInstruction(command) {
			endBlock()
			commands = append(commands, command)
		} else {
			lines = append(lines, s.expandCommand(command, in)...)
		}
	}
	endBlock()
	return commands
}

// expandCommand expands one command or placeholder from the platform table into script lines.
func (s Site) expandCommand(command string, in procedureInput) []string {
	if s.PlanID == "" && (command == requireNoMark || command == setMark) {
		return nil
	}

	db := s.rancherRoot() + "/server/db"
	data := `"$(` + Call("existing_path", s.Data()) + `)"`
	needed := in.Size + RestoreOverhead

	switch command {
	case requireNoMark:
		return []string{MarkOf(db, s.PlanID).Absent()}
	case setMark:
		return []string{MarkOf(db, s.PlanID).Set()}
	case moveDBAside:
		return append([]string{Call("require_unused", db+"/etcd")}, MoveToNewDirectory(db, db+".old")...)
	case requireBackup:
		return in.Require(s)
	case verifyBackupIfPresent:
		if in.SHA256 == "" || in.Live { // A live database has a different hash on every server.
			return nil
		}

		const next = "Then repeat the step. Only the server that resets the cluster needs the backup."
		return display.If("[ -e "+quoted(in.File)+" ]", in.require(s, next)...)
	case requireCopy:
		return []string{display.Require(talosCheckCopy+" >/dev/null", "This directory has no intact copy of the database. Copy it first.")}
	case keepEarlierCopy:
		return MoveToNewDirectory("db", "db.old")
	case requireRestoreSpace:
		return []string{fmt.Sprintf("require_room %s $((%d - $(%s)))", data, needed, Call("spare_bytes", s.Data()))}
	case requireReplaceSpace:
		return []string{fmt.Sprintf("require_room_to_replace %s %d", data, needed)}
	case requireSpaceInCwd:
		return []string{fmt.Sprintf("require_room . %d", in.Size)}
	}

	skipHash := ""
	if in.Copied {
		skipHash = " --recover-skip-hash-check"
	}
	return s.replacePlaceholders([]string{command}, "{file}", quoted(in.File), "{skip hash}", skipHash)
}
