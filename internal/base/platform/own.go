package platform

import (
	"cmp"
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

// NativeRecovery is like [Site.Recover], but also takes the database size in bytes, and whose machines are whose.
// Each script block runs the guard lines before it changes anything.
func NativeRecovery(s Site, size int64, roles Roles, guard []string) (_ display.Step, ok bool) {
	return s.expandProcedure(s.Name.platform().Recover, procedureInput{Size: size, MemberIDs: roles.IDs(), roles: roles, guard: guard})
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
	Backup // For a quorum recovery, it has no file, and Size is the minimum database size.

	roles Roles // of a quorum recovery
	guard []string
}

// expandProcedure returns a platform's own procedure as a step with parts. It returns false if the platform has no
// such procedure.
func (s Site) expandProcedure(p procedure, in procedureInput) (display.Step, bool) {
	step := display.Step{Outline: p.outline}
	var sentences, combined []string
	var machine string // where the last of the combined commands runs
	for _, part := range p.parts {
		expanded := s.expandPart(part, in)
		step.Parts = append(step.Parts, expanded)

		if part.separate {
			last := s.expandCommand(part.commands[len(part.commands)-1], in)
			sentences = append(sentences, expanded.Text+" Run this separately: `"+strings.Join(last, "; ")+"`.")
			continue
		}

		sentences = append(sentences, expanded.Text)
		changesMachine := machine != "" && machine != part.on
		if changesMachine || part.heading != "" {
			combined = append(combined, cmp.Or(part.heading, "# On "+part.on+":"))
		}
		combined, machine = append(combined, part.commands...), part.on
	}

	step.Text = display.Enumerate(p.text, sentences)
	step.Commands = s.expandCommands(combined, in)
	return step, p.text != ""
}

// expandPart returns a part as a block of its own, which no output merges with that of another machine.
func (s Site) expandPart(p part, in procedureInput) display.Step {
	if p.unguarded {
		in.guard = nil
	}
	return display.Step{Outline: p.on + ": " + p.does, Text: "On " + p.on + ": " + p.text, Commands: Blocks(s.expandCommands(p.commands, in))}
}

// expandToSteps returns a procedure with one step for each part, for reports, which print a step's commands together.
func (s Site) expandToSteps(p procedure) (steps []display.Step) {
	if p.text != "" && len(p.parts) == 0 {
		return []display.Step{display.Do(p.text)}
	}

	opening := p.text + " On "
	for i, part := range p.parts {
		commands := s.expandCommands(part.commands, procedureInput{})
		if i > 0 && p.parts[i-1].on == part.on { // The same shell knows whether the part before has failed.
			commands = []string{display.SkipIfLastFailed(Blocks(commands)[0])}
		}

		steps = append(steps, display.Do(opening+part.on+", "+strings.TrimSuffix(part.text, ".")+":", commands...))
		opening = "Then, on "
	}
	return steps
}

// expandCommands expands a procedure's commands into script blocks, starting a new block after each written
// instruction such as "On the others:".
func (s Site) expandCommands(listed []string, in procedureInput) []string {
	listed = slices.DeleteFunc(slices.Clone(listed), func(command string) bool {
		checks, isOpening := s.expandOpening(command, in)
		return isOpening && len(checks) == 0
	})
	if len(listed) == 1 && len(in.guard) == 0 {
		return s.expandCommand(listed[0], in)
	}

	var commands, opening, lines []string
	endBlock := func() {
		if len(lines) == 0 {
			return
		}
		block := Script(slices.Concat(opening, in.guard, lines)...)[0]
		if slices.ContainsFunc(commands, display.IsBlock) {
			block = display.SkipIfLastFailed(block)
		}
		commands = append(commands, block)
		opening, lines = nil, nil
	}

	for _, command := range listed {
		switch checks, isOpening := s.expandOpening(command, in); {
		case isOpening:
			opening = checks
		case display.IsInstruction(command):
			endBlock()
			commands = append(commands, command)
		default:
			lines = append(lines, s.expandCommand(command, in)...)
		}
	}
	endBlock()
	return commands
}

// expandOpening expands a placeholder that decides whether a part is to run here at all. Its lines precede the guard,
// which would take the cluster that the plan has created for a reason to refuse.
func (s Site) expandOpening(command string, in procedureInput) (lines []string, ok bool) {
	reset, rejoin := s.rancherChanges(in)
	once := func(skip []string, machines Machines) []string {
		if s.PlanID == "" {
			return machines.Require()
		}
		return slices.Concat(skip, machines.Require(), []string{reset.Mark.Absent()})
	}

	switch command {
	case onSurvivor:
		return in.roles.Survivor("").Require(), true
	case beforeAnyChange:
		const result = "the plan has gone further on this machine."
		return once(slices.Concat(SkipIf(reset.Holds(), result), SkipIf(rejoin.Holds(), result)), Machines{}), true
	case beginReset:
		return once(reset.SkipIfDone(s.Reload(), s.StartAndWait()), in.roles.Survivor(rejoiningServers)), true
	case beginRejoin:
		return once(rejoin.SkipIfDone(s.Reload(), s.StartAndWait()), in.roles.Rest(resettingServer, s.PlanID)), true
	}
	return nil, false
}

// rancherChanges returns the two ways in which a reset of k3s or RKE2 changes a server.
func (s Site) rancherChanges(in procedureInput) (reset, rejoin Change) {
	db := s.rancherRoot() + "/server/db"
	reset = Change{Mark: MarkOf(db, s.PlanID), DataDir: db + "/etcd", Name: "reset", Result: "the cluster was reset on this server."}
	rejoin = Change{
		Mark: reset.Mark, DataDir: reset.DataDir, Name: "emptied", Result: "the old data has been moved aside.",
		Empties: true, OldIDs: in.MemberIDs,
	}

	runs := InUseCondition(reset.DataDir)
	return reset.ThenStarts(s.Start(), runs), rejoin.ThenStarts(s.Start(), runs)
}

// expandCommand expands one command or placeholder from the platform table into script lines.
func (s Site) expandCommand(command string, in procedureInput) []string {
	isRecord := slices.Contains([]string{recordReset, recordRejoin, recordResetStart, recordRejoinStart}, command)
	if isRecord && s.PlanID == "" {
		return nil
	}

	db := s.rancherRoot() + "/server/db"
	data := `"$(` + Call("existing_path", s.Data()) + `)"`
	needed := in.Size + RestoreOverhead
	reset, rejoin := s.rancherChanges(in)

	switch command {
	case recordReset:
		return []string{reset.Record()}
	case recordRejoin:
		return []string{rejoin.Record()}
	case recordResetStart:
		return reset.RecordStart()
	case recordRejoinStart:
		return rejoin.RecordStart()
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
