package ctl

import (
	"context"
	"path"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
)

// This file has what the commands that print a restore share about raising the revision.

// keepRevision is the value of --kubernetes with which a restore does not raise the revision.
const keepRevision = "no"

func addKubernetesFlag(cmd *kingpin.CmdClause, value *string) {
	cmd.Flag("kubernetes", "Whether Kubernetes uses the cluster: yes, or auto to detect this from the keys. "+
		"With no, a restore does not raise the revision, so you must restart every program that watches keys.").
		Default("auto").EnumVar(value, "auto", "yes", keepRevision)
}

// commandWithoutBump returns the current command line with --kubernetes=no, and without secrets.
func (t *target) commandWithoutBump(command ...string) string {
	var before, after []string
	for _, f := range t.Flags() {
		switch f.Name {
		case "kubernetes", "password", "auth-jwt-token":
			continue
		case "user":
			f.Value, _, _ = strings.Cut(f.Value, ":")
		case "endpoints":
			if strings.Contains(f.Value, "@") { // It has a password, for which it was rejected.
				continue
			}
		case "write-out":
			if f.Value != "json" { // No other format has an effect on a plan.
				continue
			}
		case "out":
			f.Value = path.Clean(f.Value) + "-2" // A directory takes only one plan.
		}

		word := "--" + f.Name + "=" + display.ShellQuote(f.Value)
		if word == "--local=true" {
			word = "--local"
		}
		if slices.Contains(targetFlags, f.Name) {
			before = append(before, word)
		} else {
			after = append(after, word)
		}
	}
	return strings.Join(slices.Concat([]string{"etcd-monitor ctl"}, before, command, after, []string{"--kubernetes=" + keepRevision}), " ")
}

// checkEtcdutl returns a warning for the outline if this machine's etcdutl cannot raise the revision. It does not refuse
// the plan, because the members may have another etcdutl. withoutBump is the command that prints the alternative.
func (t *target) checkEtcdutl(ctx context.Context, withoutBump string) []string {
	if !snapshot.EtcdutlIsTooOld(ctx) {
		return nil
	}
	return []string{t.planWarning("the " + snapshot.TooOld(withoutBump))}
}
