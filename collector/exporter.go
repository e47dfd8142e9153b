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
	// Collectors switches collectors on or off by name. Others keep their
	// default.
	Collectors map[string]bool
	Probes     *Probes // nil for none
	Logger     *slog.Logger
	// Site sets the name of the cluster label and the extra labels to put on every series. The zero
	// value uses the defaults.
	Site promql.Site
}

// Exporter turns views into metric families. It is safe for concurrent use.
type Exporter struct {
	collectors   []collectorSpec
	site         promql.Site
	probes       *Probes
	selfRegistry *prometheus.Registry
	log          *slog.Logger

	reloadOK, reloadTime prometheus.Gauge
	notifications        *Notifications
	probesEnabled        atomic.Bool  // whether the probes collector is on
	lastClusterSize      atomic.Int64 // encoded size of the most recent cluster, used to size buffers
	lags                 lagTracker   // how long recent scrapes took to build their response
}

// New returns an Exporter. It fails if Collectors names an unknown collector.
func New(o Options) (*Exporter, error) {
	enabled, err := enabledCollectors(o.Collectors)
	if err != nil {
		return nil, err
	}

	e := &Exporter{
		collectors: enabled, site: o.Site, probes: o.Probes, selfRegistry: prometheus.NewRegistry(), log: o.Logger,
		reloadOK: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: reloadSuccessful.name, Help: reloadSuccessful.help,
		}),
		reloadTime: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: reloadSuccessTime.name, Help: reloadSuccessTime.help,
		}),
	}
	e.ShowProbes(true)
	e.log = cmp.Or(e.log, slog.New(slog.DiscardHandler))

	e.selfRegistry.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		version.NewCollector("etcd_monitor"),
		e.reloadOK, e.reloadTime,
	)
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

// Gather returns the families for the views and for the exporter itself,
// ordered by name. If some of them cannot be gathered, it returns the others
// and an error.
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

// collectCluster adds the series of one cluster.
func (e *Exporter) collectCluster(s *sink, v *fleet.View) {
	s.cluster = newClusterLabels(e.site, v.Verdict.Cluster, v.Labels)
	s.proseEnabled, s.probes = e.isEnabled(proseCollectorName), e.probes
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

// collect runs one collector. After a panic, the collector keeps the series it
// has already added, and the others are not affected. The stack trace goes to
// the log.
func collect(c collectorSpec, s *sink, v *fleet.View) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	c.collect(s, v)
	return nil
}
