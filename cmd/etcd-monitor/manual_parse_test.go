package main

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"
	"github.com/spf13/cobra"
	ctlcommand "go.etcd.io/etcd/etcdctl/v3/ctlv3/command"
	"go.etcd.io/etcd/etcdutl/v3/etcdutl"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

var (
	// errIncomplete is the error for a command line that is right as far as it goes.
	errIncomplete = errors.New("incomplete")
	// errSettings is the error for flags of serve that exist, but are no valid configuration.
	errSettings = errors.New("invalid settings")
)

// lineParser gives command lines to the parsers of the programs, and runs nothing.
type lineParser struct {
	t     *testing.T
	files *standIns
	seen  map[string]error
}

func newLineParser(t *testing.T) *lineParser {
	return &lineParser{t: t, files: newStandIns(t), seen: map[string]error{}}
}

// placeholder matches what the reader or the shell replaces: $NAME, ${NAME}, NAME, and dots.
var placeholder = regexp.MustCompile(`\$\{[^}]*\}|\$[\w@]+|\b[A-Z][A-Z0-9_]+\b|\bN\b|\.\.\.`)

// moreFlags matches a placeholder that may stand for any number of flags.
var moreFlags = regexp.MustCompile(`^(\$\{?[\w@]+\}?|\.\.\.|FLAGS)$`)

// accept returns nil if the program accepts the words with some values for their placeholders.
func (p *lineParser) accept(words []string) error {
	i := slices.IndexFunc(words, placeholder.MatchString)
	if i < 0 {
		return p.parse(words)
	}

	var first error
	if moreFlags.MatchString(words[i]) {
		first = p.accept(slices.Delete(slices.Clone(words), i, i+1))
		if first == nil || errors.Is(first, errSettings) { // the flags that are left out may complete them
			return nil
		}
	}
	for _, value := range []string{"1", "1m", "https://127.0.0.1:1"} {
		filled := slices.Clone(words)
		filled[i] = placeholder.ReplaceAllString(words[i], value)
		err := p.accept(filled)
		if err == nil || strings.Contains(err.Error(), "unknown long flag") {
			return err
		}
		if first == nil || errors.Is(err, errIncomplete) {
			first = err
		}
	}
	return first
}

func (p *lineParser) parse(words []string) error {
	line := strings.Join(words, "\x00")
	if err, ok := p.seen[line]; ok {
		return err
	}

	switch words[0] {
	case "etcdctl":
		p.seen[line] = parseCobra(etcdctlTree(), words[1:])
	case "etcdutl":
		p.seen[line] = parseCobra(etcdutlTree(), words[1:])
	default:
		p.seen[line] = p.parseOwn(words[1:])
	}
	return p.seen[line]
}

// parseOwn parses an etcd-monitor command line. The flags of serve get their values checked only
// with the configuration, so check config does that.
func (p *lineParser) parseOwn(args []string) error {
	app, _ := newApp(io.Discard, io.Discard)
	args, err := newArgScanner(app.Model()).normalize(p.t.Context(), args)
	if err != nil {
		return err
	}
	if len(args) > 0 && args[0] == "ctl" {
		return parseWithCtl(args[1:])
	}

	if slices.ContainsFunc(args, func(a string) bool { return strings.HasPrefix(a, "--completion-script-") }) {
		_, err := app.ParseContext(args) // Parse would print the script to the real output
		return err
	}
	helped := false
	app.Terminate(func(int) { helped = true })
	name, err := cli.Parse(app, args)
	if helped {
		return nil
	}
	if err != nil || name != "serve" || slices.Contains(args, "--run-benchmark") {
		return incomplete(err)
	}

	var flags []string
	for _, arg := range args {
		flag, _, _ := strings.Cut(arg, "=")
		if file := p.files.of(strings.TrimPrefix(flag, "--")); file != "" {
			arg = flag + "=" + file
		}
		if arg != "serve" && arg != "--local" { // That would look at this machine.
			flags = append(flags, arg)
		}
	}
	if err := checksClean(p.t, flags...); err != nil {
		return fmt.Errorf("%w: %w", errSettings, err)
	}
	return nil
}

// incomplete marks the errors of kingpin about what is missing.
func incomplete(err error) error {
	if err != nil && (errors.Is(err, kingpin.ErrCommandNotSpecified) || strings.HasPrefix(err.Error(), "required ") || strings.HasPrefix(err.Error(), "must select a subcommand")) {
		return fmt.Errorf("%w: %w", errIncomplete, err)
	}
	return err
}

