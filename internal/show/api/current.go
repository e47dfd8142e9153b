package api

import (
	"cmp"
	"maps"
	"math"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

// memberData holds the inputs from which a member's metrics are computed.
type memberData struct {
	*cluster.Member
	view   *fleet.View
	status cluster.Status // zero if the member is not responding
	digest cluster.Digest // zero if the member's metrics are outdated
	usage  fleet.Usage
	disk   cluster.Disk
	quota  cluster.Opt[float64] // bytes
	rtt    cluster.Opt[float64] // milliseconds
}

// memberMetric is a member's value of a metric, and says how it is aggregated for the cluster.
type memberMetric struct {
	name       string
	combine    func(a, b float64) float64 // combines the values of two members
	whyUnknown string                     // the reason that is given if the value is unknown
	probed     bool                       // learners reject the probes, and slow ones still count when a member is down
	everyVoter bool                       // the cluster's value is unknown while a voter is down
	value      cluster.Opt[float64]
}

func add(a, b float64) float64 { return a + b }

const (
	reasonNoMetrics       = "the member's own metrics are not collected, or do not include this value"
	reasonNeedsTwoScrapes = "the member's own metrics have not been collected twice yet, or do not include this value"
	reasonTooFewSamples   = "there are too few samples so far, or these requests are failing"
	reasonNoDiskSamples   = "the member's own metrics are not collected, or have too few samples so far"
	reasonNoWriteSamples  = "the write probe is disabled (--probe.write), is failing, or has too few samples so far"
	reasonDown            = "the member is not responding"
	reasonNotReported     = "the member does not report it"
	reasonQuotaUnknown    = "the quota is unknown"
	reasonShortHistory    = "less than a minute of history"
)

// metrics lists the metrics that /api/v1/metrics/current returns. For sizes and latencies, the
// cluster's value is that of its worst member.
func (s *memberData) metrics() []memberMetric {
	return []memberMetric{
		{name: "request_rate", combine: add, whyUnknown: reasonNeedsTwoScrapes, value: s.usage.Requests},
		{name: "error_rate", combine: math.Max, whyUnknown: reasonNeedsTwoScrapes, value: s.errorRate()},
		{name: "read_latency_p50", combine: math.Max, whyUnknown: reasonTooFewSamples, probed: true, value: s.probeLatency(observe.OpReadLinearizable, 0.5)},
		{name: "read_latency_p95", combine: math.Max, whyUnknown: reasonTooFewSamples, probed: true, value: s.probeLatency(observe.OpReadLinearizable, 0.95)},
		{name: "read_latency_p99", combine: math.Max, whyUnknown: reasonTooFewSamples, probed: true, value: s.probeLatency(observe.OpReadLinearizable, 0.99)},
		{name: "write_latency_p50", combine: math.Max, whyUnknown: reasonNoWriteSamples, probed: true, value: s.probeLatency(observe.OpWrite, 0.5)},
		{name: "write_latency_p95", combine: math.Max, whyUnknown: reasonNoWriteSamples, probed: true, value: s.probeLatency(observe.OpWrite, 0.95)},
		{name: "write_latency_p99", combine: math.Max, whyUnknown: reasonNoWriteSamples, probed: true, value: s.probeLatency(observe.OpWrite, 0.99)},
		{name: "db_size", combine: math.Max, whyUnknown: reasonNotReported, value: asFloat(s.status.DBSize)},
		{name: "db_size_in_use", combine: math.Max, whyUnknown: reasonNotReported, value: asFloat(s.status.DBInUse)},
		{name: "db_quota", combine: math.Min, whyUnknown: reasonQuotaUnknown, value: s.quota},
		{name: "db_growth_rate_bytes_per_hour", combine: math.Max, whyUnknown: reasonShortHistory, value: s.growthPerHour()},
		{name: "disk_usage", combine: math.Max, whyUnknown: reasonNotReported, value: asFloat(s.status.DBSize)},
		{name: "disk_available_percent", combine: math.Min, whyUnknown: reasonQuotaUnknown, value: s.availablePercent()},
		{name: "proposal_committed", combine: math.Max, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestProposalsCommitted)},
		{name: "proposal_applied", combine: math.Max, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestProposalsApplied)},
		{name: "proposal_pending", combine: math.Max, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestProposalsPending)},
		{name: "proposal_failed", combine: add, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestProposalsFailed)},
		{name: "memory_usage", combine: math.Max, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestResidentMemory)},
		{name: "cpu_usage", combine: math.Max, whyUnknown: reasonNeedsTwoScrapes, value: s.usage.CPU},
		{name: "open_fds", combine: math.Max, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestOpenFDs)},
		{name: "network_in", combine: add, whyUnknown: reasonNeedsTwoScrapes, value: s.usage.Received},
		{name: "network_out", combine: add, whyUnknown: reasonNeedsTwoScrapes, value: s.usage.Sent},
		{name: "active_connections", combine: add, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestActiveStreams)},
		{name: "keys", combine: math.Max, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestKeys)},
		{name: "watcher_count", combine: add, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestWatchers)},
		{name: "slow_watcher_count", combine: add, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestSlowWatchers)},
		{name: "pending_events", combine: add, whyUnknown: reasonNoMetrics, value: s.digest.Value(cluster.DigestPendingEvents)},
		{name: "fsync_duration_p95", combine: math.Max, whyUnknown: reasonNoDiskSamples, everyVoter: true, value: inMilliseconds(s.disk.WALFsyncP95)},
		{name: "fsync_duration_p99", combine: math.Max, whyUnknown: reasonNoDiskSamples, everyVoter: true, value: inMilliseconds(s.disk.WALFsync)},
		{name: "commit_duration_p95", combine: math.Max, whyUnknown: reasonNoDiskSamples, everyVoter: true, value: inMilliseconds(s.disk.BackendCommitP95)},
		{name: "commit_duration_p99", combine: math.Max, whyUnknown: reasonNoDiskSamples, everyVoter: true, value: inMilliseconds(s.disk.BackendCommit)},
	}
}

