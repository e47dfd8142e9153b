package fleet

// Hundreds of clusters must not be asked in the same instant. Their rounds would wait for our own
// CPU, and that wait would pass for the latency of their members, or for members that are down.
// paced spreads the rounds of a scrape, and admit the first rounds after a start or a reload. Neither
// merges or drops a round. collector/batch.go explains the whole way of a scrape.

import (
	"context"
	"fmt"
	"runtime"
	"runtime/metrics"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

const (
	// unpacedRounds is how many rounds of a scrape begin without waiting.
	unpacedRounds = 40
	// roundPace is a little more than the CPU time of a round.
	roundPace = 2 * time.Millisecond
	// paceDivisor divides the caller's time. The last cluster is asked within the first of these parts.
	paceDivisor = 16
)

// paced calls ask for 0 to n-1 concurrently, and waits for all. After the first few, a call begins
// when another one ends, or after roundPace, so that clusters that hang do not hold up the others.
func paced(ctx context.Context, n int, ask func(i int)) {
	ctx, cancel := withTimeFraction(ctx, paceDivisor)
	defer cancel()

	var wg sync.WaitGroup
	ended := make(chan struct{}, n)
	for i := range n {
		if i >= unpacedRounds {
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

// withTimeFraction returns a context that ends after the nth part of the time that ctx has left.
func withTimeFraction(ctx context.Context, n time.Duration) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, time.Until(deadline)/n)
	}
	return context.WithCancel(ctx)
}

// The first round of a cluster takes twenty times the CPU of a later one, for its TLS handshakes. If
// hundreds began at once, or at a pace that suits another machine, they would time out while
// they wait for each other, and healthy members would be reported as down.
const (
	// admitAtOnce is how many new clusters do not wait.
	admitAtOnce = 8
	// admitPace is the least time between two further ones, and admitLimit the most.
	admitPace, admitLimit = 10 * time.Millisecond, 250 * time.Millisecond
)

// admit calls ask for 0 to n-1 concurrently, and waits for all. After the first few, a call
// begins when busy returns false. Clusters that hang take no CPU, so they hold up no others.
func admit(ctx context.Context, n int, busy func() bool, ask func(i int)) {
	var wg sync.WaitGroup
	for i := range n {
		if i >= admitAtOnce {
			awaitIdleCPU(ctx, busy)
		}
		wg.Go(func() { ask(i) })
	}
	wg.Wait()
}

// awaitIdleCPU waits until busy returns false: at least for admitPace, and at most for admitLimit.
func awaitIdleCPU(ctx context.Context, busy func() bool) {
	for waited := admitPace; ; waited += admitPace {
		slept := background.Sleep(ctx, admitPace)
		if !slept || waited >= admitLimit || !busy() {
			return
		}
	}
}

// cpuBusy reports whether goroutines wait for a CPU.
func cpuBusy() bool {
	s := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/running:goroutines"}}
	metrics.Read(s)
	return int(s[0].Value.Uint64()+s[1].Value.Uint64()) > runtime.GOMAXPROCS(0)
}

// startFirstRounds makes the first rounds of new monitors in the background, and then calls done.
// Until its turn has come, nobody else asks a cluster either. The caller holds f.mu.
func (f *Fleet) startFirstRounds(monitors []*monitor, done func()) {
	turns := make([]chan struct{}, len(monitors))
	for i, m := range monitors {
		m.users.Add(1)
		turns[i] = make(chan struct{})
		m.queued.Store(&turns[i])
	}

	f.work.Go(func() {
		defer done()
		admit(f.base, len(monitors), cpuBusy, func(i int) {
			m := monitors[i]
			defer m.users.Done()
			m.queued.Store(nil)
			close(turns[i])
			if m.retired.Load() { // its events would pass for those of its successor
				return
			}

			ctx, cancel := context.WithTimeout(f.base, observeLimit)
			defer cancel()
			m.view(m.observe(ctx))
		})
	})
}

// awaitAdmission waits until the cluster may be asked. It returns false after half of the caller's time.
func (m *monitor) awaitAdmission(ctx context.Context) bool {
	turn := m.queued.Load()
	if turn == nil {
		return true
	}
	ctx, cancel := withTimeFraction(ctx, 2)
	defer cancel()
	select {
	case <-*turn:
		return true
	case <-ctx.Done():
		return false
	}
}

// AwaitTurns returns when the first round of every cluster has begun, or when ctx is cancelled;
// it must have no deadline. That takes seconds for hundreds of clusters, whose Views are empty until then.
func (f *Fleet) AwaitTurns(ctx context.Context) {
	monitors, release := f.acquire()
	defer release()
	for _, m := range monitors {
		m.awaitAdmission(ctx)
	}
}

// turnLimit bounds the wait for a cluster that a reload has replaced together with hundreds of others.
const turnLimit = 5 * time.Minute

// AwaitView returns a new View of a cluster from view, which is like Fleet.View. One whose turn has
// not come says nothing about the cluster, so it is asked again.
func AwaitView(ctx context.Context, view func(context.Context, string) (View, error), name string) (View, error) {
	ctx, cancel := context.WithTimeout(ctx, turnLimit)
	defer cancel()
	for {
		once, cancel := context.WithTimeout(ctx, observeLimit)
		v, err := view(once, name)
		cancel()
		if err != nil || !v.Verdict.Start.IsZero() {
			return v, err
		}
		if !background.Sleep(ctx, time.Second) {
			return v, fmt.Errorf("the cluster could not be observed: %w", ctx.Err())
		}
	}
}
