package display

import (
	"slices"
	"strings"
)

// Step is something to do. Its text ends with a colon if shell commands follow. A command that begins
// with # describes in words what has no command.
type Step struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
	// Released has the commands that our releases printed, if they may be wrong here. Scripts still expect them.
	Released []string `json:"-"`
	// Outline names the machine and what changes there, for the outline of a plan. It must not repeat
	// the wording of Text, by which scripts find a step.
	Outline string `json:"-"`
}

// Do returns a step with that text and these commands.
func Do(text string, commands ...string) Step { return Step{Text: text, Commands: commands} }

// InWords reports whether a command is only a description of what to do.
func InWords(command string) bool { return strings.HasPrefix(command, "#") }

// String returns the step as one paragraph. A step with a block keeps its lines, and ends with a line break.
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
		if inWords && strings.HasSuffix(words, ":") { // It introduces the next command.
			between = ", "
		}
	}

	if len(s.Commands) == 0 {
		return text
	}
	return text + "."
}

// AsReleased returns the step for the lists in JSON that our releases had.
func (s Step) AsReleased() Step {
	if s.Released != nil {
		s.Commands = s.Released
	}
	return s
}
