package operator

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// metrics holds the operator's own metrics. They contain no object names, so they are served without
// authentication.
type metrics struct {
	registry        *prometheus.Registry
	errors          *prometheus.CounterVec
	clusters        *prometheus.GaugeVec
	current, leader prometheus.Gauge
}

func newMetrics() *metrics {
	m := &metrics{registry: prometheus.NewRegistry()}
	m.errors = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "etcd_monitor_operator_errors_total",
		Help: "Operator failures, by operation.",
	}, []string{"operation"})
	m.clusters = prometheus.NewGaugeVec(prometheus.GaugeOpts{
		Name: "etcd_monitor_operator_clusters",
		Help: "EtcdCluster objects by state: configured, stale_secret (configured with an earlier copy of its Secret) or invalid. Absent until the first configuration is written.",
	}, []string{"state"})
	m.current = prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "etcd_monitor_operator_configuration_current",
		Help: "Whether the last attempt to write the exporter's configuration succeeded; 0 before the first attempt.",
	})
	m.leader = prometheus.NewGauge(prometheus.GaugeOpts{
		Name: "etcd_monitor_operator_leader",
		Help: "Whether this instance is the leader, which writes object status.",
	})

	for _, operation := range []string{"read_secret", "write_configuration", "write_status", "create_inspection"} {
		m.errors.WithLabelValues(operation)
	}
	m.registry.MustRegister(m.errors, m.clusters, m.current, m.leader,
		collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

func (m *metrics) countClusters(published []*target) {
	valid := validTargets(published)
	stale := lists.Count(valid, func(t *target) bool { return t.readFailure.reason != "" })

	m.clusters.WithLabelValues("configured").Set(float64(len(valid) - stale))
	m.clusters.WithLabelValues("stale_secret").Set(float64(stale))
	m.clusters.WithLabelValues("invalid").Set(float64(len(published) - len(valid)))
}
