package store

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// MarkKind is the kind of record that holds a cluster.RevisionMark. Each cluster has one such record, which
// is overwritten on every update. It is current state rather than history, so it is not listed in Kinds or
// exported.
const MarkKind Kind = "revision_mark"

// MarkRecord returns the mark of a cluster in the form in which it is stored.
func MarkRecord(name string, at time.Time, m cluster.RevisionMark) (Record, error) {
	return NewRecord(MarkKind, name, at, name, "", m)
}
