package local

import (
	"context"
	"net"
	"net/netip"
	"time"
)

// lookUpTimeout is short, because DNS may depend on the cluster that is down.
const lookUpTimeout = 2 * time.Second

// NewLookUp returns a function that resolves each name once. An address stands for itself. It returns nothing for a
// name that does not resolve.
func NewLookUp(ctx context.Context) func(string) []netip.Addr {
	known := map[string][]netip.Addr{}
	return func(name string) []netip.Addr {
		if addresses, ok := known[name]; ok {
			return addresses
		}

		limited, cancel := context.WithTimeout(ctx, lookUpTimeout)
		defer cancel()
		addresses, _ := net.DefaultResolver.LookupNetIP(limited, "ip", name) // The caller treats no address as unknown.
		for i, address := range addresses {
			addresses[i] = address.Unmap().WithZone("")
		}
		known[name] = addresses
		return addresses
	}
}
