// Package app wires together the clusters, the exporter, the benchmarks and the HTTP server. It is the only
// package that imports all the others. It does not handle flags or signals, and never calls os.Exit.
package app

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"net/url"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/remedy"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
	"github.com/etcd-monitor/etcd-monitor/internal/show/api"
	"github.com/etcd-monitor/etcd-monitor/internal/show/api/page"
)

// Options configures an App.
type Options struct {
	Configuration
	Web    httpserver.Options
	Alerts Alerts
	Events int // number of events kept in memory; 0 means 2000
	// Storage configures persistent history. The zero value disables it.
	Storage config.Storage
	API     config.API
	// Identity configures authentication, in addition to Web.ConfigFile.
	Identity config.Identity
	AuditLog bool // log who changed what
	// Alertmanagers lists the URL of a single Alertmanager, or the URLs of all instances in an Alertmanager cluster.
	Alertmanagers []string
	NoExport      bool     // serve no metrics
	Dashboards    bool     // serve the Grafana dashboards
	Prefix        string   // path prefix for all routes, such as /etcd; may be empty
	ExternalURL   *url.URL // public URL of etcd-monitor; nil to derive it from each request
	Logger        *slog.Logger

	AuditLogger  *slog.Logger  // receives the audit log; defaults to Logger
	LostLogLines func() uint64 // returns the number of lines that Logger has lost; may be nil

	// Load reads the configuration for a reload; nil if there is no file.
	Load     func() (Configuration, error)
	LogLevel *slog.LevelVar // Logger's level, which a reload may change
	// Path is the configuration file. It is checked every PollInterval and reloaded if it has changed. A
	// PollInterval of 0 disables polling.
	Path         string
	PollInterval time.Duration

	// Collectors enables or disables collectors by name. Unlisted collectors keep their default. The probes
	// collector follows Watch.Probe.
	Collectors map[string]bool

	// Throttled returns how long a CPU limit has throttled this process since the previous call. It may be nil.
	Throttled func() (length time.Duration, known bool)

	// LocalTimeout and LinearizableTimeout are the timeouts of requests to etcd; 0 means
	// 2 s and 5 s.
	LocalTimeout, LinearizableTimeout time.Duration
}

// Alerts configures the webhook that receives alerts from Alertmanager.
type Alerts struct {
	TokenFile string // file with the token that Alertmanager must send; may be empty
	Log       bool   // log when alerts fire and resolve
	Keep      int    // number of alert state changes kept in memory; 0 means 1000
}

// App monitors the clusters and serves the results.
type App struct {
	opts          Options
	naming        *config.Naming
	exporter      *collector.Exporter
	events        *store.Events
	fleet         *fleet.Fleet
	benchmarks    *jobs.Runner
	operations    *ops.Jobs
	remedies      *remedy.Controller
	alerts        *alert.Receiver
	alertmanager  *alert.Alertmanager
	auditor       *api.Auditor
	handler       http.Handler
	storage       storage
	startTime     time.Time
	server        *httpserver.Server
	scrapeTimeout atomic.Int64 // a time.Duration; 0 means maxScrapeTimeout
	access        atomic.Pointer[config.Access]

	activeConfig atomic.Pointer[config.File]

	reloadMu        sync.Mutex // serialises reloads and guards lastReloadError
	lastReloadError string     // error of the last reload, "" if it succeeded
}

// New builds an App and binds its listeners. Unreachable clusters are not an error.
func New(o Options) (*App, error) {
	naming := o.naming()
	stored, err := openStorage(o.Storage, naming, o.Logger)
	if err != nil {
		return nil, err
	}

	a, err := assemble(o, naming, stored)
	if err != nil {
		stored.discard()
		return nil, err
	}

	a.server, err = httpserver.New(a.opts.Web, a.handler, o.Logger)
	if err != nil {
		a.fleet.Stop()
		stored.discard()
		return nil, err
	}
	return a, nil
}