// errorRate returns the share of requests that fail, which is 0 if there are no requests.
func (s *memberData) errorRate() cluster.Opt[float64] {
	requests, requestsKnown := s.usage.Requests.Get()
	failures, failuresKnown := s.usage.Failures.Get()
	if !requestsKnown || !failuresKnown || requests == 0 {
		return cluster.Opt[float64]{V: 0, OK: requestsKnown && failuresKnown}
	}
	return cluster.Known(failures / requests)
}

func (s *memberData) growthPerHour() cluster.Opt[float64] {
	g, ok := s.view.Growth[s.ID]
	return cluster.Opt[float64]{V: g.Size * time.Hour.Seconds(), OK: ok}
}

// availablePercent returns how much of the quota is left.
func (s *memberData) availablePercent() cluster.Opt[float64] {
	quota, known := s.quota.Get()
	if !known || quota <= 0 {
		return cluster.Opt[float64]{}
	}
	return cluster.Map(s.status.DBSize, func(size int64) float64 { return 100 * max(1-float64(size)/quota, 0) })
}

// probeLatency returns a quantile of the member's probe latency, in milliseconds.
func (s *memberData) probeLatency(op string, quantile float64) cluster.Opt[float64] {
	l := lists.First(s.view.Latency, func(l fleet.Latency) bool { return l.Member == s.Label && l.Op == op })
	v, ok := l.Quantiles[quantile]
	return inMilliseconds(cluster.Opt[float64]{V: v, OK: ok})
}

func inMilliseconds(o cluster.Opt[float64]) cluster.Opt[float64] {
	return cluster.Map(o, func(seconds float64) float64 { return seconds * 1000 })
}

func asFloat(o cluster.Opt[int64]) cluster.Opt[float64] {
	return cluster.Map(o, func(n int64) float64 { return float64(n) })
}

// valueFor returns a member's value, and the reason to give if it is unknown.
func (f memberMetric) valueFor(s *memberData) (value cluster.Opt[float64], why string) {
	switch {
	case cluster.IsFalse(s.Up) && f.probed: // Without them, the slowest member's death would improve the cluster.
		return f.value, reasonDown
	case cluster.IsFalse(s.Up): // Any remaining values are stale.
		return value, reasonDown
	case s.Learner && f.probed:
		return value, "a learner does not serve these requests"
	}
	return f.value, f.whyUnknown
}

// requiresMember reports whether the cluster-wide value is unknown if member m's value is missing. Members that are
// down are usually ignored. A learner, or a member whose state is unknown, is required only for sums, which would be
// too low without it.
func (f memberMetric) requiresMember(m *cluster.Member) bool {
	isSum := f.combine(1, 1) > 1
	if m.Learner && !isSum {
		return false
	}
	return m.Up.Or(isSum && m.Started) || f.everyVoter && m.Started
}

