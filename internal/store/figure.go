package store

import (
	"math"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// Figure is a measured value of which history is kept, for each member and, if
// that makes sense, for the cluster.
type Figure int

// All figures. The stored data depend on this order: add new ones at the end.
const (
	Up        Figure = iota // 1 or 0
	Confirmed               // 1 or 0; for the cluster: it has a quorum
	Size                    // of the database, in bytes
	InUse                   // used part of the database, in bytes
	Lag                     // in raft entries
	RTT                     // of Status, in microseconds
	Fsync                   // p99 of WAL fsyncs over the last minutes, in microseconds
	NumFigures
)

// Figures describes the figures. Memory, tables, exports and queries follow from it.
var Figures = [NumFigures]struct {
	Column  string    // in tables and exports
	Worst   Aggregate // Min for a value that should be 1, otherwise Max
	Metric  string    // of members; if it has buckets, the figure is their 99th percentile
	Cluster string    // metric of the cluster; "" for none
	Scale   float64   // 1e6 for microseconds, because metrics have seconds
	grain   int64     // in memory, values are rounded down to multiples of it
	of      func(source) number
}{
	Up:        {"up", Min, "etcd_monitor_member_up", "etcd_monitor_cluster_up", 1, 1, func(s source) number { return bit(s.Up) }},
	Confirmed: {"confirmed", Min, "etcd_monitor_member_confirmed", "etcd_monitor_cluster_has_quorum", 1, 1, func(s source) number { return bit(s.Confirmed) }},
	Size:      {"size", Max, "etcd_monitor_member_db_size_bytes", "", 1, page, func(s source) number { return s.status.DBSize }},
	InUse:     {"in_use", Max, "etcd_monitor_member_db_in_use_bytes", "", 1, page, func(s source) number { return s.status.DBInUse }},
	Lag:       {"lag", Max, "etcd_monitor_member_raft_lag_entries", "", 1, 1, func(s source) number { return cluster.Map(s.Lag, signed) }},
	RTT:       {"rtt", Max, "etcd_monitor_member_rtt_seconds", "", 1e6, 1, func(s source) number { return number{V: s.status.Took.Microseconds(), OK: s.Status != nil} }},
	Fsync:     {"fsync", Max, "etcd_monitor_member_wal_fsync_duration_seconds_bucket", "", 1e6, 1, func(s source) number { return microseconds(s.disk.WALFsync) }},
}

// page is the unit in which etcd allocates a database, in bytes.
const page = 4096

// source is what the figures of a member are taken from. Without a Status, the others
// are empty.
type source struct {
	*cluster.Member

	status *cluster.Status
	disk   cluster.Disk
}

// number is the value of a figure.
type number = cluster.Opt[int64]

func bit(o cluster.Opt[bool]) number {
	if cluster.IsTrue(o) {
		return cluster.Known[int64](1)
	}
	return number{OK: o.OK}
}

func signed(n uint64) int64 { return int64(min(n, math.MaxInt64)) }

func microseconds(seconds cluster.Opt[float64]) number {
	s, known := seconds.Get()
	return number{V: int64(min(s*1e6, math.MaxUint32)), OK: known && s >= 0}
}

// Values has the value of each figure, if it is known.
type Values [NumFigures]cluster.Opt[int64]

// Is returns whether a figure that is 1 or 0 is 1.
func (v *Values) Is(f Figure) cluster.Opt[bool] {
	return cluster.Map(v[f], func(n int64) bool { return n > 0 })
}

// packed has each value as a number of grains.
type packed [NumFigures]uint32

const unknown = math.MaxUint32 // larger values are stored as unknown-1

func (v *Values) pack() (p packed) {
	for f, o := range v {
		p[f] = unknown
		if n, known := o.Get(); known && n >= 0 {
			p[f] = uint32(min(n/Figures[f].grain, unknown-1))
		}
	}
	return p
}

func (p *packed) unpack() (v Values) {
	for f, n := range p {
		if n != unknown {
			v[f] = cluster.Known(int64(n) * Figures[f].grain)
		}
	}
	return v
}
