package background

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

// maxCPUWait is how long a goroutine may wait for a processor before the process counts as short of CPU.
const maxCPUWait = 10 * time.Millisecond

// LeaseSlot waits for a place in the semaphore slots, and returns an error if ctx ends first. The slot is
// freed by release, or once the lease has passed and the process has CPU time to spare.
//
// This smooths a burst of requests without letting silent servers block the others: a request that takes
// longer in an idle process is waiting for the network. In a busy process, more requests would only slow down
// everything else.
func LeaseSlot(ctx context.Context, slots chan struct{}, lease time.Duration) (release func(), err error) {
	return leaseSlot(ctx, slots, lease, runtime.Gosched)
}

// leaseSlot is LeaseSlot with the function that queues for a processor.
func leaseSlot(ctx context.Context, slots chan struct{}, lease time.Duration, yield func()) (release func(), err error) {
	if !Acquire(ctx, slots) {
		return nil, ctx.Err()
	}

	var released atomic.Bool
	free := sync.OnceFunc(func() { <-slots })
	due := time.Now().Add(lease)
	expiry := time.AfterFunc(lease, func() {
		defer free()
		yield()
		for time.Since(due) > maxCPUWait && !released.Load() {
			due = time.Now().Add(lease)
			time.Sleep(lease)
			yield()
		}
	})

	return func() {
		released.Store(true)
		expiry.Stop()
		free()
	}, nil
}
