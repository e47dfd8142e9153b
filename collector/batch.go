package collector

// How a scrape gets its round
//
// A scrape is never refused because others are running, it shows rounds of requests to etcd that
// began after it arrived, and a flood of scrapes takes bounded memory even while members hang. One
// rule keeps all three promises: whoever arrives joins work that has not begun yet, never work that
// is running.
//
//  1. The scrape joins the open batch (this file). A batch closes when it begins, observes the
//     clusters once, and encodes one response for all its scrapes. So the cost depends on the
//     number of batches, which awaitTurn limits, and not on the number of scrapes.
//  2. The batch asks each cluster for its next round (internal/collect/observe/rounds.go). The same rule
//     applies there, because /probe, the API and the timers want rounds too, and etcd must not
//     get more requests for that. Only a scrape whose time ends before that round can begin gets
//     the answers so far of a running one. And if its time is too short to prove a quorum lost, the
//     quorum is that of a round up to five seconds before (internal/fleet/quorum.go).
//
// In a large fleet, the batch does not ask all clusters in the same instant (internal/fleet/pace.go).
// That merges nothing: it keeps the wait for our own CPU out of the members' latency.

import (
	"context"
	"math"
	"sync"
	"time"

	"github.com/prometheus/common/expfmt"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

// maxBatchInterval is the longest time between the starts of two batches while the first one
// waits for members. A cluster would not begin its second round any sooner.
const maxBatchInterval = 250 * time.Millisecond

// batcher answers concurrent scrapes in batches. It is safe for concurrent use.
type batcher struct {
	source   func(context.Context) []fleet.View
	encode   func([]fleet.View, expfmt.Format) *exposition
	encoding chan struct{} // holds a value while a batch encodes, so that one does at a time

	mu        sync.Mutex          // guards the fields below
	open      map[batchKey]*batch // batches that have not begun
	lastStart time.Time           // when the latest batch began
	lastDone  <-chan struct{}     // its done; nil before the first batch
}

// batchKey is what the scrapes of a batch have in common.
type batchKey struct {
	format expfmt.Format
	// timeoutClass is equal only for timeouts that differ by less than a tenth. A short timeout must
	// not cut the observation of a long one short, and slightly different ones must not multiply batches.
	timeoutClass int
}

// batch is one observation of the clusters and its response.
type batch struct {
	key    batchKey
	cancel context.CancelFunc

	// These are guarded by batcher.mu.
	scrapes  int       // how many are still waiting
	deadline time.Time // the earliest of their deadlines; fixed once the batch begins

	done     chan struct{} // closed when the fields below are final
	observed time.Time     // when the observation ended, or its deadline if it overran that
	response *exposition
}

func newBatcher(source func(context.Context) []fleet.View, encode func([]fleet.View, expfmt.Format) *exposition) *batcher {
	return &batcher{source: source, encode: encode, encoding: make(chan struct{}, 1), open: map[batchKey]*batch{}}
}

// do returns a finished batch that began after the call and stopped observing by the deadline.
// It returns nil if ctx ends first.
func (b *batcher) do(ctx context.Context, format expfmt.Format, timeout time.Duration, deadline time.Time) *batch {
	bt := b.join(ctx, format, timeout, deadline)
	select {
	case <-bt.done:
		return bt
	case <-ctx.Done():
		b.leave(bt)
		return nil
	}
}

// join adds a scrape to the open batch, which it creates if there is none.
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

// leave removes a scrape whose client has disconnected. The last one cancels the batch.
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

// run takes a batch from its wait to its response. ctx ends when no scrape waits for it any more.
func (b *batcher) run(ctx context.Context, bt *batch, timeout time.Duration) {
	defer close(bt.done)
	defer bt.cancel()

	b.awaitTurn(ctx, timeout)
	if ctx.Err() != nil {
		return
	}

	deadline := b.begin(bt)
	observing, cancel := context.WithDeadline(ctx, deadline)
	views := b.source(observing)
	cancel()
	bt.observed = time.Now()
	if bt.observed.After(deadline) {
		bt.observed = deadline
	}

	select {
	case b.encoding <- struct{}{}:
		bt.response = b.encode(views, bt.key.format)
		<-b.encoding
	case <-ctx.Done():
	}
}

// awaitTurn returns when a batch may begin, which is at once if no other one is running.
func (b *batcher) awaitTurn(ctx context.Context, timeout time.Duration) {
	b.mu.Lock()
	lastStart, lastDone := b.lastStart, b.lastDone
	b.mu.Unlock()
	if lastDone == nil {
		return
	}

	// While members hang, batches overlap, but at most forty with the same key begin within a timeout of up to 10 s.
	select {
	case <-lastDone:
	case <-time.After(time.Until(lastStart.Add(min(timeout/40, maxBatchInterval)))):
	case <-ctx.Done():
	}

	// While the CPU is short, batches queue up to encode. Waiting behind them makes this one larger
	// instead of the queue longer, but most of its time must remain for the members.
	select {
	case b.encoding <- struct{}{}:
		<-b.encoding
	case <-time.After(timeout / 4):
	case <-ctx.Done():
	}
}

// begin closes a batch to further scrapes, and returns its deadline.
func (b *batcher) begin(bt *batch) time.Time {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.open[bt.key] == bt {
		delete(b.open, bt.key)
	}
	b.lastStart, b.lastDone = time.Now(), bt.done
	return bt.deadline
}
