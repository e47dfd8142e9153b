package ctl

import (
	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
)

const downgradeHelp = "Prepare the members for a restart with the previous minor version of etcd, if the cluster is ready. " +
	"Waits until the members can be restarted, then prints the next steps. Like etcdctl, it does not ask for confirmation."

func declareDowngradeArgs(cmd *kingpin.CmdClause, a *ops.AllowDowngrade) {
	defaultToYes(cmd)
	cmd.Arg("version", "The previous minor version, such as 3.5.").Required().StringVar(&a.To)
}
