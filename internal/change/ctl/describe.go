package ctl

import (
	"io"
	"slices"

	"github.com/alecthomas/kingpin/v2"
)

// This file exposes ctl's command-line interface without running anything. The program-wide tests use it to
// check the manual.

// Commands returns the built-in commands with all their flags. Each name begins with "ctl".
func Commands() []*kingpin.CmdModel {
	var models []*kingpin.CmdModel
	for _, c := range commands() {
		t, cmd := &target{}, kingpin.New("etcd-monitor", "").Command("ctl "+c.name, c.help)
		c.add(cmd, t)
		t.addFlags(cmd)
		models = append(models, cmd.Model())
	}
	return models
}

// EtcdctlCommands returns the names of etcdctl's commands and subcommands, such as "member list".
func EtcdctlCommands() []string { return slices.Clone(etcdctlCommands()) }

// GlobalFlags returns the flags that may precede a command, split into etcd-monitor's own flags and etcdctl's.
func GlobalFlags() (own, etcdctl []*kingpin.FlagModel) {
	for _, f := range new(target).declareFlags().Model().Flags {
		if slices.Contains(targetFlags, f.Name) {
			own = append(own, f)
		} else {
			etcdctl = append(etcdctl, f)
		}
	}
	return own, etcdctl
}

// Parse parses args in the same way as Run, but does not run the command. If the command is not built in, own
// is false and forEtcdctl contains the arguments that would be passed to etcdctl.
func Parse(args []string) (own bool, forEtcdctl []string, err error) {
	t, args, err := newTarget(args)
	if err != nil {
		return false, nil, err
	}

	flags, words := splitFlags(args)
	if len(words) > 0 && words[0] == "raw" {
		return false, slices.Concat(flags, words[1:]), nil
	}
	c, rest := findCommand(words)
	if c == nil {
		return false, args, nil
	}

	_, err = c.parse(t, slices.Concat(flags, rest), io.Discard, io.Discard)
	return true, nil, err
}
