package local

import (
	"path"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// unresolved is the placeholder for a part of a word whose value is unknown.
const unresolved = "\x00"

// wordBuilder collects words and records the line on which each one begins.
type wordBuilder struct {
	position host.Origin // position of the next character
	words    []host.Word

	text   strings.Builder
	inWord bool
	origin host.Origin
}

func (b *wordBuilder) add(text string) {
	if !b.inWord {
		b.inWord, b.origin = true, b.position
	}
	b.text.WriteString(text)
}

func (b *wordBuilder) end() {
	if text := b.text.String(); b.inWord {
		b.words = append(b.words, host.Word{Text: text, Origin: b.origin, Unresolved: strings.Contains(text, unresolved)})
	}
	b.drop()
}

func (b *wordBuilder) drop() {
	b.text.Reset()
	b.inWord = false
}

// splitWords splits a value at unquoted whitespace, as systemd does. Only escaped quotes and backslashes are
// decoded; other escapes become unresolved.
func splitWords(value host.Word) []host.Word {
	b, text := wordBuilder{position: value.Origin}, value.Text
	var quote byte
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text):
			if i++; strings.IndexByte(`\"'`, text[i]) >= 0 {
				b.add(text[i : i+1])
			} else {
				b.add(unresolved)
			}
		case quote == 0 && (c == '"' || c == '\''):
			quote = c
			b.add("")
		case quote == 0 && strings.IndexByte(" \t\r\n", c) >= 0:
			b.end()
		case c == quote && quote != 0:
			quote = 0
		case c == '\n': // The line was continued.
			b.add(" ")
		default:
			b.add(text[i : i+1])
		}

		if text[i] == '\n' {
			b.position.Line++
		}
	}
	b.end()
	return b.words
}

// etcdInvocation describes how a command starts etcd.
type etcdInvocation struct {
	program  string
	settings host.Settings
	// scripted is true if other shell commands run first. They may create files or change the working directory.
	scripted bool
}

// findEtcdInvocation returns how a command runs etcd, directly or through a shell. ok is false if it does not.
func findEtcdInvocation(command []host.Word, env *environment) (_ etcdInvocation, ok bool) {
	if len(command) == 0 || !slices.Contains([]string{"sh", "bash", "dash", "ash"}, path.Base(command[0].Text)) {
		return etcdInCommand(command, env)
	}

	_, readsFile := env.index["BASH_ENV"]
	env.markUncertainUnless(!readsFile)

	for i, option := range command[1:max(len(command)-1, 1)] {
		env.markUncertainUnless(harmlessShellOption.MatchString(option.Text))
		if scriptOption.MatchString(option.Text) {
			return etcdInScript(command[i+2], env)
		}
	}
	return etcdInvocation{}, false
}

// wrapperCommands are programs that only run the command in their arguments.
var wrapperCommands = []string{"exec", "env", "nice", "ionice", "taskset", "chrt", "numactl", "nohup", "stdbuf"}

// etcdInCommand is like findEtcdInvocation, for a command that does not involve a shell.
func etcdInCommand(command []host.Word, env *environment) (_ etcdInvocation, ok bool) {
	at := slices.IndexFunc(command, func(w host.Word) bool { return !isAssignment(w) && etcdProgram.MatchString(path.Base(w.Text)) })
	if at < 0 {
		return etcdInvocation{}, false
	}
	before, args := command[:at], command[at+1:]

	first := slices.IndexFunc(before, func(w host.Word) bool { return !isAssignment(w) })
	subcommand := len(args) > 0 && (args[0].Text == "grpc-proxy" || args[0].Text == "gateway")
	if subcommand || (first >= 0 && !slices.Contains(wrapperCommands, path.Base(before[first].Text))) {
		return etcdInvocation{}, false
	}

	for i, w := range before {
		followsEnv := i > 0 && slices.Contains([]string{"env", "exec"}, path.Base(before[i-1].Text))
		if isAssignment(w) {
			env.set(w)
		} else if w.Unresolved || (strings.HasPrefix(w.Text, "-") && followsEnv) {
			env.presumed = true // Options of env and exec can unset variables or change the directory.
		}
	}
	return etcdInvocation{program: command[at].Text, settings: env.settings(args)}, true
}

func isAssignment(w host.Word) bool {
	name, _, ok := strings.Cut(w.Text, "=")
	return ok && variableName.MatchString(name)
}
