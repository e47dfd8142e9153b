package collector

import (
	"cmp"
	"strings"

	dto "github.com/prometheus/client_model/go"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// digestFamilies are the metrics re-exported from each member's /metrics endpoint. Their names
// match those in cluster.Digest.
var digestFamilies = []*family{
	histogram("etcd_monitor_member_wal_fsync_duration_seconds",
		"Latency of the member's write-ahead log syncs. Raft waits for them.", "cluster", "member"),
	histogram("etcd_monitor_member_backend_commit_duration_seconds",
		"Latency of the member's database commits.", "cluster", "member"),
	histogram("etcd_monitor_member_apply_duration_seconds",
		"Time the member takes to apply a committed proposal to its keyspace. etcd 3.5 and later.", "cluster", "member"),
	histogram("etcd_monitor_member_peer_round_trip_duration_seconds",
		"Round-trip time from the member to a peer.", "cluster", "member", "peer"),
	gauge("etcd_monitor_member_proposals_committed", "Raft proposals committed, as far as the member knows. A gauge, as in etcd.", "cluster", "member"),
	gauge("etcd_monitor_member_proposals_applied", "Raft proposals that the member has applied.", "cluster", "member"),
	gauge("etcd_monitor_member_proposals_pending", "Proposals from the member's clients that are still pending.", "cluster", "member"),
	counter("etcd_monitor_member_proposals_failed_total", "Failed proposals through the member.", "cluster", "member"),
	counter("etcd_monitor_member_slow_applies_total", "Requests that took longer to apply than etcd expects.", "cluster", "member"),
	counter("etcd_monitor_member_slow_reads_total", "Read index requests that took longer than etcd expects. Linearizable reads wait for them.", "cluster", "member"),
	counter("etcd_monitor_member_heartbeat_send_failures_total", "Heartbeats that the member sent too late as the leader, because its disk or CPU was overloaded.", "cluster", "member"),
	counter("etcd_monitor_member_grpc_requests_total", "Requests that the member has handled. "+
		"Label combinations that have never occurred have no series.", "cluster", "member", "service", "method", "code"),
	counter("etcd_monitor_member_client_requests_total", "Requests and newly opened streams, by the client's etcd library version, "+
		"such as 3.6. The version is unknown for clients that do not send it, such as etcd-monitor.", "cluster", "member", "client_version"),
	counter("etcd_monitor_member_cpu_seconds_total", "CPU time of the member's process.", "cluster", "member"),
	gauge("etcd_monitor_member_resident_memory_bytes", "Resident memory of the member's process.", "cluster", "member"),
	gauge("etcd_monitor_member_open_fds", "Open file descriptors of the member's process.", "cluster", "member"),
	gauge("etcd_monitor_member_max_fds", "Maximum number of open file descriptors of the member's process.", "cluster", "member"),
	counter("etcd_monitor_member_network_receive_bytes_total", "Bytes received in the member's network namespace. etcd 3.6 and later.", "cluster", "member"),
	counter("etcd_monitor_member_network_transmit_bytes_total", "Bytes sent in the member's network namespace. etcd 3.6 and later.", "cluster", "member"),
	counter("etcd_monitor_member_client_sent_bytes_total", "Bytes that the member sent to gRPC clients.", "cluster", "member"),
	counter("etcd_monitor_member_client_received_bytes_total", "Bytes that the member received from gRPC clients.", "cluster", "member"),
	counter("etcd_monitor_member_peer_sent_bytes_total", "Bytes that the member sent to all its peers. "+
		"Absent if it has not had any peers.", "cluster", "member"),
	counter("etcd_monitor_member_peer_received_bytes_total", "Bytes that the member received from all its peers. "+
		"Absent if it has not had any peers.", "cluster", "member"),
	gauge("etcd_monitor_member_watchers", "Watchers on the member.", "cluster", "member"),
	gauge("etcd_monitor_member_watch_streams", "Watch streams on the member. One stream can carry many watchers.", "cluster", "member"),
	gauge("etcd_monitor_member_active_streams", "Open streams on the member: watches and lease keep-alives. etcd does not report its number of connections.", "cluster", "member"),
	gauge("etcd_monitor_member_slow_watchers", "Watchers that are behind and still catching up.", "cluster", "member"),
	gauge("etcd_monitor_member_pending_events", "Events waiting to be sent to watchers.", "cluster", "member"),
	gauge("etcd_monitor_member_keys", "Keys in the member's keyspace.", "cluster", "member"),
	gauge("etcd_monitor_member_last_compaction_timestamp_seconds", "When the member last compacted its keyspace, as Unix time; "+
		"0 if it has not compacted since it started. etcd 3.5 and later.", "cluster", "member"),
	counter("etcd_monitor_member_leases_granted_total", "Leases granted since the member started.", "cluster", "member"),
	counter("etcd_monitor_member_leases_revoked_total", "Leases revoked since the member started.", "cluster", "member"),
	counter("etcd_monitor_member_leases_expired_total", "Leases that expired since the member started.", "cluster", "member"),
	gauge("etcd_monitor_member_defrag_inflight", "Whether the member is being defragmented. "+
		"The member does not respond until defragmentation finishes.", "cluster", "member"),
	gauge("etcd_monitor_member_start_time_seconds", "When the member's process started, as Unix time. It shifts when the host's clock is adjusted.", "cluster", "member"),
	gauge("etcd_monitor_member_gomaxprocs", "The most CPUs that the member's Go runtime may use (GOMAXPROCS). A container's limit may be lower. Recent builds of etcd only.", "cluster", "member"),
	unaryRequests, unaryErrors, requestDuration, requestP50, requestP95, requestP99,
	fsyncFloor, commitFloor, roundTripFloor, digestTime, digestTruncated, digestError,
}

var (
	fsyncFloor = gauge("etcd_monitor_member_wal_fsync_p99_floor_seconds",
		"Lower bound of the 99th percentile WAL fsync duration over the last 4 to 5 minutes, "+
			"calculated from the histogram's sum and buckets. Absent with fewer than one fsync in 10 seconds.",
		"cluster", "member")
	commitFloor = gauge("etcd_monitor_member_backend_commit_p99_floor_seconds",
		"Lower bound of the 99th percentile database commit duration, calculated in the same way as for WAL fsyncs.",
		"cluster", "member")
	roundTripFloor = gauge("etcd_monitor_member_peer_round_trip_p25_floor_seconds",
		"Lower bound of the bucket that holds the lower quartile of the round trips to a peer over the last 4 to 5 minutes.",
		"cluster", "member", "peer")
	digestTime = gauge("etcd_monitor_member_digest_timestamp_seconds",
		"When the member's own metrics were last read, as Unix time.", "cluster", "member")
	digestTruncated = gauge("etcd_monitor_member_digest_truncated",
		"Whether the member exported more series than etcd-monitor keeps.", "cluster", "member")
	digestError = gauge("etcd_monitor_member_digest_error",
		"1 while the member's own metrics cannot be read; the reason label gives the cause. "+
			"The member label is empty if the endpoint cannot be matched to a member.", "cluster", "member", "endpoint", "reason")
)

// digestByName maps the names in cluster.Digest to their families.
var digestByName = func() map[string]*family {
	m := map[string]*family{}
	for _, f := range digestFamilies {
		m[strings.TrimPrefix(f.name, "etcd_monitor_member_")] = f
	}
	return m
}()

func collectDigest(s *sink, view *fleet.View) {
	collectRequestPercentiles(s, view)

	peers := map[string]string{}
	for m := range view.Verdict.EachMember {
		peers[m.ID.String()] = m.Label
	}
	collectFloors(s, view, peers)

	for i := range view.Digests {
		d := &view.Digests[i]
		if d.Failure != "" {
			s.add(digestError, 1, d.Member, cluster.SafeEndpoint(d.Endpoint), string(d.Failure))
		}
		if d.At.IsZero() {
			continue
		}

		s.add(digestTime, unixSeconds(d.At), d.Member)
		s.add(digestTruncated, boolToFloat(d.Truncated), d.Member)
		collectUnaryRequests(s, d)
		for _, v := range d.Values {
			if f := digestByName[v.Name]; f != nil {
				s.add(f, v.Value, append([]string{d.Member}, v.Labels...)...)
			}
		}

		for j := range d.Histograms {
			h := &d.Histograms[j]
			if h.Name == cluster.DigestRequestDuration {
				collectRequestDuration(s, d.Member, *h)
				continue
			}

			labels := []string{d.Member}
			for _, l := range h.Labels {
				if peer, ok := peers[l]; ok {
					l = peer
				}
				labels = append(labels, l)
			}
			if f := digestByName[h.Name]; f != nil {
				s.histogram(f, h, labels...)
			}
		}
	}
}

// collectFloors takes the labels of the members by their IDs.
func collectFloors(s *sink, view *fleet.View, peers map[string]string) {
	for m := range view.Verdict.EachMember {
		floors := view.Usage[m.ID].Floors
		addOptionalNumber(s, fsyncFloor, floors.WALFsync, m.Label)
		addOptionalNumber(s, commitFloor, floors.BackendCommit, m.Label)
		for _, floor := range floors.RoundTrips {
			s.add(roundTripFloor, floor.Seconds, m.Label, cmp.Or(peers[floor.Peer], floor.Peer))
		}
	}
}

// histogram adds a classic histogram.
func (s *sink) histogram(f *family, h *cluster.DigestHistogram, labels ...string) {
	d := &dto.Histogram{SampleCount: &h.Count, SampleSum: &h.Sum, Bucket: s.buckets(len(h.Buckets))}
	for i := range h.Buckets {
		d.Bucket[i].UpperBound, d.Bucket[i].CumulativeCount = &h.Buckets[i].Upper, &h.Buckets[i].Count
	}
	s.put(f, &dto.Metric{Histogram: d}, labels)
}
