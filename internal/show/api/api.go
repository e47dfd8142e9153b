// Package api serves everything over HTTP: metrics of the clusters and their members, the same data as JSON,
// a stream of events, service discovery for Prometheus, the status page, and dashboards for Grafana. It also
// receives alerts from Alertmanager and requests for operations. openapi.yaml describes the API.
//
// The package only presents the content of a fleet.View; it does not assess a cluster's health.
package api

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/collector"
	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
	"github.com/etcd-monitor/etcd-monitor/internal/show/api/page"
)

// Fleet provides the state of the live clusters. *fleet.Fleet implements it.
type Fleet interface {
	page.Fleet
	Ready() bool
	Configs() []config.Cluster
	Views(ctx context.Context) []fleet.View
	Recent(ctx context.Context, maxAge time.Duration) []fleet.View
	RecentView(ctx context.Context, name string, maxAge time.Duration) (fleet.View, error)
	Changes(name string) ([]cluster.Change, error)
	Labels(name string) (map[cluster.ID]string, error)
	MemberMetrics(ctx context.Context, name string, member cluster.ID) (io.ReadCloser, error)
}

// Alerts receives alerts from Alertmanager, and lists them. *alert.Receiver
// implements it.
type Alerts interface {
	http.Handler
	page.Alerts
	Changes() []alert.Alert
}

// Options holds the data sources, settings and permissions of the API.
type Options struct {
	Fleet        Fleet
	Exporter     *collector.Exporter
	Logger       *slog.Logger
	Events       page.Events
	Alerts       Alerts
	Alertmanager page.Alertmanager // nil for none
	Benchmarks   Benchmarks
	Operations   Operations
	Remedies     Remedies
	Archive      store.Archive // history that is no longer in memory; nil for none

	Access  func() config.Access // the current permissions
	Login   *httpserver.Login    // login flow for status page users; nil if disabled
	Auditor *Auditor

	Settings       config.API
	Site           promql.Site                            // label settings for discovery targets and dashboards
	DefaultCluster func() string                          // returns the cluster to use if a request names none
	Connection     func(cluster string) config.Connection // how printed commands reach a cluster; nil for their defaults
	Configuration  func() *config.File                    // returns the active configuration, or nil if there is none
	Reload         func() error                           // reloads the configuration
	ScrapeCap      func() time.Duration                   // returns the upper limit for the scrape timeout that Prometheus requests

	NoExport    bool     // serve no metrics
	Dashboards  bool     // serve the Grafana dashboards
	Prefix      string   // path prefix of all routes, such as /etcd; "" for none
	ExternalURL *url.URL // URL at which clients reach etcd-monitor; nil to derive it from the request
}

type api struct {
	Options
	*shared

	probeHandlers sync.Map                                   // http.Handler by cluster name
	cache         httpserver.Cache[string, *encodedResponse] // by path and query
}

// shared is what all callers have in common, whichever clusters they may see.
type shared struct {
	startTime    time.Time
	proxySlots   *proxySlots
	limits       *limits
	eventStreams *concurrencyLimiter // limits event streams
	pageStreams  *concurrencyLimiter // limits page update streams, so that they cannot starve event streams
	turns        *historyTurns
	pageTurns    *historyTurns                          // separate, so that the API cannot delay the status page
	scopes       httpserver.Cache[string, http.Handler] // by the names of the visible clusters
}

// withOptions returns an api that serves the data sources in o.
func (s *shared) withOptions(o Options) *api {
	return &api{Options: o, shared: s, cache: httpserver.Cache[string, *encodedResponse]{Limit: maxCacheEntries}}
}

// New returns the handler for all routes. The server must wrap it with [UniformErrors].
func New(o Options) http.Handler { return newAPI(o).handler() }

