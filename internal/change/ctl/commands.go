package ctl

import (
	"context"
	"io"
	"slices"
	"strconv"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

// command is a command of ctl that etcdctl lacks, or that is safer than etcdctl's command of the
// same name. "ctl raw" runs the original.
type command struct {
	name    string // one or two words: "defrag", "member remove"
	help    string // its first sentence appears in the list of commands
	example string // a whole command line for the help; optional
	// add declares the command's own flags and arguments, and returns its action. The flags that
	// all commands of etcdctl have, such as --endpoints and --write-out, are in the target.
	add func(cmd *kingpin.CmdClause, t *target) cli.Action

	// The other fields say which global flags the command uses. The user is warned about the rest.
	formats       []string // the values of --write-out that it prints besides simple and json
	hasTimeout    bool     // it ends after --command-timeout
	printsMembers bool     // it prints the members in the response of etcdctl, which --hex changes
	offline       bool     // it only reads a backup, and does not connect to etcd
	printsScript  bool     // it prints commands for a shell, so its warnings must be comments
}

// commands returns all commands of etcd-monitor, in the order of the help. It is no variable,
// because batch runs the other commands, which would be a cycle in the initialization.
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
		{name: "downgrade enable", help: downgradeHelp, add: planned(enableDowngrade), formats: []string{"protobuf"}},
		{
			name: "member add", help: memberAddHelp, add: withTrust(planned(addMember)), formats: []string{"protobuf"}, printsMembers: true,
			example: "etcd-monitor ctl member add m4 --peer-urls=https://10.0.0.4:2380 --promote",
		},
		{name: "member promote", help: memberPromoteHelp, add: planned(promoteMember), formats: []string{"protobuf"}, printsMembers: true},
		{name: "member remove", help: memberRemoveHelp, add: withTrust(planned(removeMember)), formats: []string{"protobuf"}, printsMembers: true},
		{name: "member replace", help: memberReplaceHelp, add: withTrust(planned(replaceMember))},
		{name: "member update", help: memberUpdateHelp, add: planned(updateMember), formats: []string{"protobuf"}, printsMembers: true},
		{name: "repair corrupt", help: repairCorruptHelp, add: withTrust(planned(repairCorrupt))},
		{name: "repair nospace", help: repairNoSpaceHelp, add: withQuota(addRepairNoSpace)},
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
			name: "snapshot status", help: snapshotStatusHelp, add: addSnapshotStatus, offline: true, formats: []string{"table", "fields"},
			example: "etcd-monitor ctl snapshot status /backups/east.db -w table",
		},
		{
			name: "snapshot diff", help: snapshotDiffHelp, add: addSnapshotDiff, offline: true,
			example: "etcd-monitor ctl snapshot diff /backups/monday.db /backups/friday.db --keys --prefix=/registry/secrets/",
		},
		{
			name: "snapshot restore", help: snapshotRestoreHelp, add: addSnapshotRestore, offline: true, printsScript: true,
			example: "etcd-monitor ctl snapshot restore /backups/east.db",
		},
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

// namesOf returns the names of the commands with a property, in alphabetical order.
func namesOf(has func(command) bool) []string {
	var names []string
	for _, c := range commands() {
		if has(c) {
			names = append(names, c.name)
		}
	}
	slices.Sort(names)
	return names
}

// run parses the arguments of one of our commands and runs it.
func (c *command) run(ctx context.Context, t *target, args []string, stdout, stderr io.Writer) int {
	run, err := c.parse(t, args, stdout, stderr)
	if err != nil {
		return cli.Fail(stderr, cli.UsageError(err))
	}
	if run == nil {
		return cli.ExitOK
	}

	t.AsComments = c.printsScript
	t.Warn(stderr, t.noEffect(c)...)
	return cli.Fail(stderr, run(ctx, stdout, stderr))
}

// parse returns the action that the arguments ask for, or nil if it has printed the help.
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
	literal := false // after --
	for i, a := range args {
		literal = literal || a == "--"
		if !literal {
			a = normalizeFlag(cmd, a)
		}
		if a == "--cluster" && c.name == "defrag" && (i+1 == len(args) || strings.HasPrefix(args[i+1], "-")) {
			continue // in etcdctl, this selects all members, which is the default here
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
	return run, nil
}

// normalizeFlag returns --name=true as --name, and --name=false as --no-name, if it is a
// flag without a value, and -w=json as -wjson. etcdctl accepts both forms, but kingpin
// only one.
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
