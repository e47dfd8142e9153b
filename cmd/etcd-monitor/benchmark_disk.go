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
	"github.com/etcd-monitor/etcd-monitor/internal/pushgateway"
)

// diskFlagExceptions lists the flags that apply to the disk benchmark. Any other flag causes a "has no
// effect" warning.
const diskFlagExceptions = "!force !disk-name !duration !timeout !slo-p99-ms !format !output !quiet !scenario !label " +
	"!pushgateway.* !prometheus.* !push-required !config.file !cluster !cluster.name"

type diskFlags struct {
	*benchmarkFlags

	dir   string
	force bool
	name  string // defaults to the host name
}

func addDisk(benchmarkCmd *kingpin.CmdClause, common *benchmarkFlags) command {
	cmd := benchmarkCmd.Command("disk", "Measure whether a disk is fast enough for etcd by writing and syncing the way etcd's write-ahead "+
		"log does. etcd itself is not required. The test runs for --duration (default: 30s). "+
		"The exit code is 3 if the 99th percentile sync latency exceeds --slo-p99-ms (default: 10).")

	f := &diskFlags{benchmarkFlags: common}
	cmd.Arg("DIR", "Existing directory on the disk to test. The benchmark leaves no files behind.").Required().StringVar(&f.dir)
	cmd.Flag("force", "Run even if a running member is using the disk. This can cause leader elections.").NoEnvar().BoolVar(&f.force)
	cmd.Flag("disk-name", "Name of the disk in the Pushgateway, where the type label is set to disk-NAME. "+
		"Default: this host's name.").NoEnvar().StringVar(&f.name)
	return command{name: cmd.FullCommand(), run: f.run}
}

func (f *diskFlags) run(ctx context.Context, stdout, stderr io.Writer) error {
	f.settings.Warn(stderr, cli.NoEffectRule{When: true, Flags: "* " + diskFlagExceptions, Why: "benchmark disk only writes to a directory"})
	c, err := f.diskConfig()
	if err != nil {
		return cli.UsageError(err)
	}

	dest, err := f.destination(ctx, stderr)
	if err != nil {
		return err
	}
	if err := f.parseLabels(dest.gateway, dest.cluster); err != nil {
		return cli.UsageError(err)
	}
	if f.push.delete {
		return dest.gateway.Delete(ctx, pushgateway.Group{Cluster: dest.cluster, Type: dest.kind, Scenario: f.identity.Scenario})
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

	report.Identity = f.identity
	return f.finishDisk(ctx, &report, dest, err, stdout, stderr)
}

// diskConfig applies the flags to the defaults. It ignores the configuration file, whose SLOs apply only to
// clusters.
func (f *diskFlags) diskConfig() (diskbench.Config, error) {
	options := benchmark.Config{Duration: diskbench.DefaultDuration, Timeout: diskbench.DefaultTimeout}
	options.SLO.P99Seconds = diskbench.DefaultP99.Seconds()
	for _, o := range f.overrides {
		if o.name != "duration" && o.name != "timeout" && o.name != "slo-p99-ms" {
			continue
		}
		if err := applyOverrides([]*override{o}, &options); err != nil {
			return diskbench.Config{}, err
		}
	}

	c := diskbench.Config{
		Dir: f.dir, Force: f.force, Duration: options.Duration, Timeout: options.Timeout,
		P99: time.Duration(options.SLO.P99Seconds * float64(time.Second)),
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

// diskDestination is a Pushgateway and the grouping labels to push with. The URL is empty if no Pushgateway is
// configured.
type diskDestination struct {
	gateway       benchmark.Gateway
	cluster, kind string
}

// destination returns where to push the results. Each disk gets its own value for the "type" label, so that
// members do not overwrite each other's results.
func (f *diskFlags) destination(ctx context.Context, stderr io.Writer) (dest diskDestination, err error) {
	file, err := f.settings.loadAndWarn(ctx, stderr, "benchmark.pushgateway")
	if err != nil {
		return dest, err
	}
	if dest.gateway, err = f.push.gateway(file); err != nil {
		return dest, err
	}

	f.settings.Warn(stderr, f.push.noEffect(dest.gateway)...)
	if dest.gateway.URL == "" {
		f.settings.Warn(stderr, cli.NoEffectRule{When: true, Flags: "config.file cluster cluster.name disk-name", Why: "benchmark disk uses it only when pushing to a Pushgateway"})
		return dest, nil
	}

	cluster, err := cli.SelectCluster(file.Clusters(), f.cluster)
	if err != nil {
		return dest, cli.UsageError(err)
	}
	name := f.name
	if name == "" {
		if name, err = os.Hostname(); err != nil {
			return dest, fmt.Errorf("cannot determine the host name (set --disk-name instead): %w", err)
		}
	}
	dest.cluster, dest.kind = cluster.Name, "disk-"+name
	return dest, nil
}

// finishDisk prints, pushes and stores the results, and returns an error that carries the exit code. The
// output file is written last, because it may be on a stalled disk.
func (f *diskFlags) finishDisk(ctx context.Context, r *diskbench.Report, dest diskDestination, runErr error, stdout, stderr io.Writer) error {
	measured := r.Schema != ""
	var outputErr error
	if measured {
		outputErr = f.print(r, stdout)
	}
	result := r.ForPush(dest.cluster, dest.kind)
	pushErr := pushReport(ctx, dest.gateway, result, stderr)
	if measured {
		outputErr = errors.Join(outputErr, f.store(r))
	}

	return errors.Join(f.exitError(ctx, result, runErr, pushErr), outputErr)
}