func newAPI(o Options) *api {
	o.Settings.Timeout = cmp.Or(max(o.Settings.Timeout, 0), defaultTimeout)
	o.Settings.MaxConcurrent = cmp.Or(max(o.Settings.MaxConcurrent, 0), defaultMaxConcurrent)

	s := &shared{
		startTime: time.Now(), proxySlots: newProxySlots(), limits: newLimits(o.Settings),
		eventStreams: newConcurrencyLimiter(o.Settings.MaxConcurrent), pageStreams: newConcurrencyLimiter(o.Settings.MaxConcurrent),
		turns: newHistoryTurns(o.Settings.Timeout), pageTurns: newHistoryTurns(o.Settings.Timeout),
	}
	s.scopes.Limit = maxScopes
	return s.withOptions(o)
}

// UnauthenticatedPaths returns the paths that never need authentication, because they only show the state of
// etcd-monitor itself. Each path is listed with and without the prefix, so that a health probe that omits the
// prefix gets the error that names the correct path.
func UnauthenticatedPaths(prefix string) []string {
	var paths []string
	for _, path := range []string{"/health", "/-/healthy", "/-/ready"} {
		paths = append(paths, prefix+path)
		if !strings.HasPrefix(path, prefix+"/") { // Under the prefix, the same path could lead to the metrics.
			paths = append(paths, path)
		}
	}
	return paths
}

// ScrapeAndHealthPaths returns the paths that scrapes and health checks need.
func ScrapeAndHealthPaths(prefix, metricsPath string) []string {
	return append(UnauthenticatedPaths(prefix), prefix+metricsPath, prefix+"/probe", prefix+"/sd", prefix+"/proxy")
}

// ExemptFromHostCheck returns a function that reports whether a request is exempt from the Host header check
// on a loopback listener. Reads of the scrape, discovery and health routes, the dashboards, and the start
// page with its files are exempt, because programs fetch them through proxies that forward their own host
// name. All other routes are protected against DNS rebinding.
func ExemptFromHostCheck(prefix, metricsPath string) func(*http.Request) bool {
	paths := []string{"/", metricsPath, "/probe", "/sd", "/proxy", "/-/healthy", "/-/ready", "/live"}
	return func(r *http.Request) bool {
		path := strings.TrimPrefix(r.URL.Path, prefix)
		return isReadOnly(r.Method) && (slices.Contains(paths, path) || strings.HasPrefix(path, "/dashboards/") || strings.HasPrefix(path, "/static/"))
	}
}

const (
	defaultTimeout       = 30 * time.Second
	defaultMaxConcurrent = 256
	apiRoot              = "/api/v1"
)

// route is an HTTP route with its handler and the permission that it requires.
type route struct {
	pattern    string // method and path, as in http.ServeMux
	handler    handler
	permission permission
	// perCluster is true if the route is about one cluster and is also served under /api/v1/clusters/{cluster}.
	perCluster bool
	// isPage is true if the route is for browsers and is not listed in openapi.yaml.
	isPage bool
}

