// Package background runs goroutines whose owner waits for them, lets them sleep and wake, and notices pauses of the process.
package background

import "sync"

// Group holds the goroutines of one owner. Unlike with a sync.WaitGroup, it is safe to call
// Go during or after Close: it then does not start the goroutine. The zero Group is ready
// to use.
type Group struct {
	mu      sync.Mutex // guards what follows
	closed  bool
	running sync.WaitGroup
}

// Go runs f in a goroutine and reports true, or reports false because the group
// is closed.
func (g *Group) Go(f func()) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.running.Go(f)
	return true
}

// Close prevents new goroutines from starting and waits until all running ones have ended.
// The caller must make them end first.
func (g *Group) Close() {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	g.running.Wait()
}

// Wake makes the goroutine that receives from c look for work, and never blocks. c needs
// room for one value.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default: // a value is already waiting
	}
}
