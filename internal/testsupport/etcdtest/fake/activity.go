package fake

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// Activity records what a member has done since it started. Pass the result of Metrics to [Cluster.SetMetricsText].
type Activity struct {
	Fsyncs, Commits, Defragmentations []time.Duration
	Keys, Revision, LeasesExpired     int
}

// AddSyncs adds n WAL fsyncs and n backend commits of these durations.
func (a *Activity) AddSyncs(n int, fsync, commit time.Duration) {
	for range n {
		a.Fsyncs, a.Commits = append(a.Fsyncs, fsync), append(a.Commits, commit)
	}
}

// Metrics renders the activity in the Prometheus text format, with etcd's metric names and buckets.
func (a *Activity) Metrics() string {
	var b strings.Builder
	b.WriteString("# TYPE etcd_server_id gauge\netcd_server_id{server_id=\"0\"} 1\nprocess_start_time_seconds 9e8\n")
	fmt.Fprintln(&b, "etcd_debugging_mvcc_keys_total", a.Keys)
	fmt.Fprintln(&b, "etcd_debugging_mvcc_current_revision", a.Revision)
	fmt.Fprintln(&b, "etcd_debugging_server_lease_expired_total", a.LeasesExpired)

	writeDurations(&b, "etcd_disk_wal_fsync_duration_seconds", time.Millisecond, 14, a.Fsyncs)
	writeDurations(&b, "etcd_disk_backend_commit_duration_seconds", time.Millisecond, 14, a.Commits)
	writeDurations(&b, "etcd_disk_backend_defrag_duration_seconds", 100*time.Millisecond, 13, a.Defragmentations)
	return b.String()
}

// writeDurations writes a histogram whose bucket bounds start at first and double with each bucket.
func writeDurations(b *strings.Builder, name string, first time.Duration, buckets int, durations []time.Duration) {
	sorted := slices.Sorted(slices.Values(durations))
	fmt.Fprintf(b, "# TYPE %s histogram\n", name)
	for i := range buckets {
		bound := first << i
		within, _ := slices.BinarySearch(sorted, bound+1)
		fmt.Fprintf(b, "%s_bucket{le=\"%.4g\"} %d\n", name, bound.Seconds(), within)
	}

	var sum time.Duration
	for _, d := range sorted {
		sum += d
	}
	fmt.Fprintf(b, "%[1]s_bucket{le=\"+Inf\"} %[2]d\n%[1]s_sum %[3]g\n%[1]s_count %[2]d\n", name, len(sorted), sum.Seconds())
}
