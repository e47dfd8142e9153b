package display

import (
	"regexp"
	"strings"
)

// afterSuccess begins a command that runs only if the one before it has succeeded, and otherwise passes the failure on.
//
// set -e would close an operator's terminal. With && at its end, a line would be no command of its own, but
// scripts run our lines one by one. A new shell begins with the status 0, and comments do not change it.
const afterSuccess = "[ $? = 0 ] && "

// InOrder returns commands of which none runs after one has failed, also if they are pasted into an
// interactive shell. The last one then fails too. Commands that are in order already stay as they are.
func InOrder(commands ...string) []string {
	ordered := make([]string, len(commands))
	first := true
	for i, command := range commands {
		switch {
		case InWords(command):
		case first:
			first = false
		case !strings.HasPrefix(command, afterSuccess):
			command = afterSuccess + grouped(command)
		}
		ordered[i] = command
	}
	return ordered
}

// All returns one command that runs these until one fails.
func All(commands ...string) string {
	groups := make([]string, len(commands))
	for i, command := range commands {
		groups[i] = grouped(command)
	}
	return strings.Join(groups, " && ")
}

// Require returns a command that fails with a message unless the condition holds.
func Require(condition, message string) string {
	return condition + " || { echo " + ShellQuote(message) + " >&2; false; }"
}

var required = regexp.MustCompile(`(?s)^(.*) \|\| \{ echo (.*) >&2; false; \}$`)

// Required returns the condition and the quoted message of a result of [Require].
func Required(command string) (condition, message string, ok bool) {
	parts := required.FindStringSubmatch(command)
	if parts == nil {
		return "", "", false
	}
	return parts[1], parts[2], true
}

// InWords reports whether a command is only a description of what to do.
func InWords(command string) bool { return strings.HasPrefix(command, "#") }

// grouped puts braces around a command of which a part would run despite a failure before "&&".
func grouped(command string) string {
	depth, quote := 0, byte(0)
	for i := 0; i < len(command); i++ {
		switch c := command[i]; {
		case c == '\\' && quote != '\'':
			i++
		case c == quote:
			quote = 0
		case quote != 0 && (quote == '\'' || c != '\''):
		case c == '\'' && quote == '"': // It may open a quotation within $(...), which this does not follow.
			return "{ " + command + "; }"
		case c == '\'', c == '"':
			quote = c
		case c == '(', c == '{':
			depth++
		case c == ')', c == '}':
			depth--
		case depth <= 0 && (c == ';' || strings.HasPrefix(command[i:], "||")):
			return "{ " + command + "; }"
		}
	}
	return command
}
