package main

import (
	"context"
	"fmt"
	"os/exec"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

// tourStep is one step of the guided tour: an action and its explanation.
type tourStep struct {
	action      func(context.Context, *system) error // nil if the step has no action
	explanation string
}

// tour lists the steps of a guided tour of etcd-monitor, which takes about ten minutes. In the explanations,
// %s is replaced with the exporter's URL.
var tour = []tourStep{
	{nil, `1 of 7: a healthy cluster. Open %s/ and click on "demo".`},
	{
		func(_ context.Context, s *system) error { return s.cluster.Member(1).Freeze() },
		`2 of 7: member 1 is hung. Its process is running and its port is open, but it is not responding.
The status page reports this within three seconds and warns that the cluster cannot tolerate another failure.
Within a minute, EtcdMemberDown and EtcdNoFaultTolerance appear below, sent by Alertmanager.
The page links to each alert's runbook.`,
	},
	{
		func(_ context.Context, s *system) error { return s.cluster.Member(1).Thaw() },
		`3 of 7: member 1 has resumed. The page shows that the cluster is healthy again, and Alertmanager
reports that the alerts are resolved.`,
	},
	{
		func(ctx context.Context, s *system) error { return s.cluster.Fragment(ctx, 100) },
		`4 of 7: 100 MiB of data has been overwritten and compacted. The database files keep their size:
see "Database" on the page. Only defragmentation shrinks them.`,
	},
	{
		func(ctx context.Context, s *system) error { return s.ctl(ctx, "defrag", "--yes", "--pause=1s") },
		`5 of 7: the members were defragmented one at a time, with the leader last. The output above shows
the plan, how much space was freed, and how long clients had to wait.`,
	},
	{
		func(ctx context.Context, s *system) error {
			return s.ctl(ctx, "snapshot", "save", s.path("backup.db"))
		},
		`6 of 7: a backup was saved and passed a test restore, so it is known to work.`,
	},
	{
		func(ctx context.Context, s *system) error { return s.runBenchmark(ctx) },
		`7 of 7: the benchmark shows how much load the cluster can handle and what limits it.
That concludes the tour. Try the other commands: for example, "split" cuts all members off from each other.`,
	},
}

// runNextTourStep performs the action of the next tour step and prints its explanation. If the action fails,
// the tour stays at that step.
func (s *system) runNextTourStep(ctx context.Context) error {
	t := tour[s.tourIndex]
	if t.action != nil {
		if err := t.action(ctx, s); err != nil {
			return fmt.Errorf("%w (press Enter to try again)", err)
		}
	}
	s.tourIndex++
	fmt.Fprintln(s.stdout, "\n"+strings.ReplaceAll(t.explanation, "%s", local.URL(s.opts.exporterAddr)))
	if s.tourIndex < len(tour) {
		fmt.Fprintln(s.stdout, "\nPress Enter to continue.")
	}
	return nil
}

// ctl runs an etcd-monitor ctl subcommand against the demo cluster.
func (s *system) ctl(ctx context.Context, args ...string) error {
	return s.runEtcdMonitor(ctx, append([]string{"ctl", "--endpoints=" + s.endpoints()}, args...)...)
}

func (s *system) runBenchmark(ctx context.Context) error {
	return s.runEtcdMonitor(ctx, "benchmark", "mixed", "--duration=10s", "--endpoints="+s.endpoints())
}

// runEtcdMonitor runs etcd-monitor with args and prints the command line and its output.
func (s *system) runEtcdMonitor(ctx context.Context, args ...string) error {
	fmt.Fprintf(s.stdout, "\n$ etcd-monitor %s\n", strings.Join(args, " "))
	cmd := exec.CommandContext(ctx, s.opts.exporter, args...)
	cmd.Stdout, cmd.Stderr = s.stdout, s.stdout
	return cmd.Run()
}
