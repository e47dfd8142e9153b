package platform

import (
	"cmp"
	_ "embed" // for launcher.sh
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// This file turns steps into script files. A file contains the block that an operator would paste, after a
// launcher that makes up for the operator's shell: its directory, its PATH and its variables.

//go:embed launcher.sh
var launcher string

// Programs returns the programs that steps run and that a machine may lack.
func Programs() []string {
	return strings.Fields("etcd-monitor etcdutl systemctl docker k3s rke2 rke2-killall.sh rke k0s talosctl etcd-manager-ctl")
}

// Origin describes the plan that script files belong to, and the shell in which it was requested.
type Origin struct {
	Site Site
	Dir  string   // the working directory, in which relative paths begin
	Path []string // the directories in which programs were found
	// Env has the variables, as NAME=VALUE, with which a platform's remote tool finds its credentials.
	Env []string
	// Scripts has the names of all files of the plan, in order, so that one can refer to another; see [ScriptNames].
	Scripts []string
}

// ScriptFile is a step, or a part of one, as a file for sh.
type ScriptFile struct{ Name, Content string }

// ScriptNames returns the names of the files that [Origin.ScriptFiles] returns.
func ScriptNames(number string, step display.Step) (names []string) {
	if len(step.Parts) == 0 {
		return []string{scriptName(number, step)}
	}

	for i, part := range step.Parts {
		names = append(names, scriptName(display.PartNumber(number, i), part))
	}
	return names
}

func scriptName(number string, step display.Step) string {
	return number + "-" + fileNameFor(machineOf(step)) + ".sh"
}

// scriptAfter returns the name of the file that follows the given one, or "".
func (o Origin) scriptAfter(name string) string {
	if i := slices.Index(o.Scripts, name); i >= 0 && i+1 < len(o.Scripts) {
		return o.Scripts[i+1]
	}
	return ""
}

// ScriptFiles returns one file for the step with the given number, or one for each of its parts.
func (o Origin) ScriptFiles(number string, step display.Step) []ScriptFile {
	if len(step.Parts) == 0 {
		return []ScriptFile{o.scriptFile(number, step, nil, nil)}
	}

	var files []ScriptFile
	for i, part := range step.Parts {
		part.Text = display.Introduction(step) + "\n" + part.Text
		before, after := o.orderChecks(number, step.Parts, i)
		files = append(files, o.scriptFile(display.PartNumber(number, i), part, before, after))
	}
	return files
}

// orderChecks returns the lines around part i of a platform's procedure that keep it from running twice or too early.
// Other steps recognise that by the state of the data, but a platform's tools leave no such traces.
func (o Origin) orderChecks(number string, parts []display.Step, i int) (before, after []string) {
	event := func(part int, what string) string {
		return o.Site.PlanID + "." + display.PartNumber(number, part) + "." + what
	}

	calls := func(function string) bool { return strings.Contains(strings.Join(parts[i].Commands, "\n"), function) }

	if !calls(alreadyDone) {
		repeated := "This step has already succeeded on this machine, but cannot verify its result."
		if next := o.scriptAfter(scriptName(display.PartNumber(number, i), parts[i])); next != "" {
			repeated += " The next one is " + next + "."
		}
		before = append(before, "! "+Call("recorded", event(i, "done"))+" || "+Call("insist", repeated))
	}

	if i > 0 {
		previous, own := machineOf(parts[i-1]), machineOf(parts[i])
		check := Call("recorded", event(i-1, "done")) + " || " +
			Call("insist", "Step "+display.PartNumber(number, i-1)+" has not succeeded on this machine.")

		// An attempt at the previous part shows that this is its machine, unless the part can tell for itself.
		switch sharesMachine := previous == own || strings.HasPrefix(previous, "every ") || strings.HasPrefix(own, "the same "); {
		case sharesMachine:
			before = append(before, check)
		case !calls(requireMachine):
			before = append(before, "! "+Call("recorded", event(i-1, "started"))+" || "+check)
		}
	}

	start := Call("record", event(i, "started")) + " || " +
		Call("refuse", "This script records its progress next to itself. Use sudo, or copy its whole directory to a writable place.")
	return append(before, start), []string{Call("record", event(i, "done"))}
}

func (o Origin) scriptFile(number string, step display.Step, before, after []string) ScriptFile {
	name, commands := scriptName(number, step), Blocks(display.Body(number, step))
	words := display.VisibleLines("Step " + number + ", " + step.Outline + "\n" + step.Text)
	if machineOf(step) == oneMember {
		words = append(words, "To pass on ETCDCTL_ENDPOINTS and other variables, use sudo -E.")
	}
	header := "#!/bin/sh\n# " + strings.Join(words, "\n# ") + "\n# Run this file with sudo sh. It belongs to the plan " + o.Site.PlanID + ".\n"

	var lines []string
	if slices.ContainsFunc(commands, display.IsBlock) {
		block, values := withArguments(strings.Join(commands, "\n"))
		_, functions, _ := strings.Cut(launcher, "\n\n")
		lines = slices.Concat(
			[]string{functions, portableCall("say", words...), Call("read_arguments", strings.Join(values, " ")) + ` "$@"`},
			o.preparation(machineOf(step), block),
			before,
			[]string{
				Call("export", "PLAN_SCRIPTS="+strings.Join(o.Scripts, " ")),
				Call("trap", `report_result $? "`+o.scriptAfter(name)+`"`, "EXIT"),
				"", block,
			},
			after)
	} else {
		for _, instruction := range commands {
			words = append(words, strings.TrimPrefix(instruction, "# "))
		}
		lines = []string{portableCall(`printf '%s\n'`, append(words, "This script changes nothing: do this step by hand.")...)}
	}

	return ScriptFile{
		Name:    name,
		Content: header + "\n{ # The braces keep an incomplete copy of this file from running.\n" + strings.Join(lines, "\n") + "\n}\n",
	}
}

// preparation returns the lines that recreate the operator's shell and check that block can run in it.
func (o Origin) preparation(machine, block string) []string {
	lines := []string{
		portableCall("search_in", slices.Concat(o.Path, []string{"/opt/bin", "/opt/rke2/bin", "/snap/bin"})...),
		portableCall("cd", o.Dir) + " 2>/dev/null || : # Another machine may lack the directory.",
	}

	switch {
	case machine != thisMachine && machine != oneMember:
		lines = append(lines, portableCall("need_root", o.Site.Data()))
	case RecoversRemotely(o.Site) && len(o.Env) > 0:
		lines = append(lines, portableCall("export", o.Env...))
	}

	if strings.Contains(block, "flock -n") {
		lines = append(lines, "need_program flock")
	}
	if _, commands, found := strings.Cut(block, stepBegins); found {
		block = commands // The functions try several clients, and require none.
	}
	for _, program := range Programs() {
		call := regexp.MustCompile(`(?m)^( *` + regexp.QuoteMeta(blockOnlyPrefix) + `|if )?` + regexp.QuoteMeta(program) + `\s`)
		if call.MatchString(block) {
			lines = append(lines, "need_program "+program)
		}
	}
	return lines
}

// withArguments lets block take from the script's arguments what an operator would type into it before pasting it:
// the values of placeholders, whose names it returns, and ctl's --yes.
func withArguments(block string) (_ string, names []string) {
	// A placeholder counts only within its command, because a path or a member may have the same name.
	commands := regexp.MustCompile(`talosctl -n (ONE_)?NODE|docker compose [a-z -]+ SERVICE|k0s restore ARCHIVE|cluster-restore.sh DIR|` +
		`(snapshot-restore --name|restore-backup) NAME|store=s3://BUCKET/CLUSTER|member add NAME --peer-urls=URL`)
	placeholder := regexp.MustCompile(`[A-Z_]+`)
	block = commands.ReplaceAllStringFunc(block, func(command string) string {
		names = append(names, placeholder.FindAllString(command, -1)...)
		return placeholder.ReplaceAllString(command, `"$$$0"`)
	})
	slices.Sort(names)

	asks := regexp.MustCompile(`(?m)^((?:if )?etcd-monitor ctl .*member (?:add|remove|update) .*?)(; fi)?$`)
	return asks.ReplaceAllString(block, `$1 $${CONFIRMED:+--yes}$2`), slices.Compact(names)
}

// machineOf returns the machines that a step's outline names, without any remark on them.
func machineOf(step display.Step) string {
	machine := step.Outline
	for _, end := range []string{": ", " (", ", if "} {
		machine, _, _ = strings.Cut(machine, end)
	}
	return machine
}

// fileNameFor returns a part of a file name that needs no quotes. A member's name may contain any character.
func fileNameFor(machine string) string {
	const maxLength = 64

	name := strings.Join(regexp.MustCompile(`\w+(\.\w+)*`).FindAllString(machine, -1), "-")
	return cmp.Or(name[:min(len(name), maxLength)], "member")
}

// portableCall is like [Call], but leaves control characters as they are, because dash cannot read their escapes.
func portableCall(name string, args ...string) string {
	words := []string{name}
	for _, arg := range args {
		words = append(words, "'"+strings.ReplaceAll(arg, "'", `'\''`)+"'")
	}
	return strings.Join(words, " ")
}
