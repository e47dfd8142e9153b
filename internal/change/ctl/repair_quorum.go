package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/change/recovery"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

const repairQuorumHelp = "Print how to recover a cluster that has lost its quorum permanently. " +
	"Compares running members, data directories and backups, then shows what would be lost and the commands for each step. Changes nothing."

type repairQuorum struct {
	target               *target
	directories, backups []string
	use, initialCluster  string
	kubernetes           string
	out                  scriptDir

	notes []string // lines for the outline, set by plan
}

func addRepairQuorum(cmd *kingpin.CmdClause, t *target) cli.Action {
	q := &repairQuorum{target: t}
	cmd.Flag("data-dir", "Data directory of a member, or a copy of one. Can be repeated. Those of members on this host are always compared.").
		PlaceHolder("DIR").StringsVar(&q.directories)
	cmd.Flag("snapshot", "Backup, or copy of a member's database. Can be repeated.").
		PlaceHolder("FILE").StringsVar(&q.backups)
	cmd.Flag("use", "Running member, data directory or backup to recover from. Default: the source that loses the least data.").
		PlaceHolder("SOURCE").StringVar(&q.use)
	dataDir := addDataDirFlag(cmd, "member-data-dir", "Path to etcd's data directory on the members.")
	addInitialClusterFlag(cmd, &q.initialCluster)
	addKubernetesFlag(cmd, &q.kubernetes)
	q.out.addFlag(cmd)
	return func(ctx context.Context, stdout, stderr io.Writer) error {
		if _, err := t.config(ctx); err != nil {
			return err
		}
		site, err := t.site(ctx, dataDir, slices.Concat(q.directories, q.backups)...)
		if err != nil {
			return err
		}
		if err := q.out.check(t.output, site); err != nil {
			return err
		}

		return q.run(ctx, site, stdout, stderr)
	}
}

func (q *repairQuorum) run(ctx context.Context, site platform.Site, stdout, stderr io.Writer) error {
	r, err := q.plan(ctx, &site, stderr)
	if err != nil {
		return err
	}

	toCopy := ""
	if r.Restore != nil {
		s := snapshotRestore{target: q.target, file: r.Restore.File, members: r.Restore.Members, kubernetes: q.kubernetes}
		restore, err := s.plan(ctx, site, stderr)
		if err != nil {
			return err
		}
		restore.Quorum, restore.Ctl, restore.Target = r.Restore.Quorum, r.Restore.Ctl, r.Target

		steps, err := restore.Steps()
		if err != nil {
			return err
		}
		r.Steps, toCopy = append(r.Steps, steps...), formatFileToCopy(restore)
	}

	plan := printedPlan{site: site, steps: r.Steps, lost: r.LostOutline, notes: q.notes}
	switch {
	case q.target.output == "json":
		err = q.printJSON(stdout, site, r)
	case q.out.given && len(r.Steps) > 0:
		err = q.out.write(stdout, plan, shellComment("What would be lost: "+r.Lost)+toCopy)
	default:
		_, err = io.WriteString(stdout, plan.asCommands(formatRecovery(&r)+toCopy))
	}
	if len(r.Refusals) > 0 {
		return errors.Join(err, errors.New(strings.Join(r.Refusals, "; ")))
	}
	return err
}

// plan may correct the data directory in site.
func (q *repairQuorum) plan(ctx context.Context, site *platform.Site, stderr io.Writer) (none recovery.Recovery, err error) {
	request := recovery.Request{Site: *site}
	if q.kubernetes != keepRevision {
		request.RaiseTo = snapshot.BumpAt(time.Now(), 0)
	}
	if request.Members, err = parseInitialCluster(q.initialCluster); err != nil {
		return none, err
	}
	if err := q.fetchBackups(ctx, stderr); err != nil {
		return none, err
	}

	files, err := recovery.Open(ctx, *site, q.directories, q.backups)
	if err != nil {
		return none, err
	}
	defer files.Close()

	c, facts, err := q.target.open(ctx)
	if err != nil {
		return none, err
	}
	defer c.Close()

	if e := c.Settings().Endpoints; len(e) != 1 || !cluster.SameEndpoint(e[0], config.DefaultEndpoint) {
		request.Endpoints = e
	}
	if !cluster.IsTrue(facts.HasQuorum) {
		q.addLocalSources(ctx, files, &facts, q.target.local || request.Endpoints == nil)
	}

	request.Facts, request.Files, request.Difference = facts, files.Sources, recovery.NewDifferenceFunc(ctx, c)
	request.Use, request.Command = q.use, q.commandLine(facts.Ctl(nil), *site)
	if m := q.target.ownMember; m != nil {
		request.Peers = host.PeersInSettings(m)
	}

	forNames, cancel := context.WithTimeout(ctx, listTimeout) // DNS may depend on the cluster that is down.
	defer cancel()
	request.LookUp = local.NewLookUp(forNames)

	r := recovery.Plan(request)
	if len(r.Refusals) == 0 && !platform.HasOwnProcedures(*site) { // Such a platform chooses the addresses itself.
		q.notes = append(q.notes, q.target.checkDataDir(ctx, site, r.Voters, false)...)
		if site.DataDir != request.Site.DataDir {
			request.Site = *site
			r = recovery.Plan(request)
		}
		q.checkMembers(ctx, request, &r)
	}
	if len(r.Refusals) == 0 && r.Target != nil {
		q.notes = append(q.notes, q.target.describeTarget(r.Target, "the cluster of "+r.TargetFrom.String())...)
	}
	if !cluster.IsTrue(facts.HasQuorum) {
		q.askPeers(ctx, c.Settings(), request.Peers, &r)
	}
	return r, nil
}

