package sql

import (
	"context"
	"database/sql"
	"maps"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	// minMarkInterval is the minimum time between two writes triggered by revision marks alone. In a busy fleet the
	// marks change in every round, so a mark that arrives sooner waits for the next write.
	minMarkInterval = time.Second
	// markRetention is how long the mark or the memory of a cluster is kept after its last update, so that those of
	// unmonitored clusters eventually expire.
	markRetention = 365 * 24 * time.Hour
	// maxWaitingPeriods limits the memory that an unstable cluster takes while the database is down.
	maxWaitingPeriods = 10_000
)

// pendingMarks holds the records that each round renews: revision marks, memories and periods of availability.
// They are kept out of the record queue, where they would evict events while the database is down.
type pendingMarks struct {
	waiting  map[string]store.Record // the newest version of each record, by its kind and ID
	lastWake time.Time               // when a mark last woke the writer
}

// keepMark replaces the waiting version of a record. The caller holds mu.
func (h *History) keepMark(r store.Record) {
	if h.marks.waiting == nil {
		h.marks.waiting = map[string]store.Record{}
	}
	key := string(r.Kind) + " " + r.ID
	if _, replaces := h.marks.waiting[key]; !replaces && r.Kind == store.PeriodKind && len(h.marks.waiting) >= maxWaitingPeriods {
		h.countDropped(r.Kind)
		return
	}
	h.marks.waiting[key] = r

	// A memory changes rarely, but often just before its host fails too.
	isMarkDue := r.Kind == store.MarkKind && time.Since(h.marks.lastWake) >= minMarkInterval
	if isMarkDue || r.Kind == store.MemoryKind {
		h.marks.lastWake = time.Now()
		background.Wake(h.wake)
	}
}

// writeMarks writes the pending marks. If it fails, they remain pending.
func (h *History) writeMarks(ctx context.Context) error {
	h.mu.Lock()
	waiting := maps.Clone(h.marks.waiting)
	h.mu.Unlock()
	if len(waiting) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	ids := slices.Sorted(maps.Keys(waiting)) // all processes use the same order, to avoid deadlocks
	err := inTx(ctx, h.db, func(tx *sql.Tx) error {
		return insert(ctx, tx, "etcd_records (kind, id, at, cluster, subject, source, body)",
			"ON CONFLICT (kind, id) DO UPDATE SET at = excluded.at, source = excluded.source, body = excluded.body",
			ids, func(id *string) []any {
				r := waiting[*id]
				return []any{string(r.Kind), sanitize(r.ID), r.Time.UnixMilli(), sanitize(r.Cluster), sanitize(r.Subject), h.processID, sanitize(string(r.Body))}
			})
	})
	if err != nil {
		return err
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	for id, r := range waiting {
		if r.Kind == store.PeriodKind {
			h.stats.Written[string(r.Kind)]++
		}
		if h.marks.waiting[id].Time.Equal(r.Time) {
			delete(h.marks.waiting, id)
		}
	}
	return nil
}
