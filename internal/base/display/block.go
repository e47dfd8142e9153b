package display

import (
	"regexp"
	"slices"
	"strings"
)

// blockHead makes a shell read its script from descriptor 3, so that a command which asks still has the terminal.
// A subshell would not do: it has the operator's aliases, and ignores -e if its caller tests the result.
const blockHead = " -eu /dev/fd/3 3<<"

// escaped matches what [ShellQuote] makes of a control character. dash does not understand that kind of quotation.
var escaped = regexp.MustCompile(`\\(u[0-9a-f]{4}|x[0-9a-f]{2})`)

// defineFail is the first line of every block.
const defineFail = `fail() { printf '%s\n' "$*" >&2; exit 1; }`

// Block returns one command that runs these lines in a shell of their own, until one fails. That shell ignores
// a failure of "! x", and of x in "x && y". The block must be printed without indentation.
func Block(lines ...string) string {
	body := strings.Join(lines, "\n")

	// A quoted name may contain any line.
	end := "STEP"
	for strings.Contains(body, end) {
		end += "_"
	}

	shell := "sh"
	if escaped.MatchString(body) {
		shell = "bash"
	}
	return shell + blockHead + "'" + end + "'\n" + defineFail + "\n" + body + "\n" + end
}

// IsBlock reports whether a command is a result of [Block] or [Following].
func IsBlock(command string) bool {
	command = strings.TrimPrefix(command, passStatus)
	return strings.HasPrefix(command, "sh"+blockHead) || strings.HasPrefix(command, "bash"+blockHead)
}

const passStatus = "LAST_STATUS=$? "

// skipAfterFailure has a message, because the command that failed may be one that the operator has typed in between.
const skipAfterFailure = `[ "$LAST_STATUS" = 0 ] || fail 'Skipped, because the last command failed. To run this step anyway, first enter: true'`

// Following makes a block pass on a failure of the command before it instead of running. It still runs by itself,
// because a new shell begins with the status 0. Anything but a result of [Block] stays as it is.
func Following(command string) string {
	if !IsBlock(command) || strings.HasPrefix(command, passStatus) {
		return command
	}
	return passStatus + strings.Replace(command, defineFail, defineFail+"\n"+skipAfterFailure, 1)
}

// Require returns the line that ends a block with a message unless the condition holds.
func Require(condition, message string) string { return condition + " || fail " + ShellQuote(message) }

// If returns the lines that run commands under a condition.
func If(condition string, commands ...string) []string {
	return slices.Concat([]string{"if " + condition + "; then"}, Indented(commands...), []string{"fi"})
}

// IfElse is [If] with an alternative.
func IfElse(condition string, then, otherwise []string) []string {
	return slices.Concat([]string{"if " + condition + "; then"}, Indented(then...), []string{"else"}, Indented(otherwise...), []string{"fi"})
}

// Function returns the definition of a shell function.
func Function(name string, commands ...string) string {
	return name + "() {\n" + strings.Join(Indented(commands...), "\n") + "\n}"
}

// Indented indents the first line of each command. Further lines may be part of a quoted name.
func Indented(commands ...string) []string {
	lines := make([]string, len(commands))
	for i, command := range commands {
		lines[i] = "  " + command
	}
	return lines
}
