package collector

// How concurrent scrapes are batched
//
// The exporter makes three guarantees. It never rejects a scrape because others are running. A
// scrape's data comes from requests that were sent to etcd after the scrape arrived. And memory
// stays bounded under a flood of scrapes, even while members hang. All three follow from one rule:
// a new scrape joins work that has not started yet, never work in progress.
//
//  1. The scrape joins the open batch (this file). A batch closes when it begins, observes the
//     clusters once, and encodes one response for all its scrapes. So the cost depends on the
//     number of batches, which awaitTurn limits, and not on the number of scrapes.
//  2. The batch waits for each cluster's next round of requests (internal/collect/observe/rounds.go).
//     Rounds are shared in the same way with /probe, the API and the timers, so that these add no
//     load on etcd. There are two exceptions. If a scrape would time out before the next round can
//     start, it gets the partial results of the running round. If its timeout is too short to prove
//     that the quorum is lost, it reuses a quorum result up to five seconds old (internal/fleet/quorum.go).
//
// In a large fleet, a batch staggers its requests to the clusters (internal/fleet/pace.go), so that
// waiting for the exporter's CPU does not inflate the measured latency. Staggering never merges
// rounds.

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/prometheus/common/expfmt"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// maxBatchInterval is the longest that a batch of scrapes waits for the previous batch, measured from the
// previous batch's start. A shorter wait would not help, because a new round of requests to a cluster also
// waits at least this long if the previous round is still running.
const maxBatchInterval = 250 * time.Millisecond

// batcher answers concurrent scrapes in batches. It is safe for concurrent use.
type batcher struct {
	source     func(context.Context) []fleet.View
	encode     func([]fleet.View, expfmt.Format) *exposition
	encodeSlot chan struct{} // semaphore that lets only one batch encode at a time

	mu        sync.Mutex          // guards the fields below
	open      map[batchKey]*batch // batches that new scrapes can still join
	lastStart time.Time           // when the latest batch began
	lastDone  <-chan struct{}     // closed when the latest batch finishes; nil before the first batch
}

// batchKey determines which scrapes can share a batch.
type batchKey struct {
	format expfmt.Format
	// timeoutClass groups scrape timeouts that are within about 10% of each other. A batch uses the earliest
	// deadline of its scrapes, so scrapes with very different timeouts must not share one.
	timeoutClass int
}

// batch is a group of scrapes that share one observation of the clusters and one encoded response.
type batch struct {
	key    batchKey
	cancel context.CancelFunc

	// These are guarded by batcher.mu.
	scrapes int // number of scrapes still waiting
	// deadline is the earliest deadline among the scrapes. It does not change once the batch has begun.
	deadline time.Time

	done       chan struct{} // closed when the fields below are final
	observedAt time.Time     // when the observation ended, capped at the deadline
	response   *exposition
}

func newBatcher(source func(context.Context) []fleet.View, encode func([]fleet.View, expfmt.Format) *exposition) *batcher {
	return &batcher{source: source, encode: encode, encodeSlot: make(chan struct{}, 1), open: map[batchKey]*batch{}}
}

// do adds a scrape to the next batch and waits for that batch to finish. The batch stops querying etcd by
// the deadline. The result is nil if ctx is cancelled first.
func (b *batcher) do(ctx context.Context, format expfmt.Format, timeout time.Duration, deadline time.Time) *batch {
	bt := b.join(ctx, format, timeout, deadline)
	if !background.Await(ctx, bt.done) {
		b.leave(bt)
		return nil
	}
	return bt
}

// join adds a scrape to a batch that has not begun yet, creating the batch if necessary.
func (b *batcher) join(ctx context.Context, format expfmt.Format, timeout time.Duration, deadline time.Time) *batch {
	key := batchKey{format: format, timeoutClass: int(8 * math.Log2(float64(timeout)))}

	b.mu.Lock()
	defer b.mu.Unlock()
	bt := b.open[key]
	if bt == nil {
		bt = &batch{key: key, deadline: deadline, done: make(chan struct{})}
		ctx, bt.cancel = context.WithCancel(context.WithoutCancel(ctx)) // The batch may outlive its first scrape.
		b.open[key] = bt
		go b.run(ctx, bt, timeout)
	}

	bt.scrapes++
	if deadline.Before(bt.deadline) {
		bt.deadline = deadline
	}
	return bt
}

// leave removes a scrape from its batch after the client has disconnected. It cancels the batch if no
// scrapes remain.
func (b *batcher) leave(bt *batch) {
	b.mu.Lock()
	defer b.mu.Unlock()
	bt.scrapes--
	if bt.scrapes > 0 {
		return
	}

	bt.cancel()
	if b.open[bt.key] == bt {
		delete(b.open, bt.key)
	}
}

// run waits for the batch's turn, observes the clusters and encodes the response. The context is
// cancelled when the last scrape leaves the batch.
func (b *batcher) run(ctx context.Context, bt *batch, timeout time.Duration) {
	defer close(bt.done)
	defer bt.cancel()

	b.awaitTurn(ctx, timeout)
	if ctx.Err() != nil {
		return
	}

	deadline := b.begin(bt)
	observeCtx, cancel := context.WithDeadline(ctx, deadline)
	views := b.source(observeCtx)
	cancel()
	bt.observedAt = time.Now()
	if bt.observedAt.After(deadline) {
		bt.observedAt = deadline
	}

	if background.Acquire(ctx, b.encodeSlot) {
		bt.response = b.encode(views, bt.key.format)
		<-b.encodeSlot
	}
}

// awaitTurn blocks until a new batch may begin. It returns immediately if no other batch is running.
func (b *batcher) awaitTurn(ctx context.Context, timeout time.Duration) {
	b.mu.Lock()
	lastStart, lastDone := b.lastStart, b.lastDone
	b.mu.Unlock()
	if lastDone == nil {
		return
	}

	// Wait briefly for the previous batch. If members hang, the wait expires and batches overlap. For scrape
	// timeouts of up to 10s, the wait limits the overlap to about 40 batches per batchKey.
	select {
	case <-lastDone:
	case <-time.After(time.Until(lastStart.Add(min(timeout/40, maxBatchInterval)))):
	case <-ctx.Done():
	}

	// Under CPU pressure, batches queue up to encode. Wait for that queue, so that new scrapes join
	// this batch instead of creating more. Limit the wait to leave most of the timeout for querying
	// etcd.
	select {
	case b.encodeSlot <- struct{}{}:
		<-b.encodeSlot
	case <-time.After(timeout / 4):
	case <-ctx.Done():
	}
}

// begin stops further scrapes from joining the batch and returns the batch's deadline.
func (b *batcher) begin(bt *batch) time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open[bt.key] == bt {
		delete(b.open, bt.key)
	}
	b.lastStart, b.lastDone = time.Now(), bt.done
	return bt.deadline
}
