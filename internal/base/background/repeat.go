package background

import (
	"context"
	"sync"
	"time"
)

// Repeat calls f after the first pause, and again after each pause that f returns,
// until ctx ends. It returns at once; wg waits for the last call. Between two calls
// there is no goroutine: for hundreds of clusters, the stacks of sleeping ones would
// take more memory than their data.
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
		if timer.Stop() { // otherwise the last call is running
			wg.Done()
		}
	})
}
