package diagnose

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// Member is one member of the cluster.
type Member struct {
	Name    string              `json:"name"`
	ID      string              `json:"id"`
	Role    string              `json:"role"` // leader, follower, learner, or voter if leadership is unknown
	Health  cluster.HealthState `json:"health"`
	Version string              `json:"version,omitempty"`

	DatabaseSize  *float64 `json:"database_size_bytes"`
	DatabaseInUse *float64 `json:"database_in_use_bytes"`
	Quota         *float64 `json:"quota_bytes"`           // -1 for no limit
	Memory        *float64 `json:"resident_memory_bytes"` // includes the parts of the database that are mapped

	Lag         *uint64      `json:"raft_lag_entries"`
	WALFsync    *DiskLatency `json:"wal_fsync_p99"`
	Commit      *DiskLatency `json:"backend_commit_p99"`
	LongSyncs   int          `json:"long_syncs,omitempty"` // number of slow disk syncs since the member started
	ReadMedian  *float64     `json:"read_median_seconds"`  // median latency of linearizable reads
	ReadSlowest *float64     `json:"read_slowest_seconds"`
	Alarms      []string     `json:"alarms,omitempty"`
}

// DiskLatency is the 99th percentile of a member's disk latency.
type DiskLatency struct {
	Seconds float64 `json:"seconds"`
	// SinceStart is true if the value covers the whole time since the member started, because there was too
	// little recent activity to measure.
	SinceStart bool `json:"since_start"`
}

func memberOf(e *check.Evidence, m *cluster.Member, health cluster.HealthState) Member {
	out := Member{Name: m.Label, ID: m.ID.String(), Role: "voter", Health: health, Lag: m.Lag.Ptr()}
	out.Alarms = lists.Map(m.Raised(), cluster.SafeLabel)
	if st := m.Status; st != nil {
		out.Version, out.Role = cluster.SafeLabel(st.Version), "follower"
		out.DatabaseSize, out.DatabaseInUse = floatPtr(st.DBSize), floatPtr(st.DBInUse)
	}
	switch {
	case m.Learner:
		out.Role = "learner"
	case e.Verdict.IsConfirmedLeader(m):
		out.Role = "leader"
	case cluster.IsTrue(m.IsLeader):
		out.Role = "voter" // The member claims to be the leader, but no linearizable read has confirmed it.
	}

	if q, ok := e.Quotas[m.ID]; ok {
		if math.IsInf(q.Bytes, 1) {
			q.Bytes = -1
		}
		out.Quota = &q.Bytes
	}

	if e.Verdict.IsShared(m.ID) {
		return out
	}

	disk, digest := e.Disks[m.ID], e.Digests[m.ID]
	out.Memory = digest.Value(cluster.DigestResidentMemory).Ptr()
	out.LongSyncs = cluster.LongSyncs(digest)
	out.WALFsync = diskLatencyOf(disk.WALFsync, digest.SinceStart(0.99, cluster.DigestWALFsync))
	out.Commit = diskLatencyOf(disk.BackendCommit, digest.SinceStart(0.99, cluster.DigestBackendCommit))

	if reads := e.Reads[m.ID]; reads.Count > 0 {
		if median, ok := reads.Quantiles[0.5]; ok {
			out.ReadMedian = &median
		}
		out.ReadSlowest = &reads.Max
	}
	return out
}

func floatPtr(v cluster.Opt[int64]) *float64 {
	return cluster.Map(v, func(n int64) float64 { return float64(n) }).Ptr()
}

// diskLatencyOf returns the recently measured disk latency or, if there was too little activity, the latency since the
// member started. It returns nil if neither is known.
func diskLatencyOf(measured, sinceStart cluster.Opt[float64]) *DiskLatency {
	if seconds, known := measured.Get(); known {
		return &DiskLatency{Seconds: seconds}
	}
	if seconds, known := sinceStart.Get(); known {
		return &DiskLatency{Seconds: seconds, SinceStart: true}
	}
	return nil
}

// String formats the value, with an asterisk if it covers the time since the member started.
func (s *DiskLatency) String() string {
	switch {
	case s == nil:
		return unknown
	case s.SinceStart:
		return display.Seconds(s.Seconds) + "*"
	}
	return display.Seconds(s.Seconds)
}

func (r Report) memberSection() display.Section {
	s := display.Section{Title: "Members"}
	if len(r.Members) == 0 {
		return s
	}

	s.Table = MemberTable(r)
	s.Add("read: median latency of linearizable reads; fsync, commit: 99th percentile disk latency, or - with fewer than 100 syncs")
	sinceStart := func(s *DiskLatency) bool { return s != nil && s.SinceStart }
	if slices.ContainsFunc(r.Members, func(m Member) bool { return sinceStart(m.WALFsync) || sinceStart(m.Commit) }) {
		s.Add("* since the member started, because there was too little activity during the diagnosis")
	}

	for _, m := range r.Members {
		text := check.DescribeLongSyncs(m.Name, m.LongSyncs)
		quotes := func(f check.Finding) bool { return slices.Contains(f.Figures, text) }
		stated := strings.Contains(r.Caution, text) || slices.ContainsFunc(r.Findings, quotes)
		if m.LongSyncs > 0 && !stated {
			s.Add(text)
		}
	}
	return s
}

// MemberTable returns a table with a header row and one row for each member.
func MemberTable(r Report) [][]string {
	rows := [][]string{{"member", "health", "role", "version", "read", "fsync", "commit", "database", "memory"}}
	for _, m := range r.Members {
		database := formatSize(m.DatabaseSize)
		if m.DatabaseSize != nil && m.Quota != nil && *m.Quota > 0 {
			database += " of " + formatSize(m.Quota)
		}
		rows = append(rows, []string{
			m.Name, string(m.Health), m.Role, cmp.Or(m.Version, unknown),
			formatDuration(m.ReadMedian), m.WALFsync.String(), m.Commit.String(), database, formatSize(m.Memory),
		})
	}
	return rows
}

// MemberDetails returns a table of all values of a member, one per row, without a header row.
func MemberDetails(m Member) [][]string {
	lag, quota := unknown, formatSize(m.Quota)
	if m.Lag != nil {
		lag = fmt.Sprintf("%d entries", *m.Lag)
	}
	if m.Quota != nil && *m.Quota < 0 {
		quota = "no limit"
	}

	return [][]string{
		{"ID", m.ID},
		{"role", m.Role},
		{"version", cmp.Or(m.Version, unknown)},
		{"alarms", cmp.Or(strings.Join(m.Alarms, ", "), unknown)},
		{"database", formatSize(m.DatabaseSize)},
		{"database in use", formatSize(m.DatabaseInUse)},
		{"quota", quota},
		{"memory", formatSize(m.Memory)},
		{"raft lag", lag},
		{"WAL fsync, p99", m.WALFsync.String()},
		{"backend commit, p99", m.Commit.String()},
		{"linearizable read, median", formatDuration(m.ReadMedian)},
		{"linearizable read, slowest", formatDuration(m.ReadSlowest)},
	}
}

const unknown = "-"

func formatSize(bytes *float64) string       { return formatOrUnknown(bytes, display.Bytes) }
func formatDuration(seconds *float64) string { return formatOrUnknown(seconds, display.Seconds) }

func formatOrUnknown(v *float64, format func(float64) string) string {
	if v == nil {
		return unknown
	}
	return format(*v)
}
