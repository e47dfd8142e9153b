package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/alecthomas/kingpin/v2"
	ctlcommand "go.etcd.io/etcd/etcdctl/v3/ctlv3/command"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/ops"
)

// guarded is a command of ctl that etcdctl lacks, or that is safer than etcdctl's
// command of the same name. "ctl raw" runs the original.
type guarded struct {
	name string // one or two words: "defrag", "member remove"
	help string
	// add declares the flags and arguments, and returns the action. target declares
	// the flags that all commands of etcdctl have, such as --endpoints and
	// --write-out.
	add func(cmd *kingpin.CmdClause, t *target) action
}

// guards returns all guarded commands, in the order of the help.
func guards() []guarded {
	return []guarded{
		{"defrag", defragHelp, addDefrag},
		{"compaction", compactionHelp, addCompaction},
		{"downgrade enable", downgradeHelp, planned(enableDowngrade)},
		{"member add", "Add a member as a learner, which has no vote and cannot endanger the quorum. Prints the flags to start it with.", trusting(planned(addMember))},
		{"member promote", "Promote a learner to a voting member, if it has caught up and the cluster keeps its quorum.", planned(func(cmd *kingpin.CmdClause, p *ops.Promote) { addName(cmd, &p.Member) })},
		{"member remove", "Remove a member, unless the remaining ones would have no quorum. In that case, prints which members can be removed.", trusting(planned(func(cmd *kingpin.CmdClause, r *ops.RemoveFromCluster) { addName(cmd, &r.Member) }))},
		{"member replace", "Replace a member with a new one. A working member is removed last, a failed or corrupt one first. Waits until you have started the new member.", trusting(planned(replaceMember))},
		{"member update", "Change the peer URLs of a member, unless the quorum would be at risk. Like etcdctl, it does not ask for confirmation.", planned(updateMember)},
		{"repair corrupt", repairCorruptHelp, trusting(planned(func(*kingpin.CmdClause, *ops.RepairCorrupt) {}))},
		{"repair nospace", "Repair a cluster that rejects writes because its database quota is full. Shows which keys use the space, then compacts, defragments and disarms the alarm.", repairNoSpace},
		{"repair quorum", "Print how to recover a cluster that has lost its quorum permanently. Finds the member with the latest data, and shows what would be lost and the commands for every step. Changes nothing.", repairQuorum},
		{"unlock", "Release the lock of an operation that has crashed. The lock prevents two operations on the same cluster. Prints the owner first: make sure that its operation has ended.", unlock},
		{"snapshot save", snapshotSaveHelp, addSnapshotSave},
		{"snapshot check", snapshotCheckHelp, addSnapshotCheck},
		{"snapshot status", snapshotStatusHelp, addSnapshotStatus},
		{"snapshot restore", snapshotRestoreHelp, addSnapshotRestore},
		{"census", censusHelp, addCensus},
		{"cas", casHelp, addCAS},
		{"batch", batchHelp, addBatch},
	}
}

const ctlHelp = `All commands of etcdctl, for the clusters in the configuration of etcd-monitor, and
safer versions of the risky ones. Without a configuration: localhost:2379.

usage: etcd-monitor ctl [--config.file=FILE] [--cluster=NAME] [--login=monitor] <command> ...

  --config.file=FILE  Configuration file. (ETCD_MONITOR_CONFIG_FILE)
  --cluster=NAME      Name of the cluster, if the file has several.
  --login=monitor     Use the login for monitoring, even if the cluster has a
                      separate one for operations.

These flags come before the command. The rest is the same as for etcdctl:

  etcd-monitor ctl --cluster=east get /foo --prefix -w json

`

// addCtl adds ctl to the program's help. Kingpin does not parse its arguments,
// because most of them are for etcdctl.
func addCtl(app *kingpin.Application) {
	cmd := app.Command("ctl", "All commands of etcdctl, for the clusters of the configuration, with safer versions of the risky ones.")
	cmd.Arg("command", "The command; etcd-monitor ctl --help lists them all.").Strings()
}

// ctl runs a command of ctl and returns the exit code.
func ctl(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	t, args, err := newTarget(args)
	if err != nil {
		return fail(stderr, usageError{err})
	}
	return t.run(ctx, args, stdout, stderr)
}

