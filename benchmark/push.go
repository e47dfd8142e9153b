package benchmark

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/pushgateway"
)

// Gateway is the Pushgateway that receives the results.
type Gateway struct {
	pushgateway.Gateway
	// Interval is the expected time between runs, or 0 if they are not scheduled. An alert uses it to
	// detect missing runs.
	Interval time.Duration
}

// GatewayOf returns the Pushgateway from a configuration.
func GatewayOf(p config.Pushgateway) Gateway {
	p.Job = cmp.Or(p.Job, DefaultJob)
	return Gateway{Pushgateway: p}
}

// DefaultJob is the default job label of the pushed results.
const DefaultJob = "etcd-monitor-benchmark"

// These metrics may be carried over from an earlier run when results are pushed.
const (
	intervalMetric    = "etcd_monitor_benchmark_expected_interval_seconds"
	lastSuccessMetric = "etcd_monitor_benchmark_last_success_timestamp_seconds"
	sloMetMetric      = "etcd_monitor_benchmark_slo_met"
	sloTargetMetric   = "etcd_monitor_benchmark_slo_target"
)

// Push sends a run's outcome to the Pushgateway, grouped by cluster, type and scenario. A complete run
// replaces the previous results; an incomplete run leaves them in place. The report must have its outcome.
func (g Gateway) Push(ctx context.Context, r Report) error {
	metrics := outcomeMetrics(r.Outcome, time.Now(), g.Interval)

	send := g.Add
	if !r.Outcome.incomplete() {
		results, err := g.replacementMetrics(ctx, r, metrics)
		metrics = results

		// Push the results even if the previous metrics could not be read from the Pushgateway. If the run
		// also failed, use Add instead of Replace, so that the last-success timestamp is not lost.
		if err == nil || r.Outcome.Successful() {
			send = g.Replace
		}
	}

	gauges, err := gatherer(metrics)
	if err != nil {
		return fmt.Errorf("pushgateway: %w", err)
	}
	return send(ctx, r.Group(), gauges)
}

// replacementMetrics returns the metrics that replace the Pushgateway group after a complete run:
// the outcome, the results and any metrics carried over from earlier runs. If the earlier metrics
// cannot be read, it returns the outcome and the results along with the error.
func (g Gateway) replacementMetrics(ctx context.Context, r Report, outcome []metric) ([]metric, error) {
	metrics := slices.Concat(outcome, resultMetrics(r))
	conclusive := r.Outcome == OutcomePassed || r.Outcome == OutcomeMissed
	if conclusive && g.Interval > 0 {
		return metrics, nil
	}

	previous, err := g.Gauges(ctx, r.Group(), intervalMetric, lastSuccessMetric, sloMetMetric, sloTargetMetric)
	if err != nil {
		return metrics, err
	}

	// If an earlier run missed an objective, keep reporting the miss until a run gives a conclusive result.
	// Otherwise the alert for that objective would resolve too early.
	stillMissed := map[string]bool{}
	for _, s := range previous[sloMetMetric] {
		stillMissed[s.Labels["slo"]] = !conclusive && s.Value == 0
	}

	for _, m := range metrics {
		for _, s := range previous[m.name] {
			slo := s.Labels["slo"]
			_, replaced := m.values[slo]
			if !replaced && (slo == "" || stillMissed[slo]) {
				m.values[slo] = s.Value
			}
		}
	}
	return metrics, nil
}

// metric is one of the pushed metrics. All are gauges, because they describe
// only the last run.
type metric struct {
	name, help string
	// label is the name of the metric's only label. It is empty if the metric has no label.
	label  string
	values valuesByLabel
	info   prometheus.Labels // takes the place of label
}

// valuesByLabel maps each label value of a metric to its sample value. Values that were not measured
// are omitted.
type valuesByLabel map[string]float64

