package recovery

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// startNormally adds the steps that start the chosen member normally, which suffices if it is already the only voter.
func (p *planner) startNormally(check platform.ManualStep) {
	note, place := p.prepareDataDir()
	text := "On " + p.chosen.Member + ", keep a copy of the data, and start etcd as usual: it is the only voting member. " +
		"Do not use --force-new-cluster, which can drop the last writes in its log." + note
	p.Steps = append(p.Steps, p.survivorStep("copies the data, starts etcd normally", text, place, startAsUsual, p.runsCondition()), check)
}

// forceNewCluster adds the steps that start the chosen member with --force-new-cluster.
func (p *planner) forceNewCluster(check platform.ManualStep) {
	note, place := p.prepareDataDir()
	text := "On " + p.chosen.Member + ", keep a copy of the data. Then start etcd once with --force-new-cluster, " +
		"so that the member forms a single-member cluster." + note +
		" If etcd reads its flags from a file (--config-file), it ignores variables, and needs the line force-new-cluster: " +
		"true in that file for this one start, unless the commands add it. Remove the flag even if the start fails: " +
		"at a later start, it would split the cluster."

	// Fall back to the shell function own_state on machines where etcd-monitor is not installed.
	answers := "{ " + check.Commands[0] + ` || [ "$(own_state)" = has-leader ]; }`
	start := func(site platform.Site) (_, undo []string) { return platform.ForcedStart(site, answers) }
	serves := p.runsCondition() + " && " + answers // A request to a stopped etcd would wait for its timeout.
	p.Steps = append(p.Steps, p.survivorStep("copies the data, forces a new cluster of one member", text, place, start, serves), check)
}

// restoreNewCluster adds the steps that restore the chosen member's own database as a single-member cluster.
func (p *planner) restoreNewCluster(self backup.Member, check platform.ManualStep) {
	s := p.chosen
	why := "the database is ahead of the log, so etcd before 3.5.22 and 3.6.1 would skip new writes, " +
		"and send different data to the members that join"
	if s.Role != Voter {
		why = "etcd panics if the member does not vote"
	}

	restore := p.ownRestore(self)
	note, place := p.placeDirectory()
	text := "On " + s.Member + ", restore the member's own database. " +
		"It then forms a single-member cluster with new IDs, and the old data stays beside the data directory. " +
		"Do not use --force-new-cluster: " + why + ". " + snapshot.EtcdutlHint + note

	const does = "moves the data aside, starts a new cluster from its database"
	stage := append(place, restore.StageCommands(self)...)
	p.Steps = append(p.Steps, p.survivorStep(does, text, stage, startAsUsual, platform.InUseCondition(p.DataDir)), check)
}

// starter returns the commands that start etcd, and those that undo what they leave behind if they are killed.
type starter func(platform.Site) (start, undo []string)

func startAsUsual(site platform.Site) (start, undo []string) { return site.StartAndWait(), nil }

// runsCondition returns a shell condition that is true while etcd runs on the data directory, or on the chosen one.
func (p *planner) runsCondition() string {
	runs := platform.InUseCondition(p.DataDir)
	if p.chosenIsOutsideDataDir() {
		return "{ " + runs + " || " + platform.InUseCondition(path.Dir(p.chosen.dir.Path)) + "; }"
	}
	return runs
}

// ownRestore describes the restore of the chosen member's own database.
func (p *planner) ownRestore(self backup.Member) snapshot.Restore {
	return snapshot.Restore{
		File: p.DataDir + "/member/snap/db", Copied: true, DataDir: p.DataDir,
		Members: []backup.Member{self}, Token: fmt.Sprintf("recovered-%s-%d", p.chosen.id, *p.chosen.Index),
		Bump: p.RaiseTo, BumpIsTarget: true, WithoutBump: p.WithoutBump, // The database can change until the member is stopped.
	}
}

// raisesRevision reports whether the survivor's step raises the revision.
func (p *planner) raisesRevision() bool {
	return p.chosen.method == restoreOwnDatabase && p.RaiseTo > 0
}

