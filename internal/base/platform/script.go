package platform

import (
	_ "embed" // for functions.sh
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

//go:embed functions.sh
var functions string

var (
	definedName  = regexp.MustCompile(`(?m)^(\w+)\(\) \{`)
	isDefinition = regexp.MustCompile(`^\w+\(\) \{\n`)
)

// Script returns the commands of a step as one block, which begins with the functions that they call or define.
// Commands that are all in words stay as they are.
func Script(commands ...string) []string {
	if !slices.ContainsFunc(commands, func(command string) bool { return !display.InWords(command) }) {
		return commands
	}

	var definitions, lines []string
	for _, command := range commands {
		switch {
		case !isDefinition.MatchString(command):
			lines = append(lines, command)
		case !slices.Contains(definitions, command):
			definitions = append(definitions, command)
		}
	}

	for _, function := range slices.Backward(strings.Split(strings.TrimSpace(functions), "\n\n")[1:]) {
		call := regexp.MustCompile(`\b` + definedName.FindStringSubmatch(function)[1] + `\b`)
		if slices.ContainsFunc(slices.Concat(definitions, lines), call.MatchString) {
			definitions = slices.Insert(definitions, 0, function)
		}
	}

	if len(definitions) > 0 {
		definitions = []string{escapeNewlines(strings.Join(definitions, "\n")), "# ---- The step begins here. ----"}
	}
	lines = append(lines, reportSuccess(commands))

	body := strings.Join(slices.Concat(definitions, confine(lines)), "\n")
	if strings.Contains(body, newline) {
		body = defineNewline + "\n" + body
	}
	return []string{display.Block(enterBlock, body)}
}

// reportSuccess returns the last line of a step. It leaves the standard output to the commands, for scripts that parse it.
func reportSuccess(commands []string) string {
	message := "The step has succeeded."
	if words, isLeft := strings.CutPrefix(commands[len(commands)-1], "# "); isLeft {
		message = "The commands have succeeded. Finish the step by hand: " + words
	}
	return Call("echo", message) + " >&2"
}

// Call returns the command that calls a program, or a function of functions.sh, with literal arguments.
func Call(name string, args ...string) string {
	words := []string{name}
	for _, arg := range args {
		words = append(words, quoted(arg))
	}
	return strings.Join(words, " ")
}

// DefineIsStopped returns the shell function is_stopped. It also asks the platform, because the member that
// [Site.Stop] would stop may have another data directory than the plan assumes.
func DefineIsStopped(s Site, dataDir string) string {
	var ask []string
	switch p := s.Name.row(); {
	case p.Manifest != "":
		ask = []string{"! crictl ps -q --name '^etcd$' | grep -q ."}
	case p.Unit != "":
		ask = []string{"! systemctl show -p ActiveState {unit} | grep -qw active"}
	case s.Name == RKE1:
		ask = []string{"! docker ps -q --filter 'name=^etcd$' | grep -q ."}
	case s.Name == Compose:
		ask = []string{"! docker compose ps -q --status running SERVICE | grep -q ."}
	}
	return display.Function("is_stopped", append([]string{Call("is_unused", dataDir) + " || return 1"}, s.fill(ask)...)...)
}
