package ctl

import "github.com/alecthomas/kingpin/v2"

// This file has what the commands that print a restore share about raising the revision.

// keepRevision is the value of --kubernetes with which a restore does not raise the revision.
const keepRevision = "no"

func addKubernetesFlag(cmd *kingpin.CmdClause, value *string) {
	cmd.Flag("kubernetes", "Whether Kubernetes uses the cluster: yes, or auto to detect this from the keys. "+
		"With no, a restore does not raise the revision, so you must restart every program that watches keys.").
		Default("auto").EnumVar(value, "auto", "yes", keepRevision)
}
