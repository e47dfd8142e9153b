package ctl

import (
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

func addMemberArg(cmd *kingpin.CmdClause, to *string) {
	cmd.Arg("member", "Name, ID or peer URL of the member.").Required().StringVar(to)
}

const memberAddHelp = "Add a member as a learner, which has no vote and cannot endanger the quorum. Prints the settings to start it with."

func declareMemberAddArgs(cmd *kingpin.CmdClause, a *ops.AddToCluster) {
	cmd.Arg("name", "The --name that the member will be started with.").Required().StringVar(&a.Member)
	addPeerURLsFlag(cmd, &a.PeerURLs)
	cmd.Flag("promote", "Wait until the new member has been started and has caught up, then promote it to a voting member.").BoolVar(&a.Promote)
	cmd.Flag("learner", "Accepted for compatibility with etcdctl. New members are always added as learners.").Hidden().Bool()
}

const memberPromoteHelp = "Promote a learner to a voting member if it has caught up and the cluster would keep its quorum."

func declareMemberPromoteArgs(cmd *kingpin.CmdClause, p *ops.Promote) { addMemberArg(cmd, &p.Member) }

const memberRemoveHelp = "Remove a member, unless that would leave the cluster without a quorum. " +
	"In that case, the command lists the members that can be removed."

func declareMemberRemoveArgs(cmd *kingpin.CmdClause, r *ops.RemoveFromCluster) {
	addMemberArg(cmd, &r.Member)
}

const memberReplaceHelp = "Replace a member with a new one. A working member is removed after its replacement has joined; " +
	"a failed or corrupt member is removed first. Waits until you have started the new member."

func declareMemberReplaceArgs(cmd *kingpin.CmdClause, r *ops.Replace) {
	addMemberArg(cmd, &r.Member)
	cmd.Arg("name", "The --name that the new member will be started with.").Required().StringVar(&r.By.Member)
	addPeerURLsFlag(cmd, &r.By.PeerURLs)
}

const memberUpdateHelp = "Change a member's peer URLs, unless that would put the quorum at risk. " +
	"Like etcdctl, it does not ask for confirmation."

func declareMemberUpdateArgs(cmd *kingpin.CmdClause, u *ops.UpdatePeerURLs) {
	defaultToYes(cmd)
	addMemberArg(cmd, &u.Member)
	addPeerURLsFlag(cmd, &u.PeerURLs)
}

func addPeerURLsFlag(cmd *kingpin.CmdClause, to *[]string) {
	cli.SetFlag(cmd, to, "peer-urls", "", "Comma-separated list of the member's peer URLs, such as https://10.0.0.4:2380.", parsePeerURLs).
		PlaceHolder("URLS").Required()
}

// parsePeerURLs parses and validates a comma-separated list of peer URLs.
func parsePeerURLs(s string) ([]string, error) {
	list := lists.Map(strings.Split(s, ","), strings.TrimSpace)
	return list, ops.CheckPeerURLs(list)
}
