package ctl

import (
	"errors"
	"fmt"
	"io"
	"math"
	"strings"

	"github.com/spf13/cobra"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// checkLine returns an error if the definitions of the commands show that a line of a batch cannot work. It selects
// the command as [target.run] does, but runs nothing.
func checkLine(args []string) error {
	flags, words := splitFlags(args)
	switch {
	case asksForHelp(flags):
		return nil
	case len(words) == 0:
		return errors.New("the line has flags, but no command")
	case words[0] == "raw":
		return checkEtcdctlLine(append(flags, words[1:]...))
	case words[0] == "help", len(words) > 1 && words[1] == "help" && isGroup(words[0]):
		return nil
	}

	if c, rest := findCommand(words); c != nil {
		if c.name == "batch" {
			return errors.New("batches cannot be nested")
		}
		_, err := c.parse(new(target), append(flags, rest...), io.Discard, io.Discard)
		return err
	}

	if err := checkCommandName(words); err != nil {
		return err
	}
	if !isBuiltinOnlyGroup(words[0]) {
		return checkEtcdctlLine(args)
	}
	if asksForHelp(words) {
		return nil
	}
	return fmt.Errorf("%s requires a subcommand", words[0])
}

// checkEtcdctlLine is [checkLine] for a command that is passed to etcdctl.
func checkEtcdctlLine(args []string) error {
	if err := new(target).checkEtcdctlTarget(args); err != nil {
		return err
	}

	etcdctlRoot.InitDefaultHelpCmd()
	cmd, rest, err := etcdctlRoot.Find(args)
	if err != nil {
		return errors.New(strings.Join(strings.Fields(err.Error()), " ")) // cobra's suggestions take several lines.
	}
	name := strings.TrimPrefix(cmd.CommandPath(), etcdctlName+" ")

	cmd.InitDefaultHelpFlag()
	defer resetFlags(cmd)
	if err := cmd.ParseFlags(rest); err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	isOn := func(flag string) bool {
		f := cmd.Flags().Lookup(flag)
		return f != nil && f.Value.String() == "true"
	}

	words := cmd.Flags().Args()
	switch {
	case isOn("help"), name == "help":
		return nil
	case !cmd.Runnable() && len(words) > 0:
		return fmt.Errorf("unknown command %q", name+" "+words[0])
	case !cmd.Runnable():
		return fmt.Errorf("%s requires a subcommand", name)
	case name == "txn":
		// The lines of both branches are valid commands, so the batch would run them all, whatever the comparison says.
		return errors.New("txn reads a transaction from standard input, which the commands of a batch do not have: " +
			"use cas, or run txn on its own")
	}

	least, most := argumentRange(cmd)
	if isOn("ignore-value") { // This flag of put takes the place of the value.
		least, most = 1, 1
	}
	if len(words) < least || len(words) > most {
		usage, _, _ := strings.Cut(strings.TrimPrefix(cmd.Use, cmd.Name()), " (")
		return fmt.Errorf("%s cannot take %s: the usage is %s", name, display.Count(len(words), "argument"), name+usage)
	}
	return cmd.ValidateArgs(words)
}

// usagePart matches a required argument, an optional one, or a remark in the usage line of an etcdctl command.
var usagePart = lazyregexp.New(`<[^>]*>|\[[^\]]*\]|\([^)]*\)`)

// argumentRange returns how many arguments a command takes. etcdctl declares that only in the usage line, and counts
// the arguments once the command is running.
func argumentRange(cmd *cobra.Command) (least, most int) {
	for _, part := range usagePart.FindAllString(cmd.Use, -1) {
		switch {
		case strings.Contains(part, "..."):
			return least, math.MaxInt
		case strings.HasPrefix(part, "<"):
			least++
			most++
		case strings.HasPrefix(part, "[") && part != "[options]":
			most++
		}
	}
	return least, most
}
