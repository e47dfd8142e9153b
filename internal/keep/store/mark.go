package store

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// MarkKind is the kind of the records that hold a cluster.RevisionMark. There is one for each
// cluster, which every later one replaces. It is the current state and not history, so it is
// neither among Kinds nor exported.
const MarkKind Kind = "revision_mark"

// MarkRecord returns the mark of a cluster in the form in which it is stored.
func MarkRecord(name string, at time.Time, m cluster.RevisionMark) (Record, error) {
	return NewRecord(MarkKind, name, at, name, "", m)
}
