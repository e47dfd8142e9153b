package sql

import (
	"cmp"
	"context"
	"crypto/rand"
	"database/sql"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	// maxQueuedPoints is the maximum number of member points in the queue. It is enough for 40 minutes with a
	// hundred clusters, or two days with one.
	maxQueuedPoints      = 100_000
	maxQueuedRecordBytes = 16 << 20 // maximum size of the records in the queue, in bytes

	maxOpenWait     = 250 * time.Millisecond // how long New waits for a file
	writeTimeout    = 30 * time.Second       // for one batch
	readTimeout     = 20 * time.Second
	shutdownTimeout = 5 * time.Second // for writing the rest of the queue when the process stops
	maxBackoff      = time.Minute     // longest delay between retries
	maxIdleConns    = 2               // maximum number of idle connections
)

// History stores history in an SQL database. It implements store.Keeper and store.Archive, and is safe for
// concurrent use.
type History struct {
	config     config.Storage
	log        *slog.Logger
	db         *sql.DB
	levels     []rollupLevel
	processID  string         // identifies this process among those that write to the same database
	wake       chan struct{}  // wakes the writer
	opener     sync.WaitGroup // the first attempt to open a file
	connecting sync.Mutex     // held by connect, so that only one attempt runs at a time

	mu            sync.Mutex // guards the fields below
	engine        engine     // nil until the first successful connection
	points        queue[pointRow]
	records       queue[record]
	marks         pendingMarks
	lastSlots     map[string]int64 // time of the last point, by cluster
	interval      time.Duration    // time between points
	stats         store.Stats
	unloggedDrops uint64        // dropped rows that were not logged yet
	dropsLoggedAt time.Time     // when dropped rows were last logged
	queueShrank   chan struct{} // closed and replaced when the queue gets shorter

	// Only the writer uses the fields below.
	seriesIDs    map[seriesKey]int64       // cache of series IDs
	failingSince map[pendingStep]time.Time // when the rollup of a step first failed
	gapsMarked   bool                      // markGaps has succeeded
}

// pointRow is a row of etcd_points: the values of a cluster or a member at one time.
type pointRow struct {
	seriesKey
	label  string
	at     int64 // Unix time of the slot
	values store.Values
}

// seriesKey identifies a series: a member of a cluster, or the cluster itself if the ID is 0.
type seriesKey struct {
	cluster string
	id      cluster.ID
}

// New returns a History. It only fails if the configuration is invalid. Other problems are retried later,
// because a file that cannot be opened, a database server that is down or a full disk must not prevent the
// monitor from starting.
func New(c config.Storage, log *slog.Logger) (*History, error) {
	h := &History{
		config: c, log: log, levels: levelsOf(c.Rollups, c.Metrics), processID: rand.Text(), wake: make(chan struct{}, 1),
		lastSlots: map[string]int64{}, queueShrank: make(chan struct{}), seriesIDs: map[seriesKey]int64{}, failingSince: map[pendingStep]time.Time{},
		stats: store.Stats{Written: map[string]uint64{}, Dropped: map[string]uint64{}, Free: -1},
	}
	h.points = queue[pointRow]{capacity: maxQueuedPoints, size: func(*pointRow) int { return 1 }, drop: func(*pointRow) { h.countDropped(store.PointKind) }}
	h.records = queue[record]{
		capacity: maxQueuedRecordBytes, size: func(r *record) int { return len(r.Body) + 256 }, drop: func(r *record) { h.countDropped(r.Kind) },
	}
	for _, kind := range append([]store.Kind{store.PointKind}, store.Kinds...) {
		h.stats.Written[string(kind)], h.stats.Dropped[string(kind)] = 0, 0
	}

	var err error
	if c.Path == "" {
		h.db, err = openPostgres(c.PostgreSQL)
		return h, err
	}
	h.db, err = openFile(c.Path)
	if err != nil {
		return nil, err
	}

	// A file that is locked, or on a disk that hangs, must not delay the start.
	opening, opened := context.WithTimeout(context.Background(), maxOpenWait)
	h.opener.Go(func() {
		defer opened()
		ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
		defer cancel()
		_ = h.connect(ctx) // Run tries again, and reports the error
	})
	<-opening.Done()
	return h, nil
}

