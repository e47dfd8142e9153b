package config

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"
)

// API holds the limits and feature switches of the HTTP API.
type API struct {
	Admin         bool          `key:"enable_admin"` // allow requests that modify clusters or put load on them
	Pprof         bool          `key:"enable_pprof"` // serve /debug/pprof/
	Timeout       time.Duration `key:"timeout"`
	MaxConcurrent int           `key:"max_concurrent"`
	Rate          float64       // requests per second for each client; 0 for no limit
	Burst         int
	CORS          CORS
	// MaxBenchmarkOps is the maximum number of operations of a benchmark started by the API.
	MaxBenchmarkOps int64

	TelemetryPath    string `key:"telemetry_path"`           // without the route prefix; "" means DefaultTelemetryPath
	NoProcessMetrics bool   `key:"disable_exporter_metrics"` // omit go_* and process_*
	ExporterGroup    string // monitoring.exporter_group
}

// MetricsPath returns the path at which the metrics are served, without the route prefix.
func (a API) MetricsPath() string {
	return cmp.Or(a.TelemetryPath, DefaultTelemetryPath)
}

// CORS configures cross-origin requests.
type CORS struct {
	Origins     []string `key:"allowed_origins"` // empty disables CORS; "*" allows any origin
	Methods     []string `key:"allowed_methods"`
	Headers     []string `key:"allowed_headers"`
	Credentials bool     `key:"allow_credentials"`
}

// API returns the settings of the HTTP API.
func (f *File) API() API {
	d := f.c.doc
	a := decode[API](d, "api")
	a.MaxBenchmarkOps = get[int64](d, "benchmark.max_api_operations")
	a.ExporterGroup = get[string](d, "monitoring.exporter_group")
	if get[bool](d, "api.rate_limit.enabled") {
		a.Rate, a.Burst = float64(get[int64](d, "api.rate_limit.requests_per_minute"))/60, int(get[int64](d, "api.rate_limit.burst"))
	}
	if get[bool](d, "api.cors.enabled") {
		a.CORS = decode[CORS](d, "api.cors")
	}
	return a
}

// checkAllowedOrigins warns about allowed origins that can never match a request. Browsers send the Origin
// header with a lower-case scheme and host, and omit the port if it is the scheme's default (RFC 6454).
func (d *document) checkAllowedOrigins() {
	const path = "api.cors.allowed_origins"
	for i, origin := range get[[]string](d, path) {
		if origin == "*" || origin == "null" || !get[bool](d, "api.cors.enabled") {
			continue
		}
		u, err := url.Parse(origin)
		if err != nil || u.Host == "" || origin != strings.ToLower(u.Scheme+"://"+u.Host) || strings.Contains(origin, "*") ||
			slices.Contains([]string{"http:80", "https:443"}, u.Scheme+":"+u.Port()) {
			d.warnUnusable(d.settings[path].itemOrigin(i), path, "%s can never match: use an origin like https://portal.example.com, "+
				"in lower case and without a path, wildcard or default port", Quote(Masked(origin)))
		}
	}
}

// DefaultCluster returns the name of the cluster that is used if a request does not specify one.
func (f *File) DefaultCluster() string {
	if name := get[string](f.c.doc, "default_cluster"); name != "" {
		return name
	}
	if len(f.c.clusters) == 0 {
		return ""
	}
	return f.c.clusters[0].Name
}

// Alertmanagers returns the URL of a single Alertmanager, or the URLs of all instances of an Alertmanager cluster.
func (f *File) Alertmanagers() []string { return get[[]string](f.c.doc, "alertmanager.urls") }

// MaxEventHistory returns the number of events to keep in memory.
func (f *File) MaxEventHistory() int { return int(get[int64](f.c.doc, "monitoring.history.events")) }

// AuditLog reports whether changes are recorded in the audit log.
func (f *File) AuditLog() bool { return get[bool](f.c.doc, "features.audit_logs") }

// Export reports whether Prometheus metrics are served.
func (f *File) Export() bool { return get[bool](f.c.doc, "features.prometheus_export") }

// ThresholdOrigins returns where each threshold of a cluster was set. The map is keyed by the threshold's
// name in the etcd_monitor_threshold metric.
func (f *File) ThresholdOrigins(cluster string) map[string]Origin {
	d := f.c.doc
	origins := map[string]Origin{}
	for i, path := range d.clusterPaths() {
		if f.c.clusters[i].Name != cluster {
			continue
		}
		for _, l := range thresholdSpecs {
			origins[l.name] = d.settings[d.effectivePath(path+".thresholds."+l.keyName())].origin
		}
	}
	return origins
}
