package textfile

import (
	"errors"
	"io/fs"
	"sync"
	"time"
)

const (
	// accessTimeout is how long the access to a small file may take.
	accessTimeout = 5 * time.Second
	// maxStuck is how many accesses to one file may have stayed behind before further ones fail
	// at once, because each holds a thread. With only one, a file that replaces the blocked one
	// could not be read.
	maxStuck = 8
)

// ErrBlocked is the reason of an error of Promptly.
var ErrBlocked = errors.New("reading the file timed out after " + accessTimeout.String() + ": check that its file system is responding")

// stuck counts, by file, the accesses that have stayed behind and not ended yet.
var stuck = counts{of: map[string]int{}}

type counts struct {
	mu sync.Mutex // guards of
	of map[string]int
}

// add returns the new count.
func (c *counts) add(name string, n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.of[name] += n
	if c.of[name] == 0 {
		delete(c.of, name)
	}
	return c.of[name]
}

// Promptly returns the result of an access to the named file, or a *fs.PathError with ErrBlocked
// if it blocks, as on a network disk whose server is down. Nothing can end such an access: it
// stays behind, so it must only read.
func Promptly[T any](name string, access func() (T, error)) (T, error) {
	var none, value T
	if stuck.add(name, 0) >= maxStuck {
		return none, &fs.PathError{Op: "read", Path: name, Err: ErrBlocked}
	}

	var err error
	done := make(chan struct{})
	go func() {
		defer close(done)
		value, err = access()
	}()
	select {
	case <-done:
		return value, err
	case <-time.After(accessTimeout):
	}

	stuck.add(name, 1)
	go func() {
		<-done
		stuck.add(name, -1)
	}()
	return none, &fs.PathError{Op: "read", Path: name, Err: ErrBlocked}
}