// Name returns the name of the database for logs.
func (h *History) Name() string {
	return cmp.Or(h.config.Path, "postgresql")
}

// countDropped counts a row that was dropped because the queue was full. The caller
// holds mu.
func (h *History) countDropped(kind store.Kind) {
	h.stats.Dropped[string(kind)]++
	h.unloggedDrops++
}

// connect determines the type of the database and upgrades its tables to our
// version.
func (h *History) connect(ctx context.Context) error {
	h.connecting.Lock()
	defer h.connecting.Unlock()
	if _, ok := h.connected(); ok {
		return nil
	}
	var e engine = sqliteFile{h.config.Path}
	if h.config.Path == "" {
		var err error
		e, err = detectPostgresEngine(ctx, h.db, h.config.PostgreSQL.Timescale)
		if err != nil {
			return err
		}
	} else if err := createFile(h.config.Path); err != nil {
		return err
	}
	if err := migrate(ctx, h.db, e, h.levels); err != nil {
		return fmt.Errorf("%s: %w", h.Name(), err)
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.engine = e
	return nil
}

func (h *History) connected() (engine, bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.engine, h.engine != nil
}

// Point implements store.Keeper. Processes that monitor the same cluster take their points at different
// times, so time is divided into slots of one interval each and only one row is stored per slot.
func (h *History) Point(name string, labels map[cluster.ID]string, interval time.Duration, p store.Point) {
	h.mu.Lock()
	defer h.mu.Unlock()
	slot, last := p.At.Truncate(interval).Unix(), h.lastSlots[name]
	if slot == last && p.At.Sub(time.Unix(slot, 0)) > interval/2 { // this slot is taken and the next is near, so use the next
		slot += seconds(interval)
	}
	if slot <= last && last-slot <= 2*seconds(interval) { // skip a repeated slot, unless the clock was set back
		return
	}
	h.lastSlots[name], h.interval = slot, interval
	for _, m := range p.All() {
		h.points.push(pointRow{seriesKey: seriesKey{name, m.ID}, label: labels[m.ID], at: slot, values: m.Values})
	}
	if len(h.points.items) >= h.config.Batch {
		background.Wake(h.wake)
	}
}

// Keep implements store.Keeper. It wakes the writer at once instead of waiting for the next batch of points,
// because records are rare and some matter most after a crash.
func (h *History) Keep(records ...store.Record) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range records {
		if r.Kind == store.MarkKind || r.Kind == store.MemoryKind || r.Kind == store.PeriodKind {
			h.keepMark(r)
			continue
		}
		h.records.push(record{Record: r, source: h.processID})
		background.Wake(h.wake)
	}
}

// Commit is like Keep, but waits until the records are written. If it fails, they may still be written later.
// It is safe to retry with the same records.
func (h *History) Commit(ctx context.Context, records ...store.Record) error {
	type key struct {
		kind store.Kind
		id   string
	}

	h.mu.Lock()
	waiting := map[key]bool{} // records still queued from an earlier call
	for i := range h.records.items {
		waiting[key{h.records.items[i].Kind, h.records.items[i].ID}] = true
	}
	dropped := maps.Clone(h.stats.Dropped)
	for _, r := range records {
		if !waiting[key{r.Kind, r.ID}] {
			h.records.push(record{Record: r, source: h.processID})
		}
	}
	h.mu.Unlock()

	if err := h.Flush(ctx); err != nil {
		return err
	}

	h.mu.Lock()
	defer h.mu.Unlock()
	for _, r := range records { // drops are only counted by kind, so this may blame the wrong record
		if h.stats.Dropped[string(r.Kind)] > dropped[string(r.Kind)] {
			return fmt.Errorf("a record of kind %s was dropped: the database rejected it or the write queue was full", r.Kind)
		}
	}
	return nil
}

