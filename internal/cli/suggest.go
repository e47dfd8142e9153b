package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

var (
	unknownFlagPattern    = lazyregexp.New(`^unknown long flag '--(.+)'$`)
	unexpectedWordPattern = lazyregexp.New(`^unexpected ([\w-]+)$`)
)

// unknownFlagHints contains hints for flags that etcd, etcdctl or etcdutl accepts but etcd-monitor does not. A key is
// a flag, a command followed by a flag, or just a command, which covers all its unknown flags.
var unknownFlagHints = map[string]string{
	"--ca-file": "use --cacert", "--trusted-ca-file": "use --cacert", "--cert-file": "use --cert", "--key-file": "use --key",
	"--user":     "use --username with --password-file, or set ETCDCTL_USER",
	"--password": "use --password-file, or set ETCDCTL_PASSWORD",

	"ctl defrag --data-dir": "to defragment a stopped member, use etcdutl defrag",
	"ctl snapshot restore":  "this command only prints the etcdutl commands that restore the backup",
}

// Suggest extends an error about an unknown flag or command with the name that the user probably meant.
func Suggest(app *kingpin.Application, err error) error {
	model := app.Model()
	if m := unexpectedWordPattern.FindStringSubmatch(err.Error()); m != nil {
		return unknownCommand(model, m[1])
	}
	m := unknownFlagPattern.FindStringSubmatch(err.Error())
	if m == nil {
		return err
	}

	flags := slices.Clone(model.Flags)
	instead := unknownFlagHints["--"+m[1]]
	for _, c := range model.Commands {
		flags = append(flags, c.Flags...)
		instead = cmp.Or(instead, unknownFlagHints[c.Name+" --"+m[1]], unknownFlagHints[c.Name])
	}
	if instead != "" {
		return fmt.Errorf("%w: %s", err, instead)
	}

	var names []string
	for _, f := range flags {
		if !f.Hidden {
			names = append(names, f.Name)
		}
	}
	for _, c := range model.FlattenedCommands() {
		if slices.ContainsFunc(c.Flags, func(f *kingpin.FlagModel) bool { return f.Name == m[1] }) {
			names = append(names, m[1])
		}
	}

	switch best := config.ClosestMatch(m[1], names); best {
	case "":
		return err
	case m[1]:
		return fmt.Errorf("%w: this flag belongs to another command", err)
	default:
		return fmt.Errorf("%w (did you mean --%s?)", err, best)
	}
}

func unknownCommand(model *kingpin.ApplicationModel, word string) error {
	names := lists.Map(slices.Concat(model.Commands, model.FlattenedCommands()), func(c *kingpin.CmdModel) string { return c.Name })
	if best := config.ClosestMatch(word, names); best != "" && best != word {
		return fmt.Errorf("unknown command %q (did you mean %s?)", word, best)
	}
	return fmt.Errorf("unexpected argument %q", word)
}

// SubcommandError returns an error that lists the subcommands of a group. word is the unknown
// subcommand that the user typed, or "" if the subcommand is missing.
func SubcommandError(group *kingpin.CmdModel, word string) error {
	names := lists.Map(group.Commands, func(c *kingpin.CmdModel) string { return c.Name })

	list := strings.Join(names, ", ")
	if word == "" {
		return fmt.Errorf("%s requires a subcommand: use one of %s", group.FullCommand, list)
	}
	return fmt.Errorf("unknown command %q for %s: use one of %s", word, group.FullCommand, list)
}
