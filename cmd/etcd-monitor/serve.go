package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/alecthomas/kingpin/v2"
	"github.com/prometheus/common/version"
	"github.com/prometheus/exporter-toolkit/web"
	"github.com/prometheus/exporter-toolkit/web/kingpinflag"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/cgroup"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/run/app"
)

const defaultListenAddress = ":8080"

type serveFlags struct {
	settings         *settings
	pollInterval     time.Duration // 0 disables polling
	web              *web.FlagConfig
	listenAddressSet bool             // --web.listen-address was set explicitly
	collectors       map[string]*bool // flags for the collectors that cannot be toggled in the configuration file
	benchmark        bool             // run the configured benchmark instead of serving
}

func addServe(a *kingpin.Application) command {
	cmd := a.Command("serve", "Monitor clusters and serve metrics, the status page and the API (the default).").Default()
	f := newServeFlags(cmd)
	cmd.Flag("run-benchmark", "Run the configured benchmark and exit, like the benchmark command.").NoEnvar().BoolVar(&f.benchmark)
	return command{name: cmd.FullCommand(), run: f.run, writes: func() bool { return f.benchmark }}
}

func newServeFlags(cmd *kingpin.CmdClause) *serveFlags {
	f := &serveFlags{collectors: map[string]*bool{}}
	f.settings = addSettings(cmd)
	f.settings.collectors = f.collectorSwitches
	f.settings.addLocal(cmd)
	cli.SetFlag(cmd, &f.pollInterval, "config.poll-interval", "0s", "How often to check the configuration file for changes and reload it. "+
		"With 0s, it is reloaded only on SIGHUP and POST /-/reload.", cli.OrZero(cli.Duration(time.Second)))
	f.web = kingpinflag.AddFlags(cmd, defaultListenAddress)
	cmd.GetFlag("web.listen-address").IsSetByUser(&f.listenAddressSet)
	for _, c := range collector.Infos() {
		if name := "collector." + c.Name; cmd.GetFlag(name) == nil {
			f.collectors[c.Name] = new(bool)
			cli.SetFlag(cmd, f.collectors[c.Name], name, strconv.FormatBool(c.Default), "Collector: "+c.Help, cli.Bool)
		}
	}
	return f
}

func (f *serveFlags) run(ctx context.Context, stdout, stderr io.Writer) error {
	unknownVars := unknownVariables(os.Environ())
	if f.benchmark {
		f.settings.Print(stderr, unknownVars)
		const unusedFlags = "* !run-benchmark !local !config.file !benchmark-type !benchmark-ops !prometheus.cluster-label !prometheus.keep-labels !"
		f.settings.Warn(stderr, cli.NoEffectRule{
			When: true, Flags: unusedFlags + strings.Join(clusterFlags(), " !"), Why: "--run-benchmark does not start the server",
		})
		return (&benchmarkFlags{settings: f.settings, format: "text"}).run(ctx, "", stdout, stderr)
	}

	// Do this early: an unhandled SIGHUP would terminate the process.
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	defer signal.Stop(hangups)
	signal.Ignore(syscall.SIGPIPE) // Keep monitoring even if the process that reads the log exits.
	defer signal.Reset(syscall.SIGPIPE)

	c, err := f.load(ctx, config.Load)
	if err != nil {
		f.settings.Print(stderr, unknownVars) // A misspelt environment variable may have caused the error.
		return asUsageError(err)
	}

	if ownsProcess {
		reduceMemoryUse(ctx, c.File.API().Pprof)
	}

	settings := c.File.Logging()
	log, err := openLog(ctx, settings, cli.Unchecked(stdout), stderr) // The logger reports write errors itself.
	if err != nil {
		return err
	}
	defer logging.Capture(log.Logger)()

	c.Warnings = append(unknownVars, c.Warnings...)
	err = f.serve(ctx, c, log, hangups)
	if err != nil && settings.Format == "json" && settings.Output != "stdout" && settings.Output != "file" {
		log.Error("cannot serve", "err", err)
		err = cli.LoggedError(err)
	}
	return log.finish(stderr, err)
}

