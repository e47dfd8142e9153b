package main

import (
	"context"
	"io"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/ops"
)

// planned returns a command that plans an operation and carries it out. declare adds the flags
// and arguments of the operation.
func planned[O ops.Operation](declare func(*kingpin.CmdClause, *O)) func(*kingpin.CmdClause, *target) action {
	return func(cmd *kingpin.CmdClause, t *target) action {
		change, o := addChange(cmd, t), new(O)
		declare(cmd, o)
		return func(ctx context.Context, stdout, stderr io.Writer) error {
			return change.change(ctx, *o, stdout, stderr)
		}
	}
}

// trusting adds --trust to a command that compares the data of the members.
func trusting(add func(*kingpin.CmdClause, *target) action) func(*kingpin.CmdClause, *target) action {
	return func(cmd *kingpin.CmdClause, t *target) action {
		cmd.Flag("trust", "Take the data of this member for the right ones if no majority of the members has the same. What only the others have will be lost.").
			PlaceHolder("MEMBER").StringVar(&t.trust)
		return add(cmd, t)
	}
}

const repairCorruptHelp = "Compare the data of the members, and disarm the alarm CORRUPT if they are the same. " +
	"Otherwise, prints which member differs from the majority, and the command that replaces it."

func addName(cmd *kingpin.CmdClause, to *string) {
	cmd.Arg("member", "Name, ID or peer URL of the member.").Required().StringVar(to)
}

func addMember(cmd *kingpin.CmdClause, a *ops.AddToCluster) {
	cmd.Arg("name", "The --name that the member will be started with.").Required().StringVar(&a.Member)
	addPeerURLs(cmd, &a.PeerURLs)
	cmd.Flag("promote", "Wait until the new member has been started and has caught up, then promote it to a voting member.").BoolVar(&a.Promote)
	cmd.Flag("learner", "Accepted for compatibility with etcdctl. New members are always added as learners.").Hidden().Bool()
}

func replaceMember(cmd *kingpin.CmdClause, r *ops.Replace) {
	addName(cmd, &r.Member)
	cmd.Arg("name", "The --name that the new member will be started with.").Required().StringVar(&r.By.Member)
	addPeerURLs(cmd, &r.By.PeerURLs)
}

func updateMember(cmd *kingpin.CmdClause, u *ops.UpdatePeerURLs) {
	unasked(cmd)
	addName(cmd, &u.Member)
	addPeerURLs(cmd, &u.PeerURLs)
}

const downgradeHelp = "Prepare the members for a restart with the previous minor version of etcd, if the cluster is ready for it. " +
	"Waits until they can be restarted, and prints what to do then. Like etcdctl, it does not ask for confirmation."

func enableDowngrade(cmd *kingpin.CmdClause, a *ops.AllowDowngrade) {
	unasked(cmd)
	cmd.Arg("version", "The previous minor version, such as 3.5.").Required().StringVar(&a.To)
}

// unasked makes --yes the default: etcdctl does not ask, and scripts rely on that.
func unasked(cmd *kingpin.CmdClause) { cmd.GetFlag("yes").Default("true") }

func addPeerURLs(cmd *kingpin.CmdClause, to *[]string) {
	setFlag(cmd, to, "peer-urls", "", "Peer URLs of the member, such as https://10.0.0.4:2380, separated by commas.", peerURLs).PlaceHolder("URLS").Required()
}

// peerURLs parses a list of URLs.
func peerURLs(s string) ([]string, error) {
	list := strings.Split(s, ",")
	for i := range list {
		list[i] = strings.TrimSpace(list[i])
	}
	return list, ops.CheckPeerURLs(list)
}
