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

// WarningPrefix is the prefix of warnings on standard error.
const WarningPrefix = "etcd-monitor: warning: "

// Input records the flags on a command line in order to warn about those that have no effect. Such flags are
// not errors, because scripts written for etcdctl pass them. Like the configuration
// file, environment variables are shared by all commands, so a variable that another command uses causes no
// warning.
type Input struct {
	given map[string]string // values by flag name, without dashes; "true" or "false" for a boolean flag
	flags []GivenFlag       // in the order of the command line, with repeated flags
	// variables maps flag names to the environment variables that set them. It omits flags for configuration
	// keys, which other commands also use.
	variables map[string]string
	// AsComments formats warnings as shell comments, for commands whose output may be piped to a shell.
	AsComments bool
	warned     []string
}

// GivenFlag is a flag on the command line. Its name has no dashes.
type GivenFlag struct{ Name, Value string }

// NoEffectRule is a rule stating that Flags have no effect if When is true, for the reason Why.
type NoEffectRule struct {
	When  bool
	Flags string // space-separated names or glob patterns; a leading ! excludes a flag
	Why   string
}

// Covers reports whether flag matches the rule's Flags.
func (r NoEffectRule) Covers(flag string) bool {
	covered := false
	for pattern := range strings.FieldsSeq(r.Flags) {
		pattern, except := strings.CutPrefix(pattern, "!")
		if is, err := path.Match(pattern, flag); is && err == nil {
			covered = !except
		}
	}
	return covered
}

// Record registers a parser hook that records the flags passed to cmd, including the flags of its parent commands.
func (in *Input) Record(cmd *kingpin.CmdClause) {
	cmd.PreAction(func(parsed *kingpin.ParseContext) error {
		for _, e := range parsed.Elements {
			if f, ok := e.Clause.(*kingpin.FlagClause); ok && e.Value != nil {
				in.Note(f.Model().Name, *e.Value)
			}
		}
		in.recordVariables(cmd.Model().Flags)
		return nil
	})
}

func (in *Input) recordVariables(flags []*kingpin.FlagModel) {
	in.variables = map[string]string{}
	for _, f := range flags {
		if _, key := f.Value.(*KeyFlag); !key && os.Getenv(f.Envar) != "" && !in.Has(f.Name) {
			in.variables[f.Name] = f.Envar
		}
	}
}

// Note records a command-line flag. It is for callers that parse flags themselves.
func (in *Input) Note(flag, value string) {
	if in.given == nil {
		in.given = map[string]string{}
	}
	in.given[flag] = value
	in.flags = append(in.flags, GivenFlag{Name: flag, Value: value})
}

// Value returns the value of a command-line flag, or "" if the flag was not given. The value of a boolean
// flag is "true" or "false".
func (in *Input) Value(flag string) string { return in.given[flag] }

// Has reports whether any of the flags is on the command line.
func (in *Input) Has(flags ...string) bool {
	return slices.ContainsFunc(flags, func(flag string) bool {
		_, ok := in.given[flag]
		return ok
	})
}

// NoEffectWarnings returns a warning for each given flag or environment variable that has no effect. The reason comes
// from the first rule that applies.
func (in *Input) NoEffectWarnings(rows ...NoEffectRule) []config.Warning {
	var list []config.Warning
	for _, flag := range slices.Sorted(maps.Keys(in.given)) {
		if i := slices.IndexFunc(rows, func(r NoEffectRule) bool { return r.When && r.Covers(flag) }); i >= 0 {
			list = append(list, NoEffectWarning(config.Origin{Source: config.CommandLine, Name: "--" + flag}, rows[i].Why))
		}
	}

	// For environment variables, skip rules that match all flags ("*"). If no flag has an effect, the
	// variables were set for another command.
	for _, flag := range slices.Sorted(maps.Keys(in.variables)) {
		if i := slices.IndexFunc(rows, func(r NoEffectRule) bool { return r.When && r.Covers(flag) && !strings.HasPrefix(r.Flags, "*") }); i >= 0 {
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
func (in *Input) Warn(stderr io.Writer, rows ...NoEffectRule) {
	in.Print(stderr, in.NoEffectWarnings(rows...))
}

// WarnUnusedKeys warns about configuration keys in the given sections that have no effect. Other sections are
// not checked, because they belong to other commands, and a key there may take effect with those commands'
// flags.
func (in *Input) WarnUnusedKeys(stderr io.Writer, file *config.File, sections ...string) {
	in.Print(stderr, slices.DeleteFunc(file.Ignored(), func(w config.Warning) bool {
		return !slices.ContainsFunc(sections, func(s string) bool {
			return w.Key == s || strings.HasPrefix(w.Key, s+".") || strings.HasPrefix(w.Key, s+"[")
		})
	}))
}

// Print prints the warnings that have not been printed yet. It prints at most one warning for each command-line flag.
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
