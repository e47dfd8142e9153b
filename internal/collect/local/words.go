package local

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// split returns the words of a text that begins at an origin, as systemd and the shell split it: at spaces
// outside of quotes. For a script, each command ends with a word that is only a semicolon.
func split(text string, at host.Origin, script bool) (words []host.Word) {
	var word strings.Builder
	var quote byte
	begun, origin := false, at
	end := func() {
		if begun {
			words = append(words, host.Word{Text: word.String(), Origin: origin})
		}
		word.Reset()
		begun = false
	}
	add := func(text string) {
		if !begun {
			begun, origin = true, at
		}
		word.WriteString(text)
	}

	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\\' && i+1 < len(text) && text[i+1] == '\n' && quote != '\'':
			i, at.Line = i+1, at.Line+1
		case c == '\\' && i+1 < len(text) && (quote != '\'' || !script):
			i++
			add(text[i : i+1])
		case c == quote:
			quote = 0
		case quote != 0:
			add(text[i : i+1])
		case c == '"', c == '\'':
			quote = c
			add("")
		case script && c == '#' && !begun:
			i += strings.IndexByte(text[i:]+"\n", '\n') - 1
		case script && strings.IndexByte("\n;|&>", c) >= 0:
			if c == '>' && word.String() == "2" {
				begun = false
			}
			end()
			words = append(words, host.Word{Text: ";"})
		case strings.IndexByte(" \t\r\n", c) >= 0:
			end()
		default:
			add(text[i : i+1])
		}

		if text[i] == '\n' && (i == 0 || text[i-1] != '\\') {
			at.Line++
		}
	}
	end()
	return words
}

// variables are the environment of a command. A later one replaces an earlier one.
type variables []host.Word

func (v variables) lookup(name string) (value host.Word, ok bool) {
	for _, w := range slices.Backward(v) {
		if w.Text, ok = strings.CutPrefix(w.Text, name+"="); ok {
			return w, true
		}
	}
	return host.Word{}, false
}

func (v variables) value(name string) string {
	w, _ := v.lookup(name)
	return w.Text
}

var (
	variableName = regexp.MustCompile(`^[A-Za-z_]\w*$`)

	// These match a reference to a variable, or an escaped dollar sign.
	inUnit  = regexp.MustCompile(`\$\$|\$\{\w+\}`)
	inPod   = regexp.MustCompile(`\$\$|\$\(\w+\)`)
	inShell = regexp.MustCompile(`\$\{\w+\}|\$\w+`)
)

// expand replaces the references in a word. systemd takes an unknown variable as empty; anywhere else, something
// that we do not see may set it. A word whose value is one variable gets the origin of that.
func (v variables) expand(w host.Word, references *regexp.Regexp) host.Word {
	w.Text = references.ReplaceAllStringFunc(w.Text, func(reference string) string {
		if reference == "$$" {
			return "$"
		}

		value, ok := v.lookup(strings.Trim(reference, "${}()"))
		if ok && (w.Text == reference || strings.HasSuffix(w.Text, "="+reference)) && value.Origin.File != "" {
			w.Origin = value.Origin
		}
		w.Unresolved = w.Unresolved || value.Unresolved || !ok && references != inUnit
		return value.Text
	})

	if references == inShell && strings.ContainsAny(w.Text, "$`") {
		w.Unresolved = true
	}
	return w
}

// launchers are programs that only run the command in their arguments.
var launchers = []string{"exec", "env", "nice", "ionice", "taskset", "chrt", "numactl", "nohup", "stdbuf"}

// etcdIn returns the program and the settings if a command runs etcd, directly or through a shell.
func etcdIn(command []host.Word, environment variables) (program string, s host.Settings, ok bool) {
	if len(command) == 0 {
		return "", s, false
	}

	switch first := path.Base(command[0].Text); {
	case etcdProgram.MatchString(first):
		subcommand := len(command) > 1 && (command[1].Text == "grpc-proxy" || command[1].Text == "gateway")
		return command[0].Text, host.NewSettings(command[1:], environment), !subcommand

	case (first == "sh" || first == "bash") && len(command) > 2 && strings.HasSuffix(command[1].Text, "c"):
		return etcdInScript(command[2], environment)

	case slices.Contains(launchers, first) || isAssignment(command[0]):
		i := slices.IndexFunc(command, func(w host.Word) bool { return !isAssignment(w) && etcdProgram.MatchString(path.Base(w.Text)) })
		if i > 0 {
			assigned := slices.DeleteFunc(slices.Clone(command[:i]), func(w host.Word) bool { return !isAssignment(w) })
			return etcdIn(command[i:], slices.Concat(environment, assigned))
		}
	}
	return "", s, false
}

func isAssignment(w host.Word) bool {
	name, _, ok := strings.Cut(w.Text, "=")
	return ok && variableName.MatchString(name)
}

// etcdInScript finds the last command that runs etcd. It follows only the exports before it, so the settings are
// partial if the script does more.
func etcdInScript(script host.Word, environment variables) (program string, s host.Settings, ok bool) {
	var command []host.Word
	others := 0
	for _, w := range append(split(script.Text, script.Origin, true), host.Word{Text: ";"}) {
		if w.Text != ";" || w.Origin.File != "" {
			whole := inShell.FindString(w.Text) == w.Text && w.Text != ""
			if w = environment.expand(w, inShell); whole && !w.Unresolved {
				command = append(command, split(w.Text, w.Origin, false)...)
			} else {
				command = append(command, w)
			}
			continue
		}

		if its, settings, runs := etcdIn(command, environment); runs {
			program, s, ok = its, settings, true
			s.Partial = s.Partial || others > 0
		} else if len(command) == 2 && command[0].Text == "export" && isAssignment(command[1]) {
			environment = append(slices.Clip(environment), command[1])
		} else if len(command) > 0 {
			others++
		}
		command = nil
	}
	return program, s, ok
}
