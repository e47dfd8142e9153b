package background

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// PauseCheckInterval is the interval at which Pauses checks that the process is running.
	PauseCheckInterval = 250 * time.Millisecond
	// pauseRetention is how long a pause is remembered after it ends.
	pauseRetention = 2 * time.Minute
)

// Pauses detects periods in which this process was not running, for example on a suspended virtual machine.
// Such a pause makes all responses appear slow. The zero value is ready to use.
type Pauses struct {
	mu              sync.Mutex // guards the fields below
	lastSeenRunning time.Time  // when the process was last seen running
	recent          []pause
}

type pause struct{ from, to time.Time }

// Watch looks for pauses until ctx ends.
func (p *Pauses) Watch(ctx context.Context) {
	ticker := time.NewTicker(PauseCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			p.RecordRunning(time.Now())
		}
	}
}

// RecordRunning records that the process was running at the given time. A gap of more than two check intervals since
// the previous call counts as a pause.
func (p *Pauses) RecordRunning(at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.recent = slices.DeleteFunc(p.recent, func(old pause) bool { return at.Sub(old.to) > pauseRetention })
	if !p.lastSeenRunning.IsZero() && at.Sub(p.lastSeenRunning) > 2*PauseCheckInterval {
		p.recent = append(p.recent, pause{p.lastSeenRunning, at})
	}
	if at.After(p.lastSeenRunning) {
		p.lastSeenRunning = at
	}
}

// Overlapping returns the total duration of the pauses that overlap the given period, including their parts
// outside it.
func (p *Pauses) Overlapping(from, to time.Time) (length time.Duration) {
	p.RecordRunning(time.Now()) // After a pause, the caller may run before Watch does.

	p.mu.Lock()
	defer p.mu.Unlock()
	for _, one := range p.recent {
		if one.to.After(from) && one.from.Before(to) {
			length += one.to.Sub(one.from)
		}
	}
	return length
}
