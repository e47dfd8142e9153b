package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// These exit codes are specific to the benchmark command.
const (
	exitSLOMissed     = 3 // an SLO was missed, or a comparison found a regression
	exitTooManyErrors = 4 // too many operations failed
	exitNotPushed     = 5 // the results could not be pushed, and --push-required was given
)

type benchmarkFlags struct {
	settings  *settings
	overrides []*override
	cluster   string
	engine    string // chosen automatically if empty
	format    string
	output    string
	quiet     bool
	labels    []string           // as NAME=VALUE
	identity  benchmark.Identity // parseLabels fills in its labels
	push      pushFlags
	find      rateSearchFlags
}

func newBenchmarkFlags(cmd *kingpin.CmdClause) *benchmarkFlags {
	sections := append([]string{"etcd", "benchmark"}, labelKeys...)
	f := &benchmarkFlags{settings: addSettings(cmd, sections...), overrides: addOverrides(cmd)}
	f.settings.addLocal(cmd)
	cmd.Flag("cluster", "Name of the cluster to use. Required if several clusters are configured.").NoEnvar().StringVar(&f.cluster)
	cli.SetFlag(cmd, &f.engine, "engine", benchmark.EngineAuto, "Client implementation: h2 (a lightweight client), grpc (grpc-go) or auto, "+
		"which uses h2 after checking that it works with the server.",
		cli.OneOf(benchmark.Engines()...)).NoEnvar()
	cli.SetFlag(cmd, &f.format, "format", "text", "Output format: text or json.", cli.OneOf("text", "json")).NoEnvar()
	cmd.Flag("output", "Also write the report to this file, as JSON.").NoEnvar().StringVar(&f.output)
	cmd.Flag("quiet", "Do not show progress.").NoEnvar().BoolVar(&f.quiet)
	cli.SetFlag(cmd, &f.identity.Scenario, "scenario", "", "Name of this load. "+
		"Each scenario has its own results in the Pushgateway, and its own alerts.", parseScenario).NoEnvar()
	cmd.Flag("label", "Describe the result with NAME=VALUE, such as commit=abc. Can be repeated.").NoEnvar().StringsVar(&f.labels)
	f.push.add(cmd)
	f.find.add(cmd)
	return f
}

// addBenchmark adds the benchmark command. It has a subcommand for each workload, as well as the "run",
// "disk" and "compare" subcommands.
func addBenchmark(app *kingpin.Application) []command {
	cmd := app.Command("benchmark", "Run a benchmark against etcd. "+
		"The benchmark writes keys under a dedicated prefix and deletes them afterwards.")
	f := newBenchmarkFlags(cmd)

	var commands []command
	for _, t := range []struct{ name, help string }{
		{name: benchmark.Write, help: "Benchmark writes to sequential or random keys."},
		{name: benchmark.Read, help: "Benchmark reads. The keys are written before the measurement."},
		{name: benchmark.Mixed, help: "Benchmark a mix of reads and writes."},
		{name: benchmark.Ranges, help: "Benchmark range reads."},
		{name: benchmark.Delete, help: "Benchmark deletes. The keys are written before the measurement."},
		{name: benchmark.Txns, help: "Benchmark transactions with one comparison and several writes. Alias: transaction."},
		{name: benchmark.CAS, help: "Benchmark compare-and-swap: read a key and update it if it is unchanged, with retries."},
		{name: benchmark.Lease, help: "Benchmark granting and revoking leases."},
		{name: benchmark.Watch, help: "Benchmark how long a write takes to reach watchers."},
	} {
		sub := cmd.Command(t.name, t.help)
		if t.name == benchmark.Txns {
			sub.Alias(config.TransactionAlias)
		}
		commands = append(commands, command{name: sub.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
			return f.run(ctx, t.name, stdout, stderr)
		}})
	}

	sub := cmd.Command("run", "Run the benchmark type set in the configuration (the default).").Default()
	commands = append(commands, command{name: sub.FullCommand(), run: func(ctx context.Context, stdout, stderr io.Writer) error {
		return f.run(ctx, "", stdout, stderr)
	}})
	return append(commands, addDisk(cmd, f), addCompare(cmd, f))
}

