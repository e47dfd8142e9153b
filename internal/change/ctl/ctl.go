// Package ctl implements "etcd-monitor ctl". It runs every etcdctl command against the configured clusters,
// and adds built-in commands that etcdctl lacks or that are safer than their etcdctl equivalents.
//
// Run parses the flags that select the cluster (target.go) and looks up the command (names.go). Each built-in
// command has an entry in commands.go and a file named after it. If the command changes the cluster, plan.go
// prints the plan from package ops, asks for confirmation and executes the plan. All other commands are
// passed to etcdctl, which is linked into this program (etcdctl.go).
package ctl

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

const ctlHelp = `Run any etcdctl command against a cluster configured in etcd-monitor, with safer
versions of the risky ones. Without a configuration, ctl uses localhost:2379.

usage: etcd-monitor ctl [--config.file=FILE] [--cluster=NAME] [--login=monitor] <command> ...

  --config.file=FILE  Configuration file. (ETCD_MONITOR_CONFIG_FILE)
  --cluster=NAME      Name of the cluster, if several are configured.
  --login=monitor     Use the monitoring credentials, even if the cluster has
                      separate credentials for operations.
  --local             Use the etcd on this host, with its certificates.
  --platform=NAME     Platform that runs the members, used to tailor suggested
                      commands.
  --tls-server-name=NAME
                      Name to expect in etcd's certificate.

Put these flags before the command. Everything else works as in etcdctl:

  etcd-monitor ctl --cluster=east get /foo --prefix -w json

`

// Run runs a ctl command line and returns the exit code.
func Run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	t, args, err := newTarget(args)
	if err != nil {
		return cli.Fail(stderr, cli.UsageError(err))
	}
	return t.run(ctx, args, stdout, stderr)
}

// run runs a built-in command, or passes any other command on to etcdctl.
func (t *target) run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	t.stderr = stderr
	flags, words := splitFlags(args)
	switch {
	case len(words) == 0 || asksForHelp(flags), len(words) == 1 && words[0] == "help":
		return t.usage(ctx, stdout, stderr)
	case words[0] == "raw":
		return t.runInEtcdctl(ctx, slices.Concat(flags, words[1:]), stdout, stderr)
	case words[0] == "help":
		return t.help(ctx, words[1:], stdout, stderr)
	case len(words) > 1 && words[1] == "help" && isGroup(words[0]): // After any other command, "help" is an argument.
		return t.help(ctx, slices.Concat(words[:1], words[2:]), stdout, stderr)
	}

	if c, rest := findCommand(words); c != nil {
		return c.run(ctx, t, slices.Concat(flags, rest), stdout, stderr)
	}
	if err := checkCommandName(words); err != nil {
		return cli.Fail(stderr, cli.UsageError(err))
	}

	_, more := splitFlags(words[1:])
	if len(more) == 0 {
		_, _ = io.WriteString(stdout, builtinCommandsHelp(expandCommandName("", words[0])+" "))
	}
	if isBuiltinOnlyGroup(words[0]) {
		switch {
		case len(more) > 0: // checkCommandName rejects any remaining subcommand except "help".
			return t.help(ctx, slices.Concat(words[:1], more[1:]), stdout, stderr)
		case asksForHelp(words):
			return cli.ExitOK
		}
		return cli.Fail(stderr, fmt.Errorf("ctl %s requires a subcommand", words[0]))
	}

	if expandCommandName("", words[0]) == "make-mirror" {
		args = withMirrorDestPrefix(args)
	}
	return t.runInEtcdctl(ctx, args, stdout, stderr)
}

// help prints the help for a command or a group of commands. It does not read the configuration.
func (t *target) help(ctx context.Context, topic []string, stdout, stderr io.Writer) int {
	_, topic = splitFlags(topic)
	if len(topic) == 0 || topic[0] == "raw" {
		return t.usage(ctx, stdout, stderr)
	}
	if c, _ := findCommand(topic); c != nil {
		return c.run(ctx, t, []string{"--help"}, stdout, stderr)
	}

	if len(topic) == 1 || isBuiltinOnlyGroup(topic[0]) {
		_, _ = io.WriteString(stdout, builtinCommandsHelp(expandCommandName("", topic[0])+" "))
	}
	if isBuiltinOnlyGroup(topic[0]) {
		return cli.ExitOK
	}

	// Pass on only the command names, because etcdctl's help command rejects other commands' flags.
	if i := slices.IndexFunc(topic, func(word string) bool { return strings.HasPrefix(word, "-") }); i >= 0 {
		topic = topic[:i]
	}
	return etcdctl(ctx, os.Environ(), slices.Concat([]string{"help"}, topic), nil, stdout, stderr)
}

// isGroup reports whether word is a command that has subcommands.
func isGroup(word string) bool {
	return isBuiltinOnlyGroup(word) || len(nextWords(expandCommandName("", word)+" ", etcdctlCommands())) > 0
}

// isBuiltinOnlyGroup reports whether word is a group of commands that etcdctl does not have, such as "repair".
func isBuiltinOnlyGroup(word string) bool {
	return builtinCommandsHelp(word+" ") != "" && !slices.Contains(etcdctlCommands(), word)
}

func asksForHelp(args []string) bool {
	return slices.Contains(args, "--help") || slices.Contains(args, "-h")
}

// usage prints ctl's help, followed by etcdctl's help.
func (t *target) usage(ctx context.Context, stdout, stderr io.Writer) int {
	if _, err := io.WriteString(stdout, ctlHelp+builtinCommandsHelp("")+"etcdctl commands:\n\n"); err != nil {
		return cli.Fail(stderr, fmt.Errorf("cannot write to standard output: %w", err))
	}
	return etcdctl(ctx, os.Environ(), []string{"help"}, nil, stdout, stderr)
}

// builtinCommandsHelp returns the help section that lists the built-in commands whose names start with prefix, or ""
// if there are none.
func builtinCommandsHelp(prefix string) string {
	var b strings.Builder
	for _, c := range commands() {
		if strings.HasPrefix(c.name, prefix) {
			fmt.Fprintf(&b, "  %-17s %s\n", c.name, firstSentence(c.help))
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "etcd-monitor commands (to run the etcdctl command of the same name, use \"ctl raw\"):\n" + b.String() + "\n"
}

func firstSentence(s string) string {
	first, _, _ := strings.Cut(s, ". ")
	return strings.TrimSuffix(first, ".") + "."
}
