package sql

import (
	"cmp"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	maxRollupTime  = 5 * time.Second // time limit for one rollup pass, which delays new points
	maxFailedSteps = 10              // failed steps after which a pass stops, as they may share a cause
	// rollupDelay is how long after its end a step is rolled up. By then, most of its points have been written.
	// If more arrive later, the step is rolled up again.
	rollupDelay = 30 // seconds
)

// pendingStep is a row of etcd_unsummed.
type pendingStep struct{ step, at int64 }

// rollUp rolls up the steps that have ended, finest level first. Each level is computed from the next finer
// one. A failed step is retried once the later steps are done. The first error is returned.
func (u *maintenance) rollUp(ctx context.Context, h *History, now time.Time) (first error) {
	began, failures := time.Now(), 0
	if u.lastFailedStep == nil {
		u.lastFailedStep = map[int]int64{}
	}
	for i := range h.levels[1:] {
		for time.Since(began) < maxRollupTime && failures < maxFailedSteps {
			at, err := h.rollUpNext(ctx, i+1, u.lastFailedStep[i], now.Unix())
			first = cmp.Or(first, err)
			if at == 0 {
				delete(u.lastFailedStep, i)
				break
			}

			step := pendingStep{step: h.levels[i+1].step, at: at}
			if err == nil {
				delete(h.failingSince, step)
				continue
			}
			h.failingSince[step] = cmp.Or(h.failingSince[step], now)
			u.lastFailedStep[i] = at
			failures++
		}
	}
	return first
}

// rollUpNext rolls up the oldest pending step of level i that starts later than after. It returns the start of
// that step, or 0 if there was none.
func (h *History) rollUpNext(ctx context.Context, i int, after, now int64) (at int64, err error) {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout) // a rollup delays the writing of new points
	defer cancel()
	l := &h.levels[i]
	var next sql.NullInt64
	err = h.db.QueryRowContext(ctx, `SELECT min(at) FROM etcd_unsummed WHERE step = $1 AND at > $2 AND at <= $3`, l.step, after, now-l.step-rollupDelay).Scan(&next)
	if err != nil || !next.Valid {
		return 0, err
	}

	at = next.Int64
	if err := h.engine.prepare(ctx, h.db, l, at); err != nil {
		return at, err
	}
	ids, err := queryColumn[int64](ctx, h.db, `SELECT id FROM etcd_series ORDER BY id`)
	if err != nil {
		return at, err
	}

	err = h.rollUpStep(ctx, i, at, ids, true)
	if isOverLimit(err) && len(ids) > 1 {
		// The transaction exceeded TimescaleDB's limit on decompressed rows. Write the rows in smaller
		// transactions first, which decompresses them, and then repeat the full transaction.
		err = splitIfOverLimit(ids, func(some []int64) error { return h.rollUpStep(ctx, i, at, some, false) })
		if err == nil {
			err = h.rollUpStep(ctx, i, at, ids, true)
		}
	}
	return at, err
}

// rollUpStep rolls up one step for the given series in a single transaction. If all is true, ids covers every
// series and the step is marked as done.
func (h *History) rollUpStep(ctx context.Context, i int, at int64, ids []int64, all bool) error {
	l := &h.levels[i]
	span := period{from: at, to: at + l.step}
	stored, err := h.storedLevels(ctx)
	if err != nil {
		return err
	}
	sources := slices.DeleteFunc(stored, func(s rollupLevel) bool { return h.parentOf(s.step) != l })

	return inTx(ctx, h.db, func(tx *sql.Tx) error {
		if err := h.engine.lock(ctx, tx, lockSums); err != nil {
			return err
		}

		if all {
			// Remove the pending marker before reading the rows, because the DELETE waits for any transaction
			// that is still writing points of this step.
			done, err := tx.ExecContext(ctx, `DELETE FROM etcd_unsummed WHERE step = $1 AND at = $2`, l.step, at)
			if err != nil {
				return err
			}
			if n, err := done.RowsAffected(); err != nil || n == 0 {
				return err // another process has already rolled up this step
			}
		}

		sums := map[int64]*store.Row{}
		for some := range slices.Chunk(ids, 500) {
			if err := sumUp(ctx, tx, sources, some, span, sums); err != nil {
				return err
			}

			// If some of the finer rows have expired, the existing sum is more complete than the new one.
			err := readRows(ctx, tx, l, some, span.from, span.to, detail{}, func(id int64, existing *store.Row) {
				if sums[id] != nil && pointsIn(sums[id]) < pointsIn(existing) {
					delete(sums, id)
				}
			})
			if err != nil {
				return err
			}
		}
		if len(sums) == 0 {
			return nil
		}

		err := insert(ctx, tx, l.table+" (series, at, sums)", "ON CONFLICT (series, at) DO UPDATE SET sums = excluded.sums", slices.Sorted(maps.Keys(sums)),
			func(id *int64) []any { return []any{*id, at, sums[*id].Encode()} })
		if err != nil || !all || i+1 == len(h.levels) {
			return err
		}

		next := h.levels[i+1].step
		return markForRollup(ctx, tx, next, []int64{stepStart(at, next)})
	})
}

