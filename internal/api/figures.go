package api

import (
	"cmp"
	"math"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/observe"
)

// subject is a member whose figures are computed.
type subject struct {
	*cluster.Member
	view   *fleet.View
	status cluster.Status // zero if it does not answer
	digest cluster.Digest // zero if it is outdated
	usage  fleet.Usage
	disk   cluster.Disk
	quota  cluster.Opt[float64] // bytes
	rtt    cluster.Opt[float64] // milliseconds
}

// figure is a value of each member and, combined, of the cluster.
type figure struct {
	name  string
	whole func(a, b float64) float64 // combines the values of two members
	why   string                     // it can be unknown
	of    func(s *subject) cluster.Opt[float64]
}

func add(a, b float64) float64 { return a + b }

const (
	ownMetrics = "the member's own metrics are not collected, or do not include it"
	tooEarly   = "the member's own metrics have not been collected twice yet, or do not include it"
	tooFew     = "too few samples yet"
	noDisk     = "the member's own metrics are not collected, or have too few samples yet"
	noWrites   = "the write probe is disabled (--probe.write), or has too few samples yet"
	noStatus   = "the member does not report it"
	noQuota    = "the quota is unknown"
	tooShort   = "less than a minute of history"
)

// figures has all figures. Sizes and latencies of a cluster are those of its worst
// member.
var figures = []figure{
	{"request_rate", add, tooEarly, func(s *subject) cluster.Opt[float64] { return s.usage.Requests }},
	{"error_rate", math.Max, tooEarly, func(s *subject) cluster.Opt[float64] {
		requests, requestsKnown := s.usage.Requests.Get()
		failures, failuresKnown := s.usage.Failures.Get()
		if !requestsKnown || !failuresKnown || requests == 0 {
			return cluster.Opt[float64]{V: 0, OK: requestsKnown && failuresKnown}
		}
		return cluster.Known(failures / requests)
	}},
	{"read_latency_p50", math.Max, tooFew, latency(observe.OpReadLinearizable, 0.5)},
	{"read_latency_p95", math.Max, tooFew, latency(observe.OpReadLinearizable, 0.95)},
	{"read_latency_p99", math.Max, tooFew, latency(observe.OpReadLinearizable, 0.99)},
	{"write_latency_p50", math.Max, noWrites, latency(observe.OpWrite, 0.5)},
	{"write_latency_p95", math.Max, noWrites, latency(observe.OpWrite, 0.95)},
	{"write_latency_p99", math.Max, noWrites, latency(observe.OpWrite, 0.99)},
	{"db_size", math.Max, noStatus, func(s *subject) cluster.Opt[float64] { return asFloat(s.status.DBSize) }},
	{"db_size_in_use", math.Max, noStatus, func(s *subject) cluster.Opt[float64] { return asFloat(s.status.DBInUse) }},
	{"db_quota", math.Min, noQuota, func(s *subject) cluster.Opt[float64] { return s.quota }},
	{"db_growth_rate_bytes_per_hour", math.Max, tooShort, func(s *subject) cluster.Opt[float64] {
		g, ok := s.view.Growth[s.ID]
		return cluster.Opt[float64]{V: g.Size * time.Hour.Seconds(), OK: ok}
	}},
	{"disk_usage", math.Max, noStatus, func(s *subject) cluster.Opt[float64] { return asFloat(s.status.DBSize) }},
	{"disk_available_percent", math.Min, noQuota, func(s *subject) cluster.Opt[float64] {
		quota, known := s.quota.Get()
		if !known || quota <= 0 {
			return cluster.Opt[float64]{}
		}
		return cluster.Map(s.status.DBSize, func(size int64) float64 { return 100 * max(1-float64(size)/quota, 0) })
	}},
	{"proposal_committed", math.Max, ownMetrics, reported(cluster.DigestProposalsCommitted)},
	{"proposal_applied", math.Max, ownMetrics, reported(cluster.DigestProposalsApplied)},
	{"proposal_pending", math.Max, ownMetrics, reported(cluster.DigestProposalsPending)},
	{"proposal_failed", add, ownMetrics, reported(cluster.DigestProposalsFailed)},
	{"memory_usage", math.Max, ownMetrics, reported(cluster.DigestResidentMemory)},
	{"cpu_usage", math.Max, tooEarly, func(s *subject) cluster.Opt[float64] { return s.usage.CPU }},
	{"open_fds", math.Max, ownMetrics, reported(cluster.DigestOpenFDs)},
	{"network_in", add, tooEarly, func(s *subject) cluster.Opt[float64] { return s.usage.Received }},
	{"network_out", add, tooEarly, func(s *subject) cluster.Opt[float64] { return s.usage.Sent }},
	{"active_connections", add, ownMetrics, reported(cluster.DigestActiveStreams)},
	{"keys", math.Max, ownMetrics, reported(cluster.DigestKeys)},
	{"watcher_count", add, ownMetrics, reported(cluster.DigestWatchers)},
	{"slow_watcher_count", add, ownMetrics, reported(cluster.DigestSlowWatchers)},
	{"pending_events", add, ownMetrics, reported(cluster.DigestPendingEvents)},
	{"fsync_duration_p95", math.Max, noDisk, func(s *subject) cluster.Opt[float64] { return inMilliseconds(s.disk.WALFsyncP95) }},
	{"fsync_duration_p99", math.Max, noDisk, func(s *subject) cluster.Opt[float64] { return inMilliseconds(s.disk.WALFsync) }},
	{"commit_duration_p95", math.Max, noDisk, func(s *subject) cluster.Opt[float64] { return inMilliseconds(s.disk.BackendCommitP95) }},
	{"commit_duration_p99", math.Max, noDisk, func(s *subject) cluster.Opt[float64] { return inMilliseconds(s.disk.BackendCommit) }},
}

