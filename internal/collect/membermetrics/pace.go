package membermetrics

// This file decides when a request for metrics may start.
//
// Silent members must not hold up the others, so a request keeps its slot only briefly. But members that are
// slow may share a link or a machine that is saturated by these very requests, and more of them would make the
// health checks time out too. Such members therefore queue for a second slot, which they keep much longer.
// A timeout counts as slow, or a link on which all requests time out would never recover.

import (
	"context"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

const (
	// quickLease is several times as long as it takes to read the metrics of a nearby member. Each slot
	// admits at least 40 requests a second.
	quickLease = 25 * time.Millisecond
	// slowLease limits how long a silent member holds up those that are only slow. Each slow slot
	// admits at least four requests a second.
	slowLease = 250 * time.Millisecond
)

// awaitTurn waits until a request to the source may start, and returns an error if ctx ends first. The caller
// must call release after the request.
func (r *Reader) awaitTurn(ctx context.Context, s *source, slots chan struct{}) (release func(), err error) {
	if !s.slow.Load() || r.opts.SlowSlots == nil {
		return background.LeaseSlot(ctx, slots, quickLease)
	}

	releaseSlow, err := background.LeaseSlot(ctx, r.opts.SlowSlots, slowLease)
	if err != nil {
		return nil, err
	}
	releaseQuick, err := background.LeaseSlot(ctx, slots, quickLease)
	if err != nil {
		releaseSlow()
		return nil, err
	}

	return func() {
		releaseQuick()
		releaseSlow()
	}, nil
}