// parseWithCtl parses a command of ctl: one of ours, or one of etcdctl.
func parseWithCtl(args []string) error {
	own, args, err := ctl.Parse(args)
	if own || err != nil {
		return incomplete(err)
	}
	if len(args) > 0 && args[0] == "help" { // The topic must exist, but needs no arguments.
		if err := parseWithCtl(args[1:]); !errors.Is(err, errIncomplete) {
			return err
		}
		return nil
	}

	// A group such as "repair" may consist of our commands only.
	if len(args) > 0 && hasSubcommands(args[len(args)-1], ownCommandsOfCtl()) {
		if root := etcdctlTree(); root.ParseFlags(args) == nil && root.Flags().NArg() == 1 {
			return fmt.Errorf("%w: %s needs a subcommand", errIncomplete, args[len(args)-1])
		}
	}
	return parseCobra(etcdctlTree(), args)
}

// ownCommandsOfCtl returns the names of our commands, such as "member add".
func ownCommandsOfCtl() []string {
	var names []string
	for _, c := range ctl.Commands() {
		names = append(names, strings.TrimPrefix(c.Name, "ctl "))
	}
	return names
}

func hasSubcommands(group string, names []string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(name, group+" ") })
}

// etcdctlTree returns the commands of etcdctl, which does not export their root.
func etcdctlTree() *cobra.Command {
	root := &cobra.Command{Use: "etcdctl"}
	root.AddCommand(
		ctlcommand.NewAlarmCommand(), ctlcommand.NewAuthCommand(), ctlcommand.NewCheckCommand(), ctlcommand.NewCompactionCommand(),
		ctlcommand.NewCompletionCommand(), ctlcommand.NewDefragCommand(), ctlcommand.NewDelCommand(), ctlcommand.NewDowngradeCommand(),
		ctlcommand.NewElectCommand(), ctlcommand.NewEndpointCommand(), ctlcommand.NewGetCommand(), ctlcommand.NewLeaseCommand(),
		ctlcommand.NewLockCommand(), ctlcommand.NewMakeMirrorCommand(), ctlcommand.NewMemberCommand(), ctlcommand.NewMoveLeaderCommand(),
		ctlcommand.NewOptionsCommand(root), ctlcommand.NewPutCommand(), ctlcommand.NewRoleCommand(), ctlcommand.NewSnapshotCommand(),
		ctlcommand.NewTxnCommand(), ctlcommand.NewUserCommand(), ctlcommand.NewVersionCommand(), ctlcommand.NewWatchCommand(),
	)

	// Our own commands declare the same global flags.
	_, global := ctl.GlobalFlags()
	for _, f := range global {
		flag := root.PersistentFlags().VarPF(typedValue{f.Value}, f.Name, strings.Trim(string(f.Short), "\x00"), "")
		if f.IsBoolFlag() {
			flag.NoOptDefVal = "true"
		}
	}
	return root
}

// typedValue makes the value of a flag of kingpin one of cobra.
type typedValue struct{ kingpin.Value }

func (typedValue) Type() string { return "value" }

// etcdutlTree returns the commands of etcdutl, whose root is in its package main.
func etcdutlTree() *cobra.Command {
	root := &cobra.Command{Use: "etcdutl"}
	root.PersistentFlags().Duration("timeout", 0, "")
	root.PersistentFlags().StringP("write-out", "w", "simple", "")
	root.AddCommand(etcdutl.NewDefragCommand(), etcdutl.NewSnapshotCommand(), etcdutl.NewHashKVCommand(),
		etcdutl.NewVersionCommand(), etcdutl.NewCompletionCommand(), etcdutl.NewMigrateCommand())
	return root
}

// optionalInUse matches what is not a required argument in the usage line of a command.
var optionalInUse = regexp.MustCompile(`\[[^\]]*\]|<value> \(.*\)`)

// parseCobra does what cobra does before it runs a command. Most commands count their
// arguments only when they run, so their usage lines stand in for that.
func parseCobra(root *cobra.Command, args []string) error {
	cmd, rest, err := root.Find(args)
	if err != nil {
		return err
	}
	cmd.InitDefaultHelpFlag()
	if err := cmd.ParseFlags(rest); err != nil || cmd.Flags().Changed("help") {
		return err
	}

	given := cmd.Flags().Args()
	takesNone := cmd.HasSubCommands() || strings.TrimSuffix(cmd.Use, " [options]") == cmd.Name() && cmd.Args == nil
	switch {
	case takesNone && len(given) > 0:
		return fmt.Errorf("%s takes no argument %q", cmd.CommandPath(), given[0])
	case cmd.HasSubCommands(), len(given) < strings.Count(optionalInUse.ReplaceAllString(cmd.Use, ""), "<"):
		return fmt.Errorf("%w: the usage is %s", errIncomplete, cmd.UseLine())
	}
	if err := errors.Join(cmd.ValidateArgs(given), cmd.ValidateRequiredFlags()); err != nil {
		return fmt.Errorf("%w: %w", errIncomplete, err)
	}
	return nil
}
