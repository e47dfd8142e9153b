package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// maxArgumentFiles limits how many @file arguments are expanded. It stops the infinite loop caused by a
// file that includes itself.
const maxArgumentFiles = 1000

// argScanner finds the command in a command line. kingpin accepts a flag only after the command that
// declares it, but users expect to put flags first, as they can with etcdctl.
type argScanner struct {
	app        *kingpin.ApplicationModel
	knownFlags []*kingpin.FlagModel // used to tell a flag's value from a command name
	filesRead  int

	command *kingpin.CmdModel // the innermost command found so far, or nil
	flags   []flagArg         // the flags found before and between the command names
	help    bool              // the word "help" was found in place of a command name
	rest    []string          // the arguments that have not been scanned
}

// flagArg is one flag on the command line.
type flagArg struct {
	name  string             // as typed, including the dashes
	args  []string           // the flag, followed by its value if that is a separate argument
	model *kingpin.FlagModel // nil if the flag is unknown
}

func newArgScanner(app *kingpin.ApplicationModel) *argScanner {
	s := &argScanner{app: app, knownFlags: slices.Clone(app.Flags)}
	for _, c := range slices.Concat(app.Commands, app.FlattenedCommands()) {
		s.knownFlags = append(s.knownFlags, c.Flags...)
	}
	s.knownFlags = append(s.knownFlags, ctlFlags()...)
	return s
}

// ctlFlags returns the flags that all ctl commands accept.
func ctlFlags() []*kingpin.FlagModel { return slices.Concat(ctl.GlobalFlags()) }

// normalize moves the command names to the front of args and replaces each @file with the arguments
// in that file. Arguments after ctl are left as they are, because keys and values may begin with @.
func (s *argScanner) normalize(ctx context.Context, args []string) ([]string, error) {
	s.rest = args
	for {
		var err error
		if s.rest, err = s.expandFirst(ctx, s.rest); err != nil {
			return nil, err
		}
		if !s.scanCommand() && !s.scanFlag() {
			break
		}
		if s.command != nil && s.command.Name == "ctl" {
			return s.ctlArgs()
		}
	}

	var line, flags []string
	if s.command != nil {
		line = strings.Fields(s.command.FullCommand)
	}
	if s.help {
		return s.expandFiles(ctx, slices.Concat([]string{"help"}, line, s.rest))
	}

	for _, f := range s.flags {
		flags = append(flags, f.forKingpin()...)
	}
	return s.expandFiles(ctx, slices.Concat(line, flags, s.rest))
}

// subcommands returns the commands that can come next.
func (s *argScanner) subcommands() []*kingpin.CmdModel {
	if s.command == nil {
		return s.app.Commands
	}
	return s.command.Commands
}

// scanCommand consumes the next argument if it is a command name or "help", and reports whether it did.
func (s *argScanner) scanCommand() bool {
	if len(s.rest) == 0 {
		return false
	}

	word := s.rest[0]
	takesArgs := s.command != nil && len(s.command.Args) > 0
	i := slices.IndexFunc(s.subcommands(), func(c *kingpin.CmdModel) bool { return c.Name == word || slices.Contains(c.Aliases, word) })
	switch {
	case word == "help" && !s.help && !takesArgs:
		s.help = true
	case i >= 0:
		s.command = s.subcommands()[i]
	default:
		return false
	}

	s.rest = s.rest[1:]
	return true
}

// scanFlag consumes the next flag and its value, and reports whether it did. It consumes nothing if the
// current command has no subcommands.
func (s *argScanner) scanFlag() bool {
	if len(s.rest) == 0 || len(s.subcommands()) == 0 {
		return false
	}
	arg := s.rest[0]
	if !strings.HasPrefix(arg, "-") || arg == "-" || arg == "--" {
		return false
	}

	name, _, _ := strings.Cut(arg, "=")
	if !strings.HasPrefix(arg, "--") {
		name = arg[:2] // The value may be attached, as in -wjson.
	}
	if f := findFlag(s.app.Flags, name); f != nil && f.Name != "help" {
		return false // Flags such as --version print something instead of running a command.
	}

	model := findFlag(s.knownFlags, name)
	length := 1
	if model != nil && !model.IsBoolFlag() && arg == name {
		length = 2
	}
	if length > len(s.rest) || s.rest[length-1] == "--" {
		return false
	}

	s.flags = append(s.flags, flagArg{name: name, args: s.rest[:length], model: model})
	s.rest = s.rest[length:]
	return true
}