func (a *api) routes() []route {
	read := func(f func(*apiRequest) (any, error)) handler { return a.withLimits(a.cachedHandler(f)) }
	table := []route{
		{pattern: "GET /health", permission: permNone, handler: a.health},
		{pattern: "GET /api/v1/cluster/status", permission: permRead, handler: read(a.status), perCluster: true},
		{pattern: "GET /api/v1/cluster/members", permission: permRead, handler: read(withView(a.members)), perCluster: true},
		{pattern: "GET /api/v1/cluster/members/{id}", permission: permRead, handler: read(withView(a.getMember)), perCluster: true},
		{pattern: "GET /api/v1/cluster/leader", permission: permRead, handler: read(a.leader), perCluster: true},
		{pattern: "GET /api/v1/metrics/current", permission: permRead, handler: read(withView(a.serveCurrentMetrics)), perCluster: true},
		{pattern: "GET /api/v1/metrics/latency", permission: permRead, handler: read(withView(a.latencies)), perCluster: true},
		{pattern: "GET /api/v1/metrics/history", permission: permRead, handler: read(a.history), perCluster: true},
		{pattern: "GET /api/v1/availability", permission: permRead, handler: read(a.availability), perCluster: true},
		{pattern: "GET /api/v1/thresholds", permission: permRead, handler: read(withView(a.thresholds)), perCluster: true},
		{pattern: "GET /api/v1/backups", permission: permRead, handler: read(a.backups), perCluster: true},
		{pattern: "GET /api/v1/alerts", permission: permRead, handler: read(a.activeAlerts), perCluster: true},
		{pattern: "GET /api/v1/alerts/history", permission: permRead, handler: read(a.alertHistory), perCluster: true},
		{pattern: "GET /api/v1/events", permission: permRead, handler: read(a.events), perCluster: true},
		{pattern: "GET /api/v1/events/stream", permission: permRead, handler: a.eventStreams.limitStreams(a.eventStream), perCluster: true},
		{pattern: "GET /api/v1/clusters", permission: permRead, handler: read(a.clusters)},
		{pattern: "GET /api/v1/clusters/{cluster}", permission: permRead, handler: read(withView(a.getCluster))},
		{pattern: "GET /api/v1/silences", permission: permRead, handler: read(a.silences)},
		{pattern: "GET /api/v1/performance/benchmark", permission: permRead, handler: read(a.benchmarks)},
		{pattern: "POST /api/v1/performance/benchmark", permission: permChange, handler: a.withLimits(a.startBenchmark)},
		{pattern: "GET /api/v1/performance/benchmark/{id}", permission: permRead, handler: read(a.getBenchmark)},
		{pattern: "DELETE /api/v1/performance/benchmark/{id}", permission: permChange, handler: a.withLimits(a.cancelBenchmark)},
		{pattern: "GET /api/v1/operations", permission: permRead, handler: read(a.operations)},
		{pattern: "POST /api/v1/operations", permission: permChange, handler: a.withLimits(a.planOperation)},
		{pattern: "GET /api/v1/operations/{id}", permission: permRead, handler: read(a.getOperation)},
		{pattern: "POST /api/v1/operations/{id}/start", permission: permChange, handler: a.withLimits(a.startOperation)},
		{pattern: "DELETE /api/v1/operations/{id}", permission: permChange, handler: a.withLimits(a.cancelOperation)},
		{pattern: "GET /api/v1/remedies", permission: permRead, handler: read(withView(a.remedies)), perCluster: true},
		{pattern: "POST /api/v1/remedies/{policy}", permission: permChange, handler: a.withLimits(a.approveRemedy), perCluster: true},
		{pattern: "GET /api/v1/version", permission: permRead, handler: read(a.version)},
		{pattern: "GET /api/v1/audit", permission: permAudit, handler: read(a.auditLog)},
		{pattern: "GET /api/v1/config", handler: read(a.configuration)},
		{pattern: "GET /api/v1/openapi.yaml", permission: permRead, handler: read(a.serveOpenAPI)},
		{pattern: "POST " + WebhookPath, permission: permSendAlerts, handler: infallible(a.Alerts)},

		{pattern: "GET /-/healthy", permission: permNone, handler: serveHealthy},
		{pattern: "GET /-/ready", permission: permNone, handler: a.ready},
		{pattern: "POST /-/reload", permission: permReload, handler: a.reload},
	}
	for _, r := range table {
		if r.perCluster {
			r.pattern = strings.Replace(r.pattern, apiRoot, apiRoot+"/clusters/{cluster}", 1)
			table = append(table, r)
		}
	}
	return slices.Concat(table, a.pageRoutes(), a.exportRoutes(), a.pprofRoutes())
}

