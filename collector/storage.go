package collector

import (
	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

var (
	storageUp = gauge("etcd_monitor_storage_up",
		"Whether the last attempt to write history to the database succeeded. Like all storage metrics, present only if history is written to a database.")
	storageRows = counter("etcd_monitor_storage_rows_total",
		"History rows written, by kind: point (of a member or a cluster), event, alert, change, benchmark, backup.", "kind")
	storageDropped = counter("etcd_monitor_storage_dropped_rows_total",
		"History rows lost because the queue was full or the database rejected them, by kind.", "kind")
	storageErrors = counter("etcd_monitor_storage_errors_total",
		"Failed attempts to write history. The rows stay in the queue for the next attempt.")
	storageQueue = gauge("etcd_monitor_storage_queue_ratio",
		"How full the queue of rows to be written is, from 0 to 1. At 1, the oldest rows are dropped.")
	storageSize = gauge("etcd_monitor_storage_size_bytes",
		"Size of the database.")
	storageFree = gauge("etcd_monitor_storage_free_bytes",
		"Free space on the disk that holds the database. Present only with storage.path, not for a database server.")

	storageFamilies = []*family{storageUp, storageRows, storageDropped, storageErrors, storageQueue, storageSize, storageFree}
)

// ShowStorage adds the storage metrics. Call it at most once.
func (e *Exporter) ShowStorage(stats func() store.Stats) {
	e.selfRegistry.MustRegister(&selfCollector{storageFamilies, func(add addFunc) {
		s := stats()
		if s.Up || s.Errors > 0 { // The state is unknown until the first write attempt.
			add(storageUp, boolToFloat(s.Up))
		}
		for kind, n := range s.Written {
			add(storageRows, float64(n), kind)
		}
		for kind, n := range s.Dropped {
			add(storageDropped, float64(n), kind)
		}
		add(storageErrors, float64(s.Errors))
		add(storageQueue, s.Queue)
		if s.Used > 0 {
			add(storageSize, float64(s.Used))
		}
		if s.Free >= 0 {
			add(storageFree, float64(s.Free))
		}
	}})
}

// selfCollector is a prometheus.Collector for a group of the exporter's own metrics. It reads them in a
// single callback, so that their values are consistent with each other.
type selfCollector struct {
	families []*family
	collect  func(add addFunc)
}

type addFunc func(f *family, value float64, labels ...string)

// Describe implements prometheus.Collector.
func (c *selfCollector) Describe(ch chan<- *prometheus.Desc) {
	for _, f := range c.families {
		ch <- describe(f)
	}
}

func describe(f *family) *prometheus.Desc { return prometheus.NewDesc(f.name, f.help, f.labels, nil) }

// Collect implements prometheus.Collector.
func (c *selfCollector) Collect(ch chan<- prometheus.Metric) {
	c.collect(func(f *family, value float64, labels ...string) {
		kind := prometheus.GaugeValue
		if f.kind == dto.MetricType_COUNTER {
			kind = prometheus.CounterValue
		}
		ch <- prometheus.MustNewConstMetric(describe(f), kind, value, labels...)
	})
}
