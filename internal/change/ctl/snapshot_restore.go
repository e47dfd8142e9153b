package ctl

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

const snapshotRestoreHelp = "Print the commands to run on each member to restore a cluster from a backup. This does not change anything. " +
	"The members are taken from the backup, unless --initial-cluster is given."

type snapshotRestore struct {
	target                      *target
	file, initialCluster, token string
	out                         scriptDir
	kubernetes                  string
	members                     []backup.Member // if empty, the backup's own members are used

	// These describe the backup, and are set by plan. oldMembers is nil if its members are unknown.
	contents   snapshot.Contents
	record     backup.Record
	oldMembers []backup.Member
}

func addSnapshotRestore(cmd *kingpin.CmdClause, t *target) cli.Action {
	s := &snapshotRestore{target: t}
	cmd.Arg("FILE", "Backup file. A backup in an object store (s3://bucket/name) is downloaded to the "+
		"current directory.").Required().StringVar(&s.file)
	dataDir := addDataDirFlag(cmd, "data-dir", "Path to etcd's data directory on the members.")
	addInitialClusterFlag(cmd, &s.initialCluster)
	cmd.Flag("initial-cluster-token", "Token of the new cluster. By default, a new one is generated.").PlaceHolder("TEXT").StringVar(&s.token)
	addKubernetesFlag(cmd, &s.kubernetes)
	s.out.addFlag(cmd)
	return func(ctx context.Context, stdout, stderr io.Writer) error {
		site, err := t.site(ctx, dataDir, s.file)
		if err != nil {
			return err
		}
		if err := s.out.check(t.output, site); err != nil {
			return err
		}

		return s.run(ctx, site, stdout, stderr)
	}
}

func (s *snapshotRestore) run(ctx context.Context, site platform.Site, stdout, stderr io.Writer) (err error) {
	if s.members, err = parseInitialCluster(s.initialCluster); err != nil {
		return err
	}

	named, isNamed := s.clusterForLastStep(ctx, stderr)

	r, err := s.plan(ctx, site, stderr)
	if err != nil {
		return err
	}
	notes, err := s.checkMembers(ctx, &r)
	if err != nil {
		return err
	}

	lost, aboutTarget := s.compareWithTarget(ctx, &r, isNamed)
	if isNamed {
		r.Ctl, r.CtlIsLocal = s.ctlAfter(named, &r), s.target.local
	}

	isJSON := s.target.output == "json"
	if isJSON {
		err = printRestoreCommands(stdout, r)
	} else {
		err = s.printSteps(stdout, r, lost, append(notes, aboutTarget...))
	}
	if err != nil || s.out.given { // etcdutl has no such flag.
		return err
	}

	// A script that was written for etcdctl or etcdutl would go on to start an empty etcd. It may discard stdout, and both
	// streams may be piped to a shell.
	warning := fmt.Errorf("NOTHING WAS RESTORED to %q. Run the printed commands; in a script, use etcdutl snapshot restore", r.Site.DataDir)
	fmt.Fprintf(stderr, "# etcd-monitor: warning: %v.\n", warning)
	if expectsRestore := s.target.directories.flag.given && !s.target.local && s.target.platform == "" && !isJSON; expectsRestore {
		return cli.ExitError(exitNotDone, cli.LoggedError(warning))
	}
	return nil
}

func printRestoreCommands(stdout io.Writer, r snapshot.Restore) error {
	commands, err := r.Commands()
	if err != nil {
		return err
	}

	byMember := map[string]string{}
	for i, m := range r.Members {
		byMember[m.Name] = display.OneLine(commands[i])
	}
	return json.NewEncoder(stdout).Encode(byMember)
}

func (s *snapshotRestore) printSteps(stdout io.Writer, r snapshot.Restore, lost string, notes []string) error {
	steps, err := r.Steps()
	if err != nil {
		return err
	}

	plan := printedPlan{site: r.Site, steps: steps, lost: lost, notes: notes}
	summary := "# Nothing was restored yet: these are the commands for it. To replace one member of a working cluster, use ctl member replace instead.\n" +
		formatFileToCopy(r)
	if s.out.given {
		return s.out.write(stdout, plan, summary)
	}
	_, err = io.WriteString(stdout, plan.asCommands(summary))
	return err
}

