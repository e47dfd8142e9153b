package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/diskbench"
)

// diskUses are the flags that benchmark disk reads. The others are about a load on a cluster.
const diskUses = "!force !disk-name !duration !timeout !slo-p99-ms !format !output !quiet " +
	"!pushgateway.* !prometheus.* !push-required !config.file !cluster !cluster.name"

type diskFlags struct {
	*benchmarkFlags

	dir   string
	force bool
	name  string // "" means the name of the host
}

func addDisk(benchmarkCmd *kingpin.CmdClause, common *benchmarkFlags) verb {
	cmd := benchmarkCmd.Command("disk", "Measure whether a disk is fast enough for etcd by writing and syncing the way etcd's write-ahead "+
		"log does. etcd itself is not required. The test runs for --duration (default: 30s). "+
		"The exit code is 3 if the 99th percentile sync latency exceeds --slo-p99-ms (default: 10).")

	f := &diskFlags{benchmarkFlags: common}
	cmd.Arg("DIR", "Existing directory on the disk to test. The benchmark leaves no files behind.").Required().StringVar(&f.dir)
	cmd.Flag("force", "Run even if a running member is using the disk. This can cause leader elections.").NoEnvar().BoolVar(&f.force)
	cmd.Flag("disk-name", "Name of the disk in the Pushgateway, where the type label is set to disk-NAME. "+
		"Default: this host's name.").NoEnvar().StringVar(&f.name)
	return verb{name: cmd.FullCommand(), run: f.run}
}

func (f *diskFlags) run(ctx context.Context, stdout, stderr io.Writer) error {
	f.settings.Warn(stderr, cli.NoEffect{When: true, Flags: "* " + diskUses, Why: "benchmark disk only writes to a directory"})
	c, err := f.diskConfig()
	if err != nil {
		return cli.UsageError(err)
	}

	to, err := f.destination(ctx, stderr)
	if err != nil {
		return err
	}
	if f.push.delete {
		return to.gateway.Delete(ctx, to.cluster, to.kind)
	}
	if err := f.checkOutput(); err != nil {
		return err
	}

	bar := newProgress(stderr, f.quiet)
	c.Warn = func(text string) { fmt.Fprintln(stderr, cli.WarningPrefix+text) }
	c.Progress = func(syncs int64, elapsed time.Duration) {
		bar.write(fmt.Sprintf("%d syncs  %s left", syncs, max(c.Duration-elapsed, 0).Round(time.Second)))
	}
	report, err := diskbench.Run(ctx, c)
	bar.clear()

	return f.finishDisk(ctx, &report, to, err, stdout, stderr)
}

// diskConfig applies the flags to the defaults. The configuration has only targets for clusters.
func (f *diskFlags) diskConfig() (diskbench.Config, error) {
	given := benchmark.Config{Duration: diskbench.DefaultDuration, Timeout: diskbench.DefaultTimeout}
	given.SLO.P99Seconds = diskbench.DefaultP99.Seconds()
	for _, o := range f.overrides {
		if o.name != "duration" && o.name != "timeout" && o.name != "slo-p99-ms" {
			continue
		}
		if err := applyOverrides([]*override{o}, &given); err != nil {
			return diskbench.Config{}, err
		}
	}

	c := diskbench.Config{
		Dir: f.dir, Force: f.force, Duration: given.Duration, Timeout: given.Timeout,
		P99: time.Duration(given.SLO.P99Seconds * float64(time.Second)),
	}
	switch {
	case c.Duration <= 0:
		return c, errors.New("--duration: must be greater than 0")
	case c.Timeout <= 0:
		return c, errors.New("--timeout: must be greater than 0")
	case c.P99 <= 0:
		return c, errors.New("--slo-p99-ms: must be greater than 0")
	}
	return c, nil
}

// diskDestination is a Pushgateway with the labels of a group. Its URL is empty if there is none.
type diskDestination struct {
	gateway       benchmark.Gateway
	cluster, kind string
}

// destination returns where the results are pushed to. Each disk has a type of its own, so that
// the result of one member does not replace that of another.
func (f *diskFlags) destination(ctx context.Context, stderr io.Writer) (to diskDestination, err error) {
	file, err := f.settings.use(ctx, stderr, "benchmark.pushgateway")
	if err != nil {
		return to, err
	}
	to.gateway = f.push.gateway(file)
	if err := f.push.check(to.gateway); err != nil {
		return to, cli.UsageError(err)
	}

	f.settings.Warn(stderr, f.push.noEffect(to.gateway)...)
	if to.gateway.URL == "" {
		f.settings.Warn(stderr, cli.NoEffect{When: true, Flags: "config.file cluster cluster.name disk-name", Why: "benchmark disk uses it only when pushing to a Pushgateway"})
		return to, nil
	}

	cluster, err := cli.SelectCluster(file.Clusters(), f.cluster)
	if err != nil {
		return to, cli.UsageError(err)
	}
	name := f.name
	if name == "" {
		if name, err = os.Hostname(); err != nil {
			return to, fmt.Errorf("cannot determine the host name (set --disk-name instead): %w", err)
		}
	}
	to.cluster, to.kind = cluster.Name, "disk-"+name
	return to, nil
}

// finishDisk prints, pushes and stores the results, and returns an error with the exit code. The
// file comes last, because it may be on a disk that hangs.
func (f *diskFlags) finishDisk(ctx context.Context, r *diskbench.Report, to diskDestination, failure error, stdout, stderr io.Writer) error {
	measured := r.Schema != ""
	var outputErr error
	if measured {
		outputErr = f.print(r, stdout)
	}
	result := r.ForPush(to.cluster, to.kind)
	pushErr := pushReport(ctx, to.gateway, result, stderr)
	if measured {
		outputErr = errors.Join(outputErr, f.store(r))
	}

	return errors.Join(f.exitError(ctx, result, failure, pushErr), outputErr)
}
