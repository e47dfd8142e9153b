package collector

import (
	"sync"
	"time"
)

const (
	// timeoutMargin is the part of the timeout reserved for evaluating and
	// encoding the results, and for the network.
	timeoutMargin = 250 * time.Millisecond
	// lagWindow is how long a slow scrape continues to increase the margin of later scrapes.
	lagWindow = 5 * time.Minute
)

// responseMargin returns how much of a scrape's timeout to reserve for building and sending the
// response, up to half of the timeout. The lag argument is the longest time this has taken
// recently, or 0 if unknown. It is doubled to allow for scheduling delays before and after the
// handler, which cannot be measured.
func responseMargin(timeout, lag time.Duration) time.Duration {
	return min(timeoutMargin, timeout/4) + min(2*lag, timeout/4)
}

// lagTracker remembers the longest recent lag, which is the time from the end of an observation
// until the response is ready. It is safe for concurrent use.
type lagTracker struct {
	mu    sync.Mutex // guards the fields below
	worst time.Duration
	at    time.Time // when worst was measured
}

// add records how long a scrape took after its observation.
func (l *lagTracker) add(lag time.Duration, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if lag >= l.worst || now.Sub(l.at) > lagWindow {
		l.worst, l.at = lag, now
	}
}

// recent returns the longest lag, 0 if there was no scrape for a while.
func (l *lagTracker) recent(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Sub(l.at) > lagWindow {
		return 0
	}
	return l.worst
}
