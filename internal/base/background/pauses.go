package background

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// Beat is the resolution with which Pauses notices that time passes.
	Beat = 250 * time.Millisecond
	// pausesKept is for how long a pause is remembered.
	pausesKept = 2 * time.Minute
)

// Pauses notices when this process itself did not run, as on a paused virtual machine. All answers
// then seem late. The zero value is ready to use.
type Pauses struct {
	mu     sync.Mutex // guards the fields below
	last   time.Time  // when the process was last seen to run
	recent []pause
}

type pause struct{ from, to time.Time }

// Watch looks for pauses until ctx ends.
func (p *Pauses) Watch(ctx context.Context) {
	ticker := time.NewTicker(Beat)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			p.Saw(time.Now())
		}
	}
}

// Saw notes that the process ran at that time. It counts as paused since the last call if that was long before.
func (p *Pauses) Saw(at time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.recent = slices.DeleteFunc(p.recent, func(old pause) bool { return at.Sub(old.to) > pausesKept })
	if !p.last.IsZero() && at.Sub(p.last) > 2*Beat {
		p.recent = append(p.recent, pause{p.last, at})
	}
	if at.After(p.last) {
		p.last = at
	}
}

// Overlapping returns the whole length of the pauses that overlap a period.
func (p *Pauses) Overlapping(from, to time.Time) (length time.Duration) {
	p.Saw(time.Now()) // After a pause, the caller may run before Watch does.

	p.mu.Lock()
	defer p.mu.Unlock()
	for _, one := range p.recent {
		if one.to.After(from) && one.from.Before(to) {
			length += one.to.Sub(one.from)
		}
	}
	return length
}
