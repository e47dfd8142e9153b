package api

import (
	"context"
	"math/bits"
	"net/http"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// A read of the archive counts as short up to this number of steps, or three times as many for a single metric.
const maxShortSteps = 2000

// shortReads is enough for the panels of a dashboard on a distant storage.
const shortReads = 8

var errNoTurn = newProblem(http.StatusServiceUnavailable, "", "too many requests are reading the history").withRetryAfter(5 * time.Second)

// historyTurns limits the reads of history in progress, and with them the memory. Each kind has its own slots, so
// that none waits for a slower kind, and memory never waits for a failing archive. A turn ends before the response
// is sent, so a slow client holds none.
type historyTurns struct {
	patience                              time.Duration
	memory, short, long, records, periods chan struct{}
}

// newHistoryTurns returns turns that leave a request half of its timeout for the read itself.
func newHistoryTurns(timeout time.Duration) *historyTurns {
	slots := func(n int) chan struct{} { return make(chan struct{}, n) }
	return &historyTurns{
		patience: timeout / 2, memory: slots(2), long: slots(1),
		short: slots(shortReads), records: slots(shortReads), periods: slots(shortReads),
	}
}

// await waits for one of the slots. The caller must end the turn.
func (t *historyTurns) await(ctx context.Context, slots chan struct{}) (end func(), err error) {
	ctx, cancel := context.WithTimeout(ctx, t.patience)
	defer cancel()
	if takeSlot(ctx, slots) != nil {
		return nil, errNoTurn
	}
	return func() { <-slots }, nil
}

// awaitMetrics waits until metrics may be read and encoded.
func (t *historyTurns) awaitMetrics(ctx context.Context, archived bool, s store.Span) (end func(), err error) {
	limit := time.Duration(maxShortSteps)
	if bits.OnesCount32(uint32(s.Only)) == 1 {
		limit *= 3
	}

	switch {
	case !archived:
		return t.await(ctx, t.memory)
	case s.Step > 0 && s.To.Sub(s.From)/s.Step > limit:
		return t.await(ctx, t.long)
	}
	return t.await(ctx, t.short)
}

// limit returns an archive whose records and periods are read in turns. The archive may be nil.
func (t *historyTurns) limit(a store.Archive) store.Archive {
	if a == nil {
		return nil
	}
	return limitedArchive{Archive: a, turns: t}
}

type limitedArchive struct {
	store.Archive

	turns *historyTurns
}

// Records implements store.Archive.
func (l limitedArchive) Records(ctx context.Context, f store.RecordFilter) ([]store.Record, error) {
	end, err := l.turns.await(ctx, l.turns.records)
	if err != nil {
		return nil, err
	}
	defer end()
	return l.Archive.Records(ctx, f)
}

// Periods implements store.Archive.
func (l limitedArchive) Periods(ctx context.Context, s store.Span) ([]cluster.Period, bool, error) {
	end, err := l.turns.await(ctx, l.turns.periods)
	if err != nil {
		return nil, false, err
	}
	defer end()
	return l.Archive.Periods(ctx, s)
}
