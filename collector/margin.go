package collector

import (
	"sync"
	"time"
)

const (
	// timeoutMargin is the part of the scrape timeout reserved for evaluating the results and for encoding and
	// sending the response.
	timeoutMargin = 250 * time.Millisecond
	// lagWindow is how long a slow response is remembered. During that time, scrapes reserve more of their
	// timeout for building the response.
	lagWindow = 5 * time.Minute
)

// responseMargin returns how much of a scrape's timeout to reserve for building and sending the response, up
// to half of the timeout. The lag argument is the longest time that a recent response took to build, or 0 if
// unknown. It is doubled to allow for scheduling delays before and after the handler, which cannot be
// measured.
func responseMargin(timeout, lag time.Duration) time.Duration {
	return min(timeoutMargin, timeout/4) + min(2*lag, timeout/4)
}

// lagTracker remembers the longest recent lag, which is the time from the end of an observation
// until the response is ready. It is safe for concurrent use.
type lagTracker struct {
	mu         sync.Mutex // guards the fields below
	worstLag   time.Duration
	recordedAt time.Time // when the worst lag was recorded
}

// add records how long a scrape took to build its response after querying etcd.
func (l *lagTracker) add(lag time.Duration, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if lag >= l.worstLag || now.Sub(l.recordedAt) > lagWindow {
		l.worstLag, l.recordedAt = lag, now
	}
}

// recent returns the longest recorded lag, or 0 if that measurement is older than lagWindow.
func (l *lagTracker) recent(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if now.Sub(l.recordedAt) > lagWindow {
		return 0
	}
	return l.worstLag
}
