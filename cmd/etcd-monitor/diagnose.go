package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/alecthomas/kingpin/v2"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/logs"
	"github.com/etcd-monitor/etcd-monitor/internal/run/app"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// These exit codes report the health that a diagnosis found.
const (
	exitDegraded      = 3
	exitUnhealthy     = 4
	exitHealthUnknown = 5
)

// healthExitCodes maps health states to exit codes, worst first.
var healthExitCodes = []struct {
	state cluster.HealthState
	code  int
}{
	{state: cluster.Unhealthy, code: exitUnhealthy},
	{state: cluster.HealthUnknown, code: exitHealthUnknown},
	{state: cluster.Degraded, code: exitDegraded},
}

// diagnoseFlags holds the flags of the diagnose command.
type diagnoseFlags struct {
	settings *settings
	cluster  string
	format   string
	hash     bool
	duration time.Duration
	logFiles []string

	listenAddresses []string // of the exporter
}

func addDiagnose(a *kingpin.Application) command {
	cmd := a.Command("diagnose", "Observe clusters for a few seconds, then print what is wrong and what to do next. "+
		"If no endpoint is given, the command finds the etcd on this host and, if etcd is failing to start, reports why. "+
		"Nothing is written to etcd. Exit codes: 0 healthy, 1 diagnosis failed, 2 invalid flags, 3 degraded, 4 unhealthy, 5 unknown. "+
		"With several clusters, the worst result determines the exit code.")
	f := &diagnoseFlags{settings: addSettings(cmd, "etcd", "monitoring.thresholds")}
	cmd.Flag("cluster", "Diagnose only this cluster from the configuration.").NoEnvar().StringVar(&f.cluster)
	cli.SetFlag(cmd, &f.format, "format", "text", "Output format: text, markdown or json.", cli.OneOf(diagnose.Formats...)).NoEnvar()
	cmd.Flag("hash", "Also check that all members have the same data. "+
		"Members are checked one at a time; each reads its whole database and does not apply any writes "+
		"while doing so.").NoEnvar().BoolVar(&f.hash)
	cli.SetFlag(cmd, &f.duration, "duration", "5s", "How long to observe the clusters.", cli.Duration(2*time.Second)).NoEnvar()
	cmd.Flag("log", "Use a member's log as additional evidence, in any format that the explain command accepts; - for standard input. "+
		"Can be repeated. A log can reveal a cause but never changes the reported health.").PlaceHolder("FILE").NoEnvar().StringsVar(&f.logFiles)
	cmd.Flag("web.listen-address", "Listen address of the exporter on this host, which is asked for its findings and recent events. "+
		"By default, it is taken from "+serviceDefaults+" or the configuration.").PlaceHolder("ADDRESS").StringsVar(&f.listenAddresses)
	return command{name: cmd.FullCommand(), run: f.run}
}

func (f *diagnoseFlags) run(ctx context.Context, stdout, stderr io.Writer) error {
	f.settings.Warn(stderr, unusedThresholds()...)
	file, err := f.settings.loadAndWarn(ctx, stderr, clusterSections...)
	if err != nil {
		return cli.ExplainMissingConfig(err, f.settings.file, f.cluster)
	}

	connections := f.settings.connections(file)
	file, hosts := f.settings.discoverLocalClusters(ctx, file)
	logEvidence, err := f.readLogs(ctx, file, stderr)
	if err != nil {
		return err
	}

	observedSince := time.Now()

	monitor, err := startFleet(ctx, file, f.cluster, f.interval(), hosts)
	if err != nil {
		return err
	}
	defer monitor.Stop()
	monitor.AwaitAdmission(ctx)

	awaitExporter := f.askExporter(ctx, file, monitor)
	defer awaitExporter()

	reports, err := f.observe(ctx, reporter{
		monitor: monitor, connections: connections, logEvidence: logEvidence, observedSince: observedSince, hosts: hosts, awaitExporter: awaitExporter,
	})
	if err != nil {
		return err
	}
	for i := range reports {
		reports[i].AddExporter(*awaitExporter()[reports[i].Cluster])
	}

	colours := f.format == "text" && useColour(stdout)
	if colours {
		stdout = cli.Direct(stdout)
	}
	if err := diagnose.Write(stdout, f.format, colours, reports...); err != nil {
		return fmt.Errorf("cannot write to standard output: %w", err)
	}
	return healthError(reports)
}

