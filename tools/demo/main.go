// Command demo implements make demo, which runs the whole system on this machine: an etcd cluster, the
// exporter, Prometheus with the bundled rules, Alertmanager, and a Pushgateway with the results of a
// benchmark. Alertmanager sends its alerts to the exporter's log. An interactive menu lets the user inject
// faults into the cluster.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

func main() {
	etcdtest.Main()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	os.Exit(run(ctx, os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// options holds the paths of the programs and their listen addresses.
type options struct {
	root                                                            string // root directory of the repository
	exporter, prometheus, alertmanager, pushgateway                 string // paths of the executables
	exporterAddr, prometheusAddr, alertmanagerAddr, pushgatewayAddr string
	shortenAlerts                                                   bool
}

func parse(args []string, stderr io.Writer) (options, error) {
	var o options
	set := flag.NewFlagSet("demo", flag.ContinueOnError)
	set.SetOutput(stderr)
	set.StringVar(&o.root, "root", ".", "root of the repository")
	set.StringVar(&o.exporter, "exporter", "bin/etcd-monitor", "path to the exporter")
	set.StringVar(&o.prometheus, "prometheus", "", "path to prometheus")
	set.StringVar(&o.alertmanager, "alertmanager", "", "path to alertmanager")
	set.StringVar(&o.pushgateway, "pushgateway", "", "path to pushgateway")
	set.StringVar(&o.exporterAddr, "listen-address", "127.0.0.1:8080", "listen address of the exporter")
	set.StringVar(&o.prometheusAddr, "prometheus-address", "127.0.0.1:9090", "listen address of Prometheus")
	set.StringVar(&o.alertmanagerAddr, "alertmanager-address", "127.0.0.1:9093", "listen address of Alertmanager")
	set.StringVar(&o.pushgatewayAddr, "pushgateway-address", "127.0.0.1:9091", "listen address of Pushgateway")
	set.BoolVar(&o.shortenAlerts, "fast", true, "divide alert waiting times by 12, with a minimum of 10s")
	if err := set.Parse(args); err != nil {
		return o, err
	}
	for name, addr := range map[string]string{
		"listen-address": o.exporterAddr, "prometheus-address": o.prometheusAddr,
		"alertmanager-address": o.alertmanagerAddr, "pushgateway-address": o.pushgatewayAddr,
	} {
		if _, _, err := local.SplitAddr(addr); err != nil {
			return o, fmt.Errorf("--%s: %w", name, err)
		}
	}
	return o, nil
}

// run executes the command and returns its exit code. It shuts down gracefully when ctx is cancelled or stdin
// is closed.
func run(ctx context.Context, args []string, stdin io.Reader, stdout, stderr io.Writer) int {
	o, err := parse(args, stderr)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return 0
	case err != nil:
		fmt.Fprintln(stderr, "demo:", err)
		return 2
	}
	if err := demo(ctx, o, stdin, stdout); err != nil && ctx.Err() == nil {
		fmt.Fprintln(stderr, "demo:", err)
		return 1
	}
	return 0
}

func demo(ctx context.Context, o options, stdin io.Reader, stdout io.Writer) (err error) {
	dir, err := os.MkdirTemp("", "etcd-monitor-demo")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	fmt.Fprintln(stdout, "starting three etcd members ...")
	cluster, err := etcdtest.Start(ctx, etcdtest.Options{Members: 3, Proxied: true, Fsync: true, Dir: dir})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	if _, err := cluster.WaitLeader(ctx); err != nil {
		return err
	}
	s := &system{opts: o, dir: dir, cluster: cluster, stdout: stdout}
	defer s.stop()
	if err := s.start(ctx); err != nil {
		return err
	}
	return s.runMenu(ctx, stdin)
}
