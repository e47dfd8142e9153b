package display

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Step is an instruction for the operator. Its text ends with a colon if shell commands follow. A command
// that begins with # is a written instruction for something that has no command.
type Step struct {
	Text     string   `json:"text"`
	Commands []string `json:"commands"`
	// Outline is a one-line summary for the overview of a plan: which machine is affected and what changes
	// there. It must not repeat phrases from Text, because users' scripts find a step by searching the output
	// for them.
	Outline string `json:"-"`
	// Parts divides a platform's own procedure into numbered parts, each with its machine. Text and Commands still
	// cover the whole step, for outputs that cannot show parts; see [Enumerate].
	Parts []Step `json:"-"`
	// Opening holds script lines that precede Commands in a block. JSON omits them, so that plain commands stay plain.
	Opening []string `json:"-"`
}

// Enumerate returns the text of a step with parts: an introduction, followed by a numbered sentence for each part.
func Enumerate(introduction string, sentences []string) string {
	words := []string{introduction}
	for i, sentence := range sentences {
		words = append(words, fmt.Sprintf("(%d) %s", i+1, sentence))
	}
	return strings.Join(words, " ")
}

// Introduction returns a step's text without the sentences that its parts repeat.
func Introduction(s Step) string {
	if len(s.Parts) == 0 {
		return s.Text
	}
	introduction, _, _ := strings.Cut(s.Text, " (1) "+s.Parts[0].Text)
	return introduction
}

// Body returns what follows the [Introduction] of the step with the given number: its commands, or those of each part
// after a numbered comment.
func Body(number string, s Step) []string {
	if len(s.Parts) == 0 {
		return slices.Concat(s.Opening, s.Commands)
	}

	var lines []string
	for i, part := range s.Parts {
		lines = append(lines, "# "+PartNumber(number, i)+" "+part.Text)
		for _, command := range part.Commands {
			if i > 0 {
				command = SkipIfLastFailed(command)
			}
			lines = append(lines, command)
		}
	}
	return lines
}

// PartNumber returns the number of the part with index i, such as 2.1 for the first part of step 2.
func PartNumber(step string, i int) string { return fmt.Sprintf("%s.%d", step, i+1) }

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

// Numbered formats steps as a numbered list, with each command on a line of its own. The result does not end
// with a newline.
func Numbered(steps []Step) string {
	const indent = "     "

	var lines []string
	for i, s := range steps {
		number := strconv.Itoa(i + 1)
		lines = append(lines, "  "+number+". "+strings.ReplaceAll(Introduction(s), "\n", "\n"+indent))
		for _, command := range Body(number, s) {
			if !IsBlock(command) {
				command = indent + "  " + command
			}
			lines = append(lines, command)
		}
	}
	return strings.Join(lines, "\n")
}
