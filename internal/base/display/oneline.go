package display

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"
)

// runArguments makes a shell run its arguments as the lines of a script. The standard input stays free for questions.
const runArguments = ` -euc 'eval "$(printf "%s\n" "$@")"' step`

// OneLine returns a command as one line for any POSIX shell, which a script can chain to others with &&.
func OneLine(command string) string {
	lines := strings.Split(command, "\n")
	needsBash := strings.Contains(command, "$'") && escaped.MatchString(command)

	switch {
	case InWords(command):
		return strings.Join(lines, " ")
	case IsBlock(command):
		shell, _, _ := strings.Cut(command, blockHead)
		return runLines(shell, lines[1:len(lines)-1])
	case strings.Contains(command, runArguments): // The command was read from JSON.
		return command
	case needsBash:
		return runLines("bash", lines)
	case len(lines) > 1:
		return runLines("sh", lines)
	case strings.Contains(command, " || ") && !strings.HasPrefix(command, "{ "):
		return "{ " + command + "; }" // In "a && b || c", a failure of a would run c.
	}
	return command
}

func runLines(shell string, lines []string) string {
	words := []string{shell + runArguments}
	for _, line := range lines {
		words = append(words, ShellQuote(line))
	}
	return strings.Join(words, " ")
}

// OneLineEach returns the result of [OneLine] for each command.
func OneLineEach(commands []string) []string {
	lines := slices.Clone(commands)
	for i, command := range commands {
		lines[i] = OneLine(command)
	}
	return lines
}

// MarshalJSON writes each command as one line, because scripts read them line by line.
func (s Step) MarshalJSON() ([]byte, error) {
	type withoutMethods Step
	s.Commands = OneLineEach(s.Commands)

	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false) // The caller's encoder decides that.
	err := encoder.Encode(withoutMethods(s))
	return text.Bytes(), err
}