// Check validates o and returns the errors that New would, except for transient ones such as a busy port or a
// file that cannot be opened. It creates no files, listeners or connections.
func Check(o Options) error {
	if err := checkStorage(o.Storage); err != nil {
		return err
	}
	a, err := assemble(o, o.naming(), storage{})
	if err != nil {
		return err
	}
	defer a.fleet.Stop()
	return httpserver.Check(a.opts.Web, o.Logger)
}

// assemble creates and wires together all components except the HTTP server.
func assemble(o Options, naming *config.Naming, stored storage) (*App, error) {
	probes := collector.NewProbes()
	exporter, err := collector.New(collector.Options{
		Collectors: o.Collectors, Probes: probes, Logger: o.Logger, Site: naming.Site,
		NoProcessMetrics: o.API.NoProcessMetrics, Group: o.API.ExporterGroup,
	})
	if err != nil {
		return nil, err
	}

	events := store.NewEvents(o.Events, time.Now(), stored.records)
	a := &App{opts: o, exporter: exporter, events: events, storage: stored, startTime: time.Now(), fleet: fleet.New(fleet.Options{
		Logger: o.Logger, Sink: probes, Events: events, Keeper: stored.points, Records: stored.records, Archive: stored.archive,
		LocalTimeout: o.LocalTimeout, LinearizableTimeout: o.LinearizableTimeout, Throttled: o.Throttled, Host: stored.host,
	})}
	a.naming, naming.LabelsOf = naming, a.fleet.ConfiguredLabels
	a.benchmarks = jobs.New(o.Logger, events, a.fleet.Configs)
	a.operations = ops.NewJobs(o.Logger, events)
	a.remedies = remedy.New(remedy.Options{
		Logger: o.Logger, Views: a.fleet.Latest, Events: events,
		View: a.fleet.View, Clusters: a.fleet.Configs, Jobs: a.operations,
	})
	exporter.ShowRemedies(a.policyMetrics)
	exporter.ShowLocks(a.lockMetrics)
	exporter.ShowLog(o.LostLogLines)

	alerts := alert.Options{
		Logger: o.Logger, Naming: naming, Console: o.Alerts.Log, Keep: o.Alerts.Keep,
		Authorize: api.AuthorizeWebhook, Counts: exporter.Notifications(), Events: events,
	}
	if stored.history != nil {
		alerts.Storage, alerts.Archive = stored.history, stored.history
		a.benchmarks.KeepIn(stored.history)
		exporter.ShowStorage(stored.history.Stats)
	}
	a.alerts = alert.New(alerts)

	a.alertmanager = alert.NewAlertmanager(o.Alertmanagers, naming, o.Logger)
	var source page.Alertmanager
	if a.alertmanager != nil {
		source = a.alertmanager
	}

	var changes *slog.Logger
	if o.AuditLog {
		changes = cmp.Or(o.AuditLogger, o.Logger)
	}
	a.auditor = api.NewAuditor(changes, stored.records)
	a.remedies.Audit = a.auditor.Ended

	o.Web.Refused, o.Web.Wrap = a.auditor.Refused, api.UniformErrors(o.Prefix, o.Logger)
	o.Web.Open = api.UnauthenticatedPaths(o.Prefix)
	o.Web.PriorityPaths = api.ScrapeAndHealthPaths(o.Prefix, o.API.MetricsPath())
	o.Web.AllowUnknownHost = api.ExemptFromHostCheck(o.Prefix, o.API.MetricsPath())
	o.Web.Authenticator = httpserver.NewAuthenticator(o.Identity, o.Prefix, o.Logger)
	if o.ExternalURL != nil {
		o.Web.Hosts = append(o.Web.Hosts, o.ExternalURL.Hostname())
	}

	a.handler = api.New(api.Options{
		Fleet: a.fleet, Exporter: exporter, Logger: o.Logger, Events: events, Alerts: a.alerts, Alertmanager: source,
		Benchmarks: a.benchmarks, Operations: a.operations, Remedies: a.remedies,
		Access: func() config.Access { return *a.access.Load() }, Login: o.Web.Authenticator.Login(), Auditor: a.auditor, Archive: stored.archive,
		Settings: o.API, DefaultCluster: a.defaultCluster, Connection: a.connection, Configuration: a.activeConfig.Load, Reload: a.Reload, ScrapeCap: a.maxScrapeDuration,
		Site: naming.Site, NoExport: o.NoExport, Dashboards: o.Dashboards, Prefix: o.Prefix, ExternalURL: o.ExternalURL,
	})

	if err := a.apply(o.Settings); err != nil {
		a.fleet.Stop()
		return nil, err
	}

	exporter.Reloaded(true, time.Now())
	a.activeConfig.Store(o.File)
	a.logConfiguration(o.Configuration)

	if o.Alerts.TokenFile != "" {
		o.Web.Tokens = append(o.Web.Tokens, httpserver.Token{
			Name: "alertmanager", File: o.Alerts.TokenFile, Path: o.Prefix + api.WebhookPath,
		})
	}
	a.opts.Web = o.Web
	return a, nil
}