// serve runs the server until ctx is cancelled.
func (f *serveFlags) serve(ctx context.Context, c app.Configuration, log *serverLog, hangups <-chan os.Signal) error {
	options, err := f.options(ctx, c)
	if err != nil {
		return cli.UsageError(err)
	}
	options.Logger, options.LogLevel = log.Logger, &log.level
	options.AuditLogger, options.LostLogLines = log.audit, log.queue.Lost

	log.Info("starting etcd-monitor", "version", version.Version, "revision", version.GetRevision(), "go", version.GoVersion)
	a, err := app.New(options)
	if err != nil {
		return err
	}
	for _, addr := range a.Addrs() {
		log.Info("listening", "address", addr.String())
	}
	if f.settings.localSummary != "" {
		log.Info("using the etcd on this host", "found", f.settings.localSummary)
	}
	if hint := cli.LocalHint(ctx, c.File, false); hint != "" {
		log.Warn("default endpoint is not responding", "hint", hint)
	}

	if err := runWithReload(ctx, a, log.Logger, hangups); err != nil {
		return err
	}
	log.Info("stopped")
	return nil
}

// runWithReload runs the app and reloads the configuration on every SIGHUP.
func runWithReload(ctx context.Context, a *app.App, log *slog.Logger, hangups <-chan os.Signal) error {
	ctx, cancel := context.WithCancel(ctx)
	var background sync.WaitGroup
	defer background.Wait()
	defer cancel()

	background.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-hangups:
				if err := a.Reload(); errors.Is(err, app.ErrNoConfigFile) { // all other errors are logged by Reload
					log.Warn("cannot reload", "err", err)
				}
			}
		}
	})

	return a.Run(ctx)
}

// reloadTimeout limits how long a reload may spend on file system access. Without it, a hung file system would
// block all later reloads.
const reloadTimeout = 20 * time.Second

// reload loads the configuration again while the server is running.
func (f *serveFlags) reload(ctx context.Context) (app.Configuration, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, reloadTimeout,
		fmt.Errorf("cannot access the files and directories referenced in %s: timed out after %s", f.settings.file, reloadTimeout))
	defer cancel()
	return f.load(ctx, config.Reload)
}

func (f *serveFlags) load(ctx context.Context, loader cli.Loader) (app.Configuration, error) {
	file, warnings, err := f.settings.load(ctx, loader)
	if err != nil {
		return app.Configuration{}, err
	}
	warnings = append(warnings, f.noEffectWarnings(file)...)
	return app.Configuration{Settings: app.SettingsOf(file, f.collectorSwitches()), File: file, Warnings: warnings}, nil
}

// noEffectWarnings returns warnings about flags and environment variables that have no effect. It covers the
// cases that the config package cannot detect.
func (f *serveFlags) noEffectWarnings(c *config.File) []config.Warning {
	warnings := f.settings.NoEffectWarnings(
		cli.NoEffectRule{When: f.settings.file == "" && f.pollInterval > 0, Flags: "config.poll-interval", Why: "it needs --config.file"},
		cli.NoEffectRule{When: f.usesSystemdSocket(), Flags: "web.listen-address api-host api-port", Why: "--web.systemd-socket overrides it"},
		cli.NoEffectRule{When: !c.Benchmark().Enabled && !c.API().Admin, Flags: "benchmark-type benchmark-ops", Why: "it needs --run-benchmark, --benchmark-enabled or --web.enable-admin-api"},
		cli.NoEffectRule{When: !c.Dashboards(), Flags: "prometheus.etcd-selector", Why: "features.grafana_dashboards is false"},
		// The flags marked with ! are exempt from this warning. Either they also affect the status page and the
		// API, or the config package already checks them.
		cli.NoEffectRule{When: !c.Export(), Flags: "collector.* !collector.digest !collector.hash* !collector.probes !collector.timeout", Why: "features.prometheus_export is false"},
	)

	if err := benchmark.FromConfig(c.Benchmark()).CheckSize(); err != nil && c.Benchmark().Enabled {
		warnings = append(warnings, config.Warning{Key: "benchmark.default", Message: "every scheduled run will fail: " + err.Error()})
	}

	// The API can start a benchmark of any type, so every target may apply there.
	if c.Benchmark().Enabled && !c.API().Admin {
		warnings = append(warnings, unjudgedTargets(c, benchmark.FromConfig(c.Benchmark()))...)
	}

	const variable = "ETCD_MONITOR_WEB_LISTEN_ADDRESS"
	if _, source := c.ListenAddress(); os.Getenv(variable) != "" && !f.listenAddressSet && source != config.Default {
		warnings = append(warnings, cli.NoEffectWarning(config.Origin{Source: config.Environment, Name: variable}, "api.host and api.port override it; use --web.listen-address"))
	}
	return warnings
}

