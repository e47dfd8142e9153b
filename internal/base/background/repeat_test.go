package background

import (
	"context"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// TestRepeatRunsUntilContextIsDone: calls never overlap, the pause counts from the end of a call, and no
// call begins after the end.
func TestRepeatRunsUntilContextIsDone(t *testing.T) {
	for name, c := range map[string]struct {
		end   time.Duration // of the context
		calls int
		done  time.Duration // when wg stops waiting
	}{
		"during a pause": {end: 8 * time.Second, calls: 2, done: 8 * time.Second},
		"during a call":  {end: 9*time.Second + time.Millisecond, calls: 3, done: 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), c.end)
				defer cancel()
				var wg sync.WaitGroup
				calls, start := 0, time.Now()
				Repeat(ctx, &wg, time.Second, func() time.Duration {
					calls++
					time.Sleep(time.Second)
					return 3 * time.Second
				})
				wg.Wait()
				if took := time.Since(start); calls != c.calls || took != c.done {
					t.Errorf("%d calls in %v, want %d in %v", calls, took, c.calls, c.done)
				}
				time.Sleep(time.Minute)
				if calls != c.calls {
					t.Errorf("%d calls after the end", calls-c.calls)
				}
			})
		})
	}
}

// TestRepeatNeverRunsWithCancelledContext: if the context has already ended, there is no call. Which of
// the two callbacks comes first is random, so it is tried many times.
func TestRepeatNeverRunsWithCancelledContext(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var wg sync.WaitGroup
	var calls atomic.Int32
	for range 1000 {
		Repeat(ctx, &wg, 0, func() time.Duration { calls.Add(1); return time.Hour })
	}
	wg.Wait()
	if n := calls.Load(); n != 0 {
		t.Errorf("%d calls", n)
	}
}
