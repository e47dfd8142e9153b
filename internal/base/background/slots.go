package background

import (
	"context"
	"runtime"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// slotLease is several times as long as it takes to read the metrics of a nearby member.
	slotLease = 25 * time.Millisecond
	// maxCPUWait is how long a goroutine may wait for a processor before the process counts as short of CPU.
	maxCPUWait = 10 * time.Millisecond
)

// LeaseSlot waits for a place in the semaphore slots, and returns an error if ctx ends first. The slot is
// freed by release, or once slotLease has passed and the process has CPU time to spare.
//
// This smooths a burst of requests without letting silent servers block the others: a request that takes
// longer in an idle process is waiting for the network. Each slot then admits at least 40 requests a second.
// In a busy process, more requests would only slow down everything else.
func LeaseSlot(ctx context.Context, slots chan struct{}) (release func(), err error) {
	return leaseSlot(ctx, slots, runtime.Gosched)
}

// leaseSlot is LeaseSlot with the function that queues for a processor.
func leaseSlot(ctx context.Context, slots chan struct{}, yield func()) (release func(), err error) {
	select {
	case slots <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	var released atomic.Bool
	free := sync.OnceFunc(func() { <-slots })
	due := time.Now().Add(slotLease)
	expiry := time.AfterFunc(slotLease, func() {
		defer free()
		yield()
		for time.Since(due) > maxCPUWait && !released.Load() {
			due = time.Now().Add(slotLease)
			time.Sleep(slotLease)
			yield()
		}
	})

	return func() {
		released.Store(true)
		expiry.Stop()
		free()
	}, nil
}