// Close closes a History. Run does that itself.
func (h *History) Close() error {
	h.opener.Wait()
	return h.db.Close()
}

// Flush waits until everything that was queued before the call is written or
// dropped.
func (h *History) Flush(ctx context.Context) error {
	h.mu.Lock()
	points, records := h.points.end(), h.records.end()
	h.mu.Unlock()
	for {
		h.mu.Lock()
		done, progress := h.points.first >= points && h.records.first >= records, h.queueShrank
		h.mu.Unlock()
		if done {
			return nil
		}
		background.Wake(h.wake)
		select {
		case <-progress:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Stats returns a snapshot of the write statistics.
func (h *History) Stats() store.Stats {
	h.mu.Lock()
	defer h.mu.Unlock()
	s := h.stats
	s.Written, s.Dropped = maps.Clone(s.Written), maps.Clone(s.Dropped)
	s.Queue = max(float64(h.points.used)/maxQueuedPoints, float64(h.records.used)/maxQueuedRecordBytes)
	return s
}

// Run writes queued data to the database until ctx is cancelled. It then spends up to a few seconds writing
// the remainder and closes the database.
func (h *History) Run(ctx context.Context) {
	defer func() {
		if err := h.Close(); err != nil {
			h.log.Warn("cannot close the history database", "err", err)
		}
	}()

	var upkeep maintenance
	var backoff time.Duration // pause after a failure; 0 after a success
	wake := h.wake            // set to nil after a failure, so that a full queue cannot cut the backoff short
	next := time.NewTimer(0)
	defer next.Stop()

	for {
		select {
		case <-ctx.Done():
			h.flushOnShutdown(context.WithoutCancel(ctx))
			return
		case <-next.C:
		case <-wake:
		}

		err := h.write(ctx)
		if _, connected := h.connected(); connected && (err == nil || isFull(err)) { // Expiry makes room.
			err = errors.Join(err, upkeep.run(ctx, h))
		}
		if ctx.Err() != nil {
			continue
		}

		h.recordAttempt(err)
		h.resetAfterFailure(err)
		if err == nil {
			backoff, wake = 0, h.wake
			next.Reset(h.config.Flush)
			continue
		}
		backoff, wake = min(max(2*backoff, time.Second), maxBackoff), nil
		next.Reset(backoff)
	}
}

// resetAfterFailure discards cached state and idle connections if err is not nil. The database may have been
// restored from a backup or replaced by an empty one. A connection may lead to a server that has stopped
// being the primary, or may be permanently read-only.
func (h *History) resetAfterFailure(err error) {
	if err == nil {
		return
	}
	clear(h.seriesIDs)
	h.db.SetMaxIdleConns(0) // closes the idle connections
	h.db.SetMaxIdleConns(maxIdleConns)
	if isMissingTable(err) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.engine = nil // so that connect creates the tables
	}
}

// flushOnShutdown writes the rest of the queue.
func (h *History) flushOnShutdown(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, shutdownTimeout)
	defer cancel()
	if err := h.write(ctx); err != nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.log.Warn("could not write remaining history before shutdown", "rows", len(h.points.items)+len(h.records.items), "err", err)
	}
}

// recordAttempt records the outcome of a write attempt. It logs a line when writes start failing or recover, and at
// most one line a minute about dropped rows.
func (h *History) recordAttempt(err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	was := h.stats
	h.stats.Up = err == nil
	if err != nil {
		h.stats.Errors++
	}
	switch {
	case err != nil && (was.Up || was.Errors == 0):
		h.log.Warn("history cannot be written, buffering it in memory", "err", err)
	case err == nil && !was.Up && was.Errors > 0:
		h.log.Info("history writes have resumed")
	}
	if h.unloggedDrops > 0 && time.Since(h.dropsLoggedAt) >= time.Minute {
		h.log.Error("history was dropped because the queue is full", "rows", h.unloggedDrops)
		h.unloggedDrops, h.dropsLoggedAt = 0, time.Now()
	}
}
