package main

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

// runMenu executes commands from stdin until the input ends, the user quits, ctx is cancelled or one of the
// programs exits.
func (s *system) runMenu(ctx context.Context, stdin io.Reader) error {
	s.printGuide()
	lines := make(chan string)
	go func() {
		defer close(lines)
		for scan := bufio.NewScanner(stdin); scan.Scan(); {
			select {
			case lines <- scan.Text():
			case <-ctx.Done():
				return
			}
		}
	}()
	ended := make(chan *local.Process)
	for _, p := range s.running {
		go func() {
			select {
			case <-p.Done():
				ended <- p
			case <-ctx.Done():
			}
		}()
	}
	for {
		select {
		case line, ok := <-lines:
			if !ok || strings.TrimSpace(line) == "quit" {
				fmt.Fprintln(s.stdout, "stopping ...")
				return nil
			}
			if err := s.execute(ctx, strings.Fields(line)); err != nil {
				fmt.Fprintln(s.stdout, "  "+err.Error())
			}
		case p := <-ended:
			return p.Ended()
		case <-ctx.Done():
			fmt.Fprintln(s.stdout, "stopping ...")
			return nil
		}
	}
}

func (s *system) printGuide() {
	fmt.Fprintf(s.stdout, `
  status page   %[1]s/
  Prometheus    %[2]s/api/v1/alerts
  Alertmanager  %[3]s/api/v2/alerts
  Pushgateway   %[4]s/metrics
  dashboards    import dashboards/*.json into Grafana, with %[2]s as the data source

Alerts appear below in the exporter's log once Alertmanager has sent them.

`, local.URL(s.opts.exporterAddr), local.URL(s.opts.prometheusAddr), local.URL(s.opts.alertmanagerAddr), local.URL(s.opts.pushgatewayAddr))
	s.printMembers(context.Background())
	fmt.Fprintln(s.stdout, `
  tour               a ten-minute guided tour: a fault, an alert, a safe
                     defragmentation, a verified backup and a benchmark

  members            show all members
  kill N             kill member N               restart N    start it again
  freeze N           make member N hang          thaw N       let it resume
  isolate N          block N's peer traffic      split        isolate every member
  heal               restore all connections     fill N       write N MiB of data
  defrag             defragment all members      backup       save and test-restore a backup
  benchmark          benchmark the cluster
  quit               stop everything and delete all data (same as Ctrl-C)`)
}

// execute executes one menu command. An empty line continues the tour, if it is in progress.
func (s *system) execute(ctx context.Context, words []string) error {
	if len(words) == 0 {
		if s.tourIndex > 0 && s.tourIndex < len(tour) {
			return s.runNextTourStep(ctx)
		}
		return nil
	}
	n := -1
	if len(words) > 1 {
		var err error
		if n, err = strconv.Atoi(words[1]); err != nil {
			return fmt.Errorf("%q is not a number", words[1])
		}
	}
	switch words[0] {
	case "tour":
		s.tourIndex = 0
		return s.runNextTourStep(ctx)
	case "defrag":
		return s.ctl(ctx, "defrag", "--yes", "--pause=1s")
	case "backup":
		return s.ctl(ctx, "snapshot", "save", s.path("backup.db"))
	case "benchmark":
		return s.runBenchmark(ctx)
	case "members":
		s.printMembers(ctx)
		return nil
	case "heal":
		s.cluster.Heal()
		return nil
	case "split":
		return s.cluster.Partition([][]int{{0}, {1}, {2}}, etcdtest.Blackhole)
	case "fill":
		if n < 1 {
			return fmt.Errorf("fill needs the number of MiB to write")
		}
		return s.cluster.Put(ctx, n, 1<<20)
	}
	fault, known := map[string]func(*etcdtest.Member) error{
		"kill":    (*etcdtest.Member).KillWithProxy,
		"restart": func(m *etcdtest.Member) error { return m.Launch() },
		"freeze":  (*etcdtest.Member).Freeze,
		"thaw":    (*etcdtest.Member).Thaw,
		"isolate": func(m *etcdtest.Member) error { return s.cluster.Isolate(m.Index(), etcdtest.Blackhole) },
	}[words[0]]
	if !known {
		return fmt.Errorf("unknown command %q: use tour, members, kill, restart, freeze, thaw, isolate, split, heal, fill, defrag, backup, benchmark or quit", words[0])
	}
	if n < 0 || n >= len(s.cluster.Members()) {
		return fmt.Errorf("%s needs a member number: 0, 1 or 2", words[0])
	}
	return fault(s.cluster.Member(n))
}

// printMembers prints all members and their state.
func (s *system) printMembers(ctx context.Context) {
	leader, _ := s.cluster.Leader(ctx) // -1 if there is no leader
	for i, m := range s.cluster.Members() {
		state := "stopped"
		switch {
		case m.Running() && i == leader:
			state = "leader"
		case m.Running():
			state = "running"
		}
		fmt.Fprintf(s.stdout, "  %d  %s  %s  %s\n", i, m.Name(), m.ClientURL(), state)
	}
}
