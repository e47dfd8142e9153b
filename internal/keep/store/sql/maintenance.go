package sql

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	sizeInterval   = time.Minute
	expireInterval = time.Hour
	// rollupPatience is how long expiry waits for a rollup that keeps failing.
	rollupPatience = time.Hour
	// scarceSpace is the number of free bytes below which rollups could use up the room that expiry needs.
	scarceSpace = 64 << 20
)

// maintenance runs the periodic database tasks: rollups, measuring the size, and expiry. A failed task does not
// block the others, because the disk would otherwise fill up.
type maintenance struct {
	lastSizeCheck, lastExpiry, lastGapSearch time.Time

	lastFailedStep map[int]int64 // start of the last step whose rollup failed, by level
}

func (u *maintenance) run(ctx context.Context, h *History) error {
	ctx, cancel := context.WithTimeout(ctx, 10*writeTimeout)
	defer cancel()
	now := time.Now()

	errs := []error{u.measureIfDue(ctx, h, now)}

	if !h.gapsMarked && now.Sub(u.lastGapSearch) >= expireInterval {
		err := h.markGaps(ctx, now)
		if err != nil {
			errs = append(errs, fmt.Errorf("find history to downsample: %w", err))
		}
		h.gapsMarked, u.lastGapSearch = err == nil, now
	}

	free := h.Stats().Free
	expireFirst := free >= 0 && free < scarceSpace
	if expireFirst {
		errs = append(errs, u.expireIfDue(ctx, h, now))
	}
	if err := u.rollUp(ctx, h, now); err != nil {
		errs = append(errs, fmt.Errorf("downsample history: %w", err))
	}
	if !expireFirst {
		errs = append(errs, u.expireIfDue(ctx, h, now))
	}
	return errors.Join(errs...)
}

// measureIfDue updates the size in the statistics. An unknown size is logged once, and is no failure to write.
func (u *maintenance) measureIfDue(ctx context.Context, h *History, now time.Time) error {
	if now.Sub(u.lastSizeCheck) < sizeInterval {
		return nil
	}
	limited, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()

	used, free, err := h.engine.space(limited, h.db)
	if errors.Is(err, errFileDeleted) || ctx.Err() != nil {
		return err
	}
	u.lastSizeCheck = now

	h.mu.Lock()
	defer h.mu.Unlock()
	if err != nil {
		if h.stats.Used >= 0 {
			h.log.Warn("cannot measure the size of the history", "err", err)
		}
		used, free = -1, -1
	}
	h.stats.Used, h.stats.Free = used, free
	return nil
}

// markGaps schedules the steps that a configured level lacks although a finer one has rows for them, which is the
// case after storage.rollups has changed.
func (h *History) markGaps(ctx context.Context, now time.Time) error {
	ctx, cancel := context.WithTimeout(ctx, 2*writeTimeout)
	defer cancel()
	levels, err := h.storedLevels(ctx)
	if err != nil {
		return err
	}

	times := map[int64][]int64{} // by step
	for _, l := range slices.Backward(levels) {
		// A cluster has a row whenever one of its members has.
		query := `SELECT DISTINCT at FROM ` + l.table + ` WHERE series IN (SELECT id FROM etcd_series WHERE member = 0) ORDER BY at`
		if times[l.step], err = queryColumn[int64](ctx, h.db, query); err != nil {
			return err
		}
		parent := h.parentOf(l.step)
		if parent == nil {
			continue
		}

		var missing []int64
		for _, at := range times[l.step] {
			start := stepStart(at, parent.step)
			_, summed := slices.BinarySearch(times[parent.step], start)
			if !summed && start >= now.Add(-h.config.Metrics).Unix() {
				missing = append(missing, start)
			}
		}
		if err := inTx(ctx, h.db, func(tx *sql.Tx) error { return markForRollup(ctx, tx, parent.step, missing) }); err != nil {
			return err
		}
	}
	return nil
}

func (u *maintenance) expireIfDue(ctx context.Context, h *History, now time.Time) error {
	if now.Sub(u.lastExpiry) < expireInterval {
		return nil
	}
	if err := h.expire(ctx, now); err != nil {
		return fmt.Errorf("remove expired history: %w", err)
	}
	u.lastExpiry = now
	return nil
}

// expire deletes the rows that are older than their retention period.
func (h *History) expire(ctx context.Context, now time.Time) (err error) {
	levels := h.levels
	if h.gapsMarked { // Until then, nothing shows which rows of the other levels must still be rolled up.
		if levels, err = h.storedLevels(ctx); err != nil {
			return err
		}
	}

	var errs []error
	for i := range levels {
		l := &levels[i]
		before, err := h.expiryLimit(ctx, l, now)
		if err == nil {
			err = h.engine.expire(ctx, h.db, l, before)
		}
		if err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", l.table, err))
		}
	}

	for kind, keep := range h.recordRetentions() {
		if err := h.engine.expireRecords(ctx, h.db, kind, now.Add(-keep).UnixMilli()); err != nil {
			errs = append(errs, fmt.Errorf("%s records: %w", kind, err))
		}
	}
	clear(h.seriesIDs) // labels may have changed
	return errors.Join(errs...)
}

// expiryLimit returns the Unix time before which the rows of a level can be deleted. Rows stay until they are
// rolled up, unless that keeps failing or they are too old for every level.
func (h *History) expiryLimit(ctx context.Context, l *rollupLevel, now time.Time) (int64, error) {
	limit := now.Unix() - l.retention
	parent := h.parentOf(l.step)
	if parent == nil {
		return limit, nil
	}

	oldest := now.Add(-h.config.Metrics).Unix()
	const query = `SELECT at FROM etcd_unsummed WHERE step = $1 AND at > $2 AND at < $3 ORDER BY at`
	pending, err := queryColumn[int64](ctx, h.db, query, parent.step, oldest-parent.step, limit)
	if err != nil {
		return 0, err
	}

	for _, at := range pending {
		since, failing := h.failingSince[pendingStep{step: parent.step, at: at}]
		if !failing || now.Sub(since) < rollupPatience {
			return max(at, oldest), nil
		}
	}
	return limit, nil
}

func (h *History) recordRetentions() map[store.Kind]time.Duration {
	return map[store.Kind]time.Duration{
		store.EventKind: h.config.Events, store.AlertKind: h.config.Alerts, store.ChangeKind: h.config.Audit,
		store.BenchmarkKind: h.config.Benchmarks, store.BackupKind: h.config.Backups, store.MarkKind: markRetention,
		store.MemoryKind: markRetention, store.PeriodKind: h.config.Metrics,
	}
}
