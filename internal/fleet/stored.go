package fleet

// This file reads what the previous process has stored for a cluster: its memory and its revision high-water mark.

import (
	"context"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

const (
	// maxLoadWait is how long a cluster's first round waits for what is stored.
	maxLoadWait = 500 * time.Millisecond
	// loadRetry is the first pause between attempts, and by how much each further one is longer. A failure usually
	// means only that the database is still connecting. If we waited longer, a restored cluster's revision could
	// overtake the mark, and we would miss the restore.
	loadRetry = 20 * time.Millisecond
)

// firstLoad is the first attempt to read what is stored.
type firstLoad struct {
	start sync.Once
	done  <-chan struct{} // closed when it finishes or times out
}

// awaitStored starts the first attempt and waits briefly, so that the first round can use its result. The attempt
// runs in the background, because a read from a hung disk ignores its deadline.
func (m *monitor) awaitStored(ctx context.Context) {
	m.firstLoad.start.Do(func() {
		attempt, cancel := context.WithTimeout(m.baseCtx, maxLoadWait)
		m.firstLoad.done = attempt.Done()
		m.refs.Go(func() {
			defer cancel()
			m.loadStored(attempt)
		})
	})
	if m.mark.loaded.Load() {
		return
	}

	ctx, cancel := withTimeFraction(ctx, 2)
	defer cancel()
	background.Await(ctx, m.firstLoad.done)
}

// loadStored reports whether the archive could be read. The mark comes last, so it is loaded only if all is.
func (m *monitor) loadStored(ctx context.Context) bool { return m.loadMemory(ctx) && m.loadMark(ctx) }

// retryLoadStored goes on if the first attempt has failed, and then starts a round that uses the result. It also
// starts one when the record stops waiting for the memory.
func (m *monitor) retryLoadStored(ctx context.Context) {
	m.awaitStored(ctx)
	giveUp := time.AfterFunc(time.Until(m.recall.began.Add(recallGrace)), func() {
		if !m.recall.isLoaded() {
			background.Wake(m.availability.wake)
		}
	})
	defer giveUp.Stop()

	for wait := loadRetry; !m.mark.loaded.Load(); wait = min(wait+loadRetry, archiveRetry) {
		if !background.Sleep(ctx, wait) {
			return
		}
		if m.loadStored(ctx) {
			m.observeNow(ctx)
		}
	}
}
