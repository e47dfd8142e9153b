package benchmark

import (
	"math"
	"time"
)

// pacer calculates when each operation of a fixed-rate run is due to start. The schedule does not
// depend on how fast etcd responds.
type pacer struct {
	rate float64 // operations per second
	ramp float64 // duration of the ramp-up from zero to the full rate, in seconds
}

// due returns when operation i should start, in nanoseconds since the start of
// the phase.
func (p *pacer) due(i int64) int64 {
	rampOps := p.rate * p.ramp / 2 // number of operations that are due during the ramp-up
	if n := float64(i); n < rampOps {
		return int64(math.Sqrt(2*n*p.ramp/p.rate) * 1e9)
	}
	return int64((p.ramp + (float64(i)-rampOps)/p.rate) * 1e9)
}

// count returns the number of operations that are due between the start of the phase and time t.
func (p *pacer) count(t time.Duration) int64 {
	s := t.Seconds()
	if s < p.ramp {
		return int64(math.Ceil(p.rate * s * s / (2 * p.ramp)))
	}
	return int64(math.Ceil(p.rate * (s - p.ramp/2)))
}

// startOperations generates the load for phase p. In a fixed-rate phase, it starts each operation at
// its scheduled time on any worker with spare capacity. If all workers are busy, they start the
// overdue operations themselves as responses arrive.
func (d *driver) startOperations(p *phase, sleep func(time.Duration)) {
	if p.pacer == nil {
		d.startClients(p, sleep)
		return
	}

	const maxSleep = 10 * time.Millisecond // wake up often enough to notice the end of the phase
	toFlush := make([]*worker, 0, len(d.workers))
	for turn := 0; ; {
		index := p.next.Load()
		if index >= p.limit.Load() {
			return
		}

		if wait := time.Duration(p.pacer.due(index) - p.since(time.Now())); wait > 0 {
			sleep(min(wait, maxSleep))
			continue
		}

		toFlush = toFlush[:0]
		busyWorkers := 0 // consecutive workers without capacity
		for busyWorkers < len(d.workers) && p.overdue() {
			w := d.workers[turn%len(d.workers)]
			turn++
			if !w.startNext() {
				busyWorkers++
				continue
			}
			busyWorkers = 0
			if len(toFlush) == 0 || toFlush[len(toFlush)-1] != w {
				toFlush = append(toFlush, w)
			}
		}

		for _, w := range toFlush {
			w.flush()
		}
		if busyWorkers > 0 {
			sleep(time.Millisecond)
		}
	}
}

// startClients starts each client's first operation in a closed-loop phase. The clients start
// together, or are staggered over p.ramp if it is set. From then on, each response triggers the
// client's next operation.
func (d *driver) startClients(p *phase, sleep func(time.Duration)) {
	total := d.c.Connections * d.c.Clients
	for i := range total {
		due := int64(p.ramp) * int64(i) / int64(total)
		for wait := due - p.since(time.Now()); wait > 0; wait = due - p.since(time.Now()) {
			select {
			case <-p.done:
				return
			default:
			}
			sleep(min(time.Duration(wait), 10*time.Millisecond))
		}
		w := d.workers[i%len(d.workers)]
		w.startNext()
		if p.ramp > 0 || i >= total-len(d.workers) {
			w.flush()
		}
	}
}