// sumUp adds the rows that the sources have in a period to sums, by series. A value counts once, even if it is in
// several sources.
func sumUp(ctx context.Context, q querier, sources []rollupLevel, ids []int64, span period, sums map[int64]*store.Row) error {
	add := func(id int64, r *store.Row) {
		if sums[id] == nil {
			sums[id] = &store.Row{}
		}
		sums[id].Append(r)
	}

	sources, err := withoutEmpty(ctx, q, sources, span)
	if err != nil {
		return err
	}
	if len(sources) == 1 {
		return readRows(ctx, q, &sources[0], ids, span.from, span.to, fullDetail, add)
	}

	for one := range slices.Chunk(ids, 1) {
		var all []piece
		for i := range sources {
			pieces, err := readPieces(ctx, q, &sources[i], i, one, span)
			if err != nil {
				return err
			}
			all = append(all, pieces...)
		}

		for _, part := range bestCover(all) {
			if err := readRows(ctx, q, part.level, one, part.from, part.to, fullDetail, add); err != nil {
				return err
			}
		}
	}
	return nil
}

// withoutEmpty leaves out the levels that have no rows in a period. A single level is not worth the query.
func withoutEmpty(ctx context.Context, q querier, levels []rollupLevel, span period) ([]rollupLevel, error) {
	if len(levels) == 1 {
		return levels, nil
	}

	var filled []rollupLevel
	for _, l := range levels {
		query := `SELECT at FROM ` + l.table + ` WHERE series IN (SELECT id FROM etcd_series) AND at >= $1 AND at < $2 LIMIT 1`
		found, err := queryColumn[int64](ctx, q, query, span.from, span.to)
		if err != nil {
			return nil, err
		}
		if len(found) > 0 {
			filled = append(filled, l)
		}
	}
	return filled, nil
}

// pointsIn returns the number of points that a row summarises.
func pointsIn(r *store.Row) (n uint64) {
	for _, sum := range r.Sums {
		n = max(n, sum.N)
	}
	return n
}

// querier is a database or a transaction.
type querier interface {
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
}

// queryColumn runs a single-column query and returns its values.
func queryColumn[T any](ctx context.Context, q querier, query string, args ...any) ([]T, error) {
	var list []T
	var v T
	err := forEachRow(ctx, q, query, args, []any{&v}, func() error {
		list = append(list, v)
		return nil
	})
	return list, err
}

// forEachRow scans each row of the result into the same variables, and then calls do.
func forEachRow(ctx context.Context, q querier, query string, args, into []any, do func() error) (err error) {
	rows, err := q.QueryContext(ctx, query, args...)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	for rows.Next() {
		if err := rows.Scan(into...); err != nil {
			return err
		}
		if err := do(); err != nil {
			return err
		}
	}
	return rows.Err()
}

// detail says what a read needs. The less it needs, the faster it is.
type detail struct {
	only        store.Selection
	percentiles bool
}

var fullDetail = detail{percentiles: true}

// readRows calls do for each row of the given series in a level between from and to, ordered by series and
// time. The row is valid only during the call.
func readRows(ctx context.Context, q querier, l *rollupLevel, ids []int64, from, to int64, d detail, do func(id int64, r *store.Row)) error {
	if len(ids) == 0 {
		return nil
	}

	var id, at int64
	var sums sql.RawBytes
	var values [store.NumMetrics]sql.NullInt64
	columns, into := []string{"series", "at"}, []any{&id, &at}
	if l.step > 0 {
		columns, into = append(columns, "sums"), append(into, &sums)
	}
	for f := range store.NumMetrics {
		if wanted := d.only.Has(f, false) || d.only.Has(f, true); wanted && l.step == 0 {
			columns, into = append(columns, metricColumns[f]), append(into, &values[f])
		}
	}
	list := strings.Trim(strings.ReplaceAll(fmt.Sprint(ids), " ", ","), "[]")
	query := fmt.Sprintf(`SELECT %s FROM %s WHERE series IN (%s) AND at >= $1 AND at < $2 ORDER BY series, at`, strings.Join(columns, ", "), l.table, list)

	var r store.Row
	return forEachRow(ctx, q, query, []any{from, to}, into, func() error {
		r = store.Row{At: time.Unix(at, 0).UTC()}
		if err := r.Decode(sums, d.percentiles); err != nil {
			return fmt.Errorf("decode the row in %s for series %d at time %d: %w", l.table, id, at, err)
		}
		for i, v := range values {
			if v.Valid {
				r.Sums[i] = store.SumOf(uint64(max(v.Int64, 0)))
			}
		}
		do(id, &r)
		return nil
	})
}
