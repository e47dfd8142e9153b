// Package space finds out why a database is near its quota, and describes what frees it. It makes
// no requests. Operations and diagnoses both use it, so that their advice is the same.
package space

import (
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// Full is the fraction of its quota above which a database would soon raise NOSPACE again.
	Full = 0.95
	// ample is the fraction up to which it is not worth an outage, or the history, to shrink it.
	ample = 0.5
	// tiny is the size in bytes up to which a file is assumed to be below a quota that is unknown.
	tiny = 1 << 20
)

// Database is that of a member which reports its size. Sizes are in bytes.
type Database struct {
	*cluster.Member

	Size  float64 // of the file, which is what etcd compares with the quota
	Quota float64 // 0 if it is unknown, +Inf if there is none
}

// Full reports whether the file is known to be too close to the quota to disarm the alarm.
func (d Database) Full() bool { return d.Quota > 0 && d.Size > Full*d.Quota }

// Ample reports whether the file is known to be far below the quota.
func (d Database) Ample() bool { return d.Quota > 0 && d.Size <= ample*d.Quota }

// Survey has the members that have a database.
type Survey struct {
	Databases []Database
	// Down are the members that have stopped answering. They raise no alarm until they are back.
	Down []*cluster.Member
	// Unknown are those that may be running, but whose size is not known.
	Unknown []*cluster.Member
}

// Of sorts the members of a cluster. quotas has those that are known.
func Of(v *cluster.Verdict, quotas map[cluster.ID]cluster.Quota) Survey {
	var s Survey
	for i := range v.Members {
		m := &v.Members[i]
		size, known := m.DBSize().Get()
		switch {
		case !m.Listed || !m.Started:
		case known:
			s.Databases = append(s.Databases, Database{m, float64(size), quotas[m.ID].Bytes})
		case cluster.IsFalse(m.Up) && !m.Unreached:
			s.Down = append(s.Down, m)
		default:
			s.Unknown = append(s.Unknown, m)
		}
	}
	return s
}

// Ample reports whether all members that may be running are known to have much space. An alarm
// has then outlived its cause: its member was removed or shrunk, or got a larger quota.
func (s Survey) Ample() bool {
	tight := slices.ContainsFunc(s.Databases, func(d Database) bool { return !d.Ample() })
	return len(s.Databases) > 0 && len(s.Unknown) == 0 && !tight
}

// Tight reports whether a small write may raise the alarm NOSPACE: a file is near its quota, or
// that cannot be ruled out. etcd checks the quota only before a write, so a file can be beyond it
// without an alarm.
func (s Survey) Tight() bool {
	tight := func(d Database) bool { return d.Full() || d.Quota == 0 && d.Size > tiny }
	return len(s.Unknown) > 0 || slices.ContainsFunc(s.Databases, tight)
}

// Data returns how many bytes the keys and their history take at most. All members store the
// same, so the lowest figure of those that have caught up is the best. etcd counts what a
// compaction has freed as in use until the next writes, or until a defragmentation.
func (s Survey) Data() cluster.Opt[float64] {
	least := math.Inf(1)
	for _, d := range s.Databases {
		if cluster.IsTrue(d.Confirmed) {
			least = min(least, float64(d.Status.DBInUse.Or(int64(d.Size))))
		}
	}
	if math.IsInf(least, 1) {
		return cluster.Opt[float64]{}
	}
	return cluster.Known(least)
}

// Largest returns the database with the largest quota. There must be one.
func (s Survey) Largest() Database {
	largest := s.Databases[0]
	for _, d := range s.Databases {
		if d.Quota > largest.Quota {
			largest = d
		}
	}
	return largest
}

// Cause is why a database is full.
type Cause int

// The causes, each with what ends it.
const (
	FreePages  Cause = iota // a defragmentation
	SmallQuota              // the quota that other members have
	Data                    // a compaction if it is history, otherwise only a deletion or a larger quota
)

// Cause returns why one of the databases is full.
func (s Survey) Cause(d Database) Cause {
	switch data := s.Data().Or(d.Size); {
	case data <= Full*d.Quota:
		return FreePages
	case data <= Full*s.Largest().Quota:
		return SmallQuota
	}
	return Data
}
