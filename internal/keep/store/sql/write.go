package sql

import (
	"cmp"
	"context"
	"database/sql"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// write writes the whole queue in batches. A batch is written completely or stays
// in the queue.
func (h *History) write(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, 10*writeTimeout)
	defer cancel()
	if err := h.connect(ctx); err != nil {
		return err
	}
	err := drain(ctx, h, &h.points, h.writePoints, func(*pointRow) store.Kind { return store.PointKind })
	if err != nil {
		return err
	}
	if err := drain(ctx, h, &h.records, h.writeRecords, func(r *record) store.Kind { return r.Kind }); err != nil {
		return err
	}
	return h.writeMarks(ctx)
}

// drain writes the items of a queue. If the database rejects a row permanently,
// that row must not hold up the others: drain narrows the batch down to it and
// drops it.
func drain[T any](ctx context.Context, h *History, q *queue[T], write func(context.Context, []T) error, kind func(*T) store.Kind) error {
	for batch := h.config.Batch; ; {
		h.mu.Lock()
		rows, next := q.head(batch)
		h.mu.Unlock()
		if len(rows) == 0 {
			return nil
		}

		limited, cancel := context.WithTimeout(ctx, writeTimeout)
		err := write(limited, rows)
		cancel()
		refused := err != nil && h.engine.isPermanent(err)
		switch {
		case refused && len(rows) > 1:
			batch = (len(rows) + 7) / 8
			continue
		case refused:
			h.log.Error("dropping rejected history row", "err", err)
		case err != nil:
			return err
		}

		h.mu.Lock()
		q.removeBefore(next)
		count := h.stats.Written
		if refused {
			count, batch = h.stats.Dropped, h.config.Batch
		}
		for i := range rows {
			count[string(kind(&rows[i]))]++
		}
		close(h.queueShrank)
		h.queueShrank = make(chan struct{})
		h.mu.Unlock()
	}
}

// prepare creates the series and the partitions that are needed to store points in level l.
func (h *History) prepare(ctx context.Context, l *rollupLevel, points []pointRow) error {
	if err := h.resolveSeries(ctx, points); err != nil {
		return err
	}
	for _, m := range points { // cheap, as engines cache which partitions exist
		if err := h.engine.prepare(ctx, h.db, l, m.at); err != nil {
			return err
		}
	}
	return nil
}

// resolveSeries looks up the series IDs that are not cached yet, and creates missing series.
func (h *History) resolveSeries(ctx context.Context, points []pointRow) error {
	labels := map[seriesKey]string{}
	for _, m := range points {
		if _, ok := h.seriesIDs[m.seriesKey]; !ok {
			labels[m.seriesKey] = m.label
		}
	}
	if len(labels) == 0 {
		return nil
	}

	fresh := map[seriesKey]int64{}
	err := inTx(ctx, h.db, func(tx *sql.Tx) error {
		order := func(a, b seriesKey) int { return cmp.Or(cmp.Compare(a.cluster, b.cluster), cmp.Compare(a.id, b.id)) }
		for _, m := range slices.SortedFunc(maps.Keys(labels), order) { // all processes use the same order, to avoid deadlocks
			var id int64
			err := tx.QueryRowContext(ctx, `INSERT INTO etcd_series (cluster, member, label) VALUES ($1, $2, $3)
				ON CONFLICT (cluster, member) DO UPDATE SET label = excluded.label RETURNING id`, sanitize(m.cluster), int64(m.id), sanitize(labels[m])).Scan(&id)
			if err != nil {
				return err
			}
			fresh[m] = id
		}
		return nil
	})

	if err == nil { // cache the IDs only if the transaction was committed
		maps.Copy(h.seriesIDs, fresh)
	}
	return err
}

// sanitize replaces characters that some databases reject.
func sanitize(s string) string {
	return strings.ReplaceAll(strings.ToValidUTF8(s, "\uFFFD"), "\x00", "\uFFFD")
}

// metricColumns lists the column name of each store.Metric, in order.
var metricColumns = func() (names []string) {
	for _, f := range store.Metrics {
		names = append(names, f.Column)
	}
	return names
}()

const maxLatency = 1<<31 - 1 // in microseconds; the latency columns have 32 bits

// writePoints writes points in the order of their keys, to avoid deadlocks
// between processes that write the same ones.
func (h *History) writePoints(ctx context.Context, points []pointRow) error {
	return splitIfOverLimit(points, func(some []pointRow) error { return h.addPoints(ctx, some) })
}

// addPoints writes points in one transaction.
func (h *History) addPoints(ctx context.Context, points []pointRow) error {
	if err := h.prepare(ctx, &h.levels[0], points); err != nil {
		return err
	}
	points = slices.SortedStableFunc(slices.Values(points), func(a, b pointRow) int {
		return cmp.Or(cmp.Compare(h.seriesIDs[a.seriesKey], h.seriesIDs[b.seriesKey]), cmp.Compare(a.at, b.at))
	})
	points = slices.CompactFunc(points, func(a, b pointRow) bool { return a.seriesKey == b.seriesKey && a.at == b.at })
	return inTx(ctx, h.db, func(tx *sql.Tx) error {
		err := insert(ctx, tx, "etcd_points (series, at, "+strings.Join(metricColumns, ", ")+")", onPointConflict(), points, h.valuesOf)
		if err != nil {
			return err
		}
		return h.markParents(ctx, tx, 0, points)
	})
}