// clusterFlags returns the names of the etcd connection flags.
func clusterFlags() []string {
	var names []string
	for _, f := range config.Flags() {
		if strings.HasPrefix(f.Key, "etcd.") {
			names = append(names, f.Name)
		}
	}
	return names
}

// collectorSwitches reports, for each collector flag, whether the collector is enabled.
func (f *serveFlags) collectorSwitches() map[string]bool {
	on := make(map[string]bool, len(f.collectors))
	for name, c := range f.collectors {
		on[name] = *c
	}
	return on
}

// options builds the app.Options from the configuration and the serve flags.
func (f *serveFlags) options(ctx context.Context, configuration app.Configuration) (app.Options, error) {
	c := configuration.File
	addresses, err := f.listenAddresses(c)
	if err != nil {
		return app.Options{}, err
	}

	o := app.Options{
		Configuration: configuration, Collectors: f.collectorSwitches(), ExternalURL: c.ExternalURL(),
		Events: c.MaxEventHistory(), Storage: c.Storage(), API: c.API(), Identity: c.Identity(), AuditLog: c.AuditLog(), Alertmanagers: c.Alertmanagers(), NoExport: !c.Export(),
		Dashboards: c.Dashboards(), Path: f.settings.file, PollInterval: f.pollInterval,
		Throttled: cgroup.NewThrottling(os.DirFS("/")).SinceLastCall,
		Web: httpserver.Options{
			ListenAddresses: addresses, ConfigFile: *f.web.WebConfigFile,
			SystemdSocket: f.usesSystemdSocket(),
			WriteTimeout:  max(app.WriteTimeout, c.API().Timeout+5*time.Second),
		},
	}

	alerts := c.Alerts().Console
	o.Alerts = app.Alerts{TokenFile: alerts.TokenFile, Log: alerts.Enabled, Keep: c.MaxAlertHistory()}
	if o.ExternalURL != nil {
		o.Prefix = strings.TrimRight(o.ExternalURL.Path, "/")
	}
	if f.settings.file != "" {
		o.Load = func() (app.Configuration, error) { return f.reload(ctx) }
	}

	return o, nil
}

// listenAddresses returns the addresses to listen on. The --web.listen-address flag overrides api.host and
// api.port in the configuration file.
func (f *serveFlags) listenAddresses(c *config.File) ([]string, error) {
	addresses := *f.web.WebListenAddresses
	api, source := c.ListenAddress()
	switch {
	case f.listenAddressSet && source > config.InFile:
		return nil, errors.New("--web.listen-address cannot be combined with --api-host or --api-port")
	case f.listenAddressSet || source == config.Default:
		return addresses, nil
	}
	return []string{api}, nil
}

// usesSystemdSocket reports whether --web.systemd-socket is set. That flag exists only on Linux.
func (f *serveFlags) usesSystemdSocket() bool {
	return f.web.WebSystemdSocket != nil && *f.web.WebSystemdSocket
}