// reported returns a value from the member's own metrics.
func reported(name string) func(*subject) cluster.Opt[float64] {
	return func(s *subject) cluster.Opt[float64] { return s.digest.Value(name) }
}

// latency returns a quantile of the probe latency, in milliseconds.
func latency(op string, quantile float64) func(*subject) cluster.Opt[float64] {
	return func(s *subject) cluster.Opt[float64] {
		for _, l := range s.view.Latency {
			if l.Member == s.Label && l.Op == op {
				v, ok := l.Quantiles[quantile]
				return inMilliseconds(cluster.Opt[float64]{V: v, OK: ok})
			}
		}
		return cluster.Opt[float64]{}
	}
}

func inMilliseconds(o cluster.Opt[float64]) cluster.Opt[float64] {
	return cluster.Map(o, func(seconds float64) float64 { return seconds * 1000 })
}

func asFloat(o cluster.Opt[int64]) cluster.Opt[float64] {
	return cluster.Map(o, func(n int64) float64 { return float64(n) })
}

// needs reports whether the figure of the cluster is unknown without that of a member. Members
// that are down are ignored. A sum would be too low without one that may be running.
func (f figure) needs(m *cluster.Member) bool {
	isSum := f.whole(1, 1) > 1
	return m.Up.Or(isSum && m.Started)
}

