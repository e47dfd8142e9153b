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
		"A metric with a constant '1' value labeled by version, revision, branch, goversion from which etcd_monitor was built, and the goos and goarch for the build.", // client_golang's words
		"branch", "goarch", "goos", "goversion", "revision", "tags", "version")
)

// selfFamilies are the metrics about the exporter itself.
var selfFamilies = slices.Concat([]*family{reloadSuccessful, reloadSuccessTime, buildInfo, logDropped}, notificationFamilies, storageFamilies, remedyFamilies)

// Options of an Exporter.
type Options struct {
	// Collectors switches collectors on or off by name. Others keep their
	// default.
	Collectors map[string]bool
	Probes     *Probes // nil for none
	Logger     *slog.Logger
	// Site has the label for the cluster, and the labels to keep. The zero value has the defaults.
	Site promql.Site
}

// Exporter turns views into metric families. It is safe for concurrent use.
type Exporter struct {
	rows   []row
	site   promql.Site
	probes *Probes
	self   *prometheus.Registry
	log    *slog.Logger

	reloadOK, reloadTime prometheus.Gauge
	notifications        *Notifications
	probing              atomic.Bool  // whether the probes collector is on
	clusterText          atomic.Int64 // size of the text of the last cluster written
	lags                 lags         // of scrapes
}

// New returns an Exporter. It fails if Collectors names an unknown collector.
func New(o Options) (*Exporter, error) {
	rows, err := enabled(o.Collectors)
	if err != nil {
		return nil, err
	}

	e := &Exporter{
		rows: rows, site: o.Site, probes: o.Probes, self: prometheus.NewRegistry(), log: o.Logger,
		reloadOK: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: reloadSuccessful.name, Help: reloadSuccessful.help,
		}),
		reloadTime: prometheus.NewGauge(prometheus.GaugeOpts{
			Name: reloadSuccessTime.name, Help: reloadSuccessTime.help,
		}),
	}
	e.ShowProbes(true)
	e.log = cmp.Or(e.log, slog.New(slog.DiscardHandler))

	e.self.MustRegister(
		collectors.NewGoCollector(),
		collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
		version.NewCollector("etcd_monitor"),
		e.reloadOK, e.reloadTime,
	)
	e.notifications = newNotifications(e.self)
	return e, nil
}

// Notifications returns the counters for notifications from Alertmanager.
func (e *Exporter) Notifications() *Notifications { return e.notifications }

// Reloaded records whether the configuration was loaded successfully.
func (e *Exporter) Reloaded(ok bool, at time.Time) {
	e.reloadOK.Set(bit(ok))
	if ok {
		e.reloadTime.Set(unix(at))
	}
}

// ShowProbes switches the probes collector, unless it is permanently off.
func (e *Exporter) ShowProbes(on bool) {
	e.probing.Store(on && e.has(probesName))
}

// has reports whether a collector is switched on.
func (e *Exporter) has(name string) bool {
	return slices.ContainsFunc(e.rows, func(r row) bool { return r.name == name })
}

// Gather returns the families for the views and for the exporter itself,
// ordered by name. If some of them cannot be gathered, it returns the others
// and an error.
func (e *Exporter) Gather(views []fleet.View) ([]*dto.MetricFamily, error) {
	self, err := e.gatherSelf(views)
	families := append(e.clusters(views), self...)
	sortFamilies(families)
	return families, err
}

func (e *Exporter) clusters(views []fleet.View) []*dto.MetricFamily {
	s := newSink()
	s.info = infoOf(views, e.site.Keep)
	for i := range views {
		e.cluster(s, &views[i])
	}
	return s.gathered()
}

// cluster adds the series of one cluster.
func (e *Exporter) cluster(s *sink, v *fleet.View) {
	s.cluster = identify(e.site, v.Verdict.Cluster, v.Labels)
	s.prose, s.probes = e.has(proseName), e.probes
	for _, r := range e.rows {
		if r.name == probesName && !e.probing.Load() {
			continue
		}
		start := time.Now()
		err := collect(r, s, v)
		if err != nil {
			e.log.Error("collector failed", "cluster", v.Verdict.Cluster, "collector", r.name, "err", err)
		}
		s.add(collectorSuccess, bit(err == nil), r.name)
		s.add(collectorDuration, time.Since(start).Seconds(), r.name)
	}
}

// collect runs one collector. After a panic, the collector keeps the series it
// has already added, and the others are not affected. The stack trace goes to
// the log.
func collect(r row, s *sink, v *fleet.View) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	r.collect(s, v)
	return nil
}