// checkMembers notes the members of the plan, and refuses it if they do not fit this host.
func (q *repairQuorum) checkMembers(ctx context.Context, request recovery.Request, r *recovery.Recovery) {
	err := q.checkPeerURLs(request, r)
	if err == nil && r.VotersFrom != nil {
		var notes []string
		notes, err = q.target.checkMembers(ctx, plannedMembers{
			list: r.Voters, origin: r.VotersFrom.String(), survivor: r.Founder, fromOwnData: r.Restore == nil,
		})
		q.notes = append(notes, q.notes...)
	}

	if err != nil {
		r.Refusals = append(r.Refusals, err.Error())
		r.Steps, r.Restore = []step.Entry{}, nil
	}
}

// checkPeerURLs refuses to carry a peer URL into the new cluster that the other machines cannot reach. It may well have
// cost the quorum. It only warns if the operator has given the members, or if the plan keeps the cluster as it is.
func (q *repairQuorum) checkPeerURLs(request recovery.Request, r *recovery.Recovery) error {
	isLocal := func(m backup.Member) bool { return cluster.AllLocal(m.PeerURLs) }
	spansMachines := slices.ContainsFunc(r.Listed, func(m cluster.ListedMember) bool { return !cluster.AllLocal(m.PeerURLs) })
	i := slices.IndexFunc(r.Voters, isLocal)
	if i < 0 || !spansMachines {
		return nil
	}

	problem := "the peer URL " + cluster.SafeEndpoint(r.Voters[i].PeerURLs[0]) +
		", which other machines cannot reach, so a voting member there would cost the quorum again"
	if len(request.Members) > 0 || (r.Founder == "" && r.Restore == nil) {
		q.notes = append(q.notes, q.target.planWarning("this plan keeps "+problem+"."))
		return nil
	}

	reachable := slices.Clone(r.Voters)
	for j, m := range reachable {
		if isLocal(m) {
			reachable[j].PeerURLs = []string{likelyPeerURL(m, r.Listed)}
		}
	}
	command := request.Command + " --initial-cluster=" + display.ShellQuote(snapshot.InitialCluster(reachable))
	if q.use != "" {
		command += " --use=" + display.ShellQuote(q.use)
	}
	return fmt.Errorf("%s has %s. Give the address on which it listens for peers, or repeat the old one to keep it: %s",
		cluster.SafeLabel(r.Voters[i].Name), problem, command)
}

// likelyPeerURL returns the peer URL of a member on the host at which it serves clients. If that is unknown, the result
// is a placeholder that fails if it is pasted as it is.
func likelyPeerURL(m backup.Member, listed []cluster.ListedMember) string {
	old := lists.First(listed, func(l cluster.ListedMember) bool { return slices.Equal(l.PeerURLs, m.PeerURLs) })
	peer, peerErr := host.ParseURL(m.PeerURLs[0])
	client, clientErr := host.ParseURL(lists.First(old.ClientURLs, func(url string) bool { return !cluster.IsLocal(url) }))
	if peerErr != nil || clientErr != nil || peer.Unix() {
		return "URL"
	}

	peer.Host = client.Host
	return peer.String()
}

// askPeers warns if peers in this host's settings have a quorum. The steps ask again, and then demand a confirmation.
func (q *repairQuorum) askPeers(ctx context.Context, c config.Cluster, peers []cluster.UnlistedPeer, r *recovery.Recovery) {
	if err := observe.AskUnlistedPeers(ctx, c, peers); err != nil {
		q.notes = append(q.notes, q.target.planWarning("the peers in etcd's --initial-cluster were not checked: "+err.Error()))
	}

	switch warning := check.MajorityElsewhere(peers); {
	case warning == "":
	case len(r.Refusals) > 0: // A refused plan has no outline.
		r.Refusals = append(r.Refusals, warning)
	default:
		q.notes = append(q.notes, q.target.planWarning(warning))
	}
}