// config combines the flags with the configuration.
func (f *benchmarkFlags) config(file *config.File, kind string) (c benchmark.Config, err error) {
	c = benchmark.FromConfig(file.Benchmark())
	c.Engine, c.Type = f.engine, cmp.Or(kind, c.Type)
	if c.Cluster, err = cli.SelectCluster(file.Clusters(), f.cluster); err != nil {
		return c, err
	}
	if err := applyOverrides(f.overrides, &c); err != nil {
		return c, err
	}

	// Profiles and the configuration serve all workloads, whereas a target's own flag is meant for this run.
	applicable := c.ApplicableSLO()
	if !f.settings.Has("slo-read-throughput") {
		c.SLO.ReadThroughput = applicable.ReadThroughput
	}
	if !f.settings.Has("slo-write-throughput") {
		c.SLO.WriteThroughput = applicable.WriteThroughput
	}
	return c, c.Validate()
}

// unjudgedTargets warns about enforced targets that the user has configured, but that run c cannot measure.
func unjudgedTargets(file *config.File, c benchmark.Config) []config.Warning {
	c.SLO = benchmark.FromConfig(file.Benchmark()).SLO
	applicable := c.ApplicableSLO()
	dropped := map[string]bool{
		"benchmark.slo.read_throughput":  applicable.ReadThroughput != c.SLO.ReadThroughput,
		"benchmark.slo.write_throughput": applicable.WriteThroughput != c.SLO.WriteThroughput,
	}

	var warnings []config.Warning
	for _, v := range file.Values() {
		if dropped[v.Key] && v.Origin.Source != config.Default {
			w := cli.NoEffectWarning(v.Origin, "this "+c.Type+" benchmark measures no such operations")
			w.Key = v.Key
			warnings = append(warnings, w)
		}
	}
	return warnings
}

func (f *benchmarkFlags) run(ctx context.Context, kind string, stdout, stderr io.Writer) error {
	if err := f.settings.CheckTarget(); err != nil {
		return err
	}

	f.settings.Warn(stderr,
		cli.NoEffectRule{When: true, Flags: "benchmark-enabled benchmark-interval", Why: "only serve runs benchmarks on a schedule"},
		cli.NoEffectRule{When: true, Flags: "member-metrics", Why: "a benchmark always tries to read the members' own metrics"},
		cli.NoEffectRule{When: true, Flags: "platform", Why: "benchmarks do not print platform-specific commands"},
	)

	file, err := f.settings.loadAndWarn(ctx, stderr, append([]string{"benchmark.pushgateway", "benchmark.slo"}, clusterSections...)...)
	if err != nil {
		return err
	}
	c, err := f.config(file, kind)
	if err != nil {
		return cli.UsageError(err)
	}

	gateway, err := f.push.gateway(file)
	if err != nil {
		return err
	}
	if err := f.parseLabels(gateway, c.Cluster.Name); err != nil {
		return cli.UsageError(err)
	}
	f.settings.Warn(stderr, slices.Concat(f.push.noEffect(gateway), f.noEffect(c, file.Benchmark()))...)
	f.settings.WarnUnusedKeys(stderr, file, "benchmark.default")
	f.settings.Print(stderr, unjudgedTargets(file, c))

	emptyReport := benchmark.Report{Identity: f.identity, Cluster: c.Cluster.Name, Type: c.Type}
	if f.push.delete {
		return gateway.Delete(ctx, emptyReport.Group())
	}

	if err := f.checkOutput(); err != nil {
		return err
	}
	if c.Cluster, err = cli.WithEndpoints(ctx, c.Cluster); err != nil {
		return f.finish(ctx, emptyReport, gateway, err, stdout, stderr)
	}

	log, flush, err := logging.New(logging.Options{Writer: stderr, Level: "warn", Format: "logfmt"})
	if err != nil {
		return err
	}
	defer func() { _ = flush() }()
	defer logging.Capture(log)()
	c.Logger = log

	bar := newProgress(stderr, f.quiet)
	if f.format == "json" && sharesStream(stdout, stderr) {
		bar.log, c.QuietPreflight = io.Discard, true // A line of text would make the report invalid JSON.
	}
	c.Progress = bar.show
	var report benchmark.Report
	if f.find.on {
		report, err = benchmark.FindRate(ctx, c, f.find.Search)
	} else {
		report, err = benchmark.Run(ctx, c)
	}
	bar.clear()
	if err != nil && ctx.Err() == nil {
		if hint := cli.LocalHint(ctx, file, false); hint != "" {
			err = fmt.Errorf("%w. %s", err, strings.TrimSuffix(hint, "."))
		}
	}

	// The cluster and type are empty if the run failed before measuring anything.
	report.Identity, report.Cluster, report.Type = f.identity, c.Cluster.Name, c.Type
	return f.finish(ctx, report, gateway, cli.UnfinishedError(err), stdout, stderr)
}

