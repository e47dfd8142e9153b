// Command run implements make run. It starts a small local etcd cluster and an exporter that monitors it,
// prints the URLs to open and some faults to try, and cleans up when it is interrupted.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

type options struct {
	exporter string
	ports    []int    // client ports, one per member; 0 means any free port
	listen   string   // the exporter's listen address, as host:port
	config   string   // path of the configuration file to write for other commands; empty to write none
	flags    []string // additional flags for the exporter
}

// parse parses the command line. If the user asked for help, it prints the help and returns
// flag.ErrHelp.
func parse(args []string, stderr io.Writer) (options, error) {
	var o options
	set := flag.NewFlagSet("run", flag.ContinueOnError)
	set.SetOutput(io.Discard) // the caller prints the error
	set.StringVar(&o.exporter, "exporter", "bin/etcd-monitor", "path to the exporter")
	ports := set.String("client-ports", "2379,22379,32379", "client ports of the members, one per member; 0 means any free port")
	set.StringVar(&o.listen, "listen-address", ":8080", "listen address of the exporter, as [host]:port; port 0 means any free port")
	set.StringVar(&o.config, "write-config", "", "write a configuration file that other commands can use to reach the cluster; it is deleted on exit")
	set.Usage = func() {
		fmt.Fprintln(stderr, "usage: run [flags] [-- flags for etcd-monitor serve]")
		set.SetOutput(stderr)
		set.PrintDefaults()
		set.SetOutput(io.Discard)
	}
	if err := set.Parse(args); err != nil {
		return o, err
	}
	o.flags = set.Args()
	if len(o.flags) > 0 && !strings.HasPrefix(o.flags[0], "-") {
		return o, fmt.Errorf("unexpected argument %q: put flags for the exporter after --", o.flags[0])
	}
	if _, _, err := local.SplitAddr(o.listen); err != nil {
		return o, fmt.Errorf("--listen-address: %w", err)
	}
	for s := range strings.SplitSeq(*ports, ",") {
		port, err := local.ParsePort(strings.TrimSpace(s))
		if err != nil {
			return o, fmt.Errorf("--client-ports: %w", err)
		}
		o.ports = append(o.ports, port)
	}
	return o, nil
}

// startTimeout is the timeout for starting the members and the exporter. They usually need
// two seconds.
const startTimeout = time.Minute

func main() {
	etcdtest.Main()
	ctx, stop := signal.NotifyContext(context.Background(), stopSignals()...)
	go stopWhenParentExits(stop)
	code := run(ctx, os.Args[1:], os.Stdout, os.Stderr)
	stop()
	os.Exit(code)
}

// stopSignals returns the signals that stop the program. They include SIGHUP, which is sent when the terminal
// closes, unless it is being ignored, as under nohup.
func stopSignals() []os.Signal {
	signals := []os.Signal{os.Interrupt, syscall.SIGTERM}
	if !signal.Ignored(syscall.SIGHUP) {
		signals = append(signals, syscall.SIGHUP)
	}
	return signals
}

// stopWhenParentExits calls stop when the parent process exits, but only if the parent is go run, which exits on
// SIGTERM without forwarding the signal. With any other parent, the program keeps running in the background.
func stopWhenParentExits(stop func()) {
	self, err := os.Executable()
	if err != nil || !strings.Contains(self, "go-build") {
		return
	}
	parent := os.Getppid()
	for range time.Tick(time.Second) {
		if os.Getppid() != parent {
			stop()
			return
		}
	}
}

// run executes the command and returns its exit code. It shuts down gracefully when ctx is cancelled.
func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	o, err := parse(args, stderr)
	switch {
	case errors.Is(err, flag.ErrHelp):
		return 0
	case err != nil:
		fmt.Fprintln(stderr, "run:", err)
		return 2
	}
	if err := serve(ctx, o, stdout, stderr); err != nil {
		fmt.Fprintln(stderr, "run:", err)
		return 1
	}
	return 0
}

// serve runs the cluster and the exporter until ctx is cancelled. Cancellation is not an error.
func serve(ctx context.Context, o options, stdout, stderr io.Writer) (err error) {
	if _, err := os.Stat(o.exporter); err != nil {
		return fmt.Errorf("the exporter is missing (build it with make build): %w", err)
	}
	ports := make([]int, len(o.ports))
	for i, port := range o.ports {
		if ports[i], err = local.MemberPort(port, local.Free, stdout); err != nil {
			return err
		}
	}
	listen, err := local.Addr("the exporter", o.listen, local.Free, stdout)
	if err != nil {
		return err
	}

	fmt.Fprintf(stdout, "starting %d etcd members and %s ...\n", len(ports), o.exporter)
	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	cluster, err := etcdtest.Start(starting, etcdtest.Options{Members: len(ports), ClientPorts: ports, Fsync: true})
	if err != nil {
		return unlessInterrupted(ctx, err)
	}
	defer func() { err = errors.Join(err, cluster.Close()) }()
	leader, err := cluster.WaitLeader(starting)
	if err != nil {
		return unlessInterrupted(ctx, err)
	}

	members := memberRows(cluster, leader)
	if o.config != "" {
		if err := writeConfig(o.config, members); err != nil {
			return err
		}
		// Delete the file on exit, because another etcd may use these ports later.
		defer func() { err = errors.Join(err, os.RemoveAll(o.config)) }()
	}

	// One endpoint is enough, as the exporter discovers the other members.
	e, err := local.Start("the exporter", o.exporter, append([]string{
		"serve", "--endpoints=" + cluster.Member(0).Endpoint(), "--web.listen-address=" + listen,
	}, o.flags...), stderr)
	if err != nil {
		return err
	}
	defer e.Stop()
	if err := e.AwaitReady(starting, local.URL(listen)+"/-/ready"); err != nil {
		return unlessInterrupted(ctx, err)
	}

	printGuide(stdout, local.URL(listen), members)
	select {
	case <-ctx.Done():
		fmt.Fprintln(stdout, "stopping ...")
		return nil
	case <-e.Done():
		return e.Ended()
	}
}

// unlessInterrupted returns err, or nil if ctx has been cancelled.
func unlessInterrupted(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return nil
	}
	return err
}

func memberRows(c *etcdtest.Cluster, leader int) []member {
	var all []member
	for i, m := range c.Members() {
		all = append(all, member{name: m.Name(), url: m.ClientURL(), pid: m.PID(), isLeader: i == leader})
	}
	return all
}
