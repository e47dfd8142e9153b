package background

import (
	"context"
	"sync"
	"time"
)

// slotLease is several times as long as it takes to read the metrics of a nearby member.
const slotLease = 25 * time.Millisecond

// LeaseSlot waits for a place in the semaphore slots, and returns an error if ctx ends first. The slot is
// freed by release, or after slotLease at the latest.
//
// This smooths a burst of requests without letting silent servers block the others: a request that takes
// longer is waiting for the network, and needs no CPU. Each slot admits at least 40 requests a second.
func LeaseSlot(ctx context.Context, slots chan struct{}) (release func(), err error) {
	select {
	case slots <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	free := sync.OnceFunc(func() { <-slots })
	expiry := time.AfterFunc(slotLease, free)
	return func() {
		expiry.Stop()
		free()
	}, nil
}