// outcomeMetrics returns the metrics that are pushed for every run.
func outcomeMetrics(outcome Outcome, at time.Time, interval time.Duration) []metric {
	endTime := singleValue(float64(at.UnixMilli()) / 1000)
	lastSuccessTime := valuesByLabel{}
	if outcome.Successful() {
		lastSuccessTime = endTime
	}

	expectedInterval := valuesByLabel{}
	if interval > 0 {
		expectedInterval = singleValue(interval.Seconds())
	}
	return []metric{
		{name: "etcd_monitor_benchmark_last_run_success", help: "Whether the last run was successful.", values: singleValue(toFloat(outcome.Successful()))},
		{name: "etcd_monitor_benchmark_last_run_timestamp_seconds", help: "When the last run ended.", values: endTime},
		{name: "etcd_monitor_benchmark_last_run_outcome", help: "How the last run ended.", label: "result", values: valuesByLabel{string(outcome): 1}},
		{name: lastSuccessMetric, help: "When the last successful run ended.", values: lastSuccessTime},
		{name: intervalMetric, help: "Planned interval between runs.", values: expectedInterval},
	}
}

// resultMetrics returns the metrics that are pushed only for complete runs.
func resultMetrics(r Report) []metric {
	o := r.Operations
	operations := valuesByLabel{"success": float64(o.Succeeded), "failure": float64(o.Failed), "never_sent": float64(o.NeverSent)}
	buckets, failures, targets, met := valuesByLabel{}, valuesByLabel{}, valuesByLabel{}, valuesByLabel{}
	for _, b := range r.Latency.Buckets {
		buckets[b.Name] = float64(b.Count)
	}
	for _, e := range r.Errors {
		failures[e.Code] += float64(e.Count)
	}
	for _, s := range r.SLOs {
		if s.Asked {
			targets[s.Name] = s.Target
		}
		if s.Asked && !r.tooFewSamples(s) {
			met[s.Name] = toFloat(s.Met)
		}
	}
	return []metric{
		{name: "etcd_monitor_benchmark_info", help: "Settings, etcd version and labels of the results.", values: singleValue(1), info: r.infoLabels()},
		{name: "etcd_monitor_benchmark_throughput_ops_per_second", help: "Successful operations per second.", values: singleValue(r.Throughput)},
		{name: "etcd_monitor_benchmark_latency_p50_seconds", help: "Median latency.", values: optionalValue(r.Latency.P50)},
		{name: "etcd_monitor_benchmark_latency_p95_seconds", help: "95th percentile of latency.", values: optionalValue(r.Latency.P95)},
		{name: "etcd_monitor_benchmark_latency_p99_seconds", help: "99th percentile of latency.", values: optionalValue(r.Latency.P99)},
		{name: "etcd_monitor_benchmark_latency_min_seconds", help: "Smallest latency.", values: optionalValue(r.Latency.Min)},
		{name: "etcd_monitor_benchmark_latency_max_seconds", help: "Largest latency.", values: optionalValue(r.Latency.Max)},
		{name: "etcd_monitor_benchmark_latency_operations", help: "Successful operations by latency range.", label: "bucket", values: buckets},
		{name: "etcd_monitor_benchmark_operations", help: "Operations by result.", label: "result", values: operations},
		{name: "etcd_monitor_benchmark_errors", help: "Failed operations by gRPC code.", label: "code", values: failures},
		{name: "etcd_monitor_benchmark_slo_target", help: "Targets of the run.", label: "slo", values: targets},
		{name: "etcd_monitor_benchmark_slo_met", help: "Whether the run met the target.", label: "slo", values: met},
	}
}

// MetricNames returns the names of all pushed metrics.
func MetricNames() []string {
	all := slices.Concat(outcomeMetrics(OutcomeFailed, time.Time{}, 0), resultMetrics(Report{}))
	return lists.Map(all, func(m metric) string { return m.name })
}

// singleValue returns the value of a metric without labels.
func singleValue(v float64) valuesByLabel { return valuesByLabel{"": v} }

// optionalValue is like singleValue, but returns nil if the value was not measured.
func optionalValue(v *float64) valuesByLabel {
	if v == nil {
		return nil
	}
	return singleValue(*v)
}

// gatherer returns the metrics as gauges.
func gatherer(metrics []metric) (prometheus.Gatherer, error) {
	registry := prometheus.NewRegistry()
	for _, m := range metrics {
		for value, v := range m.values {
			o := prometheus.GaugeOpts{Name: m.name, Help: m.help, ConstLabels: m.info}
			if m.label != "" {
				o.ConstLabels = prometheus.Labels{m.label: value}
			}
			if err := registry.Register(prometheus.NewGaugeFunc(o, func() float64 { return v })); err != nil {
				return nil, err
			}
		}
	}
	return registry, nil
}

func toFloat(b bool) float64 {
	if b {
		return 1
	}
	return 0
}
