package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// These metrics belong to the digest collector. The percentiles are gauges, because a summary would repeat the
// histogram's sum and count.
var (
	unaryRequests = counter("etcd_monitor_member_requests_total",
		"Requests to etcd's own services that the member has handled, without streams.", "cluster", "member")
	unaryErrors = counter("etcd_monitor_member_request_errors_total",
		"Those of etcd_monitor_member_requests_total that failed through etcd's fault, not the client's.", "cluster", "member")

	requestDuration = histogram("etcd_monitor_member_request_duration_seconds",
		"Latency of all clients' requests as the member measures it, including failed requests and etcd-monitor's probes. "+
			"The op label is read, write or transaction. The source label names etcd's histogram, which determines the buckets. "+
			"Before etcd 3.7, writes require --metrics=extensive.", "cluster", "member", "op", "source")

	requestP50 = requestPercentile("etcd_monitor_member_request_latency_p50_seconds", "Median")
	requestP95 = requestPercentile("etcd_monitor_member_request_latency_p95_seconds", "95th percentile")
	requestP99 = requestPercentile("etcd_monitor_member_request_latency_p99_seconds", "99th percentile")
)

func requestPercentile(name, title string) *family {
	help := title + " of etcd_monitor_member_request_duration_seconds over the last 5 to 10 minutes. Absent if there were no requests."
	return gauge(name, help, "cluster", "member", "op", "source")
}

// collectUnaryRequests adds up the member's own counters, so the sums survive a restart of the exporter.
func collectUnaryRequests(s *sink, d *fleet.Digest) {
	var all, failed float64
	for _, v := range d.Values {
		if v.CountsUnaryRequests() {
			all += v.Value
			failed += v.Value * boolToFloat(cluster.IsServerError(v.Labels[2]))
		}
	}

	// A server without these counters has no series.
	if all > 0 {
		s.add(unaryRequests, all, d.Member)
		s.add(unaryErrors, failed, d.Member)
	}
}

// maxGRPCBuckets omits the last of gRPC's eleven buckets, 10 s, which is beyond etcd's default request timeout.
// This keeps the three kinds of request within 50 series per member.
const maxGRPCBuckets = 10

func collectRequestDuration(s *sink, member string, h cluster.DigestHistogram) {
	op, source := h.Labels[0], h.Labels[1]
	if source == cluster.FromGRPCHistogram {
		h.Buckets = h.Buckets[:min(len(h.Buckets), maxGRPCBuckets)]
	}
	s.histogram(requestDuration, &h, member, op, source)
}

func collectRequestPercentiles(s *sink, view *fleet.View) {
	for m := range view.Verdict.EachMember {
		for _, l := range view.Usage[m.ID].RequestLatencies {
			addOptionalNumber(s, requestP50, l.Quantile(0.5), m.Label, l.Op, l.Source)
			addOptionalNumber(s, requestP95, l.Quantile(0.95), m.Label, l.Op, l.Source)
			addOptionalNumber(s, requestP99, l.Quantile(0.99), m.Label, l.Op, l.Source)
		}
	}
}
