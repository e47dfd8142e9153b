package membermetrics

// This file decides when a request for metrics may start.
//
// Silent members must not hold up the others, so a request keeps its slot only briefly. But slow members may
// share a link or a machine that is saturated by these very requests, and more of them would make the health
// checks time out too. They therefore need a second slot, which they keep much longer. So do silent members,
// or a link on which all requests time out would never recover. Those pass through a queue of their own first,
// which leaves half of the slow slots to members that answer.

import (
	"context"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

const (
	// quickLease is several times as long as it takes to read the metrics of a nearby member. With it, the
	// quick slots admit at least 320 requests a second. A thousand members need up to 200.
	quickLease = 25 * time.Millisecond
	// With slowLease, the slow slots admit at least 32 requests a second, and the silent ones 16. With twice
	// as many, 900 readers of one real member caused false outages.
	slowLease = 250 * time.Millisecond

	quickSlots, slowSlots, silentSlots = 8, 8, 4
)

// Priority says how long a request may have to queue.
type Priority int

const (
	// Immediate requests need no slot, so their callers must limit them.
	Immediate Priority = iota
	// Urgent requests overtake routine ones. They still need slots, because a saturated link causes many.
	Urgent
	// Routine requests are served in order, and each target has at most one.
	Routine
)

// pace is how a source responded to the latest request.
type pace int

const (
	quick  pace = iota // within quickLease; also before the first request
	slow               // later, with its metrics
	silent             // later or never, without them
)

func paceOf(took time.Duration, err error) pace {
	switch {
	case took <= quickLease:
		return quick
	case err == nil:
		return slow
	default:
		return silent
	}
}

// A Scheduler limits the requests of all Readers that share it.
type Scheduler struct {
	quick, slow, silent gate
}

// NewScheduler returns a Scheduler with all slots free.
func NewScheduler() *Scheduler {
	return &Scheduler{quick: newGate(quickSlots, quickLease), slow: newGate(slowSlots, slowLease), silent: newGate(silentSlots, slowLease)}
}

// gates returns the gates that a request must pass, in order.
func (s *Scheduler) gates(priority Priority, p pace) []gate {
	switch {
	case s == nil, priority == Immediate:
		return nil
	case p == quick:
		return []gate{s.quick}
	case p == slow, priority == Urgent:
		return []gate{s.slow, s.quick}
	default:
		return []gate{s.silent, s.slow, s.quick}
	}
}

// run calls request when its turn has come, unless ctx ends first.
func (s *Scheduler) run(ctx context.Context, priority Priority, p pace, request func()) {
	for _, g := range s.gates(priority, p) {
		release, err := g.pass(ctx, priority)
		if err != nil {
			return
		}
		defer release()
	}
	request()
}

// gate is a semaphore whose slots are leased for a limited time.
type gate struct {
	slots chan struct{}
	lease time.Duration
	// turnstile lets only one routine request at a time queue for a slot, so that an urgent one is next after it.
	turnstile chan struct{}
}

func newGate(slots int, lease time.Duration) gate {
	return gate{slots: make(chan struct{}, slots), lease: lease, turnstile: make(chan struct{}, 1)}
}

// pass waits for a slot, and returns an error if ctx ends first.
func (g gate) pass(ctx context.Context, priority Priority) (release func(), err error) {
	if priority == Routine {
		if !background.Acquire(ctx, g.turnstile) {
			return nil, ctx.Err()
		}
		defer func() { <-g.turnstile }()
	}
	return background.LeaseSlot(ctx, g.slots, g.lease)
}
