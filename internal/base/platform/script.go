package platform

import (
	_ "embed" // for the files in functions
	"slices"
	"strings"
	"unicode"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// These files hold the shell functions of printed steps. A step gets those that it calls, with their comments. After a
// file's header, each function is one paragraph. Double quotes must not contain an apostrophe, which escapeNewlines
// would take for the start of a string.
var (
	//go:embed functions/data.sh
	dataFunctions string
	//go:embed functions/machine.sh
	machineFunctions string
	//go:embed functions/repeat.sh
	repeatFunctions string
	//go:embed functions/quorum.sh
	quorumFunctions string
	//go:embed functions/files.sh
	fileFunctions string
	//go:embed functions/verify.sh
	verifyFunctions string
)

// shellFunctions returns the definitions of all functions. Each calls only fail, those before it, or those that the
// step defines.
func shellFunctions() (definitions []string) {
	for _, file := range []string{dataFunctions, machineFunctions, repeatFunctions, quorumFunctions, fileFunctions, verifyFunctions} {
		paragraphs := strings.Split(strings.TrimSpace(file), "\n\n")
		definitions = append(definitions, paragraphs[1:]...)
	}
	return definitions
}

var (
	functionNamePattern = lazyregexp.New(`(?m)^(\w+)\(\) \{`)
	functionDefPattern  = lazyregexp.New(`^\w+\(\) \{\n`)
)

// stepBegins separates a block's functions from its commands.
const stepBegins = "# ---- The step begins here. ----"

// Blocks returns a step's commands as a [Script], unless they already contain one.
func Blocks(commands []string) []string {
	if slices.ContainsFunc(commands, display.IsBlock) {
		return commands
	}
	return Script(commands...)
}

// Script combines a step's commands into one shell block, preceded by the functions that they call or define.
// If commands contains only written instructions, it is returned unchanged.
func Script(commands ...string) []string {
	if !slices.ContainsFunc(commands, func(command string) bool { return !display.IsInstruction(command) }) {
		return commands
	}

	var definitions, lines []string
	for _, command := range commands {
		switch definition := strings.TrimLeft(command, " "); {
		case !functionDefPattern.MatchString(definition):
			lines = append(lines, command)
		case !slices.Contains(definitions, definition):
			definitions = append(definitions, definition)
		}
	}

	definitions = append(functionsCalledBy(slices.Concat(definitions, lines)), definitions...)
	if len(definitions) > 0 {
		definitions = []string{escapeNewlines(strings.Join(definitions, "\n")), stepBegins}
	}
	lines = append(lines, reportSuccess(commands))

	body := strings.Join(slices.Concat(definitions, confineToBlock(lines)), "\n")
	if strings.Contains(body, newline) {
		body = defineNewline + "\n" + body
	}
	return []string{display.Block(enterBlock, body)}
}

// functionsCalledBy returns the [shellFunctions] that the lines need, directly or through another.
func functionsCalledBy(lines []string) (needed []string) {
	mentioned := map[string]bool{}
	mention := func(text string) {
		for word := range strings.FieldsFuncSeq(text, func(r rune) bool { return r != '_' && !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
			mentioned[word] = true
		}
	}
	mention(strings.Join(lines, "\n"))

	for _, function := range slices.Backward(shellFunctions()) {
		if mentioned[functionNamePattern.FindStringSubmatch(function)[1]] {
			needed = slices.Insert(needed, 0, function)
			mention(function)
		}
	}
	return needed
}

// reportSuccess returns the last line of a step, which prints a success message. The message goes to stderr
// so that scripts can parse the commands' stdout.
func reportSuccess(commands []string) string {
	message := "The step has succeeded."
	if words, isLeft := strings.CutPrefix(commands[len(commands)-1], "# "); isLeft {
		message = "The commands have succeeded. Finish the step by hand: " + words
	}
	return Call("echo", message) + " >&2"
}

// Call returns a command line that runs a program, or one of the [shellFunctions], with shell-quoted arguments.
func Call(name string, args ...string) string {
	words := []string{name}
	for _, arg := range args {
		words = append(words, quoted(arg))
	}
	return strings.Join(words, " ")
}

// DefineIsStopped returns the definition of the shell function is_stopped. Besides checking that dataDir is
// unused, the function queries the platform, because the member that [Site.Stop] stops may use a different
// data directory than the plan assumes.
func DefineIsStopped(s Site, dataDir string) string {
	var ask []string
	switch p := s.Name.platform(); {
	case p.Manifest != "":
		ask = []string{"! crictl ps -q --name '^etcd$' | grep -q ."}
	case p.Unit != "":
		ask = []string{"! systemctl show -p ActiveState {unit} | grep -qw active"}
	case s.Name == RKE1:
		ask = []string{"! docker ps -q --filter 'name=^etcd$' | grep -q ."}
	case s.Name == Compose:
		ask = []string{"! docker compose ps -q --status running SERVICE | grep -q ."}
	}
	return display.Function("is_stopped", append([]string{Call("is_unused", dataDir) + " || return 1"}, s.fillPlaceholders(ask)...)...)
}
