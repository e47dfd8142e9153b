package membermetrics

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Even a nearby member can count as slow after one hiccup, so an outage elsewhere must not delay slow members.
// Members that have just fallen silent still have their old pace, and only urgent requests overtake them.
func TestSilentMembersDoNotQueueAheadOfOthers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		crowd, pace pace
		priority    Priority
		maxWait     time.Duration
	}{
		"quick":                     {crowd: silent, pace: quick, priority: Routine, maxWait: quickLease},
		"slow":                      {crowd: silent, pace: slow, priority: Routine, maxWait: slowLease + quickLease},
		"urgent, silent until now":  {crowd: silent, pace: silent, priority: Urgent, maxWait: quickLease},
		"urgent, behind quick ones": {crowd: quick, pace: quick, priority: Urgent, maxWait: quickLease},
		"urgent, behind slow ones":  {crowd: slow, pace: slow, priority: Urgent, maxWait: slowLease + quickLease},
		"immediate":                 {crowd: slow, pace: silent, priority: Immediate},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s := NewScheduler()
				var waiting sync.WaitGroup
				defer waiting.Wait()
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				for range 1000 {
					waiting.Go(func() { s.run(ctx, Routine, c.crowd, func() { <-ctx.Done() }) })
				}
				time.Sleep(time.Second + time.Millisecond)

				began := time.Now()
				s.run(ctx, c.priority, c.pace, func() {})
				if waited := time.Since(began); waited > c.maxWait {
					t.Errorf("it waited %v behind the silent members", waited)
				}
			})
		})
	}
}

// A saturated link makes all members behind it stall, and each stall causes urgent requests.
func TestUrgentRequestsShareTheSlowSlots(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := NewScheduler()
		var waiting sync.WaitGroup
		defer waiting.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()

		started := make(chan struct{}, 200)
		request := func() {
			started <- struct{}{}
			<-ctx.Done()
		}
		for range 100 {
			waiting.Go(func() { s.run(ctx, Routine, slow, request) })
			waiting.Go(func() { s.run(ctx, Urgent, silent, request) })
		}

		time.Sleep(slowLease - time.Millisecond)
		if len(started) != slowSlots {
			t.Errorf("%d requests are open, want %d", len(started), slowSlots)
		}
	})
}
