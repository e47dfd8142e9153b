package display

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// evalArgsFlags makes a shell run its arguments as the lines of a script, which leaves stdin available for prompts.
const evalArgsFlags = ` -euc 'eval "$(printf "%s\n" "$@")"' step`

// controlEscapePattern matches the escape sequences that [ShellQuote] produces for control characters. They need $'...'
// quoting, which dash does not support.
var controlEscapePattern = lazyregexp.New(`\\(u[0-9a-f]{4}|x[0-9a-f]{2})`)

// quotedText matches the parts of a command in which the shell sees no operators.
var quotedText = lazyregexp.New(`\\.|'[^']*'|"(\\.|[^"\\])*"`)

// OneLine rewrites command as a single line that works in any POSIX shell and can be chained with &&.
func OneLine(command string) string {
	lines := strings.Split(command, "\n")
	needsBash := strings.Contains(command, "$'") && controlEscapePattern.MatchString(command)
	hasAlternative := strings.Contains(quotedText.ReplaceAllString(command, "_"), " || ")

	switch {
	case IsInstruction(command):
		return strings.Join(lines, " ")
	case strings.Contains(command, evalArgsFlags): // The command is already OneLine output, e.g. from JSON.
		return command
	case needsBash:
		return evalCommand("bash", lines)
	case len(lines) > 1:
		return evalCommand("sh", lines)
	case hasAlternative && !strings.HasPrefix(command, "{ "):
		return "{ " + command + "; }" // In "a && b || c", a failure of a would run c.
	}
	return command
}

func evalCommand(shell string, lines []string) string {
	return shell + evalArgsFlags + " " + strings.Join(lists.Map(lines, ShellQuote), " ")
}

// OneCommand returns a one-line command that runs the given ones in turn, and has the last one's exit status.
// A word before it, such as sudo, applies to them all.
func OneCommand(commands ...string) string {
	script := strings.Join(commands, "; ")
	if controlEscapePattern.MatchString(script) {
		return "bash -c " + ShellQuote(script)
	}
	return "sh -c " + ShellQuote(script)
}

// OneLineEach applies [OneLine] to each command.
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
	encoder.SetEscapeHTML(false) // Leave HTML escaping to the caller's encoder.
	err := encoder.Encode(withoutMethods(s))
	return text.Bytes(), err
}
