package config

import (
	"context"
	"net"
)

// Network opens the connections to members in place of the operating system. Tests on simulated
// time need one in memory. It is an interface because a reload compares clusters, and functions
// cannot be compared.
type Network interface {
	// Dial is like d.DialContext.
	Dial(ctx context.Context, d *net.Dialer, network, address string) (net.Conn, error)
}
