// Package background provides helpers to start, wake and wait for background goroutines, and detects when the
// whole process was paused.
package background

import "sync"

// Group tracks a set of goroutines. Unlike with a sync.WaitGroup, it is safe to call Go during or after
// Close, in which case no goroutine is started. The zero value is ready to use.
type Group struct {
	mu      sync.Mutex // guards the fields below
	closed  bool
	running sync.WaitGroup
}

// Go runs f in a new goroutine and returns true. If the group is closed, it returns false without running f.
func (g *Group) Go(f func()) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.running.Go(f)
	return true
}

// Close prevents new goroutines from starting and waits for the running ones to return. The caller must
// signal them to stop first.
func (g *Group) Close() {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	g.running.Wait()
}

// Each calls f for all elements concurrently, and waits for the calls to return.
func Each[T any](list []T, f func(T)) {
	var wg sync.WaitGroup
	for _, element := range list {
		wg.Go(func() { f(element) })
	}
	wg.Wait()
}

// Wake signals the goroutine that receives from c, without blocking. c must have a buffer of one.
func Wake(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default: // a value is already waiting
	}
}
