package ctl

import (
	"context"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// command describes a built-in ctl command: one that etcdctl lacks, or a safer replacement for the etcdctl
// command of the same name. "ctl raw" runs etcdctl's version.
type command struct {
	name    string // one or two words: "defrag", "member remove"
	help    string // the first sentence is shown in the list of commands
	example string // optional example command line, shown in the help
	// add declares the command's own flags and arguments, and returns its action. etcdctl's global flags,
	// such as --endpoints and --write-out, are stored in the target.
	add func(cmd *kingpin.CmdClause, t *target) cli.Action

	// The remaining fields determine which global flags affect the command. A global flag that has no effect
	// causes a warning.
	formats       []string // supported --write-out formats besides simple and json
	hasTimeout    bool     // honours --command-timeout
	printsMembers bool     // prints a member list as etcdctl does, so --hex has an effect
	offline       bool     // does not connect to the etcd that the flags name
	printsScript  bool     // prints shell commands, so warnings must be shell comments
}

// commands returns all built-in commands in the order in which the help lists them. It is a function because
// batch runs the other commands, so a variable would cause an initialisation cycle.
func commands() []command {
	return []command{
		{
			name: "defrag", help: defragHelp, add: addDefrag,
			example: "etcd-monitor ctl defrag --config.file=monitor.yml --cluster=east --dry-run",
		},
		{
			name: "compaction", help: compactionHelp, add: addCompaction,
			example: "etcd-monitor ctl compaction --keep=5m",
		},
		{name: "downgrade enable", help: downgradeHelp, add: plannedCommand(declareDowngradeArgs), formats: []string{"protobuf"}},
		{
			name: "member add", help: memberAddHelp, add: withTrustFlag(plannedCommand(declareMemberAddArgs)), formats: []string{"protobuf"}, printsMembers: true,
			example: "etcd-monitor ctl member add m4 --peer-urls=https://10.0.0.4:2380 --promote",
		},
		{name: "member promote", help: memberPromoteHelp, add: plannedCommand(declareMemberPromoteArgs), formats: []string{"protobuf"}, printsMembers: true},
		{name: "member remove", help: memberRemoveHelp, add: withTrustFlag(plannedCommand(declareMemberRemoveArgs)), formats: []string{"protobuf"}, printsMembers: true},
		{name: "member replace", help: memberReplaceHelp, add: withTrustFlag(plannedCommand(declareMemberReplaceArgs))},
		{name: "member update", help: memberUpdateHelp, add: plannedCommand(declareMemberUpdateArgs), formats: []string{"protobuf"}, printsMembers: true},
		{
			name: "ok-to-stop", help: okToStopHelp, add: addOKToStop,
			example: "etcd-monitor ctl ok-to-stop --local --hand-over --wait=5m && systemctl restart etcd",
		},
		{name: "repair corrupt", help: repairCorruptHelp, add: withTrustFlag(plannedCommand(declareRepairCorruptArgs))},
		{name: "repair nospace", help: repairNoSpaceHelp, add: addRepairNoSpace},
		{name: "repair quorum", help: repairQuorumHelp, add: addRepairQuorum, printsScript: true},
		{name: "unlock", help: unlockHelp, add: addUnlock},
		{
			name: "snapshot save", help: snapshotSaveHelp, add: addSnapshotSave, hasTimeout: true,
			example: "etcd-monitor ctl snapshot save /backups --keep=7",
		},
		{
			name: "snapshot check", help: snapshotCheckHelp, add: addSnapshotCheck, offline: true,
			example: "etcd-monitor ctl snapshot check /backups/east.db",
		},
		{
			name: "snapshot remove", help: snapshotRemoveHelp, add: addSnapshotRemove, offline: true,
			example: "etcd-monitor ctl snapshot remove s3://bucket/etcd/before-upgrade.db",
		},
		{
			name: "snapshot status", help: snapshotStatusHelp, add: addSnapshotStatus, offline: true, formats: []string{"table", "fields"},
			example: "etcd-monitor ctl snapshot status /backups/east.db -w table",
		},
		{
			name: "snapshot diff", help: snapshotDiffHelp, add: addSnapshotDiff, offline: true,
			example: "etcd-monitor ctl snapshot diff /backups/monday.db /backups/friday.db --keys --prefix=/registry/secrets/",
		},
		{
			name: "snapshot restore", help: snapshotRestoreHelp, add: addSnapshotRestore, printsScript: true,
			example: "etcd-monitor ctl snapshot restore /backups/east.db",
		},
		{name: "step", help: stepHelp, add: addStep, offline: true},
		{
			name: "census", help: censusHelp, add: addCensus,
			example: "etcd-monitor ctl census /backups/east.db",
		},
		{
			name: "undelete", help: undeleteHelp, add: addUndelete,
			example: "etcd-monitor ctl undelete /routes/ --prefix --dry-run",
		},
		{
			name: "cas", help: casHelp, add: addCAS, hasTimeout: true,
			example: "etcd-monitor ctl cas /config/mode blue green",
		},
		{
			name: "batch", help: batchHelp, add: addBatch,
			example: "etcd-monitor ctl batch commands.txt --continue-on-error",
		},
	}
}

// commandNamesWhere returns the sorted names of the built-in commands for which has returns true.
func commandNamesWhere(has func(command) bool) []string {
	names := lists.Map(lists.Filter(commands(), has), func(c command) string { return c.name })
	slices.Sort(names)
	return names
}

// run parses the command's arguments, runs it and returns the exit code.
func (c *command) run(ctx context.Context, t *target, args []string, stdout, stderr io.Writer) int {
	run, err := c.parse(t, args, stdout, stderr)
	if err != nil {
		return cli.Fail(stderr, cli.UsageError(err))
	}
	if run == nil {
		return cli.ExitOK
	}

	t.AsComments = c.printsScript
	t.Warn(stderr, t.noEffectRules(c)...)
	return cli.RunWithCleanup(ctx, run, stdout, stderr)
}

// parse parses the command's arguments and returns its action. The action is nil if parse printed the help instead.
func (c *command) parse(t *target, args []string, stdout, stderr io.Writer) (cli.Action, error) {
	app := cli.NewApp(c.help, "", map[string]string{"ctl " + c.name: c.example}, stdout, stderr)
	app.HelpFlag.Short('h').Help("Show help.")
	helped := false
	app.Terminate(func(int) { helped = true })

	cmd := app.Command("ctl "+c.name, c.help)
	run := c.add(cmd, t)
	global := t.addFlags(cmd)
	t.Record(cmd)

	line := []string{"ctl " + c.name}
	literal := false // true once "--" has been seen
	for i, a := range args {
		literal = literal || a == "--"
		if !literal {
			a = normalizeFlag(cmd, a)
		}
		if a == "--cluster" && c.name == "defrag" && (i+1 == len(args) || strings.HasPrefix(args[i+1], "-")) {
			continue // In etcdctl, --cluster without a value selects all members, which our defrag does by default.
		}
		line = append(line, a)
	}

	_, err := cli.Parse(app, line)
	if helped {
		return nil, nil
	}
	if err == nil {
		err = t.applyVariables(global, stderr)
	}
	if err != nil {
		return nil, cli.Suggest(app, err)
	}

	if c.offline {
		return run, nil
	}
	return run, t.CheckTarget()
}

// normalizeFlag rewrites flag syntax that etcdctl accepts but kingpin does not. For a boolean flag,
// --name=true becomes --name and --name=false becomes --no-name. For a short flag, -w=json becomes -wjson.
func normalizeFlag(cmd *kingpin.CmdClause, arg string) string {
	long, ok := strings.CutPrefix(arg, "--")
	if !ok && len(arg) > 2 && arg[0] == '-' && arg[2] == '=' {
		return arg[:2] + arg[3:]
	}
	name, value, _ := strings.Cut(long, "=")
	on, err := strconv.ParseBool(value)
	if f := cmd.GetFlag(name); !ok || err != nil || f == nil || !f.Model().IsBoolFlag() {
		return arg
	}
	if on {
		return "--" + name
	}
	return "--no-" + name
}