// clusterForLastStep returns the cluster that the user has named, if any. The last step must read the data back from
// it, rather than from another etcd on this host. A broken configuration must not block a restore, so it only warns.
func (s *snapshotRestore) clusterForLastStep(ctx context.Context, stderr io.Writer) (_ config.Cluster, isNamed bool) {
	c, isNamed, err := s.namedCluster(ctx)
	if err != nil {
		reason := strings.ReplaceAll(err.Error(), "\n", "; ")
		s.target.Print(stderr, []config.Warning{{Message: "the plan ignores the settings for the connection: " + reason}})

		ignored := unusedConnectionFlags(true)
		ignored.Why = "the plan ignores it, for the reason above"
		s.target.Warn(stderr, ignored)
		return c, isNamed
	}

	s.target.Warn(stderr, cli.NoEffectRule{When: c.Auth.Username == "", Flags: "password", Why: "it needs --user"})
	return c, isNamed
}

func (s *snapshotRestore) namedCluster(ctx context.Context) (_ config.Cluster, isNamed bool, _ error) {
	t := s.target
	c, err := t.configuredCluster(ctx)
	if err != nil {
		return c, false, err
	}

	// The step asks for the password itself.
	anonymous := *t
	anonymous.user, anonymous.token = "", ""
	if c, err = anonymous.withFlags(ctx, c); err != nil {
		return c, false, err
	}
	user, _, _ := strings.Cut(t.user, ":")
	c.Auth.Username = cmp.Or(user, c.Auth.Username)

	isInFile := t.file != "" && t.loadedConfig != nil && t.loadedConfig.HasExplicitEndpoints()
	return c, t.local || t.Has("endpoints") || isInFile, nil
}

// ctlAfter returns the ctl command prefix for the restored cluster, or "" if its address is unknown. c is the one that
// the user has named.
func (s *snapshotRestore) ctlAfter(c config.Cluster, r *snapshot.Restore) string {
	endpoints := snapshot.EndpointsAfter(c.Endpoints, s.oldMembers, r.Members)
	if r.Target.IsBystander() {
		if endpoints = snapshot.EndpointsBeside(r.Target.Members, r.Members); len(endpoints) == 0 {
			return ""
		}
	}

	if s.target.local {
		return s.target.localConnection(c).Ctl()
	}
	return s.target.connection(c).At(endpoints...).Ctl()
}

// plan returns the plan for restoring the backup. The member list comes from --initial-cluster, the backup
// record or the database, in that order of preference.
func (s *snapshotRestore) plan(ctx context.Context, site platform.Site, stderr io.Writer) (none snapshot.Restore, err error) {
	if s.file, err = s.target.localBackup(ctx, asOperand(s.file), stderr); err != nil {
		return none, err
	}

	contents, err := snapshot.Read(s.file)
	if err != nil {
		return none, err
	}
	if contents.Copied {
		fmt.Fprint(stderr, shellComment("etcd-monitor: "+copiedDatabaseWarning(s.file)))
	}

	switch err := contents.CheckPages(ctx, s.file, os.TempDir()); {
	case errors.Is(err, datadir.ErrDamaged):
		return none, fmt.Errorf("%s cannot be restored: %w", s.file, err)
	case ctx.Err() != nil:
		return none, cli.Interrupted(ctx, ctx.Err())
	case err != nil: // A full temporary directory must not block a restore.
		fmt.Fprint(stderr, shellComment("etcd-monitor: warning: the pages of "+s.file+" were not checked: "+err.Error()))
	}

	r, err := backup.Describe(ctx, s.file)
	if err != nil {
		return none, err
	}
	if !contents.DescribedBy(r) {
		r.Members, r.Doubt, r.ClusterID = nil, "", ""
	}
	s.contents, s.record = contents, r
	if r.Doubt != "" {
		fmt.Fprintln(stderr, "# etcd-monitor: warning: "+suspectDataWarning(s.file, r))
	}

	listed, err := contents.Members(s.file, os.TempDir())
	if len(r.Members) == 0 {
		r.Members = snapshot.Voters(listed)
	}
	s.oldMembers = r.Members
	if len(s.members) > 0 {
		r.Members = s.members
	}

	switch {
	case len(r.Members) == 0:
		return none, cli.UsageError(errors.Join(errors.New("--initial-cluster is required because neither the backup nor its record "+
			"file lists the members"), err))
	case err != nil: // A full temporary directory must not block a restore.
		fmt.Fprint(stderr, shellComment("etcd-monitor: warning: the steps can tell machines apart only by their addresses: "+err.Error()))
	}

	token := cmp.Or(s.token, snapshot.TokenFor(site))
	unpack, file := contents.UnpackCommand(ctx, s.file)
	restore := snapshot.Restore{
		Site: site, File: file, Members: r.Members, Listed: listed, Token: token, Copied: contents.Copied, UnpackCommand: unpack,
		TokenIsGiven: s.token != "", Size: contents.UnpackedSize(), SHA256: contents.UnpackedSHA256(),
	}
	if unpack != "" {
		restore.Packed = s.file
	}
	restore.Kubernetes = s.isForKubernetes(contents, stderr)
	s.planRevision(&restore, contents, time.Now(), stderr)
	if datadir.Contains(s.file) {
		if restore.CopyTo, err = datadir.DirOutsideMember(); err != nil {
			return none, err
		}
	}

	// A database inside a data directory changes whenever etcd tries to start, which would fail the checksum
	// and block the restore. The checksum is skipped for a single member, which has no peer to diverge from.
	mayChange := contents.Copied && restore.CopyTo != ""
	if mayChange && len(r.Members) == 1 {
		restore.SHA256, restore.Revision, restore.Keys = "", 0, nil
	}
	return restore, nil
}

