package observe

import (
	"sync"
	"time"
)

// probeQueue has the probes of one kind that are due at one endpoint.
//
// Only one request is under way, so that none pile up on a member that hangs. But clients do not
// wait for each other, and a stall of ten seconds delays ten seconds' worth of their requests. So the
// probes that become due meanwhile share the next request, and each counts from when it was due.
type probeQueue struct {
	mu   sync.Mutex // guards the fields below
	busy bool
	due  []time.Time // of the probes that have not been sent
}

// add queues a probe. If it returns true, the caller must send requests until take returns nothing.
func (q *probeQueue) add(due time.Time) (mustSend bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	mustSend = !q.busy
	q.busy = true
	q.due = append(q.due, due)
	return mustSend
}

// take returns the due times of the probes that the next request stands for.
func (q *probeQueue) take() []time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	due := q.due
	q.due = nil
	q.busy = len(due) > 0
	return due
}

// clientLatency is how long a client would have waited in place of a probe that was queued for a
// while, and whose request then took some time.
//
// If the request before it timed out, the member was silent all along, and the times add up. If that
// request was answered, a client's would have been served beside it: with a steady delay of 3 s,
// every client waits 3 s, and not up to 6.
func clientLatency(queued, took time.Duration, afterTimeout bool) time.Duration {
	if afterTimeout {
		return queued + took
	}
	return max(queued, took)
}