// current returns the current figures. Some come from earlier rounds, as in /metrics.
func (a *api) current(_ *question, view *fleet.View) (any, error) {
	v := &view.Verdict
	members, unavailable := []map[string]any{}, gaps{}
	answer := map[string]any{"cluster": v.Cluster, "timestamp": timeOf(v.Start)}
	clients := map[string]diagnose.Clients{}
	for _, c := range diagnose.ClientsOf(view) {
		clients[c.Member] = c
	}
	totals, missing := map[string]cluster.Opt[float64]{}, map[string]string{}
	for i := range v.Members {
		s := subjectOf(view, &v.Members[i])
		g, line := gaps{}, map[string]any{
			"id": s.ID.String(), "name": s.Label,
			"client_versions": orNone(clients[s.Label].Versions), "client_methods": orNone(clients[s.Label].Methods),
		}
		for _, f := range figures {
			value, why := f.of(s), f.why
			if cluster.IsFalse(s.Up) { // what is left is from before
				value, why = cluster.Opt[float64]{}, "the member does not respond"
			}
			line[f.name] = finite(&g, f.name, value, why)
			before, begun := totals[f.name].Get()
			switch own, ok := value.Get(); {
			case ok && begun:
				totals[f.name] = cluster.Known(f.whole(before, own))
			case ok:
				totals[f.name] = value
			case f.needs(&v.Members[i]):
				missing[f.name] = "unknown for " + s.Label + ": " + f.why
			}
		}
		line["unavailable"] = g
		members = append(members, line)
	}
	for _, f := range figures {
		total := totals[f.name]
		total.OK = total.OK && missing[f.name] == ""
		answer[f.name] = finite(&unavailable, f.name, total, cmp.Or(missing[f.name], f.why))
	}
	answer["members"], answer["unavailable"] = members, unavailable
	return answer, nil
}

func subjectOf(view *fleet.View, m *cluster.Member) *subject {
	s := &subject{Member: m, view: view, usage: view.Usage[m.ID], disk: view.Disks[m.ID]}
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

// window has the recent latencies of one kind of request, in milliseconds.
type window struct {
	P50         *float64 `json:"p50"`
	P95         *float64 `json:"p95"`
	P99         *float64 `json:"p99"`
	Min         *float64 `json:"min"`
	Max         *float64 `json:"max"`
	Avg         *float64 `json:"avg"`
	Samples     int      `json:"samples"`
	Unavailable gaps     `json:"unavailable"`
}

// windowOf combines the windows of all members: quantiles are those of the slowest
// member.
func windowOf(view *fleet.View, op, why string) window {
	w := window{Unavailable: gaps{}}
	var low, high, mean cluster.Opt[float64]
	var sum float64
	quantiles := map[float64]cluster.Opt[float64]{}
	for _, l := range view.Latency {
		if l.Op != op || l.Count == 0 {
			continue
		}
		w.Samples += l.Count
		sum += l.Sum
		low, high = cluster.Known(min(low.Or(l.Min), l.Min)), cluster.Known(max(high.Or(l.Max), l.Max))
		mean = cluster.Known(sum / float64(w.Samples))
		for q, v := range l.Quantiles {
			quantiles[q] = cluster.Known(max(quantiles[q].Or(v), v))
		}
	}
	g := &w.Unavailable
	w.P50 = known(g, "p50", inMilliseconds(quantiles[0.5]), why)
	w.P95 = known(g, "p95", inMilliseconds(quantiles[0.95]), why)
	w.P99 = known(g, "p99", inMilliseconds(quantiles[0.99]), why)
	w.Min, w.Max = known(g, "min", inMilliseconds(low), why), known(g, "max", inMilliseconds(high), why)
	w.Avg = known(g, "avg", inMilliseconds(mean), why)
	return w
}

// latencies returns the recent latencies of the probes.
func (a *api) latencies(_ *question, view *fleet.View) (any, error) {
	network := map[string]*float64{}
	unavailable := gaps{}
	for i := range view.Verdict.Members {
		s := subjectOf(view, &view.Verdict.Members[i])
		network[s.Label] = known(&unavailable, "network_latency."+s.Label, s.rtt, "the member does not respond")
	}
	return struct {
		Cluster      string              `json:"cluster"`
		Read         window              `json:"read_latency"`
		Serializable window              `json:"serializable_read_latency"`
		Write        window              `json:"write_latency"`
		Network      map[string]*float64 `json:"network_latency"`
		Unavailable  gaps                `json:"unavailable"`
		Timestamp    time.Time           `json:"timestamp"`
	}{
		Cluster: view.Verdict.Cluster, Read: windowOf(view, observe.OpReadLinearizable, tooFew),
		Serializable: windowOf(view, observe.OpReadSerializable, tooFew), Write: windowOf(view, observe.OpWrite, noWrites),
		Network: network, Unavailable: unavailable, Timestamp: timeOf(view.Verdict.Start),
	}, nil
}
