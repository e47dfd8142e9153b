package simulated

import (
	"net"
	"testing"
)

// Listener binds [Listen] to a test, giving it the signature that httpserver.Options expects.
func Listener(t testing.TB) func(address string) (net.Listener, error) {
	return func(address string) (net.Listener, error) { return Listen(t, address) }
}
