package simulated

import (
	"net"
	"testing"
)

// Listener returns [Listen] for one test, as httpserver.Options takes it.
func Listener(t testing.TB) func(address string) (net.Listener, error) {
	return func(address string) (net.Listener, error) { return Listen(t, address) }
}
