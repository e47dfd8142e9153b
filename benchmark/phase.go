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

// phase is one part of the load: writing the keys, the warm-up, or the
// measurement. Operations are numbered from 0. Connections share only the
// counter for the next number.
type phase struct {
	work   workload
	pacer  *pacer // nil for a closed loop
	ramp   time.Duration
	record bool
	start  time.Time

	next  atomic.Int64 // number of the next operation
	limit atomic.Int64 // operations that may start
	ended atomic.Int64
	once  sync.Once
	done  chan struct{} // closed when all operations have ended and no more may start
}

// unlimited is the limit of a phase that ends after a certain time.
const unlimited = math.MaxInt64 / 2

func newPhase(work workload, ops int64) *phase {
	p := &phase{work: work, done: make(chan struct{})}
	p.limit.Store(ops)
	return p
}

// since returns the time since the start of the phase, in nanoseconds.
func (p *phase) since(t time.Time) int64 { return int64(t.Sub(p.start)) }

// claim takes the next operation if it is due, and returns when it was due. In
// a closed loop, an operation is always due.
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
	begun := p.next.Swap(unlimited)
	if begun < p.limit.Load() {
		p.limit.Store(begun)
	}
	p.closeIfDone()
}

// begun returns how many operations were started. Valid after stop.
func (p *phase) begun() int64 { return min(p.limit.Load(), p.next.Load()) }

// end counts operations that have ended.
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
	began     time.Time
	took      time.Duration
	cpu       time.Duration // of this process; 0 if unknown
	hostBusy  *float64      // fraction of this host's CPU in use
	begun     int64         // operations
	ended     int64
	neverSent int64 // were due but not sent before the phase ended

	undelivered    int64 // to watchers
	points, tenths []Point
	recorders      []*recorder
}

// succeeded returns the number of successful operations.
func (o phaseResult) succeeded() int64 {
	n := o.ended
	for _, r := range o.recorders {
		r.mu.Lock()
		for _, f := range r.failures {
			n -= f.count
		}
		r.mu.Unlock()
	}
	return n
}

// runPhase runs a phase until limit has passed, or, if limit is 0, until its
// operations have ended. If it returns an error, the phase was cut short, and
// the outcome has the results until then.
func (d *driver) runPhase(p *phase, limit time.Duration) (phaseResult, error) {
	timer, err := newPreciseTimer()
	if err != nil {
		return phaseResult{}, err
	}
	defer timer.close()

	sleep := timer.sleep
	if d.c.Cluster.Network != nil {
		sleep = time.Sleep // Time may be simulated, too, and a timer of the kernel does not follow it.
	}

	d.mu.Lock()
	d.recorders, d.kinds, d.scheduled = map[recorderKey]*recorder{}, len(p.work.kinds()), p.pacer != nil
	d.mu.Unlock()

	cpu := startCPUMeter()
	p.start = time.Now()
	for _, w := range d.workers {
		w.enter(p)
	}

	s := newSeries(d, p)
	var collecting, starting sync.WaitGroup
	stopped := make(chan struct{})
	if p.record {
		collecting.Go(func() { s.collect(stopped) })
	}
	starting.Go(func() { d.startOperations(p, sleep) })

	err = d.await(p, limit)
	o := phaseResult{began: p.start, took: time.Since(p.start)}
	o.cpu, o.hostBusy = cpu.read()

	p.stop()
	starting.Wait()
	close(stopped)
	collecting.Wait()

	o.begun, o.ended = p.begun(), p.ended.Load()
	o.points, o.tenths = s.points, s.tenths
	o.recorders = d.allRecorders()
	return o, err
}

// await waits for the end of a phase and of the operations in flight.
func (d *driver) await(p *phase, limit time.Duration) error {
	var deadline <-chan time.Time
	if limit > 0 {
		// Operations due at the very end are still sent, as are those that
		// piled up while etcd stalled, but not forever.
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

	// Every call has a timeout. After an interrupt we wait only briefly, to
	// give etcd time for its last writes: keys written after the cleanup would
	// be left behind.
	wait := d.c.Timeout + d.c.Timeout/5 + 100*time.Millisecond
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
	if left := p.begun() - p.ended.Load(); left > 0 {
		return fmt.Errorf("%d operations did not end", left)
	}
	return nil
}