// run runs a guarded command, or passes the command on to etcdctl.
func (t *target) run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	t.stderr = stderr
	flags, words := leading(args)
	switch {
	case len(words) == 0 || slices.Contains(flags, "--help") || slices.Contains(flags, "-h"), len(words) == 1 && words[0] == "help":
		return t.usage(ctx, stdout, stderr)
	case words[0] == "raw":
		return t.passOn(ctx, slices.Concat(flags, words[1:]), stdout, stderr)
	case words[0] == "help":
		if g, _ := guardOf(words[1:]); g != nil {
			return g.run(ctx, t, []string{"--help"}, stdout, stderr)
		}
	}
	if g, rest := guardOf(words); g != nil {
		return g.run(ctx, t, slices.Concat(flags, rest), stdout, stderr)
	}
	if err := unknown(words); err != nil {
		return fail(stderr, usageError{err})
	}
	if _, more := leading(words[1:]); len(more) == 0 && words[0] != "--" { // the help of a group, if it is one
		_, _ = io.WriteString(stdout, ourCommands(fullName("", words[0])+" "))
	}
	if fullName("", words[0]) == "make-mirror" {
		args = keepPrefix(args)
	}
	return t.passOn(ctx, args, stdout, stderr)
}

// usage prints the help of ctl, followed by that of etcdctl.
func (t *target) usage(ctx context.Context, stdout, stderr io.Writer) int {
	if _, err := io.WriteString(stdout, ctlHelp+ourCommands("")+"Commands of etcdctl:\n\n"); err != nil {
		return fail(stderr, fmt.Errorf("standard output: %w", err))
	}
	return etcdctl(ctx, os.Environ(), []string{"help"}, nil, stdout, stderr)
}

// ourCommands lists the guarded commands whose names start with prefix.
func ourCommands(prefix string) string {
	var b strings.Builder
	for _, g := range guards() {
		if strings.HasPrefix(g.name, prefix) {
			fmt.Fprintf(&b, "  %-17s %s\n", g.name, firstSentence(g.help))
		}
	}
	if b.Len() == 0 {
		return ""
	}
	return "Commands of etcd-monitor (to run etcdctl's command of the same name, use \"ctl raw\"):\n" + b.String() + "\n"
}

func firstSentence(s string) string {
	first, _, _ := strings.Cut(s, ". ")
	return strings.TrimSuffix(first, ".") + "."
}

// run parses the arguments of a guarded command and runs it.
func (g *guarded) run(ctx context.Context, t *target, args []string, stdout, stderr io.Writer) int {
	run, err := g.parse(t, args, stdout, stderr)
	if err != nil {
		return fail(stderr, usageError{err})
	}
	if run == nil {
		return exitOK
	}

	t.comment = slices.Contains(scripted, g.name)
	t.warn(stderr, t.idle(g.name)...)
	return fail(stderr, run(ctx, stdout, stderr))
}

// parse returns the action that the arguments ask for, or nil if it has printed the help.
func (g *guarded) parse(t *target, args []string, stdout, stderr io.Writer) (action, error) {
	app := kingpin.New("etcd-monitor", g.help)
	app.UsageWriter(helpWriter{stdout}).ErrorWriter(stderr)
	app.UsageTemplate(usageTemplate).UsageFuncs(usageFuncs)
	app.HelpFlag.Short('h').Help("Show help.")
	helped := false
	app.Terminate(func(int) { helped = true })
	cmd := app.Command("ctl "+g.name, g.help)
	run := g.add(cmd, t)
	global := t.addFlags(cmd)
	t.record(cmd)
	line := []string{"ctl " + g.name}
	literal := false // after --
	for i, a := range args {
		if literal = literal || a == "--"; !literal {
			a = switched(cmd, a)
		}
		if a == "--cluster" && g.name == "defrag" && (i+1 == len(args) || strings.HasPrefix(args[i+1], "-")) {
			continue // in etcdctl, this selects all members, which is the default here
		}
		line = append(line, a)
	}
	_, err := parseLine(app, line)
	if helped {
		return nil, nil
	}
	if err == nil {
		err = t.adopt(global, stderr)
	}
	if err != nil {
		return nil, suggest(app, err)
	}
	return run, nil
}

