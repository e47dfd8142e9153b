package collector

import (
	"cmp"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/collectors/version"
	dto "github.com/prometheus/client_model/go"

	"github.com/etcd-monitor/etcd-monitor/internal/base/promql"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	reloadSuccessful = gauge("etcd_monitor_config_last_reload_successful",
		"Whether the last attempt to load the configuration succeeded.")
	reloadSuccessTime = gauge("etcd_monitor_config_last_reload_success_timestamp_seconds",
		"When the configuration was last loaded successfully, as Unix time.")
	buildInfo = gauge("etcd_monitor_build_info",
		"A metric with a constant '1' value labeled by version, revision, branch, goversion from which etcd_monitor was built, and the goos and goarch for the build.", // must match client_golang's help text
		"branch", "goarch", "goos", "goversion", "revision", "tags", "version")
)

// selfFamilies are the metrics about the exporter itself.
var selfFamilies = slices.Concat([]*family{reloadSuccessful, reloadSuccessTime, buildInfo, logDropped}, notificationFamilies, storageFamilies, remedyFamilies)

// Options configures an Exporter.
type Options struct {
	// Collectors enables or disables collectors by name. A collector that is not listed keeps its default.
	Collectors map[string]bool
	Probes     *Probes // latency probe results (optional)
	Logger     *slog.Logger
	// Site sets the name of the cluster label and the extra labels to put on every series. The zero
	// value uses the defaults.
	Site promql.Site
	// NoProcessMetrics omits go_* and process_*. The exporter's other metrics about itself remain, because
	// alerts read them.
	NoProcessMetrics bool
	// Group names the exporters that are known to mean the same clusters by the same names, such as those of one
	// Helm release (optional).
	Group string
}

// Exporter converts cluster snapshots (fleet.View) into metric families. It is safe for concurrent use.
type Exporter struct {
	collectors   []collectorSpec
	site         promql.Site
	group        string // see [Options.Group]
	probes       *Probes
	selfRegistry *prometheus.Registry
	log          *slog.Logger

	reloadOK, reloadTime prometheus.Gauge
	notifications        *Notifications
	probesEnabled        atomic.Bool // whether the probes collector is on
	// lastClusterSize is the size in bytes of the series encoded for the previous cluster. It is used to
	// preallocate the next buffer.
	lastClusterSize atomic.Int64
	lags            lagTracker // how long recent scrapes took to build their response
}

// New returns an Exporter. It fails if Collectors names an unknown collector.
func New(o Options) (*Exporter, error) {
	enabled, err := enabledCollectors(o.Collectors)
	if err != nil {
		return nil, err
	}

	e := &Exporter{
		collectors: enabled, site: o.Site, probes: o.Probes, selfRegistry: prometheus.NewRegistry(), log: o.Logger,
		group: o.Group,
		reloadOK: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: reloadSuccessful.name, Help: reloadSuccessful.help,
		}),
		reloadTime: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: reloadSuccessTime.name, Help: reloadSuccessTime.help,
		}),
	}
	e.ShowProbes(true)
	e.log = cmp.Or(e.log, slog.New(slog.DiscardHandler))

	e.selfRegistry.MustRegister(version.NewCollector("etcd_monitor"), e.reloadOK, e.reloadTime)
	if !o.NoProcessMetrics {
		e.selfRegistry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	}
	e.notifications = newNotifications(e.selfRegistry)
	return e, nil
}

// Notifications returns the counters for notifications from Alertmanager.
func (e *Exporter) Notifications() *Notifications { return e.notifications }

// Reloaded records whether the configuration was loaded successfully.
func (e *Exporter) Reloaded(ok bool, at time.Time) {
	e.reloadOK.Set(boolToFloat(ok))
	if ok {
		e.reloadTime.Set(unixSeconds(at))
	}
}

// ShowProbes enables or disables the probes collector at run time. It has no effect if Options
// disabled the collector.
func (e *Exporter) ShowProbes(on bool) {
	e.probesEnabled.Store(on && e.isEnabled(probesCollectorName))
}

// isEnabled reports whether a collector is switched on.
func (e *Exporter) isEnabled(name string) bool {
	return slices.ContainsFunc(e.collectors, func(c collectorSpec) bool { return c.name == name })
}

// Gather returns the metric families for the given clusters and for the exporter itself, sorted by name. If
// some families cannot be gathered, it returns the rest along with an error.
func (e *Exporter) Gather(views []fleet.View) ([]*dto.MetricFamily, error) {
	self, err := e.gatherSelf(views)
	families := append(e.gatherClusters(views), self...)
	sortFamilies(families)
	return families, err
}

func (e *Exporter) gatherClusters(views []fleet.View) []*dto.MetricFamily {
	s := newSink()
	s.info = clusterInfoFamily(views, e.site.Keep)
	for i := range views {
		e.collectCluster(s, &views[i])
	}
	return s.sortedFamilies()
}

// collectCluster runs the enabled collectors for one cluster and adds their series to the sink.
func (e *Exporter) collectCluster(s *sink, v *fleet.View) {
	s.cluster = newClusterLabels(e.site, v.Verdict.Cluster, v.Labels)
	s.proseEnabled, s.probes, s.group = e.isEnabled(proseCollectorName), e.probes, e.group
	for _, c := range e.collectors {
		if c.name == probesCollectorName && !e.probesEnabled.Load() {
			continue
		}
		start := time.Now()
		err := collect(c, s, v)
		if err != nil {
			e.log.Error("collector failed", "cluster", v.Verdict.Cluster, "collector", c.name, "err", err)
		}
		s.add(collectorSuccess, boolToFloat(err == nil), c.name)
		s.add(collectorDuration, time.Since(start).Seconds(), c.name)
	}
}

// collect runs one collector and converts a panic into an error with a stack trace, so that the other
// collectors still run. Series added before the panic are kept.
func collect(c collectorSpec, s *sink, v *fleet.View) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	c.collect(s, v)
	return nil
}