// fetchBackups downloads the backups that are in an object store, and replaces their addresses with the paths
// of the local copies.
func (q *repairQuorum) fetchBackups(ctx context.Context, stderr io.Writer) (err error) {
	if slices.Contains(q.backups, "") { // A script may pass an empty variable when there is no backup.
		fmt.Fprint(stderr, shellComment("etcd-monitor: warning: --snapshot is empty and was ignored"))
		q.backups = slices.DeleteFunc(q.backups, func(name string) bool { return name == "" })
	}

	for i, name := range q.backups {
		if q.backups[i], err = q.target.localBackup(ctx, name, stderr); err != nil {
			return err
		}
		if q.use == name {
			q.use = q.backups[i]
		}
	}
	return nil
}

// commandLine reconstructs the current command line, omitting --use.
func (q *repairQuorum) commandLine(ctl string, site platform.Site) string {
	words := []string{ctl, "repair quorum"}
	add := func(flag string, values ...string) {
		for _, value := range values {
			words = append(words, flag+"="+display.ShellQuote(value))
		}
	}

	add("--data-dir", q.directories...)
	add("--snapshot", q.backups...)
	if q.target.directories.flag.given { // Otherwise each step finds its own.
		add("--member-data-dir", site.DataDir)
	}
	if q.initialCluster != "" {
		add("--initial-cluster", q.initialCluster)
	}
	if q.target.Has("kubernetes") {
		add("--kubernetes", q.kubernetes)
	}
	if q.out.given {
		add("--out", q.out.path)
	}
	return strings.Join(words, " ")
}

func (q *repairQuorum) printJSON(stdout io.Writer, site platform.Site, r recovery.Recovery) error {
	if len(r.Steps) > 0 && !site.Known() {
		q.target.planWarning(platform.UnknownHint)
	}

	r.Choices = display.OneLineEach(r.Choices)
	return printJSON(stdout, RecoveryResult{Recovery: r, PlatformSteps: r.Steps})
}

// RecoveryResult is the JSON output of repair quorum.
type RecoveryResult struct {
	recovery.Recovery

	PlatformSteps []step.Entry `json:"platform_steps,omitempty"` // the same as Steps
}

func formatRecovery(r *recovery.Recovery) string {
	var b strings.Builder
	if len(r.Sources) > 0 {
		b.WriteString(shellComment("What is left of cluster " + r.Cluster + ", by raft index:\n" + formatSources(r.Sources)))
	}
	if r.Lost != "" {
		b.WriteString(shellComment("What would be lost: " + r.Lost))
	}
	if len(r.Steps) > 0 {
		b.WriteString(shellComment("To prevent a repeat, run three or five voting members that share no host, disk or power supply, " +
			"replace a failed member promptly, and schedule backups."))
	}
	if len(r.Choices) > 0 {
		b.WriteString("\n" + shellComment("You must choose. Each of these commands prints the steps for one source, and what it loses:"))
		b.WriteString(strings.Join(r.Choices, "\n") + "\n")
	}
	return b.String()
}

func formatSources(sources []*recovery.Source) string {
	t := &strings.Builder{}
	fmt.Fprintln(t, "\tSOURCE\tKIND\tMEMBER\tROLE\tCLUSTER ID\tREVISION\tRAFT INDEX\tINTEGRITY")

	for _, s := range sources {
		mark, revision, index := "", "unknown", "-"
		if s.Chosen {
			mark = "used:"
		}
		if s.Revision != nil {
			revision = fmt.Sprint(*s.Revision)
		}
		if s.Replays {
			revision += " + log"
		}
		if s.Index != nil {
			index = fmt.Sprint(*s.Index)
		}

		fmt.Fprintf(t, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\n", mark, ops.FormatKey(s.Name), s.Kind,
			cmp.Or(s.Member, "-"), cmp.Or(s.Role, "-"), cmp.Or(s.ClusterID, "unknown"), revision, index, integrityLabel(s))
	}
	return display.Aligned(t.String())
}

// integrityLabel returns the text for a source's INTEGRITY column. It claims only what was actually checked, which
// depends on the kind of source.
func integrityLabel(s *recovery.Source) string {
	switch {
	case s.Unread:
		return "unknown"
	case s.Damage != "":
		return "damaged"
	case s.Doubt != "":
		return "doubtful"
	case s.Kind == recovery.Backup:
		return "hash matches"
	case s.Kind == recovery.RunningMember:
		return "answers"
	}
	return "readable"
}
