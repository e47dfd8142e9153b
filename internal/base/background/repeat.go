package background

import (
	"context"
	"sync"
	"time"
)

// Repeat calls f after an initial delay (first), and again after each delay that f returns, until ctx is
// done. It returns immediately; use wg to wait for the last call. No goroutine exists between calls, because
// with hundreds of clusters the stacks of sleeping goroutines would use more memory than the clusters' data.
func Repeat(ctx context.Context, wg *sync.WaitGroup, first time.Duration, f func() time.Duration) {
	var mu sync.Mutex // held while the timer is set or stopped
	var timer *time.Timer
	wg.Add(1)
	mu.Lock()
	defer mu.Unlock()
	timer = time.AfterFunc(first, func() {
		var pause time.Duration
		if ctx.Err() == nil {
			pause = f()
		}
		mu.Lock()
		defer mu.Unlock()
		if ctx.Err() != nil {
			wg.Done()
			return
		}
		timer.Reset(pause)
	})
	context.AfterFunc(ctx, func() {
		mu.Lock()
		defer mu.Unlock()
		if timer.Stop() { // If Stop fails, f is running, and its goroutine calls wg.Done.
			wg.Done()
		}
	})
}