// findFlag looks up a flag written as --name, --no-name or -n. It returns nil if there is no such flag.
func findFlag(flags []*kingpin.FlagModel, name string) *kingpin.FlagModel {
	return lists.First(flags, func(f *kingpin.FlagModel) bool {
		return name == "--"+f.Name || name == "-"+string(f.Short) || name == "--no-"+f.Name && f.IsBoolFlag()
	})
}

// forKingpin returns the flag's arguments in kingpin's syntax. For a boolean flag, etcdctl's --name=true
// becomes --name, and --name=false becomes --no-name.
func (f flagArg) forKingpin() []string {
	if f.model == nil || !f.model.IsBoolFlag() {
		return f.args
	}

	enabled, err := strconv.ParseBool(strings.TrimPrefix(f.args[0], "--"+f.model.Name+"="))
	switch {
	case err != nil:
		return f.args
	case enabled:
		return []string{"--" + f.model.Name}
	}
	return []string{"--no-" + f.model.Name}
}

// ctlArgs returns a ctl command line with the leading flags moved to just after "ctl".
func (s *argScanner) ctlArgs() ([]string, error) {
	isHelp := func(f flagArg) bool { return f.model != nil && f.model.Name == "help" }
	if s.help || slices.ContainsFunc(s.flags, isHelp) {
		return slices.Concat([]string{"ctl", "help"}, s.rest), nil
	}

	line := []string{"ctl"}
	for _, f := range s.flags {
		switch model := findFlag(ctlFlags(), f.name); {
		case f.name == "--username", f.name == "--password-file":
			return nil, fmt.Errorf("ctl does not accept %s: use --user with ETCDCTL_PASSWORD, or use --config.file", f.name)
		case model == nil:
			return nil, fmt.Errorf("%s is not a global flag of ctl: remove it, or put it after the subcommand that accepts it", f.name)
		case f.args[0] == "--no-"+model.Name: // etcdctl does not support the --no- prefix.
			line = append(line, "--"+model.Name+"=false")
		default:
			line = append(line, f.args...)
		}
	}
	return append(line, s.rest...), nil
}

// expandFiles expands every @file that comes before "--".
func (s *argScanner) expandFiles(ctx context.Context, args []string) (expanded []string, err error) {
	for {
		if args, err = s.expandFirst(ctx, args); err != nil {
			return nil, err
		}
		if len(args) == 0 || args[0] == "--" {
			return append(expanded, args...), nil
		}

		expanded = append(expanded, args[0])
		args = args[1:]
	}
}

// expandFirst replaces an @file at the start of args with the arguments in that file. It returns
// when ctx is cancelled, even if the file is a pipe without a writer.
func (s *argScanner) expandFirst(ctx context.Context, args []string) ([]string, error) {
	for len(args) > 0 && strings.HasPrefix(args[0], "@") {
		file := args[0][1:]
		s.filesRead++
		if s.filesRead > maxArgumentFiles {
			return nil, fmt.Errorf("too many argument files: check whether %s includes itself", file)
		}

		content, err := textfile.Await(ctx, func() ([]string, error) { return kingpin.ExpandArgsFromFile(file) })
		if err != nil {
			return nil, err
		}
		args = slices.Concat(content, args[1:])
	}
	return args, nil
}

// subcommandError explains a parse failure caused by a missing or unknown subcommand. The error lists the
// valid subcommands. For any other failure, it returns nil.
func (s *argScanner) subcommandError() error {
	hasDefault := slices.ContainsFunc(s.subcommands(), func(c *kingpin.CmdModel) bool { return c.Default })
	hasUnknownFlag := slices.ContainsFunc(s.flags, func(f flagArg) bool { return f.model == nil })
	switch {
	case s.command == nil, len(s.subcommands()) == 0, hasDefault, hasUnknownFlag:
		return nil
	case len(s.rest) == 0:
		return cli.SubcommandError(s.command, "")
	case strings.HasPrefix(s.rest[0], "-"):
		return nil
	}
	return cli.SubcommandError(s.command, s.rest[0])
}
