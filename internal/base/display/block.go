package display

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// heredocShellArgs makes a new shell read its script from file descriptor 3, so that interactive commands can
// still read the terminal. A new shell is used instead of a ( ... ) subshell, which would inherit the
// operator's aliases and would ignore -e if the caller tested its exit status.
const heredocShellArgs = " -eu /dev/fd/3 3<<"

// controlEscapePattern matches the escape sequences that [ShellQuote] produces for control characters. They need $'...'
// quoting, which dash does not support.
var controlEscapePattern = lazyregexp.New(`\\(u[0-9a-f]{4}|x[0-9a-f]{2})`)

// defineFail defines the shell function fail, which prints a message and exits. It is the first line of every
// [Block].
const defineFail = `fail() { printf '%s\n' "$*" >&2; exit 1; }`

// Block returns a here-document command that runs lines in a separate shell and stops at the first failure.
// As usual with -e, the shell ignores a failure of "! x", and of x in "x && y". The block must be printed
// without indentation.
func Block(lines ...string) string {
	body := strings.Join(lines, "\n")

	// Choose a delimiter that is not in the body, where a quoted name could contain any text.
	end := "STEP"
	for strings.Contains(body, end) {
		end += "_"
	}

	return shellFor(body) + heredocShellArgs + "'" + end + "'\n" + defineFail + "\n" + body + "\n" + end
}

// OneCommand returns a one-line command that runs the given ones in turn, and has the last one's exit status.
// A word before it, such as sudo, applies to them all.
func OneCommand(commands ...string) string {
	script := strings.Join(commands, "; ")
	return shellFor(script) + " -c " + ShellQuote(script)
}

// shellFor returns the name of a shell that can run the script.
func shellFor(script string) string {
	if controlEscapePattern.MatchString(script) {
		return "bash"
	}
	return "sh"
}

// IsBlock reports whether command was produced by [Block] or [SkipIfLastFailed].
func IsBlock(command string) bool {
	command = strings.TrimPrefix(command, lastStatusPrefix)
	return strings.HasPrefix(command, "sh"+heredocShellArgs) || strings.HasPrefix(command, "bash"+heredocShellArgs)
}

const lastStatusPrefix = "LAST_STATUS=$? "

// skipAfterFailure is a script line that aborts a [Block] if the shell's previous command failed. It prints
// how to run the block anyway, because the failed command may be an unrelated one that the operator typed
// between two blocks.
const skipAfterFailure = `[ "$LAST_STATUS" = 0 ] || fail 'Skipped, because the last command failed. To run this step anyway, first enter: true'`

// SkipIfLastFailed changes a block so that it fails without running if the previous command failed. The block still
// runs on its own, because a new shell starts with exit status 0. Commands not produced by [Block] are
// returned unchanged.
func SkipIfLastFailed(command string) string {
	if !IsBlock(command) || strings.HasPrefix(command, lastStatusPrefix) {
		return command
	}
	return lastStatusPrefix + strings.Replace(command, defineFail, defineFail+"\n"+skipAfterFailure, 1)
}

// Require returns a script line that aborts the block with message unless the shell condition is true.
func Require(condition, message string) string { return condition + " || fail " + ShellQuote(message) }

// If returns the lines of a shell if statement.
func If(condition string, commands ...string) []string {
	return slices.Concat([]string{"if " + condition + "; then"}, Indented(commands...), []string{"fi"})
}

// IfElse is like [If], with an else branch.
func IfElse(condition string, then, otherwise []string) []string {
	return slices.Concat([]string{"if " + condition + "; then"}, Indented(then...), []string{"else"}, Indented(otherwise...), []string{"fi"})
}

// Function returns the definition of a shell function.
func Function(name string, commands ...string) string {
	return name + "() {\n" + strings.Join(Indented(commands...), "\n") + "\n}"
}

// Indented returns the commands, indented by one level. Only the first line of each command is indented,
// because later lines may be inside a quoted string.
func Indented(commands ...string) []string {
	return lists.Map(commands, func(command string) string { return "  " + command })
}