// finish prints, stores and pushes the results, and returns an error that carries the exit code. Every step is
// attempted even if another fails. runErr is non-nil if the run did not complete.
func (f *benchmarkFlags) finish(ctx context.Context, r benchmark.Report, g benchmark.Gateway, runErr error, stdout, stderr io.Writer) error {
	r = r.Conclude(ctx, runErr)

	var outputErr error
	if r.Schema != "" {
		outputErr = errors.Join(f.print(r, stdout), f.store(r))
	}
	pushErr := pushReport(ctx, g, r, stderr)
	return errors.Join(f.exitError(ctx, r, runErr, pushErr), outputErr)
}

// pushReport pushes a report if a Pushgateway is configured, and prints the destination or the error.
func pushReport(ctx context.Context, g benchmark.Gateway, r benchmark.Report, stderr io.Writer) error {
	if g.URL == "" {
		return nil
	}
	if err := g.Push(context.WithoutCancel(ctx), r); err != nil {
		fmt.Fprintln(stderr, cli.WarningPrefix+err.Error())
		return err
	}

	pushed := fmt.Sprintf("outcome %q", r.Outcome)
	if r.Outcome == benchmark.OutcomePassed && !r.HasTarget() {
		pushed = "results" // Nothing was judged, so the message must not say "passed".
	}
	fmt.Fprintf(stderr, "etcd-monitor: %s pushed to %s\n", pushed, g.Destination(r.Group()))
	return nil
}

// exitError returns an error whose exit code reflects the outcome of the run and of the push.
func (f *benchmarkFlags) exitError(ctx context.Context, r benchmark.Report, runErr, pushErr error) error {
	switch {
	case r.Outcome == benchmark.OutcomeInterrupted:
		return cli.Interrupted(ctx, runErr)
	case r.Outcome == benchmark.OutcomeFailed:
		return runErr
	case r.Outcome == benchmark.OutcomeTooManyErrors:
		return cli.ExitError(exitTooManyErrors, fmt.Errorf("%s (--max-error-rate)", r.Reason))
	case r.Outcome != benchmark.OutcomePassed:
		return cli.ExitError(exitSLOMissed, errors.New(r.Reason))
	case pushErr != nil && f.push.required:
		return cli.ExitError(exitNotPushed, errors.New("the results could not be pushed"))
	}
	return nil
}

// printable is implemented by the cluster and disk benchmark reports.
type printable interface {
	WriteText(to io.Writer) error
	WriteJSON(to io.Writer) error
}

func (f *benchmarkFlags) print(r printable, stdout io.Writer) error {
	write := r.WriteText
	if f.format == "json" {
		write = r.WriteJSON
	}
	if err := write(stdout); err != nil {
		return fmt.Errorf("cannot write to standard output: %w", err)
	}
	return nil
}
