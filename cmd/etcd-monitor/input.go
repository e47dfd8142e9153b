package main

import (
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// warningPrefix is how a warning on standard error begins.
const warningPrefix = "etcd-monitor: warning: "

// input holds the flags of a command line, to warn about those that have no effect. They are no
// errors, because scripts for released versions and for etcdctl pass them. Variables are shared
// by all commands like a file, so one that another command uses needs no warning.
type input struct {
	given map[string]string // by name without dashes; a switch is true or false
	// variables are the names of those that are set, by their flag, unless that is a key, which other commands have too.
	variables map[string]string
	// comment makes the warnings comments, for commands whose output may be passed to a shell.
	comment bool
	warned  []string
}

// idle says that flags have no effect under a condition.
type idle struct {
	when  bool
	flags string // names or patterns, separated by spaces; one after ! is an exception
	why   string
}

// covers reports whether the row is about a flag.
func (r idle) covers(flag string) bool {
	covered := false
	for pattern := range strings.FieldsSeq(r.flags) {
		pattern, except := strings.CutPrefix(pattern, "!")
		if is, err := path.Match(pattern, flag); is && err == nil {
			covered = !except
		}
	}
	return covered
}

// record makes the parser note the flags that a command is given, including those of its parents.
func (in *input) record(cmd *kingpin.CmdClause) {
	cmd.PreAction(func(parsed *kingpin.ParseContext) error {
		for _, e := range parsed.Elements {
			if f, ok := e.Clause.(*kingpin.FlagClause); ok && e.Value != nil {
				in.note(f.Model().Name, *e.Value)
			}
		}
		in.noteVariables(cmd.Model().Flags)
		return nil
	})
}

func (in *input) noteVariables(flags []*kingpin.FlagModel) {
	in.variables = map[string]string{}
	for _, f := range flags {
		if _, key := f.Value.(*keyFlag); !key && os.Getenv(f.Envar) != "" && !in.has(f.Name) {
			in.variables[f.Name] = f.Envar
		}
	}
}

func (in *input) note(flag, value string) {
	if in.given == nil {
		in.given = map[string]string{}
	}
	in.given[flag] = value
}

// has reports whether one of the flags is on the command line.
func (in *input) has(flags ...string) bool {
	return slices.ContainsFunc(flags, func(flag string) bool {
		_, ok := in.given[flag]
		return ok
	})
}

// ignored returns a warning for each given flag or variable that has no effect, with the first reason.
func (in *input) ignored(rows ...idle) []config.Warning {
	var list []config.Warning
	for _, flag := range slices.Sorted(maps.Keys(in.given)) {
		if i := slices.IndexFunc(rows, func(r idle) bool { return r.when && r.covers(flag) }); i >= 0 {
			list = append(list, noEffect(config.Origin{Source: config.CommandLine, Name: "--" + flag}, rows[i].why))
		}
	}

	// A row about all flags says that they are meant for another command.
	for _, flag := range slices.Sorted(maps.Keys(in.variables)) {
		if i := slices.IndexFunc(rows, func(r idle) bool { return r.when && r.covers(flag) && !strings.HasPrefix(r.flags, "*") }); i >= 0 {
			list = append(list, noEffect(config.Origin{Source: config.Environment, Name: in.variables[flag]}, rows[i].why))
		}
	}
	return list
}

func noEffect(o config.Origin, why string) config.Warning {
	return config.Warning{Origin: o, Message: "has no effect: " + why}
}

// warn prints a warning for each given flag that has no effect.
func (in *input) warn(stderr io.Writer, rows ...idle) { in.print(stderr, in.ignored(rows...)) }

// warnOfKeys prints the warnings about keys without an effect that are in these sections. Other
// keys are for other commands, whose flags may provide what they need.
func (in *input) warnOfKeys(stderr io.Writer, file *config.File, sections ...string) {
	in.print(stderr, slices.DeleteFunc(file.Ignored(), func(w config.Warning) bool {
		return !slices.ContainsFunc(sections, func(s string) bool {
			return w.Key == s || strings.HasPrefix(w.Key, s+".") || strings.HasPrefix(w.Key, s+"[")
		})
	}))
}

// print prints warnings, each once, and only the first reason why a flag has no effect.
func (in *input) print(stderr io.Writer, warnings []config.Warning) {
	for _, w := range warnings {
		about := w.String()
		if w.Origin.Source == config.CommandLine {
			about = w.Origin.Name
		}
		if slices.Contains(in.warned, about) {
			continue
		}

		in.warned = append(in.warned, about)
		line := warningPrefix + w.String()
		if in.comment {
			line = "# " + line
		}
		_, _ = fmt.Fprintln(stderr, line)
	}
}

// serviceLink matches the variables that Kubernetes sets in a pod for each service, such as one
// that is called etcd-monitor.
var serviceLink = regexp.MustCompile(`_(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_\d+_.+)=|_PORT=(tcp|udp|sctp)://`)

// ofMakefile matches the variables that steer our own build and tests, which run this program.
var ofMakefile = regexp.MustCompile(`^ETCD_MONITOR_(TOOLS|SOAK|SEED|RECORD_RELEASE|ETCD_\d+)=`)

// unknownVariables returns a warning for each ETCD_MONITOR_ variable that no command has.
func unknownVariables(environ []string) []config.Warning {
	var known []string
	var list []config.Warning
	for _, v := range environ {
		name, value, _ := strings.Cut(v, "=")
		if !strings.HasPrefix(name, "ETCD_MONITOR_") || value == "" || serviceLink.MatchString(v) || ofMakefile.MatchString(v) {
			continue
		}
		if known == nil {
			known = variables()
		}
		if slices.Contains(known, name) {
			continue
		}

		why := "no command has this variable"
		if best := config.Nearest(name, known); best != "" {
			why += " (did you mean " + best + "?)"
		}
		list = append(list, noEffect(config.Origin{Source: config.Environment, Name: name}, why))
	}
	return list
}

// variables returns the names of the variables of all commands.
func variables() []string {
	app, _ := newApp(io.Discard, io.Discard)
	_, _ = app.ParseContext(nil) // which names the variables; an empty command line is valid
	model := app.Model()

	var names []string
	for _, c := range slices.Concat(model.Commands, model.FlattenedCommands()) {
		for _, f := range c.Flags {
			if f.Envar != "" {
				names = append(names, f.Envar)
			}
		}
	}
	return names
}