// markParents schedules the rollup of new rows that have the given step.
func (h *History) markParents(ctx context.Context, tx *sql.Tx, step int64, rows []pointRow) error {
	parent := h.parentOf(step)
	if parent == nil {
		return nil
	}

	times := lists.Map(rows, func(r pointRow) int64 { return stepStart(r.at, parent.step) })
	return markForRollup(ctx, tx, parent.step, times)
}

// onPointConflict returns the ON CONFLICT clause for points. If two processes monitored the same member at
// the same time, the values from the process that could reach the member take precedence.
func onPointConflict() string {
	updates := lists.Map(metricColumns, func(c string) string { return c + " = excluded." + c })
	return "ON CONFLICT (series, at) DO UPDATE SET " + strings.Join(updates, ", ") + // up (1) beats down (0), which beats unknown (NULL)
		" WHERE (coalesce(excluded.up, -1), coalesce(excluded.confirmed, -1)) > (coalesce(etcd_points.up, -1), coalesce(etcd_points.confirmed, -1))"
}

func (h *History) valuesOf(m *pointRow) []any {
	row := []any{h.seriesIDs[m.seriesKey], m.at}
	for i, v := range m.values {
		switch n, known := v.Get(); {
		case !known:
			row = append(row, nil)
		case store.Metrics[i].Scale > 1:
			row = append(row, min(n, maxLatency))
		default:
			row = append(row, n)
		}
	}
	return row
}

// markForRollup marks steps as needing a rollup. The rows stay locked until tx ends, so the process that does
// the rollup sees everything that tx wrote.
func markForRollup(ctx context.Context, tx *sql.Tx, step int64, times []int64) error {
	slices.Sort(times)
	return insert(ctx, tx, "etcd_unsummed (step, at)", "ON CONFLICT (step, at) DO UPDATE SET at = excluded.at", slices.Compact(times),
		func(at *int64) []any { return []any{step, *at} })
}

// maxRowsPerInsert is the maximum number of rows per INSERT statement. The row count of a smaller statement is
// always a power of two, so that there are few distinct statements to prepare.
const maxRowsPerInsert = 128

// insert inserts rows in batches. into names the table and its columns, after is appended to each statement,
// and values returns one value per column.
func insert[T any](ctx context.Context, tx *sql.Tx, into, after string, rows []T, values func(*T) []any) error {
	for len(rows) > 0 {
		n := maxRowsPerInsert
		for n > len(rows) {
			n /= 2
		}
		var args bindArgs
		tuples := make([]string, n)
		for i := range tuples {
			tuples[i] = "(" + args.add(values(&rows[i])...) + ")"
		}
		if _, err := tx.ExecContext(ctx, "INSERT INTO "+into+" VALUES "+strings.Join(tuples, ", ")+" "+after, args...); err != nil {
			return err
		}
		rows = rows[n:]
	}
	return nil
}

// bindArgs collects the bind parameters of an SQL statement.
type bindArgs []any

// add adds values, and returns their placeholders.
func (a *bindArgs) add(values ...any) string {
	placeholders := make([]string, len(values))
	for i, v := range values {
		*a = append(*a, v)
		placeholders[i] = "$" + strconv.Itoa(len(*a))
	}
	return strings.Join(placeholders, ", ")
}

// record is a store.Record together with the ID of the process that created it.
type record struct {
	store.Record

	source   string
	imported bool // imported records never overwrite existing backups
}

// writeRecords writes records, skipping duplicates. Every process that monitors a cluster creates its own
// copy of each event, and only the first copy is stored. An event is no copy if its opposite lies between the two,
// as when a member goes down again just after a restart of the exporter.
func (h *History) writeRecords(ctx context.Context, records []record) error {
	return inTx(ctx, h.db, func(tx *sql.Tx) error {
		if err := h.engine.lock(ctx, tx, lockRecords); err != nil {
			return err
		}

		for _, r := range records {
			at, near := r.Time.UnixMilli(), int64(0)
			if r.Kind == store.EventKind && r.Cluster != "" {
				near = store.CopyWindow.Milliseconds()
			}
			onConflict := "DO NOTHING"
			switch {
			case !r.imported && r.Kind == store.BackupKind:
				onConflict = "DO UPDATE SET body = excluded.body WHERE etcd_records.body <> excluded.body"
			case r.Kind == store.PeriodKind: // It may have grown since an earlier export.
				onConflict = "DO UPDATE SET at = excluded.at, body = excluded.body WHERE etcd_records.at < excluded.at"
			}

			_, err := tx.ExecContext(ctx, `INSERT INTO etcd_records (kind, id, at, cluster, subject, source, body)
				SELECT $1, $2, CAST($3 AS bigint), $4, $5, $6, $7 WHERE NOT EXISTS (
					SELECT 1 FROM etcd_records AS same WHERE kind = $1 AND at > $8 AND at < $9 AND cluster = $4 AND subject = $5 AND source <> $6
					AND NOT EXISTS (
						SELECT 1 FROM etcd_records WHERE kind = $1 AND at > $8 AND at < $9 AND cluster = $4 AND subject = $10
						AND (at BETWEEN same.at AND $3 OR at BETWEEN $3 AND same.at)
					)
				) ON CONFLICT (kind, id) `+onConflict,
				string(r.Kind), sanitize(r.ID), at, sanitize(r.Cluster), sanitize(r.Subject), sanitize(r.source), sanitize(string(r.Body)),
				at-near, at+near, sanitize(store.OppositeSubject(r.Subject)))
			if err != nil {
				return err
			}
		}
		return nil
	})
}
