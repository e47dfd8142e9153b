package store

import (
	"math"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Metric identifies a measurement whose history is kept for each member and, if applicable, for the cluster.
type Metric int

// All metrics. The stored data depend on this order: add new ones at the end.
const (
	Up        Metric = iota // 1 if the member or cluster responded, otherwise 0
	Confirmed               // 1 if the member confirmed a quorum, or the cluster has one; otherwise 0
	Size                    // allocated size of the database, in bytes
	InUse                   // used part of the database, in bytes
	Lag                     // replication lag, in Raft entries
	RTT                     // round-trip time of the Status call, in microseconds
	Fsync                   // p99 of WAL fsyncs over the last minutes, in microseconds
	NumMetrics
)

// Metrics describes each Metric. The in-memory layout, database tables, exports and queries are all derived from it.
var Metrics = [NumMetrics]struct {
	Column     string    // column name in tables and exports
	Worst      Aggregate // aggregate that yields the worst value: Min for 1-or-0 metrics, otherwise Max
	Metric     string    // Prometheus metric for members; for a histogram, its p99 is used
	Cluster    string    // Prometheus metric for the cluster; "" if there is none
	Scale      float64   // factor from the Prometheus unit, such as 1e6 for seconds to microseconds
	resolution int64     // in memory, values are rounded down to multiples of it
	of         func(metricSource) metricValue
}{
	Up: {
		Column: "up", Worst: Min, Metric: "etcd_monitor_member_up", Cluster: "etcd_monitor_cluster_up", Scale: 1, resolution: 1,
		of: func(s metricSource) metricValue { return boolToNumber(s.Up) },
	},
	Confirmed: {
		Column: "confirmed", Worst: Min, Metric: "etcd_monitor_member_confirmed", Cluster: "etcd_monitor_cluster_has_quorum", Scale: 1, resolution: 1,
		of: func(s metricSource) metricValue { return boolToNumber(s.Confirmed) },
	},
	Size: {
		Column: "size", Worst: Max, Metric: "etcd_monitor_member_db_size_bytes", Scale: 1, resolution: pageSize,
		of: func(s metricSource) metricValue { return s.status.DBSize },
	},
	InUse: {
		Column: "in_use", Worst: Max, Metric: "etcd_monitor_member_db_in_use_bytes", Scale: 1, resolution: pageSize,
		of: func(s metricSource) metricValue { return s.status.DBInUse },
	},
	Lag: {
		Column: "lag", Worst: Max, Metric: "etcd_monitor_member_raft_lag_entries", Scale: 1, resolution: 1,
		of: func(s metricSource) metricValue { return cluster.Map(s.Lag, clampToInt64) },
	},
	RTT: {
		Column: "rtt", Worst: Max, Metric: "etcd_monitor_member_rtt_seconds", Scale: 1e6, resolution: 1,
		of: func(s metricSource) metricValue { return cluster.Map(s.RoundTrip(), time.Duration.Microseconds) },
	},
	Fsync: {
		Column: "fsync", Worst: Max, Metric: "etcd_monitor_member_wal_fsync_duration_seconds_bucket", Scale: 1e6, resolution: 1,
		of: func(s metricSource) metricValue { return microseconds(s.disk.WALFsync) },
	},
}

// pageSize is the unit in which etcd allocates a database, in bytes.
const pageSize = 4096

// metricSource is the input from which a member's metrics are computed. If the member has no Status, status and
// disk are empty.
type metricSource struct {
	*cluster.Member

	status *cluster.Status
	disk   cluster.Disk
}

// metricValue is the value of a metric.
type metricValue = cluster.Opt[int64]

func boolToNumber(o cluster.Opt[bool]) metricValue {
	if cluster.IsTrue(o) {
		return cluster.Known[int64](1)
	}
	return metricValue{OK: o.OK}
}

func clampToInt64(n uint64) int64 { return int64(min(n, math.MaxInt64)) }

func microseconds(seconds cluster.Opt[float64]) metricValue {
	s, known := seconds.Get()
	return metricValue{V: int64(min(s*1e6, math.MaxUint32)), OK: known && s >= 0}
}

// Values holds an optional value for each metric.
type Values [NumMetrics]cluster.Opt[int64]

// Is returns the value of a boolean (1 or 0) metric as an optional bool.
func (v *Values) Is(f Metric) cluster.Opt[bool] {
	return cluster.Map(v[f], func(n int64) bool { return n > 0 })
}

// packedValues is the compact form of Values. It stores each value as a multiple of the metric's resolution.
type packedValues [NumMetrics]uint32

const packedUnknown = math.MaxUint32 // marks a missing value; real values are capped just below it

func (v *Values) pack() (p packedValues) {
	for f, o := range v {
		p[f] = packedUnknown
		if n, known := o.Get(); known && n >= 0 {
			p[f] = uint32(min(n/Metrics[f].resolution, packedUnknown-1))
		}
	}
	return p
}

func (p *packedValues) unpack() (v Values) {
	for f, n := range p {
		if n != packedUnknown {
			v[f] = cluster.Known(int64(n) * Metrics[f].resolution)
		}
	}
	return v
}