// checkEtcdutlFirst adds a step that checks the survivor's etcdutl, whose own step comes only after the other members
// have been stopped.
func (p *planner) checkEtcdutlFirst() {
	if !p.raisesRevision() {
		return
	}

	name := p.chosen.Member
	p.Steps = append(p.Steps, platform.Manual(name+": tests etcdutl; changes nothing",
		"Before anything is stopped, make sure on "+name+" that etcdutl can raise the revision.",
		func(platform.Site) []string { return p.methodPreconditions(p.Site) }))
}

// stopOthersStep returns the step that stops every member except the chosen one and moves its data aside, so that
// it cannot start with the old data.
func (p *planner) stopOthersStep() platform.ManualStep {
	name := p.chosen.Member
	outline := p.otherMachines() + ": stops etcd, moves the data aside"
	text := "On every other machine of the cluster (NOT on " + name + "), stop etcd and move any data away. " +
		"Lost machines must never start etcd again with their old data."

	roles := p.survivorAndRest()
	emptied := p.change("emptied", "the old data has been moved aside.")
	emptied.Empties, emptied.OldIDs = true, roles.IDs()
	hasRoom := platform.Call("require_room_to_move", p.DataDir)

	return platform.Manual(outline, text, func(site platform.Site) []string {
		checkDir, moveOwnDir := platform.FollowDataDir(site, p.DataDir, roles.RestIDs())
		return slices.Concat(
			emptied.SkipIfDone(), roles.Rest(name, p.Site.PlanID).Require(), []string{p.doneMarker().Absent()},
			checkDir, platform.RequireNoExternalWAL(site), []string{hasRoom}, p.memberGuard(site),
			site.Stop(), platform.MoveAside(p.DataDir), moveOwnDir, []string{emptied.Record()})
	})
}

// otherMachines describes the machines on which the [planner.stopOthersStep] step runs. The member list may be
// outdated, so the names are given only as examples.
func (p *planner) otherMachines() string {
	var names []string
	for _, m := range p.members() {
		if m.ID != p.chosen.id {
			names = append(names, cmp.Or(cluster.SafeLabel(m.Name), m.ID.String()))
		}
	}
	slices.Sort(names)

	text := p.allExceptChosen()
	if len(names) > 0 {
		text += " (" + strings.Join(names, ", ") + ")"
	}
	return text
}

func (p *planner) allExceptChosen() string { return "all except " + p.chosen.Member }

// survivorStep returns a step that stops the chosen member, runs the change commands on its data, and starts
// it. The step can run only once, and only on the machine with that data. Anywhere else it would start a
// second cluster with older data or none. The does argument summarises the change for the outline.
// serves is a shell condition that is true once the start has worked.
func (p *planner) survivorStep(does, text string, change []string, starts starter, serves string) platform.ManualStep {
	if p.chosen.replay != nil {
		does += " (after a repair of the data)"
	}
	if p.chosenIsOutsideDataDir() {
		does = "puts " + p.chosen.Name + " in place, " + does
	}
	outline := p.chosen.Member + ": stops etcd, " + does + ", in " + p.DataDir

	return platform.Manual(outline, text, func(site platform.Site) []string {
		start, undo := starts(site)
		recovered := p.change("recovered", "the recovered data is in place.").ThenStarts(start, serves)
		opening, closing := recovered.Resumable(undo)

		// Restored data is recorded before it replaces the old, because a repeat could not recognise it otherwise.
		made := recovered
		var swap []string
		if p.chosen.method == restoreOwnDatabase {
			made.DataDir += snapshot.StageDir
			swap = snapshot.Restore{DataDir: p.DataDir}.SwapCommands(made.Holds())
		}

		isChanged := display.Function("is_changed", recovered.Holds()+" && return", made.Holds())
		checks := slices.Concat(p.requireSurvivor(site), platform.RequireNoExternalWAL(site), p.methodPreconditions(site), p.survivorSpaceCheck())
		return slices.Concat(
			[]string{isChanged}, opening, display.If("! is_changed", checks...), p.survivorGuard(site),
			site.Stop(), []string{platform.Call("require_unused", p.DataDir)},
			display.If("! is_changed", slices.Concat(change, []string{made.Record()})...), swap,
			site.Reload(), start, closing)
	})
}

