package config

import (
	"context"
	"net"
)

// Network replaces the operating system's network for connections to members. Tests that use simulated time
// need an in-memory implementation. It is an interface rather than a function so that a reload can compare
// Cluster values.
type Network interface {
	// Dial is like d.DialContext.
	Dial(ctx context.Context, d *net.Dialer, network, address string) (net.Conn, error)
}
