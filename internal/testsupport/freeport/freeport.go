// Package freeport finds free loopback ports for the servers of tests and of make run. The
// ports stay reserved until they are used, and while a server is restarted.
package freeport

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"testing"
)

// The ports are below the ephemeral port range of operating systems. They are allocated in
// blocks: the process that listens on the first port of a block owns the block. That way,
// the tests of several packages, which run as separate processes, never get the same port.
// Unlike with a lock file, the block is released when the process ends.
const (
	firstPort  = 15000
	blockCount = 170
	blockSize  = 100
)

// claimed holds the port blocks that this process has claimed.
var claimed struct {
	sync.Mutex
	guards    []net.Listener // listeners on the first ports of the blocks; never closed
	next, end int            // remaining ports of the last block
}

// Listen listens on a free port.
func Listen() (net.Listener, error) {
	claimed.Lock()
	defer claimed.Unlock()
	for {
		for claimed.next < claimed.end {
			port := claimed.next
			claimed.next++ // never return a port twice
			if ln, err := net.Listen("tcp", Loopback(port)); err == nil {
				return ln, nil
			}
		}
		if err := claimBlock(); err != nil {
			return nil, err
		}
	}
}

// claimBlock reserves a free block of ports. The caller holds the lock.
func claimBlock() error {
	var taken error
	for _, block := range rand.Perm(blockCount) {
		first := firstPort + block*blockSize
		ln, err := net.Listen("tcp", Loopback(first))
		if err != nil {
			taken = err
			continue
		}
		claimed.guards = append(claimed.guards, ln)
		claimed.next, claimed.end = first+1, first+blockSize
		return nil
	}
	return fmt.Errorf("find a free port: %w", errors.Join(errors.New("all port blocks are in use"), taken))
}

// Addr returns the address (host:port) of a free port.
func Addr() (string, error) {
	ln, err := Listen()
	if err != nil {
		return "", err
	}
	return ln.Addr().String(), ln.Close()
}

// For is like Addr, but fails the test if there is no free port.
func For(t testing.TB) string {
	t.Helper()
	addr, err := Addr()
	if err != nil {
		t.Fatal(err)
	}
	return addr
}

// Loopback returns the loopback address with that port, as host:port.
func Loopback(port int) string {
	return net.JoinHostPort("127.0.0.1", strconv.Itoa(port))
}
