package collector

import (
	"maps"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var (
	probeDuration = histogram("etcd_monitor_probe_duration_seconds",
		"Latency of probes through the member, measured from their scheduled start, as both a classic and a native histogram. "+
			"A probe that timed out counts with the time that it waited. "+
			"The op label is read_linearizable (confirmed by a quorum), read_serializable (served by the member alone) or write.",
		"cluster", "member", "op")
	probesAnswered = counter("etcd_monitor_probes_answered_total", "Probes that succeeded.", "cluster", "member", "op")
	probesSlow     = counter("etcd_monitor_probes_slow_total", "Probes that succeeded, but took longer than max_latency_ms.", "cluster", "member", "op")
	probeErrors    = counter("etcd_monitor_probe_errors_total",
		"Failed probes, by reason. Only the timeouts are also in etcd_monitor_probe_duration_seconds.", "cluster", "member", "op", "reason")
	probeLatency = &family{
		name: "etcd_monitor_probe_latency_seconds",
		help: "Latency of probes. For a probe that timed out, the time spent waiting is used. " +
			"Quantiles cover the last 1000 probes within 10 minutes, or up to 30 minutes if they need more samples: " +
			"0.5 needs 10, 0.95 needs 20, 0.99 needs 100. The sum and count are cumulative. " +
			"Meant for graphs; the rules use the histogram.",
		kind:   dto.MetricType_SUMMARY,
		labels: []string{"cluster", "member", "op"},
	}
)

var probeFamilies = []*family{probeDuration, probesAnswered, probesSlow, probeErrors, probeLatency}

func collectProbes(s *sink, view *fleet.View) {
	if s.probes != nil {
		s.probes.collect(s, view.Verdict.Cluster, view.Latency)
	}
}

var _ fleet.Sink = (*Probes)(nil)

// Probes holds the latency probe histograms and counters for all clusters. It receives probe results
// through the fleet.Sink interface and is safe for concurrent use.
type Probes struct {
	mu       sync.Mutex                          // guards the fields below
	clusters map[string]map[probeKey]*probeStats // by cluster name
}

// probeKey identifies a probe by its member and operation.
type probeKey struct{ member, op string }

// probeStats holds the probe results for one member and operation.
type probeStats struct {
	latency  prometheus.Histogram // nil before the first response or timeout
	answered uint64
	slow     uint64 // a part of answered
	errors   map[cluster.Reason]uint64
}

// NewProbes returns an empty Probes.
func NewProbes() *Probes { return &Probes{clusters: map[string]map[probeKey]*probeStats{}} }

// Record counts a probe. It also records the latency of one that was answered or timed out.
func (p *Probes) Record(clusterName, member, op string, took, limit time.Duration, failure cluster.Reason) {
	p.mu.Lock()
	defer p.mu.Unlock()

	stats := p.statsOf(clusterName, probeKey{member, op})
	if failure == "" {
		stats.answered++
	} else {
		stats.errors[failure]++
	}
	if failure == "" && took > limit {
		stats.slow++
	}
	if failure != "" && failure != cluster.ReasonTimeout {
		return
	}

	if stats.latency == nil {
		stats.latency = newLatencyHistogram()
		// Initialise the counter for timeouts, the most likely error. If the series did not start at 0, rate()
		// would miss the first timeout.
		stats.errors[cluster.ReasonTimeout] += 0
	}
	stats.latency.Observe(took.Seconds())
}

// statsOf returns the statistics for a member and operation, creating them if necessary. The caller must hold p.mu.
func (p *Probes) statsOf(clusterName string, k probeKey) *probeStats {
	if p.clusters[clusterName] == nil {
		p.clusters[clusterName] = map[probeKey]*probeStats{}
	}
	if p.clusters[clusterName][k] == nil {
		p.clusters[clusterName][k] = &probeStats{errors: map[cluster.Reason]uint64{}}
	}
	return p.clusters[clusterName][k]
}

// ForgetCluster drops the series of a cluster that is no longer configured.
func (p *Probes) ForgetCluster(clusterName string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.clusters, clusterName)
}

// Forget deletes the series of a member that has left the cluster.
func (p *Probes) Forget(clusterName, member string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.clusters[clusterName], func(k probeKey, _ *probeStats) bool { return k.member == member })
}

// collect adds the series of one cluster. The summary's quantiles come from the sliding windows,
// but its sum and count are cumulative, because Prometheus would treat any decrease as a counter
// reset.
func (p *Probes) collect(s *sink, clusterName string, windows []fleet.Latency) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for k, stats := range p.clusters[clusterName] {
		for reason, n := range stats.errors {
			s.add(probeErrors, float64(n), k.member, k.op, string(reason))
		}
		if stats.latency == nil {
			continue
		}

		m := &dto.Metric{}
		_ = stats.latency.Write(m) // A histogram never returns an error.
		s.put(probeDuration, m, []string{k.member, k.op})
		s.add(probesAnswered, float64(stats.answered), k.member, k.op)
		s.add(probesSlow, float64(stats.slow), k.member, k.op)

		totals := m.GetHistogram()
		s.summary(probeLatency, totals.GetSampleCount(), totals.GetSampleSum(), k.quantilesIn(windows), k.member, k.op)
	}
}

// quantilesIn returns the latency quantiles for k's member and operation, or nil if no entry matches.
func (k probeKey) quantilesIn(windows []fleet.Latency) map[float64]float64 {
	return lists.First(windows, func(w fleet.Latency) bool { return w.Member == k.member && w.Op == k.op }).Quantiles
}