// Addrs returns the addresses of the listeners.
func (a *App) Addrs() []net.Addr { return a.server.Addrs() }

// Run monitors and serves until ctx ends. Then it shuts down gracefully: it accepts no new
// requests, completes the running ones, cleans up after probes, and closes connections.
func (a *App) Run(ctx context.Context) error {
	defer a.startHistoryWriter()() // Deferred first, so that the writer stops last.
	defer a.fleet.Stop()
	defer a.alertmanager.Close()
	a.fleet.Start()

	ctx, cancel := context.WithCancel(ctx)
	var background sync.WaitGroup
	defer background.Wait() // Wait for running benchmarks to clean up.
	defer a.operations.Stop()
	defer cancel() // Stop the goroutines even if a listener fails before ctx ends.

	background.Go(func() { a.benchmarks.Keep(ctx) })
	background.Go(func() { a.remedies.Run(ctx) })
	background.Go(func() { a.pollConfigFile(ctx) })
	background.Go(func() { a.loadStoredRecords(ctx) })
	return a.server.Run(ctx) // returns when the last request has ended
}

// apply activates the settings. If it returns an error, nothing has changed.
func (a *App) apply(s Settings) error {
	if err := s.Benchmark.Validate(); err != nil {
		return err
	}
	if err := a.checkLabels(s.Clusters); err != nil {
		return err
	}
	if err := a.fleet.Apply(fleet.Settings{Clusters: s.Clusters, Schedule: s.Watch, History: s.History}); err != nil {
		return err
	}

	a.access.Store(&s.Access)
	a.scrapeTimeout.Store(int64(s.CollectorTimeout))
	a.exporter.ShowProbes(s.Watch.Probe.Enabled)
	s.Benchmark.Gateway.Naming = a.naming
	a.benchmarks.Follow(s.Benchmark)
	s.Remedies.File = a.opts.Path
	a.remedies.Follow(s.Remedies)
	return nil
}

// defaultCluster returns the cluster to use for requests that do not specify one.
func (a *App) defaultCluster() string {
	if f := a.activeConfig.Load(); f != nil {
		return f.DefaultCluster()
	}
	if names := a.fleet.Names(); len(names) > 0 {
		return names[0]
	}
	return ""
}

// connection returns how printed commands reach the named cluster.
func (a *App) connection(name string) config.Connection {
	for _, c := range a.fleet.Configs() {
		if c.Name != name {
			continue
		}
		if file := a.activeConfig.Load(); file != nil {
			return file.Connection(c)
		}
		return config.ConnectByFlags(c)
	}
	return config.Connection{} // A reload has just removed the cluster.
}

// maxScrapeTimeout is the maximum duration of a scrape. The server's write timeout is slightly
// longer.
const maxScrapeTimeout = 30 * time.Second

// WriteTimeout is the httpserver.Options.WriteTimeout that the longest scrape requires.
const WriteTimeout = maxScrapeTimeout + 5*time.Second

func (a *App) maxScrapeDuration() time.Duration {
	if t := time.Duration(a.scrapeTimeout.Load()); t > 0 {
		return min(t, maxScrapeTimeout)
	}
	return maxScrapeTimeout
}