// serveCurrentMetrics returns the current metrics. As in /metrics, some values come from earlier observation rounds.
func (a *api) serveCurrentMetrics(_ *apiRequest, view *fleet.View) (any, error) {
	v := &view.Verdict
	members := []object{}

	clients := map[string]diagnose.Clients{}
	for _, c := range diagnose.ClientsOf(view) {
		clients[c.Member] = c
	}

	totals, missing := map[string]cluster.Opt[float64]{}, map[string]string{}
	for i := range v.Members {
		s := memberDataOf(view, &v.Members[i])
		line := object{
			known("id", s.ID.String()), known("name", s.Label),
			known("client_versions", orEmpty(clients[s.Label].Versions)), known("client_methods", orEmpty(clients[s.Label].Methods)),
		}
		for _, f := range s.metrics() {
			value, why := f.valueFor(s)
			line = append(line, nullableFinite(f.name, value, why))

			before, begun := totals[f.name].Get()
			switch own, ok := value.Get(); {
			case ok && begun:
				totals[f.name] = cluster.Known(f.combine(before, own))
			case ok:
				totals[f.name] = value
			case f.requiresMember(&v.Members[i]):
				missing[f.name] = "unknown for " + s.Label + ": " + why
			}
		}
		members = append(members, withReasons(line...))
	}

	answer := object{known("cluster", v.Cluster), known("timestamp", toUTCMillis(v.Start))}
	for _, f := range memberDataOf(view, &cluster.Member{}).metrics() { // The list is the same for any member.
		total := totals[f.name]
		total.OK = total.OK && missing[f.name] == ""
		answer = append(answer, nullableFinite(f.name, total, cmp.Or(missing[f.name], f.whyUnknown)))
	}
	return withReasons(append(answer, known("members", members))...), nil
}

func memberDataOf(view *fleet.View, m *cluster.Member) *memberData {
	s := &memberData{Member: m, view: view, usage: view.Usage[m.ID], disk: view.Disks[m.ID]}
	if m.Status != nil {
		s.status, s.rtt = *m.Status, cluster.Known(float64(m.Status.Took.Microseconds())/1000)
	}
	if q, ok := view.Quotas[m.ID]; ok {
		s.quota = cluster.Known(q.Bytes)
	}
	for i := range view.Digests {
		if view.Digests[i].Member == m.Label {
			s.digest = view.Digests[i].Digest
		}
	}
	return s
}

// latencyWindowOf combines the latency windows of all members, in milliseconds. Each quantile is taken from the slowest member.
func latencyWindowOf(view *fleet.View, op, why string) object {
	samples := 0
	var low, high, mean cluster.Opt[float64]
	var sum float64
	quantiles := map[float64]cluster.Opt[float64]{}
	for _, l := range view.Latency {
		if l.Op != op || l.Count == 0 {
			continue
		}
		samples += l.Count
		sum += l.Sum
		low, high = cluster.Known(min(low.Or(l.Min), l.Min)), cluster.Known(max(high.Or(l.Max), l.Max))
		mean = cluster.Known(sum / float64(samples))
		for q, v := range l.Quantiles {
			quantiles[q] = cluster.Known(max(quantiles[q].Or(v), v))
		}
	}

	// A member that lacks a quantile may be the slowest.
	for _, l := range view.Latency {
		maps.DeleteFunc(quantiles, func(q float64, highest cluster.Opt[float64]) bool {
			_, known := l.Quantiles[q]
			return l.Op == op && !known && l.Max > highest.Or(0)
		})
	}

	return withReasons(
		nullable("p50", inMilliseconds(quantiles[0.5]), why),
		nullable("p95", inMilliseconds(quantiles[0.95]), why),
		nullable("p99", inMilliseconds(quantiles[0.99]), why),
		nullable("min", inMilliseconds(low), why),
		nullable("max", inMilliseconds(high), why),
		nullable("avg", inMilliseconds(mean), why),
		known("samples", samples),
	)
}

// latencies returns the recent latencies of the probes and of clients' requests.
func (a *api) latencies(_ *apiRequest, view *fleet.View) (any, error) {
	var network object
	for i := range view.Verdict.Members {
		s := memberDataOf(view, &view.Verdict.Members[i])
		network = append(network, nullable(s.Label, s.rtt, reasonDown))
	}

	return object{
		known("cluster", view.Verdict.Cluster),
		known("read_latency", latencyWindowOf(view, observe.OpReadLinearizable, reasonTooFewSamples)),
		known("serializable_read_latency", latencyWindowOf(view, observe.OpReadSerializable, reasonTooFewSamples)),
		known("write_latency", latencyWindowOf(view, observe.OpWrite, reasonNoWriteSamples)),
		known("request_latency", diagnose.RequestLatenciesOf(view)),
		known("network_latency", network),
		known("unavailable", network.unknownFields("network_latency.")),
		known("timestamp", toUTCMillis(view.Verdict.Start)),
	}, nil
}
