package membermetrics

import (
	"context"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

// Even a nearby member can count as slow after one hiccup, so an outage elsewhere must not delay slow members.
func TestSilentMembersDoNotQueueAheadOfOthers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ took, maxWait time.Duration }{
		"quick": {time.Millisecond, quickLease},
		"slow":  {time.Second, slowLease + quickLease},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, slots := New(Options{Throttle: NewThrottle()}), make(chan struct{}, 8)
				defer r.Close()

				var waiting sync.WaitGroup
				defer waiting.Wait()
				ctx, cancel := context.WithCancel(t.Context())
				defer cancel()
				for range 1000 {
					waiting.Go(func() {
						s := &source{pace: paceOf(readTimeout, context.DeadlineExceeded)}
						if release, err := r.awaitTurn(ctx, s, slots); err == nil {
							<-ctx.Done()
							release()
						}
					})
				}
				time.Sleep(5 * time.Second)

				began := time.Now()
				release, err := r.awaitTurn(ctx, &source{pace: paceOf(c.took, nil)}, slots)
				if err != nil {
					t.Fatal(err)
				}
				defer release()
				if waited := time.Since(began); waited > c.maxWait {
					t.Errorf("it waited %v behind the silent members", waited)
				}
			})
		})
	}
}
