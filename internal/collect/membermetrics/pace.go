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
	// quickLease is several times as long as it takes to read the metrics of a nearby member. Each of the
	// caller's slots admits at least 40 requests a second.
	quickLease = 25 * time.Millisecond
	// With slowLease, the slow slots admit at least 32 requests a second, and the silent ones 16. With twice
	// as many, 900 readers of one real member caused false outages.
	slowLease              = 250 * time.Millisecond
	slowSlots, silentSlots = 8, 4
)

// pace is how a source responded to the latest refresh.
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

// A Throttle limits the requests to slow and silent members. Readers can share it.
type Throttle struct {
	slow, silent chan struct{}
}

// NewThrottle returns a Throttle with all slots free.
func NewThrottle() *Throttle {
	return &Throttle{slow: make(chan struct{}, slowSlots), silent: make(chan struct{}, silentSlots)}
}

// gate is a semaphore with the time for which its slots are leased.
type gate struct {
	slots chan struct{}
	lease time.Duration
}

// gates returns the gates that a request must pass, in order. The last one has the caller's slots.
func (t *Throttle) gates(p pace, slots chan struct{}) []gate {
	switch {
	case t == nil, p == quick:
		return []gate{{slots, quickLease}}
	case p == slow:
		return []gate{{t.slow, slowLease}, {slots, quickLease}}
	default:
		return []gate{{t.silent, slowLease}, {t.slow, slowLease}, {slots, quickLease}}
	}
}

// awaitTurn waits until a request to the source may start, and returns an error if ctx ends first. The caller
// must call release after the request.
func (r *Reader) awaitTurn(ctx context.Context, s *source, slots chan struct{}) (release func(), err error) {
	r.mu.Lock()
	gates := r.opts.Throttle.gates(s.pace, slots)
	r.mu.Unlock()

	var held []func()
	release = func() {
		for _, free := range held {
			free()
		}
	}
	for _, g := range gates {
		free, err := background.LeaseSlot(ctx, g.slots, g.lease)
		if err != nil {
			release()
			return nil, err
		}
		held = append(held, free)
	}
	return release, nil
}

func (r *Reader) recordPace(s *source, took time.Duration, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	s.pace = paceOf(took, err)
}