// switched returns --name=true as --name, and --name=false as --no-name, if it is a
// flag without a value, and -w=json as -wjson. etcdctl accepts both forms, but kingpin
// only one.
func switched(cmd *kingpin.CmdClause, arg string) string {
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

// etcdctlCommands returns the commands of etcdctl and their subcommands, such as "member list".
var etcdctlCommands = sync.OnceValue(func() []string {
	names := strings.Fields("alarm auth check compaction completion defrag del downgrade elect endpoint get help " +
		"lease lock make-mirror member move-leader options put role snapshot txn user version watch")
	for _, c := range slices.Concat(
		ctlcommand.NewAlarmCommand().Commands(), ctlcommand.NewAuthCommand().Commands(), ctlcommand.NewCheckCommand().Commands(),
		ctlcommand.NewDowngradeCommand().Commands(), ctlcommand.NewEndpointCommand().Commands(), ctlcommand.NewLeaseCommand().Commands(),
		ctlcommand.NewMemberCommand().Commands(), ctlcommand.NewRoleCommand().Commands(), ctlcommand.NewSnapshotCommand().Commands(),
		ctlcommand.NewUserCommand().Commands(),
	) {
		names = append(names, c.Parent().Name()+" "+c.Name())
	}
	return names
})

// renamed has what replaces the commands of etcdctl before API version 3, which many old
// instructions use.
var renamed = map[string]string{
	"backup": "snapshot save", "cluster-health": "endpoint health --cluster", "ls": "get --prefix --keys-only",
	"mk": "cas --absent", "rm": "del", "set": "put",
}

// unknown returns an error if the words are no command. Without it, etcdctl would print the help
// of a group such as "member" for an unknown subcommand and exit with 0, which a script takes
// for success. Other mistakes are left to etcdctl.
func unknown(words []string) error {
	if name := renamed[words[0]]; name != "" {
		return fmt.Errorf("unknown command %q: use %s", words[0], name)
	}
	group := fullName("", words[0]) + " "
	names := slices.Clone(etcdctlCommands())
	for _, g := range guards() {
		names = append(names, g.name)
	}
	subcommands := following(group, names)
	_, more := leading(words[1:])
	if len(subcommands) == 0 || len(more) == 0 || more[0] == "help" || slices.Contains(names, fullName(group, more[0])) {
		return nil
	}
	if best := config.Nearest(more[0], subcommands); best != "" {
		return fmt.Errorf("unknown command %q (did you mean %s?)", group+more[0], group+best)
	}
	return fmt.Errorf("unknown command %q: after %s, use one of %s", group+more[0], strings.TrimSpace(group), strings.Join(subcommands, ", "))
}

// guardOf returns the guarded command that the words start with and the remaining
// words. It returns nil if the command is one of etcdctl.
func guardOf(words []string) (*guarded, []string) {
	if len(words) == 0 {
		return nil, nil
	}
	first := fullName("", words[0])
	flags, more := leading(words[1:])
	second := ""
	if len(more) > 0 {
		second = fullName(first+" ", more[0])
	}
	for _, g := range guards() {
		switch g.name {
		case first:
			return &g, words[1:]
		case second:
			return &g, slices.Concat(flags, more[1:])
		}
	}
	return nil, nil
}

// fullName completes an abbreviated command. etcdctl accepts every unambiguous
// abbreviation, so "defr" must run the guarded "defrag" too. For a subcommand, the
// prefix is the first word and a space.
func fullName(prefix, word string) string {
	found := slices.DeleteFunc(following(prefix, etcdctlCommands()), func(name string) bool { return !strings.HasPrefix(name, word) })
	if len(found) == 1 {
		return prefix + found[0]
	}
	return prefix + word
}

// following returns the words that follow a prefix in the names of commands, each once.
func following(prefix string, names []string) []string {
	var words []string
	for _, name := range names {
		rest, ok := strings.CutPrefix(name, prefix)
		if word, _, _ := strings.Cut(rest, " "); ok && !slices.Contains(words, word) {
			words = append(words, word)
		}
	}
	return words
}
