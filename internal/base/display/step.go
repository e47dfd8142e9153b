package display

import (
	"fmt"
	"slices"
	"strings"
)

// Step is an instruction for the operator. Its text ends with a colon if shell commands follow. A command
// that begins with # is a written instruction for something that has no command.
type Step struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
	// Released holds the commands that earlier etcd-monitor releases printed for this step, for scripts that
	// still expect them in JSON output. It is set only if those commands may be wrong for this platform.
	Released []string `json:"-"`
	// Outline is a one-line summary for the overview of a plan: which machine is affected and what changes
	// there. It must not repeat phrases from Text, because users' scripts find a step by searching the output
	// for them.
	Outline string `json:"-"`
}

// Do returns a step with the given text and commands.
func Do(text string, commands ...string) Step { return Step{Text: text, Commands: commands} }

// IsInstruction reports whether command is a written instruction (a shell comment) rather than something to run.
func IsInstruction(command string) bool { return strings.HasPrefix(command, "#") }

// String formats the step as one paragraph. If the step contains a block, each command goes on its own line
// and the result ends with a newline.
func (s Step) String() string {
	if slices.ContainsFunc(s.Commands, IsBlock) {
		return s.Text + "\n" + strings.Join(s.Commands, "\n") + "\n"
	}

	text, between := s.Text, " "
	for _, command := range s.Commands {
		words, inWords := strings.CutPrefix(command, "# ")
		if inWords {
			command = strings.ToLower(words[:1]) + strings.TrimRight(words[1:], ".:")
		} else {
			command = "`" + command + "`"
		}

		text, between = text+between+command, ", then "
		if inWords && strings.HasSuffix(words, ":") { // The instruction introduces the next command.
			between = ", "
		}
	}

	if len(s.Commands) == 0 {
		return text
	}
	return text + "."
}

// AsReleased returns the step with its Released commands, if it has any, for JSON fields that must stay
// compatible with earlier releases.
func (s Step) AsReleased() Step {
	if s.Released != nil {
		s.Commands = s.Released
	}
	return s
}

// Numbered formats steps as a numbered list, with each command on a line of its own. The result does not end
// with a newline.
func Numbered(steps []Step) string {
	const indent = "     "

	var lines []string
	for i, s := range steps {
		lines = append(lines, fmt.Sprintf("  %d. %s", i+1, strings.ReplaceAll(s.Text, "\n", "\n"+indent)))
		for _, command := range s.Commands {
			if !IsBlock(command) {
				command = indent + "  " + command
			}
			lines = append(lines, command)
		}
	}
	return strings.Join(lines, "\n")
}