// requireSurvivor returns the lines that fail unless the machine has the chosen data, and the plan has not changed it
// yet. Any machine with that data will do.
func (p *planner) requireSurvivor(site platform.Site) []string {
	isHere := p.chosenDataCondition()
	var original []string
	if p.chosenIsOutsideDataDir() {
		isHere = p.chosenCopyCondition() + " || " + isHere
		if p.chosen.method != restoreOwnDatabase && p.chosen.replay == nil { // etcd may as well start from the original.
			original = append(original, path.Dir(p.chosen.dir.Path))
		}
	}

	var lines []string
	if whose := p.survivorAndRest().Survivor(p.allExceptChosen()).Require(); whose != nil {
		lines = display.If("! { "+isHere+"; }", whose...)
	}
	return slices.Concat(lines,
		[]string{p.doneMarker().Absent()},
		platform.RequireDataDir(site, p.DataDir, []uint64{uint64(p.chosen.id)}, original...),
		[]string{display.Require(isHere, "The data of "+p.chosen.Member+" is not here. Check the machine, and --member-data-dir.")})
}

// methodPreconditions returns the lines that fail if the chosen method cannot work on the machine.
func (p *planner) methodPreconditions(site platform.Site) []string {
	switch p.chosen.method {
	case forceNew:
		return platform.RequireForceable(site)
	case restoreOwnDatabase:
		return p.ownRestore(backup.Member{}).RequireEtcdutl()
	default:
		return nil
	}
}

// chosenDataCondition returns a shell condition that is true if the machine's data directory belongs to the chosen member.
func (p *planner) chosenDataCondition() string {
	return platform.BelongsToCondition(p.DataDir, uint64(p.chosen.id))
}

// chosenCopyCondition returns a shell condition that is true if the machine has the chosen directory. Other machines
// may have their own data at that path.
func (p *planner) chosenCopyCondition() string {
	return platform.HoldsMemberCondition(p.chosen.dir.Path, uint64(p.chosen.id))
}

// chosenIsOutsideDataDir reports whether the chosen source is a directory other than the data directory that etcd
// starts from.
func (p *planner) chosenIsOutsideDataDir() bool {
	return p.chosen.dir != nil && p.chosen.dir.Path != p.DataDir+"/member"
}

// otherDirectoryCondition returns a shell condition that is true if the chosen directory exists on the machine and
// is not the directory that etcd starts from.
func (p *planner) otherDirectoryCondition() string {
	from := display.ShellQuote(p.chosen.dir.Path)
	return p.chosenCopyCondition() + fmt.Sprintf(` && [ "$(stat -Lc %%d:%%i %s)" != "$(stat -Lc %%d:%%i %s 2>/dev/null)" ]`, from, p.quotedDataPath("/member"))
}

// placeDirectory returns the commands that copy the chosen directory into etcd's data directory, and a note
// for the operator. The machine's original directory may be gone, or etcd may have replaced it with an empty
// one.
func (p *planner) placeDirectory() (note string, commands []string) {
	if !p.chosenIsOutsideDataDir() {
		return "", nil
	}

	// Finish the copy before moving the old data, because the source may be inside the old data.
	from, dir, member, copied := display.ShellQuote(p.chosen.dir.Path), p.quotedDataPath(""), p.quotedDataPath("/member"), p.quotedDataPath("/member.copying")
	chain := slices.Concat(
		[]string{"rm -rf " + copied},
		platform.RemoveOnFailure(copied, "cp -a -L "+from+" "+copied, "chown -R --reference="+dir+" "+copied),
		platform.MoveAside(p.DataDir),
		[]string{"mv -T " + copied + " " + member},
	)
	commands = slices.Concat(
		display.If("[ ! -d "+dir+" ]", "install -d -m 700 "+dir, "chown --reference="+from+" "+dir),
		display.If(p.otherDirectoryCondition(), chain...),
	)

	return fmt.Sprintf(" If that machine has %[2]s, the commands put it in place of %[1]s, which they move aside even if it is newer. "+
		"Otherwise, copy it to that path, unless it was copied from %[1]s on that machine.", member, from), commands
}

// quotedDataPath returns the data directory's path with suffix appended, quoted for a shell.
func (p *planner) quotedDataPath(suffix string) string { return display.ShellQuote(p.DataDir + suffix) }
