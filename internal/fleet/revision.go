package fleet

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

const (
	// markWait is how long the first round of a cluster waits for the stored mark.
	markWait = 500 * time.Millisecond
	// markRetry is the first wait before asking for the mark again. It is short, because the
	// database is usually just connecting, and a restored cluster may soon pass the mark.
	markRetry = 100 * time.Millisecond
	// markRefresh is how often a mark is stored that does not change, so that it does not expire.
	markRefresh = 24 * time.Hour
)

// storedMark is what the stored history has of the cluster's revision mark. The exporter often
// restarts together with etcd, and would otherwise take a restored cluster as it finds it.
type storedMark struct {
	first  sync.Once
	tried  <-chan struct{} // closed when the first attempt to load it has ended, or is out of time
	loaded atomic.Bool     // until then, storing ours would overwrite it

	mu   sync.Mutex // guards the fields below
	kept cluster.RevisionMark
	at   time.Time
}

// awaitMark makes the first attempt to load the mark, so that the first round can compare. The
// attempt runs in the background, because a read from a disk that hangs ignores its deadline.
func (m *monitor) awaitMark(ctx context.Context) {
	m.mark.first.Do(func() {
		attempt, cancel := context.WithTimeout(m.base, markWait)
		m.mark.tried = attempt.Done()
		m.users.Go(func() {
			defer cancel()
			m.loadMark(attempt)
		})
	})
	if m.mark.loaded.Load() {
		return
	}

	ctx, cancel := withTimeFraction(ctx, 2)
	defer cancel()
	select {
	case <-m.mark.tried:
	case <-ctx.Done():
	}
}

// loadMark reports whether it is known now what the history has.
func (m *monitor) loadMark(ctx context.Context) bool {
	if m.opts.Archive == nil || m.opts.Records == nil {
		m.mark.loaded.Store(true)
		return true
	}

	records, err := m.opts.Archive.Records(ctx, store.RecordFilter{Kind: store.MarkKind, ID: m.name})
	if err != nil { // the storage reports its own failures
		m.log.Debug("stored revision high-water mark is not available yet", "err", err)
		return false
	}

	samples := store.ValuesOf[cluster.RevisionMark](records)
	if len(samples) < len(records) {
		m.log.Warn("failed to decode the stored revision high-water mark; a restore from before startup will go undetected")
	}
	for _, mark := range samples {
		m.observer.Resume(mark)
	}
	m.mark.loaded.Store(true)
	return true
}

// resumeMark loads the mark if the first attempt failed, and compares the cluster with it at once.
func (m *monitor) resumeMark(ctx context.Context) {
	m.awaitMark(ctx)
	for wait := markRetry; !m.mark.loaded.Load(); wait = min(2*wait, archiveRetry) {
		if !background.Sleep(ctx, wait) {
			return
		}
		if m.loadMark(ctx) {
			round, cancel := context.WithTimeout(ctx, observeLimit)
			m.observe(round)
			cancel()
		}
	}
}

// inheritMark continues from the monitor that a reload replaces, such as for a new password;
// old may be nil. With other endpoints it may be another cluster, even if its ID is the same:
// all single members with etcd's default flags have one.
func (m *monitor) inheritMark(old *monitor) {
	if old == nil {
		return
	}

	before, _ := old.settings()
	now, _ := m.settings()
	shared := func(e string) bool { return slices.Contains(before.Endpoints, e) }
	if slices.Equal(before.Endpoints, now.Endpoints) || slices.ContainsFunc(now.Endpoints, shared) {
		m.observer.Resume(old.observer.Mark())
	}
}

// keepMark stores the mark if it has changed.
func (m *monitor) keepMark() {
	if m.opts.Records == nil || !m.mark.loaded.Load() {
		return
	}

	m.mark.mu.Lock()
	defer m.mark.mu.Unlock()
	mark, kept := m.observer.Mark(), &m.mark.kept
	same := mark.Cluster == kept.Cluster && mark.Revision == kept.Revision && slices.Equal(mark.Findings, kept.Findings)
	if len(mark.Read) == 0 || same && time.Since(m.mark.at) < markRefresh {
		return
	}

	m.mark.kept, m.mark.at = mark, time.Now()
	if r, err := store.MarkRecord(m.name, m.mark.at, mark); err == nil { // cannot fail: it can be encoded as JSON
		m.opts.Records.Keep(r)
	}
}

// revisionEvents returns an event for each new finding of a round.
func revisionEvents(v *cluster.Verdict, found []cluster.RevisionFinding) []event {
	var events []event
	for _, f := range found {
		kind, member := store.RevisionWentBack, ""
		if f.Member != 0 {
			kind, member = store.MemberDataDiffers, v.LabelOf(f.Member)
		}
		e := newEvent(kind, member, f.Describe(member), slog.Int64("revision", f.Revision), slog.Int64("expected", f.Expected))
		events = append(events, e.at(f.First, v.Cluster))
	}
	return fold(events)
}
