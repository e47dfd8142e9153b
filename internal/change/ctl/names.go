package ctl

import (
	"fmt"
	"slices"
	"strings"
	"sync"

	ctlcommand "go.etcd.io/etcd/etcdctl/v3/ctlv3/command"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// etcdctlCommands returns the names of etcdctl's commands and subcommands, such as "member list".
var etcdctlCommands = sync.OnceValue(func() []string {
	names := strings.Fields("alarm auth check compaction completion defrag del downgrade elect endpoint get help " +
		"lease lock make-mirror member move-leader options put role snapshot txn user version watch")
	for _, c := range slices.Concat(
		ctlcommand.NewAlarmCommand().Commands(), ctlcommand.NewAuthCommand().Commands(), ctlcommand.NewCheckCommand().Commands(),
		ctlcommand.NewDowngradeCommand().Commands(), ctlcommand.NewEndpointCommand().Commands(), ctlcommand.NewLeaseCommand().Commands(),
		ctlcommand.NewMemberCommand().Commands(), ctlcommand.NewRoleCommand().Commands(), ctlcommand.NewSnapshotCommand().Commands(),
		ctlcommand.NewUserCommand().Commands(),
	) {
		names = append(names, c.Parent().Name()+" "+c.Name())
	}
	return names
})

// legacyCommands maps etcdctl commands from before API version 3 to their replacements. Many old guides still use
// these commands.
var legacyCommands = map[string]string{
	"backup": "snapshot save", "cluster-health": "endpoint health --cluster", "ls": "get --prefix --keys-only",
	"mk": "cas --absent", "rm": "del", "set": "put",
}

// checkCommandName returns an error if words starts with an obsolete command or names an unknown subcommand. For an
// unknown subcommand of a group such as "member", etcdctl would print the help and exit with 0, which a
// script would treat as success. Other mistakes are left for etcdctl to report.
func checkCommandName(words []string) error {
	if name := legacyCommands[words[0]]; name != "" {
		return fmt.Errorf("unknown command %q: use %s", words[0], name)
	}

	group := expandCommandName("", words[0]) + " "
	names := slices.Concat(etcdctlCommands(), lists.Map(commands(), func(c command) string { return c.name }))
	subcommands := nextWords(group, names)
	_, more := splitFlags(words[1:])
	if len(subcommands) == 0 || len(more) == 0 || more[0] == "help" || slices.Contains(names, expandCommandName(group, more[0])) {
		return nil
	}

	if best := config.ClosestMatch(more[0], subcommands); best != "" {
		return fmt.Errorf("unknown command %q (did you mean %s?)", group+more[0], group+best)
	}
	return fmt.Errorf("unknown command %q: after %q, use one of %s", group+more[0], strings.TrimSpace(group), strings.Join(subcommands, ", "))
}

// findCommand returns the built-in command at the start of words, and the remaining arguments. It returns nil
// if words does not start with a built-in command.
func findCommand(words []string) (*command, []string) {
	if len(words) == 0 {
		return nil, nil
	}

	first := expandCommandName("", words[0])
	flags, more := splitFlags(words[1:])
	second := ""
	if len(more) > 0 {
		second = expandCommandName(first+" ", more[0])
	}

	for _, c := range commands() {
		switch c.name {
		case first:
			return &c, words[1:]
		case second:
			return &c, slices.Concat(flags, more[1:])
		}
	}
	return nil, nil
}

// expandCommandName expands an abbreviated command name. etcdctl accepts any unambiguous abbreviation, so "defr" must
// also run the built-in "defrag". For a subcommand, prefix is the parent command followed by a space.
func expandCommandName(prefix, word string) string {
	found := slices.DeleteFunc(nextWords(prefix, etcdctlCommands()), func(name string) bool { return !strings.HasPrefix(name, word) })
	if len(found) == 1 {
		return prefix + found[0]
	}
	return prefix + word
}

// nextWords returns the distinct words that directly follow prefix in the given command names.
func nextWords(prefix string, names []string) []string {
	var words []string
	for _, name := range names {
		rest, ok := strings.CutPrefix(name, prefix)
		if word, _, _ := strings.Cut(rest, " "); ok && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	return words
}
