package sql

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// rollupLevel is one of the stored resolutions. Each has its own table.
type rollupLevel struct {
	table           string
	step            int64 // period of a row in seconds; 0 for points
	retention       int64 // retention, in seconds
	partitionLength int64 // seconds per partition, if the database has partitions
}

const (
	pointRetention  = 48 * time.Hour
	minuteRetention = 14 * 24 * time.Hour

	sumsPrefix = "etcd_sums_"
	maxStep    = 365 * 86400 // the longest step that storage.rollups allows, in seconds
	endOfTime  = 1 << 40     // a Unix time later than any row
)

// levelsOf returns the rollup levels, finest first. Levels finer than an hour have a shorter retention,
// because they are only needed to examine recent events in detail.
func levelsOf(steps []time.Duration, keep time.Duration) []rollupLevel {
	levels := []rollupLevel{{table: "etcd_points", retention: seconds(min(pointRetention, keep)), partitionLength: 86400}}
	for _, step := range steps {
		l := rollupLevel{table: fmt.Sprint(sumsPrefix, seconds(step)), step: seconds(step), retention: seconds(keep), partitionLength: 30 * 86400}
		if step < time.Hour {
			l.retention, l.partitionLength = seconds(min(minuteRetention, keep)), 86400
		}
		l.partitionLength = max(l.partitionLength, l.step*30)
		levels = append(levels, l)
	}
	return levels
}

func seconds(d time.Duration) int64 { return int64(d / time.Second) }

// fitsSteps reports whether the level's rows begin where those of [store.StepStart] do. That is so if its step
// divides two days, but not for a week.
func (l *rollupLevel) fitsSteps() bool { return stepStart(0, l.step) == 0 }

// stepStart returns the start of the rollup that contains at. In databases and exports, they count from the year 1.
func stepStart(at, step int64) int64 {
	if step <= 0 {
		return at
	}
	return time.Unix(at, 0).Truncate(time.Duration(step) * time.Second).Unix()
}

// storedLevels returns the levels that the database has tables for, finest first. Besides the configured ones,
// they include those of earlier settings, of imports and of other processes, which may hold the only copy of a
// period.
func (h *History) storedLevels(ctx context.Context) ([]rollupLevel, error) {
	e, ok := h.connected()
	if !ok {
		return nil, errNotConnected
	}
	tables, err := queryColumn[string](ctx, h.db, e.tables())
	if err != nil {
		return nil, err
	}

	steps := lists.Map(h.levels[1:], func(l rollupLevel) time.Duration { return time.Duration(l.step) * time.Second })
	for _, table := range tables {
		step, _ := strconv.ParseInt(strings.TrimPrefix(table, sumsPrefix), 10, 64)
		if step > 0 && step <= maxStep && table == fmt.Sprint(sumsPrefix, step) {
			steps = append(steps, time.Duration(step)*time.Second)
		}
	}
	slices.Sort(steps)
	return levelsOf(slices.Compact(steps), h.config.Metrics), nil
}

// parentOf returns the configured level that rows of the given step are rolled up into, or nil if there is none.
func (h *History) parentOf(step int64) *rollupLevel {
	for i, l := range h.levels {
		if l.step > step && l.step%max(step, 1) == 0 {
			return &h.levels[i]
		}
	}
	return nil
}

// levelOf returns the rollup level with the given step in seconds, whether or not it is configured.
func (h *History) levelOf(step int64) *rollupLevel {
	return &levelsOf([]time.Duration{time.Duration(step) * time.Second}, h.config.Metrics)[1]
}
