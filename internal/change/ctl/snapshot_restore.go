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
	target                               *target
	file, dataDir, initialCluster, token string
	out                                  scriptDir
	kubernetes                           string
	members                              []backup.Member // if empty, the backup's own members are used
	oldMembers                           []backup.Member // the backup's own members, set by plan; nil if they are unknown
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

		s.dataDir = site.DataDir
		return s.run(ctx, site, stdout, stderr)
	}
}

func (s *snapshotRestore) run(ctx context.Context, site platform.Site, stdout, stderr io.Writer) (err error) {
	if s.members, err = parseInitialCluster(s.initialCluster); err != nil {
		return err
	}

	named, isNamed := s.clusterForLastStep(ctx, stderr)

	r, err := s.plan(ctx, stderr)
	if err != nil {
		return err
	}
	notes, err := s.checkMembers(ctx, site, r)
	if err != nil {
		return err
	}

	_, isNative := site.Restore(r.File)
	runsEtcdutl := !isNative || s.target.output == "json"
	r.WithoutBump = s.target.commandWithoutBump("snapshot restore", display.ShellQuote(s.file))
	if runsEtcdutl && r.Bump > 0 {
		notes = append(notes, s.target.checkEtcdutl(ctx, r.WithoutBump)...)
	}

	// A script written for etcdutl would assume that the restore has happened. It may discard stdout, and the
	// exit code must stay 0 for compatibility, so warn on stderr. The warning is a shell comment in case both
	// streams are piped to a shell.
	if !s.out.given { // etcdutl has no such flag.
		defer fmt.Fprintf(stderr, "# etcd-monitor: warning: NOTHING WAS RESTORED to %q. "+
			"Run the printed commands; in a script, use etcdutl snapshot restore.\n", s.dataDir)
	}

	if s.target.output == "json" {
		commands, err := r.Commands()
		if err != nil {
			return err
		}
		byMember := map[string]string{}
		for i, m := range r.Members {
			command := commands[i]
			if r.UnpackCommand != "" {
				command = r.UnpackLine() + " && " + command
			}
			byMember[m.Name] = display.OneLine(command)
		}
		return json.NewEncoder(stdout).Encode(byMember)
	}

	if isNamed {
		r.Ctl, r.CtlIsLocal = s.ctlAfter(named, r.Members), s.target.local
	}
	steps, err := restoreSteps(site, r)
	if err != nil {
		return err
	}

	lost := "all writes later than the backup " + s.file
	const summary = "# Nothing was restored yet: these are the commands for it. Everything that was written after the backup will be lost. " +
		"To replace one member of a working cluster, use ctl member replace instead.\n"
	if s.out.given {
		return s.out.writeSteps(stdout, lost, summary+formatFileToCopy(site, r), site, steps, notes...)
	}
	_, err = io.WriteString(stdout, formatSteps(lost, summary, site, steps, notes...))
	return err
}

// clusterForLastStep returns the cluster that the user has named, if any. The last step must read the data back from
// it, rather than from another etcd on this host. A broken configuration must not block a restore, so it only warns.
func (s *snapshotRestore) clusterForLastStep(ctx context.Context, stderr io.Writer) (_ config.Cluster, isNamed bool) {
	c, isNamed, err := s.namedCluster(ctx)
	printsSteps := s.target.output != "json"
	if err != nil && printsSteps {
		reason := strings.ReplaceAll(err.Error(), "\n", "; ")
		s.target.Print(stderr, []config.Warning{{Message: "the last step ignores the settings for the connection: " + reason}})

		ignored := unusedConnectionFlags(true)
		ignored.Why = "the last step ignores it, for the reason above"
		s.target.Warn(stderr, ignored)
		return c, false
	}

	usesConnection := isNamed && printsSteps
	s.target.Warn(stderr, unusedConnectionFlags(!usesConnection), unprintedFlags(usesConnection))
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

// ctlAfter returns the ctl command prefix for the cluster c, once it has been restored with the planned members.
func (s *snapshotRestore) ctlAfter(c config.Cluster, planned []backup.Member) string {
	if s.target.local {
		return s.target.localConnection(c).Ctl()
	}
	return s.target.connection(c).At(snapshot.EndpointsAfter(c.Endpoints, s.oldMembers, planned)...).Ctl()
}

// plan returns the plan for restoring the backup. The member list comes from --initial-cluster, the backup
// record or the database, in that order of preference.
func (s *snapshotRestore) plan(ctx context.Context, stderr io.Writer) (snapshot.Restore, error) {
	var none snapshot.Restore
	dataDir, err := parseDataDir("--data-dir", s.dataDir)
	if err != nil {
		return none, err
	}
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
		r.Members, r.Doubt = nil, ""
	}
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

	// The token determines the members' IDs, by which the steps tell restored data from that of an earlier plan.
	planID := newPlanID()
	token := cmp.Or(s.token, "etcd-cluster-"+planID)
	unpack, file := contents.UnpackCommand(ctx, s.file)
	restore := snapshot.Restore{
		File: file, Members: r.Members, Listed: listed, Token: token, DataDir: dataDir, Copied: contents.Copied, UnpackCommand: unpack,
		TokenIsGiven: s.token != "", PlanID: planID, Size: contents.UnpackedSize(), SHA256: contents.UnpackedSHA256(),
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
		r.Bump, r.BumpIsTarget = snapshot.BumpAt(now, 0), true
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
func (s *snapshotRestore) checkMembers(ctx context.Context, site platform.Site, r snapshot.Restore) ([]string, error) {
	_, isNative := site.Restore(r.File) // Such a platform chooses the addresses itself.
	if isNative {
		return nil, nil
	}

	// The commands in JSON stop nothing, and a script may move their result.
	warnings, err := s.target.checkDataDir(ctx, r.Members, s.target.output != "json")
	if err != nil || len(s.members) > 0 {
		return warnings, err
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
