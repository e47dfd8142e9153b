package observe

import (
	"sync"
	"sync/atomic"
	"time"
)

// probeQueue holds the pending probes of one type for one endpoint.
//
// Only one request is in flight at a time, so requests do not pile up on a hanging member. Real
// clients do not wait for each other, however, so a ten-second stall delays ten seconds' worth of
// their requests. To avoid this coordinated omission, all probes that become due in the meantime
// share the next request, and each is measured from its due time.
type probeQueue struct {
	down atomic.Bool // the last request found the member down

	mu   sync.Mutex // guards the fields below
	busy bool
	due  []time.Time // the due times of the unsent probes
}

// add queues a probe. It returns true if no goroutine is draining the queue, in which case the
// caller must drain it by calling q.take until the result is empty.
func (q *probeQueue) add(due time.Time) (mustSend bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	mustSend = !q.busy
	q.busy = true
	q.due = append(q.due, due)
	return mustSend
}

// take empties the queue and returns the due times of the probes that will share the next request.
func (q *probeQueue) take() []time.Time {
	q.mu.Lock()
	defer q.mu.Unlock()
	due := q.due
	q.due = nil
	q.busy = len(due) > 0
	return due
}

// clientLatency estimates the latency that a real client would have seen, given how long a probe
// was queued and how long its request took.
//
// If the previous request timed out, the member was unresponsive throughout, so the two durations
// add up. Otherwise, a client's request would have been served concurrently with the previous one.
// For example, with a constant delay of 3 s, every client waits 3 s rather than up to 6 s.
func clientLatency(queued, took time.Duration, afterTimeout bool) time.Duration {
	if afterTimeout {
		return queued + took
	}
	return max(queued, took)
}
