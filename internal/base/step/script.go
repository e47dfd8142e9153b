package step

import (
	"cmp"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Script is what a step knows in addition if it is in a file. It makes up for the operator's shell, which sudo and
// another machine lack.
type Script struct {
	Dir  string   `json:"dir,omitzero"`   // the working directory, in which relative paths begin
	Path []string `json:"path,omitempty"` // the directories in which programs were found
	// Env has the variables, as NAME=VALUE, with which a platform's remote tool finds its credentials.
	Env []string `json:"env,omitempty"`

	Words []string `json:"words,omitempty"` // say what the step is about
	// Names are those of all files of the plan, in order. Index is the position of this one.
	Names []string `json:"names,omitempty"`
	Index int      `json:"index,omitzero"`
	Part  Part     `json:"part,omitzero"`
}

// Part says how a part of a platform's procedure relates to the one before. It is "" for any other step.
type Part string

// The kinds of parts.
const (
	FirstPart       Part = "first"
	OnSameMachine   Part = "same machine"
	OnAnyOfMachines Part = "any machine" // It may or may not be the machine of the part before.
)

// ScriptFile is a step, or a part of one, as a file for sh.
type ScriptFile struct{ Name, Content string }

// ScriptFiles returns a file for each result of [Number]. origin describes the shell in which the plan was made.
func ScriptFiles(planID string, plan []Entry, origin Script) (files []ScriptFile) {
	all := Number(plan, len(strconv.Itoa(len(plan)))) // Equal widths make ls list the files in order.
	for _, n := range all {
		origin.Names = append(origin.Names, n.Number+"-"+FileNameFor(n.Machine()))
	}

	for i, n := range all {
		script := origin
		script.Index, script.Words = i, n.scriptWords()
		if n.Part == 1 {
			script.Part = FirstPart
		} else if n.Part > 1 {
			script.Part = relation(all[i-1].Machine(), n.Machine())
		}

		s := *cmp.Or(n.Step, &Step{Do: Note})
		s.Plan, s.Script = planID, &script
		files = append(files, ScriptFile{Name: origin.Names[i], Content: launcher(s)})
	}
	return files
}

func (n Numbered) scriptWords() []string {
	lines := []string{"Step " + n.Number + ", " + n.Outline}
	if n.Whole != nil {
		lines = append(lines, n.Whole.Text)
	}
	lines = append(lines, n.Words())
	for _, command := range n.Shown {
		lines = append(lines, "  "+command)
	}
	if n.Machine() == OneMember {
		lines = append(lines, "To pass on ETCDCTL_ENDPOINTS and other variables, use sudo -E.")
	}
	return display.VisibleLines(strings.Join(lines, "\n"))
}

func relation(previous, own string) Part {
	if previous == own || strings.HasPrefix(previous, "every ") || strings.HasPrefix(own, "the same ") {
		return OnSameMachine
	}
	return OnAnyOfMachines
}

// launcherText looks for a binary that runs on this machine and reads the step. It needs nothing but the shell. In a
// shared directory such as /tmp, anybody could have planted the binary, so it must belong to whoever runs it there.
const launcherText = `#!/bin/sh
# %[1]s
# Run this file with sudo sh. With --dry-run, it only checks. It belongs to the plan %[2]s.

{ # The braces keep an incomplete copy of this file from running.
here=${0%%"${0##*/}"}
beside=${here:=./}etcd-monitor
[ ! -k "$here" ] || [ -O "$beside" ] || beside=etcd-monitor
for binary in "$beside" etcd-monitor /usr/local/bin/etcd-monitor; do
  "$binary" ctl step --reads=%[3]d </dev/null >/dev/null 2>&1 &&
    exec "$binary" ctl step --script="$0" %[4]s "$@"
done
printf '%%s\n' "This step needs the version of etcd-monitor that wrote it, for this machine's system and processor. Nothing was changed." \
  "Copy that binary to ${here}etcd-monitor or /usr/local/bin/etcd-monitor, make it executable, and repeat the step." >&2
exit 1
}
`

func launcher(s Step) string {
	return fmt.Sprintf(launcherText, strings.Join(s.Script.Words, "\n# "), s.Plan, Format, s.word())
}

// FileNameFor returns the end of the name of a script for the given machines. It needs no quotes, although a member's
// name may contain any character.
func FileNameFor(machine string) string {
	const maxLength = 64

	name := strings.Join(regexp.MustCompile(`\w+(\.\w+)*`).FindAllString(machine, -1), "-")
	return cmp.Or(name[:min(len(name), maxLength)], "member") + ".sh"
}