// interval returns the polling interval. The members' metrics and sizes are read three times, and the last
// read starts well before the observation ends.
func (f *diagnoseFlags) interval() time.Duration { return f.duration * 2 / 5 }

// observationTime returns --duration, extended if the last cluster would otherwise miss its third read.
func (f *diagnoseFlags) observationTime(clusters int) time.Duration {
	thirdRead := fleet.LatestStart(clusters, f.interval()) + 2*f.interval()
	return max(f.duration, thirdRead+f.interval()/4)
}

// finalRoundTimeout limits the last round of requests to the members. It must be longer than five seconds,
// because confirming a lost quorum can take that long.
const finalRoundTimeout = 9 * time.Second

// leaseWait is how long the observation is extended for a listing of leases, which is slow just when they are too many.
const leaseWait = 30 * time.Second

// observe monitors the clusters for --duration and returns the reports. It returns early if no member is
// running on this host and the host checks already explain why.
func (f *diagnoseFlags) observe(ctx context.Context, r reporter) ([]diagnose.Report, error) {
	collectReports := func() []diagnose.Report {
		roundCtx, cancel := context.WithTimeout(ctx, finalRoundTimeout)
		defer cancel()
		return r.reports(ctx, r.monitor.Views(roundCtx))
	}

	allStopped := r.hosts != nil && !f.hash
	for _, c := range r.monitor.Configs() {
		allStopped = allStopped && r.hosts[c.Name].noMemberRunning()
	}
	if allStopped {
		if reports := collectReports(); !slices.ContainsFunc(reports, func(r diagnose.Report) bool { return !r.HealthDecidedByHost() }) {
			return reports, nil
		}
	}

	if f.hash {
		r.hashErrors = compareData(ctx, r.monitor)
	}
	if !background.Sleep(ctx, f.observationTime(len(r.monitor.Names()))) {
		return nil, cli.Interrupted(ctx, errors.New("interrupted"))
	}

	leaseCtx, cancel := context.WithTimeout(ctx, leaseWait)
	defer cancel()
	r.monitor.AwaitLeases(leaseCtx)
	return collectReports(), nil
}

// readLogs reads the files given with --log. It runs before the observation, so that bad input fails early and
// no log line is newer than the members' responses.
func (f *diagnoseFlags) readLogs(ctx context.Context, file *config.File, stderr io.Writer) (check.Logs, error) {
	if len(f.logFiles) == 0 {
		return check.Logs{}, nil
	}
	if _, err := cli.SelectCluster(app.SettingsOf(file, nil).Clusters, f.cluster); err != nil {
		return check.Logs{}, cli.UsageError(fmt.Errorf("--log requires a single cluster: %w", err))
	}

	report, err := readLogs(ctx, logs.New(time.Now()), f.logFiles, stderr)
	return report.Evidence, err
}

// unusedThresholds returns the threshold flags that have no effect on the diagnose and top commands.
func unusedThresholds() []cli.NoEffectRule {
	return []cli.NoEffectRule{
		{When: true, Flags: strings.Join(config.RuleOnlyThresholdFlags(), " "), Why: "only the alerting rules use this threshold, so set it on the serve command"},
		{When: true, Flags: "threshold.keys-fall-ratio threshold.keys-fall-min", Why: "only the serve command tracks the number of keys"},
	}
}

// compareData compares the members' hashes, for all clusters in parallel. It returns an error message for each
// cluster whose comparison could not be completed.
func compareData(ctx context.Context, f *fleet.Fleet) map[string]string {
	var mu sync.Mutex // guards hashErrors
	hashErrors := map[string]string{}
	var wg sync.WaitGroup
	for _, name := range f.Names() {
		wg.Go(func() {
			if err := f.CompareHashes(ctx, name); err != nil {
				mu.Lock()
				defer mu.Unlock()
				hashErrors[name] = err.Error()
			}
		})
	}
	wg.Wait()
	return hashErrors
}

// healthError returns an error with the exit code of the worst health state.
func healthError(reports []diagnose.Report) error {
	for _, e := range healthExitCodes {
		if slices.ContainsFunc(reports, func(r diagnose.Report) bool { return r.Health == e.state }) {
			return cli.ExitError(e.code, fmt.Errorf("the cluster health is %s", e.state))
		}
	}
	return nil
}

// networkKey is the context key for a config.Network. Tests use it to run a whole command on a simulated
// network and clock.
type networkKey struct{}