// localBackup returns the local path of a backup. A backup in an object store is first downloaded to the
// current directory, from where the operator can copy it to the members.
func (t *target) localBackup(ctx context.Context, name string, stderr io.Writer) (string, error) {
	if !config.IsObjectAddress(name) {
		return name, nil
	}

	local, err := t.download(ctx, name, ".", 0)
	if err == nil {
		fmt.Fprint(stderr, shellComment("etcd-monitor: downloaded "+name+" to "+local))
	}
	return local, err
}

// planRevision sets what the restore adds to the revision, and the revision and the keys with which it ends.
func (s *snapshotRestore) planRevision(r *snapshot.Restore, contents snapshot.Contents, now time.Time, stderr io.Writer) {
	keyspace, err := contents.Keyspace(s.file, os.TempDir())

	switch {
	case s.kubernetes == keepRevision:
	case s.token != "" && len(r.Members) > 1: // Each member can print its own plan, and all must arrive at the same revision.
		fmt.Fprint(stderr, shellComment("etcd-monitor: warning: with --initial-cluster-token, the revision rises by only a billion. "+
			"Omit the flag if the cluster was restored since this backup, or watches will miss writes."))
		r.Bump = snapshot.FixedBump
	case err != nil:
		r.RaiseTo = snapshot.BumpAt(now, 0)
	default:
		r.Bump = snapshot.BumpAt(now, keyspace.LastChange)
	}

	if err != nil { // A full temporary directory must not block a restore.
		fmt.Fprint(stderr, shellComment("etcd-monitor: warning: the number of restored keys cannot be checked: "+err.Error()))
		return
	}
	r.Revision, r.Keys = keyspace.LastChange+r.Bump, &keyspace.Keys
}

// checkMembers returns the lines about the members for the outline, or an error if they do not fit this host.
func (s *snapshotRestore) checkMembers(ctx context.Context, r *snapshot.Restore) ([]string, error) {
	if platform.HasOwnProcedures(r.Site) { // Such a platform chooses the addresses itself.
		return nil, nil
	}

	warnings := s.target.checkDataDir(ctx, &r.Site, r.Members, s.target.output == "json")
	if len(s.members) > 0 {
		return warnings, nil
	}

	notes, err := s.target.checkMembers(ctx, plannedMembers{list: r.Members, origin: "the backup"})
	return append(notes, warnings...), err
}

// isForKubernetes reports whether the steps must stop Kubernetes' API servers. It returns true if detection fails,
// because those steps do no harm where there are none.
func (s *snapshotRestore) isForKubernetes(contents snapshot.Contents, stderr io.Writer) bool {
	if s.kubernetes != "auto" {
		return s.kubernetes == "yes"
	}

	found, err := contents.Kubernetes(s.file, os.TempDir())
	if err != nil {
		// The warning is a shell comment because the output may be piped to a shell.
		_, _ = fmt.Fprintf(stderr, "# etcd-monitor: warning: the steps assume that the backup belongs to Kubernetes. "+
			"Detection failed with %q\n", err.Error())
		return true
	}
	return found
}
