package textfile

import (
	"errors"
	"io/fs"
	"sync"
	"time"
)

const (
	// accessTimeout is the timeout for accessing a small file.
	accessTimeout = 5 * time.Second
	// maxBlockedAccesses is the maximum number of timed-out accesses to one path that may still be blocked.
	// Each holds an OS thread, so further accesses fail immediately. The limit is above one so that the path
	// can be read again after the hanging file has been replaced.
	maxBlockedAccesses = 8
)

// ErrBlocked is the error that [WithTimeout] wraps when a file access times out.
var ErrBlocked = errors.New("reading the file timed out after " + accessTimeout.String() + ": check that its file system is responding")

// blockedAccesses counts, per file name, the accesses that have timed out and are still blocked.
var blockedAccesses = accessCounts{byName: map[string]int{}}

type accessCounts struct {
	mu     sync.Mutex // guards byName
	byName map[string]int
}

// add adds n to the count for name and returns the new count.
func (c *accessCounts) add(name string, n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byName[name] += n
	if c.byName[name] == 0 {
		delete(c.byName, name)
	}
	return c.byName[name]
}

// WithTimeout runs access on the named file and returns its result. If access blocks, as on a network file
// system whose server is down, it returns a *fs.PathError that wraps ErrBlocked. A blocked access cannot be
// cancelled and keeps running in the background, so it must be read-only.
func WithTimeout[T any](name string, access func() (T, error)) (T, error) {
	var none, value T
	if blockedAccesses.add(name, 0) >= maxBlockedAccesses {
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

	blockedAccesses.add(name, 1)
	go func() {
		<-done
		blockedAccesses.add(name, -1)
	}()
	return none, &fs.PathError{Op: "read", Path: name, Err: ErrBlocked}
}
