package display

import (
	"strconv"
	"strings"
)

// Step is an instruction for the operator. Its text ends with a colon if shell commands follow. A command
// that begins with # is a written instruction for something that has no command.
type Step struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
}

// Do returns a step with the given text and commands.
func Do(text string, commands ...string) Step { return Step{Text: text, Commands: commands} }

// IsInstruction reports whether command is a written instruction (a shell comment) rather than something to run.
func IsInstruction(command string) bool { return strings.HasPrefix(command, "#") }

// String formats the step as one paragraph.
func (s Step) String() string {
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

// Numbered formats steps as a numbered list, with each command on a line of its own. The result does not end
// with a newline.
func Numbered(steps []Step) string {
	const indent = "     "

	var lines []string
	for i, s := range steps {
		lines = append(lines, "  "+strconv.Itoa(i+1)+". "+strings.ReplaceAll(s.Text, "\n", "\n"+indent))
		for _, command := range s.Commands {
			lines = append(lines, indent+"  "+command)
		}
	}
	return strings.Join(lines, "\n")
}
