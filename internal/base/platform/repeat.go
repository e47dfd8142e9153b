package platform

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// This file generates the [Script] lines for a step that is run again. Such a step must not discard what was written
// since its first run, and must not report a failure if its work is done.

// Mark is the path of a marker directory, which records that a plan has already changed the data on a machine.
type Mark string

// MarkOf returns the marker path for a plan. The marker is next to the data directory rather than in it,
// because etcdutl requires that directory to be empty.
func MarkOf(dataDir, planID string) Mark { return Mark(dataDir + ".done." + planID) }

// Exists returns a shell condition that is true if the marker exists.
func (m Mark) Exists() string { return "[ -e " + quoted(string(m)) + " ]" }

// Absent returns a command that fails if the marker exists.
func (m Mark) Absent() string {
	return display.Require("[ ! -e "+quoted(string(m))+" ]", "This plan has already changed this machine. To start again, print a new plan.")
}

// SkipIfSet returns script lines that exit successfully if the marker exists, and otherwise run commands.
func (m Mark) SkipIfSet(commands ...string) []string {
	skip := display.If(m.Exists(), "echo 'The step has succeeded: it has nothing to do on this machine.' >&2", "exit 0")
	return append(skip, commands...)
}

// Present returns a command that fails unless the marker exists.
func (m Mark) Present() string {
	return display.Require(m.Exists(), "The steps before this one were not done on this machine.")
}

// Change is what one step does to the data of a machine. The marker only says that the step has run, so the data
// must confirm that its work has not been undone.
type Change struct {
	Mark    Mark
	DataDir string
	// Name tells the plan's changes apart. It is a file name.
	Name string
	// Empties is true if the step moves away the data of the members with OldIDs. Otherwise it leaves data for etcd.
	Empties bool
	OldIDs  []uint64
	// Result is a sentence, without its capital, that says what has been verified.
	Result string

	serves string // see [Change.ThenStarts]
}

// ThenStarts returns the change of a step that ends with the commands in start. serves is a shell condition that is
// true once they have worked. A start by hand is not the script's work, so it is only recalled.
func (c Change) ThenStarts(start []string, serves string) Change {
	if words, isByHand := strings.CutPrefix(start[len(start)-1], "# "); isByHand {
		c.Result += " Unless you have done so before, finish the step by hand: " + words
		return c
	}

	c.serves = serves
	c.Result += " etcd is running."
	return c
}

// Record returns the command that creates the marker, once the data has been changed.
func (c Change) Record() string {
	return Call("mkdir -p", string(c.Mark)+"/"+c.Name, string(c.Mark)+"/") + `"$(` + Call("data_stamp", c.DataDir) + `)"`
}

// started is the marker of a start that has worked.
func (c Change) started() Mark { return c.Mark + Mark("/"+c.Name+".started") }

// RecordStart returns the lines that belong after the step's start of etcd. A repeat then leaves a stopped etcd
// alone, because somebody may have stopped it on purpose.
func (c Change) RecordStart() []string {
	if c.serves == "" {
		return nil
	}
	return []string{Call("mkdir -p", string(c.started()))}
}

// Holds returns a shell condition that is true if the change was made, and the data still shows it.
func (c Change) Holds() string {
	shown := Call("has_marked_data", string(c.Mark), c.DataDir)
	if c.Empties {
		shown = "! " + BelongsToCondition(c.DataDir, c.OldIDs...)
	}
	return Call("test -e", string(c.Mark)+"/"+c.Name) + " && " + shown
}

// SkipIfDone returns script lines that end the step if its change holds. If etcd should be serving and is not, the
// step may have been killed before the start. The lines then run the commands in restart, or fail if there are none.
func (c Change) SkipIfDone(restart ...[]string) []string {
	if c.serves == "" {
		return SkipIf(c.Holds(), c.Result)
	}

	const isDown = "This plan has already changed this machine, but etcd is not serving. " +
		"Run etcd-monitor diagnose here, or print a new plan to start again."
	ifServing, ifDown := []string{Call(alreadyDone, c.Result)}, []string{Call("fail", isDown)}
	if len(restart) > 0 {
		const isStarting = "The step has started etcd, which is not serving yet. Repeat the step in a minute to check."
		awaitStart := []string{display.Require("becomes_true is_serving", isStarting), stepIsFinished}
		ifServing = append(c.RecordStart(), ifServing...)
		ifDown = slices.Concat(display.If(c.started().Exists(), ifDown...), slices.Concat(restart...), c.RecordStart(), awaitStart)
	}

	isServing := []string{display.Function("is_serving", c.serves)}
	return display.If(c.Holds(), slices.Concat(isServing, display.If("becomes_true is_serving", ifServing...), ifDown)...)
}

// Resumable is like [Change.SkipIfDone] for a start that must not be repeated once it has worked, and that leaves
// something for the commands in undo. If the step was killed, the opening lines run those, and end the step only if etcd
// serves. The closing lines belong after the start.
func (c Change) Resumable(undo []string) (opening, closing []string) {
	if c.serves == "" {
		return c.SkipIfDone(), nil
	}

	closing = c.RecordStart()
	resume := slices.Concat(
		[]string{"serves=$(becomes_true is_serving && echo yes || echo no)"}, // The undo may restart etcd, so this comes first.
		undo,
		display.If(`[ "$serves" = yes ]`, closing[0], stepIsFinished))
	return display.IfElse(c.started().Exists(), c.SkipIfDone(), display.If(c.Holds(), resume...)), closing
}

const stepIsFinished = "echo 'The step has succeeded: it has finished what an earlier attempt began.' >&2; exit 0"

const alreadyDone = "already_done"

// SkipIf returns script lines that end the step successfully if the condition shows that its work is done. result is
// as in [Change].
func SkipIf(condition, result string) []string {
	return display.If(condition, Call(alreadyDone, result))
}

// InUseCondition returns a shell condition that is true while etcd runs on dataDir.
func InUseCondition(dataDir string) string { return "! " + Call("is_unused", dataDir) }

// StartedCondition returns a shell condition that is true if [Site.Start] has nothing left to do.
func StartedCondition(s Site, dataDir string, otherPods ...string) string {
	if !IsStaticPod(s) {
		return InUseCondition(dataDir)
	}

	areBack := s.forPods(otherPods, "{ [ -e {manifest} ] || [ ! -e {parked} ]; }")
	return strings.Join(append([]string{Call("test -e", s.manifest())}, areBack...), " && ")
}
