package cli

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// WarningPrefix is how a warning on standard error begins.
const WarningPrefix = "etcd-monitor: warning: "

// Input holds the flags of a command line, to warn about those that have no effect. They are no
// errors, because scripts for released versions and for etcdctl pass them. Variables are shared
// by all commands like a file, so one that another command uses needs no warning.
type Input struct {
	given map[string]string // the flags on the command line, by name without dashes; a switch is true or false
	// variables are the names of those that are set, by their flag, unless that is a key, which other commands have too.
	variables map[string]string
	// AsComments makes the warnings comments, for commands whose output may be passed to a shell.
	AsComments bool
	warned     []string
}

// NoEffect says that flags have no effect under a condition.
type NoEffect struct {
	When  bool
	Flags string // names or patterns, separated by spaces; one after ! is an exception
	Why   string
}

// Covers reports whether the row is about a flag.
func (r NoEffect) Covers(flag string) bool {
	covered := false
	for pattern := range strings.FieldsSeq(r.Flags) {
		pattern, except := strings.CutPrefix(pattern, "!")
		if is, err := path.Match(pattern, flag); is && err == nil {
			covered = !except
		}
	}
	return covered
}

// Record makes the parser note the flags that a command is given, including those of its parents.
func (in *Input) Record(cmd *kingpin.CmdClause) {
	cmd.PreAction(func(parsed *kingpin.ParseContext) error {
		for _, e := range parsed.Elements {
			if f, ok := e.Clause.(*kingpin.FlagClause); ok && e.Value != nil {
				in.Note(f.Model().Name, *e.Value)
			}
		}
		in.noteVariables(cmd.Model().Flags)
		return nil
	})
}

func (in *Input) noteVariables(flags []*kingpin.FlagModel) {
	in.variables = map[string]string{}
	for _, f := range flags {
		if _, key := f.Value.(*KeyFlag); !key && os.Getenv(f.Envar) != "" && !in.Has(f.Name) {
			in.variables[f.Name] = f.Envar
		}
	}
}

// Note notes a flag that is on the command line, for callers that parse it themselves.
func (in *Input) Note(flag, value string) {
	if in.given == nil {
		in.given = map[string]string{}
	}
	in.given[flag] = value
}

// Value returns the value of a flag on the command line, or "". That of a switch is true or false.
func (in *Input) Value(flag string) string { return in.given[flag] }

// Has reports whether one of the flags is on the command line.
func (in *Input) Has(flags ...string) bool {
	return slices.ContainsFunc(flags, func(flag string) bool {
		_, ok := in.given[flag]
		return ok
	})
}

// Ignored returns a warning for each given flag or variable that has no effect, with the first reason.
func (in *Input) Ignored(rows ...NoEffect) []config.Warning {
	var list []config.Warning
	for _, flag := range slices.Sorted(maps.Keys(in.given)) {
		if i := slices.IndexFunc(rows, func(r NoEffect) bool { return r.When && r.Covers(flag) }); i >= 0 {
			list = append(list, NoEffectWarning(config.Origin{Source: config.CommandLine, Name: "--" + flag}, rows[i].Why))
		}
	}

	// A row about all flags says that they are meant for another command.
	for _, flag := range slices.Sorted(maps.Keys(in.variables)) {
		if i := slices.IndexFunc(rows, func(r NoEffect) bool { return r.When && r.Covers(flag) && !strings.HasPrefix(r.Flags, "*") }); i >= 0 {
			list = append(list, NoEffectWarning(config.Origin{Source: config.Environment, Name: in.variables[flag]}, rows[i].Why))
		}
	}
	return list
}

// NoEffectWarning returns the warning that a flag or a variable has no effect.
func NoEffectWarning(o config.Origin, why string) config.Warning {
	return config.Warning{Origin: o, Message: "has no effect: " + why}
}

// Warn prints a warning for each given flag that has no effect.
func (in *Input) Warn(stderr io.Writer, rows ...NoEffect) { in.Print(stderr, in.Ignored(rows...)) }

// WarnOfKeys prints the warnings about keys without an effect that are in these sections. Other
// keys are for other commands, whose flags may provide what they need.
func (in *Input) WarnOfKeys(stderr io.Writer, file *config.File, sections ...string) {
	in.Print(stderr, slices.DeleteFunc(file.Ignored(), func(w config.Warning) bool {
		return !slices.ContainsFunc(sections, func(s string) bool {
			return w.Key == s || strings.HasPrefix(w.Key, s+".") || strings.HasPrefix(w.Key, s+"[")
		})
	}))
}

// Print prints warnings, each once, and only the first reason why a flag has no effect.
func (in *Input) Print(stderr io.Writer, warnings []config.Warning) {
	for _, w := range warnings {
		about := w.String()
		if w.Origin.Source == config.CommandLine {
			about = w.Origin.Name
		}
		if slices.Contains(in.warned, about) {
			continue
		}

		in.warned = append(in.warned, about)
		line := WarningPrefix + w.String()
		if in.AsComments {
			line = "# " + line
		}
		_, _ = fmt.Fprintln(stderr, line)
	}
}
