package fleet

// This file staggers the rounds of large fleets. If hundreds of clusters were queried at once,
// their rounds would compete for our CPU, and the delay would be mistaken for slow or failed
// members. runPaced staggers the rounds of a scrape, and runWhenIdle staggers the first rounds
// after a start or reload. Neither merges or drops rounds. See collector/batch.go for an overview
// of the scrape path.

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
	// unpacedRounds is the number of clusters that a scrape queries immediately. The rest are
	// staggered.
	unpacedRounds = 40
	// roundPace is the maximum delay between starting two rounds. It is slightly more than the CPU
	// time of one round.
	roundPace = 2 * time.Millisecond
	// paceDivisor limits the time spent staggering rounds. The limit is the time until the caller's
	// deadline divided by paceDivisor.
	paceDivisor = 16
)

// runPaced calls fn(0) to fn(n-1) concurrently and waits for all calls to return. The first unpacedRounds
// calls start at once. Each later call waits for an earlier one to return, but for no longer than roundPace,
// so hanging clusters do not block the others.
func runPaced(ctx context.Context, n int, fn func(i int)) {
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
			fn(i)
			ended <- struct{}{}
		})
	}
	wg.Wait()
}

// withTimeFraction returns a context that expires after 1/n of the time remaining in ctx.
func withTimeFraction(ctx context.Context, n time.Duration) (context.Context, context.CancelFunc) {
	if deadline, ok := ctx.Deadline(); ok {
		return context.WithTimeout(ctx, time.Until(deadline)/n)
	}
	return context.WithCancel(ctx)
}

// A cluster's first round uses twenty times as much CPU as later rounds because of the TLS
// handshakes. If hundreds started at once, they would time out and healthy members would be
// reported as down. No fixed rate suits every machine, so new clusters are admitted when a CPU is
// idle.
const (
	// admissionBurst is the number of new clusters that are admitted without delay.
	admissionBurst = 8
	// Each further cluster waits between minAdmissionDelay and maxAdmissionDelay.
	minAdmissionDelay, maxAdmissionDelay = 10 * time.Millisecond, 250 * time.Millisecond
)

// runWhenIdle calls fn(0) to fn(n-1) concurrently and waits for all calls to return. The first admissionBurst
// calls start at once, and each later call waits for an idle CPU. Hanging clusters use no CPU, so they do not
// block the others.
func runWhenIdle(ctx context.Context, n int, busy func() bool, fn func(i int)) {
	var wg sync.WaitGroup
	for i := range n {
		if i >= admissionBurst {
			awaitIdleCPU(ctx, busy)
		}
		wg.Go(func() { fn(i) })
	}
	wg.Wait()
}

// awaitIdleCPU waits until busy returns false. The wait always lasts between minAdmissionDelay and
// maxAdmissionDelay, unless ctx ends.
func awaitIdleCPU(ctx context.Context, busy func() bool) {
	for waited := minAdmissionDelay; ; waited += minAdmissionDelay {
		slept := background.Sleep(ctx, minAdmissionDelay)
		if !slept || waited >= maxAdmissionDelay || !busy() {
			return
		}
	}
}

// cpuBusy reports whether any goroutines are waiting for a CPU.
func cpuBusy() bool {
	s := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}, {Name: "/sched/goroutines/running:goroutines"}}
	metrics.Read(s)
	return int(s[0].Value.Uint64()+s[1].Value.Uint64()) > runtime.GOMAXPROCS(0)
}

// startFirstRounds runs the first round of each new monitor in the background and then calls done.
// Other callers cannot query a cluster until it has been admitted here. The caller must hold f.mu.
func (f *Fleet) startFirstRounds(monitors []*monitor, done func()) {
	admitted := make([]chan struct{}, len(monitors))
	for i, m := range monitors {
		m.refs.Add(1)
		admitted[i] = make(chan struct{})
		m.admitted.Store(&admitted[i])
	}

	f.work.Go(func() {
		defer done()
		runWhenIdle(f.baseCtx, len(monitors), cpuBusy, func(i int) {
			m := monitors[i]
			defer m.refs.Done()
			m.admitted.Store(nil)
			close(admitted[i])
			// Skip a retired monitor, because its events would be attributed to its replacement.
			if !m.retired.Load() {
				m.view(m.observeNow(f.baseCtx))
			}
		})
	})
}

// awaitAdmission waits until the cluster is admitted for its first round. It gives up and returns
// false after half of the time remaining in ctx.
func (m *monitor) awaitAdmission(ctx context.Context) bool {
	admitted := m.admitted.Load()
	if admitted == nil {
		return true
	}
	ctx, cancel := withTimeFraction(ctx, 2)
	defer cancel()
	return background.Await(ctx, *admitted)
}

// AwaitAdmission blocks until every cluster's first round has started or ctx is cancelled. The context
// must not have a deadline. With hundreds of clusters this takes seconds, during which their Views
// are empty.
func (f *Fleet) AwaitAdmission(ctx context.Context) {
	monitors, release := f.acquire()
	defer release()
	for _, m := range monitors {
		m.awaitAdmission(ctx)
	}
}

// admissionTimeout limits the wait for a cluster's first round, which can be long if a reload
// replaced hundreds of clusters.
const admissionTimeout = 5 * time.Minute

// AwaitView calls the view function repeatedly until it returns a non-empty View or an error. A View is empty
// while the cluster is queued for its first round. The function must behave like Fleet.View.
func AwaitView(ctx context.Context, view func(context.Context, string) (View, error), name string) (View, error) {
	ctx, cancel := context.WithTimeout(ctx, admissionTimeout)
	defer cancel()
	for {
		attemptCtx, cancel := context.WithTimeout(ctx, roundTimeout)
		v, err := view(attemptCtx, name)
		cancel()
		if err != nil || !v.Verdict.Start.IsZero() {
			return v, err
		}
		if !background.Sleep(ctx, time.Second) {
			return v, fmt.Errorf("the cluster could not be observed: %w", ctx.Err())
		}
	}
}