// startFleet starts monitoring the named cluster, or all clusters if clusterName is empty. interval sets how
// often the members' health and metrics are polled. The caller must call Stop.
func startFleet(
	ctx context.Context, file *config.File, clusterName string, interval time.Duration, hosts map[string]*localCluster,
) (*fleet.Fleet, error) {
	settings := app.SettingsOf(file, map[string]bool{"digest": true})
	if clusterName != "" {
		c, err := cli.SelectCluster(settings.Clusters, clusterName)
		if err != nil {
			return nil, cli.UsageError(err)
		}
		settings.Clusters = []config.Cluster{c}
	}

	if network, ok := ctx.Value(networkKey{}).(config.Network); ok {
		for i := range settings.Clusters {
			settings.Clusters[i].Network = network
		}
	}

	options := settings.Watch
	options.MetricsInterval, options.HealthInterval = interval, interval
	options.Probe, options.PeerPorts = fleet.Probe{Enabled: true, Samples: 30}, true
	vantages := map[string]cluster.Vantage{}
	for name, h := range hosts {
		vantages[name] = h.vantage()
		if h.discovered && h.Members[0].Foreign { // Do not dial peer URLs reported by an untrusted member.
			options.PeerPorts = false
		}
	}

	log := slog.New(slog.DiscardHandler) // Problems appear in the reports, so no log is needed.
	f := fleet.New(fleet.Options{Logger: log, Vantages: vantages, UsePeerLinks: true})
	if err := f.Apply(fleet.Settings{Clusters: settings.Clusters, Schedule: options, History: settings.History}); err != nil {
		f.Stop()
		return nil, err
	}
	f.Start()
	return f, nil
}

// reporter builds diagnostic reports from cluster views, logs and host information.
type reporter struct {
	monitor       *fleet.Fleet
	connections   map[string]config.Connection
	logEvidence   check.Logs
	observedSince time.Time // when we started sending requests
	// hosts maps each cluster name to what was found on this host. It is nil if the host was not inspected.
	hosts map[string]*localCluster
	// hashErrors maps a cluster name to the error from its hash comparison. It is nil unless --hash was given.
	hashErrors map[string]string
	// awaitExporter returns what the exporter on this host has seen, by cluster name. It is nil if none is asked.
	awaitExporter func() map[string]*diagnose.Exporter
}

// reports builds a diagnostic report for each cluster in views.
func (r reporter) reports(ctx context.Context, views []fleet.View) []diagnose.Report {
	configs := map[string]config.Cluster{}
	for _, c := range r.monitor.Configs() {
		configs[c.Name] = c
	}

	reports := make([]diagnose.Report, len(views))
	for i, v := range views {
		name := v.Verdict.Cluster
		printable := printableSettings(configs[name], &v.Verdict)
		in := diagnose.Input{
			View: v, Config: printable, Connection: r.connections[name].With(printable),
			Compared: r.hashErrors != nil, HashFailure: r.hashErrors[name], Logs: r.logEvidence,
		}

		if r.awaitExporter != nil {
			in.FromExporter = r.awaitExporter()[name].Findings
			in.View.ConfirmBackup(r.awaitExporter()[name].NewestBackup, time.Now())
		}

		if h := r.hosts[name]; h != nil {
			h.Claim(&v.Verdict)
			in.Config.Site = h.siteOrDetected(in.Config.Site)
			h.collectEvidence(ctx, &v, r.observedSince, r.logEvidence)
			in.UnlistedPeers = h.askUnlistedPeers(ctx, configs[name], &v.Verdict)
			in.OtherPeers = h.askOtherPeers(ctx, configs[name], &v.Verdict)
			in.Host, in.Logs = h.Host, h.logs
			in.Connection = h.connection(printable, &v.Verdict)

			// The printed variables must not turn off the verification in a shell from which a password will be sent.
			if h.acceptsAutoTLS && slices.ContainsFunc(v.Health.Findings, needsLogin) {
				in.Config.TLS = h.verifiedTLS
			}
		}

		if slices.ContainsFunc(v.Health.Findings, needsLogin) { // The steps must ask for the password, which may be wrong.
			in.Config.Auth.PasswordFile = ""
		}

		in.Now = time.Now()
		reports[i] = diagnose.New(in)
	}
	return reports
}

// useColour reports whether w is a terminal and the user has not disabled colours (see no-color.org).
func useColour(w io.Writer) bool {
	return os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb" && cli.IsTerminal(w)
}
