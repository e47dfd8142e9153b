package operator

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
)

var (
	clustersDesc = prometheus.NewDesc("etcd_monitor_operator_clusters",
		"EtcdCluster objects by state: configured, stale_secret (configured with an earlier copy of its Secret) or invalid. Absent until the first configuration is written.", []string{"state"}, nil)
	writtenDesc = prometheus.NewDesc("etcd_monitor_operator_configuration_current",
		"Whether the last attempt to write the exporter's configuration succeeded; 0 before the first attempt.", nil, nil)
	leaderDesc = prometheus.NewDesc("etcd_monitor_operator_leader",
		"Whether this instance is the leader, which writes object status.", nil, nil)
)

// metrics collects the operator's own metrics. They contain no object names, so they are served without
// authentication.
type metrics struct {
	operator *operator
	registry *prometheus.Registry
	errors   *prometheus.CounterVec
}

func newMetrics(o *operator) *metrics {
	m := &metrics{operator: o, registry: prometheus.NewRegistry()}
	m.errors = prometheus.NewCounterVec(prometheus.CounterOpts{
		Name: "etcd_monitor_operator_errors_total",
		Help: "Operator failures, by operation.",
	}, []string{"operation"})
	for _, operation := range []string{"read_secret", "write_configuration", "write_status", "create_inspection"} {
		m.errors.WithLabelValues(operation)
	}

	m.registry.MustRegister(m, m.errors, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	return m
}

// Describe implements prometheus.Collector.
func (m *metrics) Describe(descs chan<- *prometheus.Desc) {
	descs <- clustersDesc
	descs <- writtenDesc
	descs <- leaderDesc
}

// Collect implements prometheus.Collector.
func (m *metrics) Collect(samples chan<- prometheus.Metric) {
	o := m.operator
	o.mu.Lock()
	published, current, leads := o.published, o.published != nil && o.publishErr == nil, o.reporter != nil
	o.mu.Unlock()

	bit := map[bool]float64{true: 1}
	samples <- prometheus.MustNewConstMetric(writtenDesc, prometheus.GaugeValue, bit[current])
	samples <- prometheus.MustNewConstMetric(leaderDesc, prometheus.GaugeValue, bit[leads])
	if published == nil {
		return
	}

	counts := map[string]float64{"configured": 0, "stale_secret": 0, "invalid": 0}
	for _, t := range published {
		switch {
		case t.invalidErr != nil:
			counts["invalid"]++
		case t.readFailure.reason != "":
			counts["stale_secret"]++
		default:
			counts["configured"]++
		}
	}
	for state, count := range counts {
		samples <- prometheus.MustNewConstMetric(clustersDesc, prometheus.GaugeValue, count, state)
	}
}
