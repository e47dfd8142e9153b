package main

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ctl"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

const commandsPreface = "# Commands\n\n" +
	"This page lists every command with its arguments and flags. It is generated from the program's help by `make generate`. " +
	"A command's flags also apply to its subcommands. " +
	"Flags that set a configuration key, such as `--endpoints`, are listed in [Configuration](configuration.md).\n"

// TestManualReferenceMatchesDeclaredCommands compares docs/commands.md with what the program declares.
func TestManualReferenceMatchesDeclaredCommands(t *testing.T) {
	golden.Check(t, repo+"/docs/commands.md", commandsDocument())
}

func commandsDocument() string {
	var b strings.Builder
	b.WriteString(commandsPreface)

	// ctl parses its own command line, so the model of the program knows only its name.
	own, ofEtcdctl := ctl.GlobalFlags()
	global := slices.Concat(own, ofEtcdctl)
	app, _ := newApp(io.Discard, io.Discard)
	for _, c := range app.Model().Commands {
		if c.Name == "ctl" {
			c.Flags, c.Args, c.Commands = global, nil, ctl.Commands()
		}
		if c.Name != "help" {
			describeCommand(&b, c, nil, "##")
		}
	}
	return b.String()
}

// describeCommand writes the sections of a command and of its subcommands, which leave out the flags that they inherit.
func describeCommand(b *strings.Builder, c *kingpin.CmdModel, inherited []*kingpin.FlagModel, heading string) {
	if c.Hidden {
		return
	}
	fmt.Fprintf(b, "\n%s %s\n\n%s\n", heading, c.FullCommand, asMarkdown(c.Help))

	var rows []string
	for _, a := range c.Args {
		rows = append(rows, helpRow(strings.ToUpper(a.Name), a.Help, a.Default))
	}
	for _, f := range c.Flags {
		repeated := slices.ContainsFunc(inherited, func(other *kingpin.FlagModel) bool { return other.Name == f.Name && other.Help == f.Help })
		setsKey := slices.ContainsFunc(config.Flags(), func(k config.Flag) bool { return k.Name == f.Name && k.Help == f.Help })
		if !f.Hidden && !repeated && !setsKey {
			rows = append(rows, helpRow("--"+f.Name, f.Help, f.Default))
		}
	}
	if len(rows) > 0 {
		b.WriteString("\n| Argument or flag | Default | Description |\n|---|---|---|\n" + strings.Join(rows, ""))
	}

	for _, sub := range c.Commands {
		describeCommand(b, sub, slices.Concat(inherited, c.Flags), "###")
	}
}

func helpRow(name, help string, defaults []string) string {
	return fmt.Sprintf("| `%s` | %s | %s |\n", name, asMarkdown(strings.Join(defaults, ", ")), asMarkdown(help))
}

// asMarkdown keeps a help text on one line, and free of markup.
func asMarkdown(text string) string {
	return strings.NewReplacer("|", `\|`, "*", `\*`, "<", `\<`).Replace(strings.Join(strings.Fields(text), " "))
}
