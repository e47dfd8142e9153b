package local

import (
	"context"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// variables is a list of NAME=value assignments. Later assignments override earlier ones.
type variables []host.Word

func (v variables) lookup(name string) (value host.Word, ok bool) {
	for _, w := range slices.Backward(v) {
		if w.Text, ok = strings.CutPrefix(w.Text, name+"="); ok {
			return w, true
		}
	}
	return host.Word{}, false
}

// value returns a variable's value, or "" if it is unset or unknown.
func (v variables) value(name string) string {
	w, _ := v.lookup(name)
	text, _ := w.Value(w.Text).Text()
	return text
}

// environment holds the known environment variables of a command.
type environment struct {
	// incomplete is true if the command may have variables that we do not know about. presumed is true if
	// even the known variables may be overridden, so that their values are only a guess.
	incomplete, presumed bool

	assigned      variables
	index         map[string]int  // position in assigned of each variable's effective value
	used          map[string]bool // variables that the command refers to
	expandedBytes int             // total bytes substituted so far
}

func newEnvironment(assignments ...host.Word) *environment {
	e := &environment{index: map[string]int{}, used: map[string]bool{}}
	e.set(assignments...)
	return e
}

func (e *environment) set(assignments ...host.Word) {
	for _, w := range assignments {
		name, _, _ := strings.Cut(w.Text, "=")
		e.index[name], e.assigned = len(e.assigned), append(e.assigned, w)
	}
}

// markUncertainUnless marks all settings as uncertain if understood is false, which callers pass for syntax that
// they cannot interpret.
func (e *environment) markUncertainUnless(understood bool) {
	if !understood {
		e.presumed = true
	}
}

// setUnknown records variables that may be unset or have any value.
func (e *environment) setUnknown(origin host.Origin, names ...string) {
	for _, name := range names {
		e.set(host.Word{Text: name + "=" + unresolved, Origin: origin, Unresolved: true})
	}
}

// all returns the effective assignment of each variable.
func (e *environment) all() (all variables) {
	for i, w := range e.assigned {
		name, _, _ := strings.Cut(w.Text, "=")
		if at, ok := e.index[name]; ok && at == i {
			all = append(all, w)
		}
	}
	return all
}

// resolveVariable returns the text to substitute for a variable. An unset variable expands to "" if certain is true
// and all variables are known, and is unresolved otherwise. The total size of all substitutions is capped,
// because repeated references can expand a small file enormously.
func (e *environment) resolveVariable(name string, certain bool) host.Word {
	i, ok := e.index[name]
	if !ok && certain && !e.incomplete {
		return host.Word{}
	}
	if !ok {
		return host.Word{Text: unresolved, Unresolved: true}
	}

	w := e.assigned[i]
	e.used[name], w.Text = true, w.Text[len(name)+1:]
	if e.expandedBytes += len(w.Text); w.Unresolved || e.expandedBytes > maxFileSize {
		w.Text, w.Unresolved = unresolved, true
	}
	return w
}

var (
	variableName = lazyregexp.New(`^[A-Za-z_]\w*$`)

	// These match a reference to a variable, or an escaped dollar sign.
	unitVariableRef = lazyregexp.New(`\$\$|\$\{[^$}]*\}`)
	podVariableRef  = lazyregexp.New(`\$\$|\$\(\w+\)`)
)

// expand substitutes the variable references in a word. In a unit, an unset variable is empty. In a pod, it
// is unresolved, because it may be set somewhere that we cannot see. If the word's value is a single
// variable, the word takes on that variable's origin.
func (e *environment) expand(w host.Word, references *lazyregexp.Regexp) host.Word {
	w.Text = references.ReplaceAllStringFunc(w.Text, func(reference string) string {
		if reference == "$$" {
			return "$"
		}

		name := reference[2 : len(reference)-1]
		value := e.resolveVariable(name, references == unitVariableRef && variableName.MatchString(name))
		if before, last := strings.CutSuffix(w.Text, reference); last && (before == "" || strings.HasSuffix(before, "=")) && value.Origin.Line > 0 {
			w.Origin = value.Origin
		}
		return value.Text
	})

	w.Unresolved = w.Unresolved || strings.Contains(w.Text, unresolved)
	return w
}

// settings returns the settings that etcd would have with these arguments in this environment.
func (e *environment) settings(args []host.Word) host.Settings {
	s := host.NewSettings(args, e.all())
	s.Partial, s.Presumed = s.Partial || e.incomplete || e.presumed, s.Presumed || e.presumed

	// A variable such as ETCD_HOME that the command uses is not a misspelt setting.
	s.All = slices.DeleteFunc(s.All, func(given host.Setting) bool { return e.used[given.Written] && host.KindOf(given.Name) == "" })
	if e.incomplete { // An unknown NO_PROXY could disable the proxies, so report none.
		s.Proxies = nil
	}
	return s
}

// systemdEnvOrigin is the origin of the variables that systemd gives to all units.
var systemdEnvOrigin = host.Origin{File: "systemctl show-environment"}

var defaultEnvironment = lazyregexp.New(`(?m)^\s*DefaultEnvironment\s*=\s*\S`)

// managerEnvironment returns the variables that systemd gives to all units.
func managerEnvironment(ctx context.Context) *environment {
	e := newEnvironment()
	if !exists("/run/systemd/system") { // There is no systemd to ask.
		files := slices.Concat(glob("/etc/systemd/system.conf"), glob("/etc/systemd/system.conf.d/*.conf"))
		e.incomplete = slices.ContainsFunc(files, func(file string) bool { text, _ := readFile(file); return defaultEnvironment.Match(text) })
		return e
	}

	ctx, cancel := context.WithTimeout(ctx, systemdTimeout)
	defer cancel()
	out, err := runSystemdTool(ctx, maxFileSize, "systemctl", "show-environment")
	e.incomplete = err != nil
	for line := range strings.SplitSeq(string(out), "\n") {
		// systemctl shell-quotes values that contain special characters.
		if w := (host.Word{Text: line, Origin: systemdEnvOrigin, Unresolved: strings.ContainsAny(line, `'"\`)}); isAssignment(w) {
			e.set(w)
		}
	}
	return e
}

// parseEnvironment parses an environment file as systemd does (systemd.exec(5), EnvironmentFile=). A # after
// a value is part of the value and does not start a comment.
func parseEnvironment(file, text string) (all variables, flaws []host.Flaw) {
	text = strings.ReplaceAll(text, "\r\n", "\n")
	continuedComment := false // Only systemd before 254 continues a comment after a backslash.
	for origin := (host.Origin{File: file, Line: 1}); text != ""; origin.Line++ {
		line, rest, _ := strings.Cut(text, "\n")
		written, _, assigns := strings.Cut(line, "=")
		name := strings.TrimSpace(written)
		if !assigns || isComment(name) {
			text, continuedComment = rest, isComment(name) && strings.HasSuffix(line, `\`)
			continue
		}

		value, rest := environmentValue(text[len(written)+1:])
		if variableName.MatchString(name) {
			all = append(all, host.Word{Text: name + "=" + value, Origin: origin, Unresolved: continuedComment || strings.Contains(value, unresolved)})
		} else if exported, ok := strings.CutPrefix(name, "export ETCD_"); ok {
			flaws = append(flaws, host.Flaw{
				Origin: origin, Text: "systemd ignores ETCD_" + exported + ", because its line begins with export",
				Mend: "Remove the word export in " + origin.String() + ".",
			})
		}
		origin.Line += strings.Count(text[:len(text)-len(rest)], "\n") - 1
		text, continuedComment = rest, false
	}
	return all, flaws
}

// environmentValue parses the value at the start of text, and returns it with the remaining lines. A quote is
// special only at the start of the value or after another quoted part.
func environmentValue(text string) (_, rest string) {
	var value strings.Builder
	var quote byte
	bare := false
	for i := 0; i < len(text); i++ {
		switch c := text[i]; {
		case c == '\n' && quote == 0:
			text, rest = text[:i], text[i+1:]
		case c == '\\' && quote != '\'' && i+1 < len(text):
			if i++; text[i] == '"' {
				value.WriteByte('"')
			} else if text[i] != '\n' {
				value.WriteString(unresolved)
			}
			bare = quote == 0
		case c == quote && quote != 0:
			quote = 0
		case quote == 0 && !bare && (c == '"' || c == '\''):
			quote = c
		case quote != 0 || bare || (c != ' ' && c != '\t'):
			value.WriteByte(c)
			bare = quote == 0
		}
	}

	if bare {
		return strings.TrimRight(value.String(), " \t"), rest
	}
	return value.String(), rest
}