// exportRoutes returns the routes for Prometheus. If the export is disabled, the routes return an error that
// explains why the scrape failed.
func (a *api) exportRoutes() []route {
	metrics := a.Exporter.Handler(collector.HandlerOptions{Source: a.Fleet.Views, Cap: a.ScrapeCap, Logger: a.Logger})
	scrapes := &parameterLogger{log: a.Logger}
	table := []route{
		{pattern: "GET " + a.Settings.MetricsPath(), handler: scrapes.logUnknown(infallible(metrics), "name[]")},
		{pattern: "GET /probe", handler: scrapes.logUnknown(a.probe, "target", "cluster", "name[]")},
		{pattern: "GET /sd", handler: a.discovery},
		{pattern: "GET /proxy", handler: a.proxy},
	}
	if a.NoExport {
		for i := range table {
			table[i].handler = refuseExport
		}
	}
	return table
}

func refuseExport(http.ResponseWriter, *http.Request) error {
	return newProblem(http.StatusNotFound, "", "Metrics are not served: features.prometheus_export is false in the configuration.")
}

// newMux returns a handler that serves each route to the callers that have its permission. Unknown paths and
// methods under /api/ get errors in the API's JSON format.
func (a *api) newMux() http.Handler {
	mux := http.NewServeMux()
	methods := map[string][]string{}
	for _, r := range a.routes() {
		h := a.withAuthorization(&r)
		method, path, _ := strings.Cut(r.pattern, " ")
		if !isReadOnly(method) && path != httpserver.LogoutPath {
			h = a.audited(r.pattern, h)
		}
		mux.Handle(r.pattern, h)
		methods[path] = append(methods[path], method)
	}

	for path, allowed := range methods {
		if !isAPIPath(path) {
			continue
		}
		if slices.Contains(allowed, http.MethodGet) {
			allowed = append(allowed, http.MethodHead)
		}
		slices.Sort(allowed)
		mux.Handle(path, a.sendingErrors(notAllowed(append(allowed, http.MethodOptions))))
	}

	mux.Handle("/api/", a.sendingErrors(notFound))
	return mux
}

// handler serves all routes. Callers see only the clusters that they may read.
func (a *api) handler() http.Handler {
	// Reject cross-site requests that change something (CSRF protection).
	csrf := http.NewCrossOriginProtection()
	for _, origin := range a.Settings.CORS.Origins {
		if origin != "*" {
			if err := csrf.AddTrustedOrigin(origin); err != nil {
				a.Logger.Warn("invalid origin", "key", "api.cors.allowed_origins", "err", err)
			}
		}
	}

	deny := func(_ http.ResponseWriter, r *http.Request) error {
		refused := newProblem(http.StatusForbidden, "cross_origin", "cross-origin requests are not allowed from this page (api.cors.allowed_origins)")
		a.Auditor.Refused(r, &refused.response)
		return refused
	}
	csrf.SetDenyHandler(a.sendingErrors(deny))

	return a.withPrefix(withCORS(a.Settings.CORS, csrf.Handler(a.withCallerScope(a.newMux()))))
}

// isAPIPath reports whether a path belongs to the API, where every error is JSON.
func isAPIPath(path string) bool { return strings.HasPrefix(path, "/api/") || path == "/health" }

func serveHealthy(w http.ResponseWriter, _ *http.Request) error {
	_, _ = fmt.Fprintln(w, "etcd-monitor is healthy.")
	return nil
}

func (a *api) ready(w http.ResponseWriter, _ *http.Request) error {
	if !a.Fleet.Ready() {
		return newProblem(http.StatusServiceUnavailable, "", "etcd-monitor is starting: not every cluster has been observed yet.")
	}
	_, _ = fmt.Fprintln(w, "etcd-monitor is ready.")
	return nil
}

// reload reloads the configuration. If that fails, it responds with 500 and the reason.
func (a *api) reload(w http.ResponseWriter, _ *http.Request) error {
	if err := a.Reload(); err != nil { // already logged
		return &httpserver.Error{Status: http.StatusInternalServerError, Message: err.Error()}
	}
	a.cache.Clear()
	_, _ = fmt.Fprintln(w, "loaded")
	return nil
}
