package benchmark

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"sync/atomic"
	"time"
)

// phase is one stage of a benchmark: populating the keys, warming up or measuring. Its operations
// are numbered from 0, and workers claim them by incrementing a shared counter.
type phase struct {
	work   workload
	pacer  *pacer // nil for a closed loop
	ramp   time.Duration
	record bool
	start  time.Time

	next  atomic.Int64 // index of the next operation to start
	limit atomic.Int64 // maximum number of operations to start
	ended atomic.Int64
	once  sync.Once
	done  chan struct{} // closed when all operations have ended and no more may start
}

// unlimited is the operation limit for a phase that is bounded by time instead.
const unlimited = math.MaxInt64 / 2

func newPhase(work workload, ops int64) *phase {
	p := &phase{work: work, done: make(chan struct{})}
	p.limit.Store(ops)
	return p
}

// since returns the time since the start of the phase, in nanoseconds.
func (p *phase) since(t time.Time) int64 { return int64(t.Sub(p.start)) }

// claim reserves the next operation for the caller, and returns its index and scheduled start time.
// It returns ok = false if no operations are left or the next one is not due yet. In a closed loop,
// operations are due immediately.
func (p *phase) claim(now int64) (index, due int64, ok bool) {
	if p.pacer == nil {
		index = p.next.Add(1) - 1
		return index, now, index < p.limit.Load()
	}
	for {
		index = p.next.Load()
		if index >= p.limit.Load() {
			return 0, 0, false
		}
		due = p.pacer.due(index)
		if due > now {
			return 0, 0, false
		}
		if p.next.CompareAndSwap(index, index+1) {
			return index, due, true
		}
	}
}

// overdue reports whether the next operation is due.
func (p *phase) overdue() bool {
	index := p.next.Load()
	return index < p.limit.Load() && p.pacer.due(index) <= p.since(time.Now())
}

// stop prevents further operations from starting.
func (p *phase) stop() {
	started := p.next.Swap(unlimited)
	if started < p.limit.Load() {
		p.limit.Store(started)
	}
	p.closeIfDone()
}

// started returns the number of operations that were started. Call it only after p.stop.
func (p *phase) started() int64 { return min(p.limit.Load(), p.next.Load()) }

// end records that n more operations have finished, and closes p.done if they were the last.
func (p *phase) end(n int) {
	p.ended.Add(int64(n))
	p.closeIfDone()
}

func (p *phase) closeIfDone() {
	if p.ended.Load() >= p.limit.Load() {
		p.once.Do(func() { close(p.done) })
	}
}

// phaseResult is the result of a phase.
type phaseResult struct {
	startTime time.Time
	duration  time.Duration
	cpu       cpuUsage
	runnable  *float64 // the mean of this host's run queue, or nil if unknown
	started   int64    // number of operations started
	ended     int64
	neverSent int64 // operations that were due but not sent before the phase ended

	undeliveredEvents int64 // events that never reached a watcher
	points, tenths    []Point
	recorders         []*recorder
}

// succeeded returns the number of successful operations.
func (p phaseResult) succeeded() int64 {
	n := p.ended
	for _, r := range p.recorders {
		r.mu.Lock()
		for _, f := range r.failures {
			n -= f.count
		}
		r.mu.Unlock()
	}
	return n
}

// runPhase runs a phase for the given time or, if limit is 0, until all its operations have
// completed. If the phase is cut short, runPhase returns partial results and an error.
func (d *driver) runPhase(p *phase, limit time.Duration) (phaseResult, error) {
	timer, err := newPreciseTimer()
	if err != nil {
		return phaseResult{}, err
	}
	defer timer.close()

	sleep := timer.sleep
	if d.c.Cluster.Network != nil {
		sleep = time.Sleep // A simulated network may use a fake clock, which kernel timers ignore.
	}

	d.mu.Lock()
	d.recorders, d.kinds, d.openLoop = map[recorderKey]*recorder{}, p.work.kinds(), p.pacer != nil
	d.mu.Unlock()

	cpu := startCPUMeter()
	p.start = time.Now()
	for _, w := range d.workers {
		w.enterPhase(p)
	}

	s := newSeries(d, p)
	var collecting, starting sync.WaitGroup
	measuring, stopMeasuring := context.WithCancel(context.WithoutCancel(d.ctx))
	var runnable *float64
	if p.record {
		collecting.Go(func() { s.collect(measuring.Done()) })
	}
	if p.record && d.c.Cluster.Network == nil { // A kernel timer would keep a fake clock from advancing.
		collecting.Go(func() { runnable = meanRunQueue(measuring) })
	}
	starting.Go(func() { d.startOperations(p, sleep) })

	err = d.await(p, limit)
	result := phaseResult{startTime: p.start, duration: time.Since(p.start)}
	result.cpu = cpu.read()

	p.stop()
	starting.Wait()
	stopMeasuring()
	collecting.Wait()

	result.started, result.ended = p.started(), p.ended.Load()
	result.points, result.tenths, result.runnable = s.points, s.tenths, runnable
	result.recorders = d.allRecorders()
	return result, err
}

// await waits until phase p completes, its time limit expires or the run is cancelled. It then waits
// for the operations that are still in flight.
func (d *driver) await(p *phase, limit time.Duration) error {
	var deadline <-chan time.Time
	if limit > 0 {
		// Allow a grace period for operations that are due at the very end, or that piled up while etcd was
		// stalled.
		if p.pacer != nil {
			limit += d.c.Timeout
		}
		deadline = time.After(limit)
	}

	select {
	case <-p.done:
		return nil
	case <-deadline:
	case <-d.ctx.Done():
	}
	p.stop()

	// Wait for calls in flight, because a write that completes after the cleanup would leave its key
	// behind. After an interrupt, wait only briefly.
	wait := d.c.Timeout + d.c.Timeout/5 + 100*time.Millisecond + d.c.maxLoginDelay()
	interrupted := d.ctx.Done()
	if d.ended() {
		interrupted = nil
		if !errors.As(context.Cause(d.ctx), new(fuseError)) {
			wait = min(wait, time.Second)
		}
	}
	select {
	case <-p.done:
	case <-time.After(wait):
	case <-interrupted:
	}

	if d.ended() {
		return context.Cause(d.ctx)
	}
	if remaining := p.started() - p.ended.Load(); remaining > 0 {
		return fmt.Errorf("%d operations were still in flight after their timeout", remaining)
	}
	return nil
}
