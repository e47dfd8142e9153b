package fleet

import (
	"context"
	"sync"
	"time"
)

const (
	// abreast is how many clusters are asked at the same moment. Hundreds would wait for each
	// other's CPU: that counts as the latency of their members, and each takes memory meanwhile.
	abreast = 40
	// roundPace is a little more than the CPU time of a round.
	roundPace = 2 * time.Millisecond
	// paceShare: the last cluster is asked within this part of the caller's time.
	paceShare = 16
)

// paced calls ask for 0 to n-1 concurrently, and waits for all. After the first few, a call begins
// when another one ends, or after roundPace, so that clusters that hang do not hold up the others.
func paced(ctx context.Context, n int, ask func(i int)) {
	ctx, cancel := partOf(ctx, paceShare)
	defer cancel()
	var wg sync.WaitGroup
	ended := make(chan struct{}, n)
	for i := range n {
		if i >= abreast {
			select {
			case <-ended:
			case <-time.After(roundPace):
			case <-ctx.Done():
			}
		}
		wg.Go(func() {
			ask(i)
			ended <- struct{}{}
		})
	}
	wg.Wait()
}

// partOf returns a context that ends after the nth part of the time that ctx has left.
func partOf(ctx context.Context, n time.Duration) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, time.Until(deadline)/n)
	}
	return context.WithCancel(ctx)
}
