// Package space determines why a database is near its quota and how to free space. It makes no requests. Both
// operations and diagnoses use it, so that they give the same advice.
package space

import (
	"cmp"
	"math"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// Full is the fraction of the quota above which a database would raise NOSPACE again soon after the alarm
	// is disarmed.
	Full = 0.95
	// ampleFraction is the fraction of the quota up to which shrinking a database is not worth an outage or the loss
	// of history.
	ampleFraction = 0.5
	// assumedSafeSize is the size in bytes up to which a database is assumed to be below its quota if the quota is unknown.
	assumedSafeSize = 1 << 20
)

// Database holds the sizes and the quota that one member reports for its database, in bytes.
type Database struct {
	*cluster.Member

	Size  float64 // the file size, which etcd compares with the quota
	Quota float64 // 0 if it is unknown, +Inf if there is none
}

// Full reports whether the file is known to be too close to the quota to disarm the alarm.
func (d Database) Full() bool { return d.Quota > 0 && d.Size > Full*d.Quota }

// HasAmpleSpace reports whether the file is known to be far below the quota.
func (d Database) HasAmpleSpace() bool { return d.Quota > 0 && d.Size <= ampleFraction*d.Quota }

// Survey groups the started members of a cluster by what is known about their database size.
type Survey struct {
	Databases []Database
	// Down lists the members that have stopped responding. They cannot raise an alarm until they are back.
	Down []*cluster.Member
	// Unknown lists the members that may be running but whose database size is unknown.
	Unknown []*cluster.Member
}

// Of builds the Survey for a cluster. quotas contains the quotas that are known.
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

// AllHaveAmpleSpace reports whether every member that may be running is known to have plenty of space. If so, any NOSPACE
// alarm is stale: the member that raised it has been removed, shrunk or given a larger quota.
func (s Survey) AllHaveAmpleSpace() bool {
	tight := slices.ContainsFunc(s.Databases, func(d Database) bool { return !d.HasAmpleSpace() })
	return len(s.Databases) > 0 && len(s.Unknown) == 0 && !tight
}

// MayBeNearQuota reports whether a small write could raise the NOSPACE alarm, because a database is or may be near its
// quota. etcd checks the quota only before a write, so a database can exceed it without an alarm.
func (s Survey) MayBeNearQuota() bool {
	tight := func(d Database) bool { return d.Full() || d.Quota == 0 && d.Size > assumedSafeSize }
	return len(s.Unknown) > 0 || slices.ContainsFunc(s.Databases, tight)
}

// Data returns an upper bound, in bytes, for the size of the keys and their history. All members store the
// same data, so the lowest value among up-to-date members is the most accurate. etcd reports space freed by a
// compaction as in use until the next writes or a defragmentation.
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

// FilledBy reports whether the current keys take more of the largest file than history and free pages do.
// bytes is the size of their names and values.
func (s Survey) FilledBy(keys, bytes int64) cluster.Opt[bool] {
	// Each record also has bbolt's header (16 bytes), its revision (17) and the other fields of etcd's KeyValue.
	const overheadPerKey = 48

	var largest float64
	for _, d := range s.Databases {
		largest = max(largest, d.Size)
	}
	// A file with ample space says nothing about what filled it, or another member's smaller quota.
	if largest == 0 || largest <= ampleFraction*s.WithLargestQuota().Quota {
		return cluster.Opt[bool]{}
	}

	// With values of some sizes, nearly half of each page stays empty. Keys that take between a quarter and a
	// half of the file may therefore be most of it, or not.
	switch share := float64(bytes+keys*overheadPerKey) / largest; {
	case share > 0.5:
		return cluster.Known(true)
	case share < 0.25:
		return cluster.Known(false)
	}
	return cluster.Opt[bool]{}
}

// WithLargestQuota returns the database with the largest quota. s.Databases must not be empty.
func (s Survey) WithLargestQuota() Database {
	return slices.MaxFunc(s.Databases, func(a, b Database) int { return cmp.Compare(a.Quota, b.Quota) })
}

// Cause is the reason why a database is full.
type Cause int

// The causes of a full database, each with its remedy.
const (
	FreePages  Cause = iota // fixed by a defragmentation
	SmallQuota              // fixed by raising the quota to that of the other members
	Data                    // fixed by a compaction if it is history, otherwise by deleting keys or raising the quota
)

// Cause returns the reason why d is full.
func (s Survey) Cause(d Database) Cause {
	switch data := s.Data().Or(d.Size); {
	case data <= Full*d.Quota:
		return FreePages
	case data <= Full*s.WithLargestQuota().Quota:
		return SmallQuota
	}
	return Data
}
