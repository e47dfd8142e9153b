package platform

import (
	"fmt"
	"slices"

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
	return p.Recover.Text != "" && p.Unit == "" && p.Manifest == ""
}

// procedureInput holds the plan-specific values for a platform's own procedure.
type procedureInput struct {
	Backup // For a quorum recovery, only Size is set: the minimum database size.

	guard []string
}

// expandProcedure expands a platform's own procedure into script blocks, starting a new block after each written
// instruction such as "On the others:". It returns false if the platform has no such procedure.
func (s Site) expandProcedure(step display.Step, in procedureInput) (display.Step, bool) {
	if len(step.Commands) == 1 && len(in.guard) == 0 {
		step.Commands = s.expandCommand(step.Commands[0], in)
		return step, true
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

	for _, command := range step.Commands {
		if display.IsInstruction(command) {
			endBlock()
			commands = append(commands, command)
		} else {
			lines = append(lines, s.expandCommand(command, in)...)
		}
	}
	endBlock()

	step.Commands = commands
	return step, step.Text != ""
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
	case keepEarlierCopy:
		return MoveToNewDirectory("db", "db.old")
	case requireRestoreSpace:
		return []string{fmt.Sprintf("require_room %s $((%d - $(%s)))", data, needed, Call("spare_bytes", s.Data()))}
	case requireReplaceSpace:
		return []string{fmt.Sprintf("require_room_to_replace %s %d", data, needed)}
	case requireSpaceInCwd:
		return []string{fmt.Sprintf("require_room . %d", in.Size)}
	}
	return s.replacePlaceholders([]string{command}, "{file}", quoted(in.File))
}
