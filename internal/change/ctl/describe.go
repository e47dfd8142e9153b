package ctl

import (
	"io"
	"slices"

	"github.com/alecthomas/kingpin/v2"
)

// This file describes the command line of ctl without running anything. The tests of the whole
// program check the manual and the promises of released versions with it.

// Commands returns our own commands with all their flags. Their names begin with "ctl".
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

// EtcdctlCommands returns the commands of etcdctl and their subcommands, such as "member list".
func EtcdctlCommands() []string { return slices.Clone(etcdctlCommands()) }

// GlobalFlags returns the flags that can come before a command: ours, and those of etcdctl.
func GlobalFlags() (own, etcdctl []*kingpin.FlagModel) {
	for _, f := range new(target).declare().Model().Flags {
		if slices.Contains(targetFlags, f.Name) {
			own = append(own, f)
		} else {
			etcdctl = append(etcdctl, f)
		}
	}
	return own, etcdctl
}

// Parse parses the arguments as Run does. If the command is none of ours, own is false, and
// forEtcdctl has the arguments that etcdctl would get.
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
