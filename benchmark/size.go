package benchmark

import "fmt"

// These limits keep a run within the memory and the file descriptors of an ordinary machine.
const (
	maxConnections   = 10_000
	maxWatchers      = 10_000
	maxInFlight      = 100_000
	maxBytesInFlight = 512 << 20
)

// CheckSize returns an error if the run exceeds one of the limits.
func (c Config) CheckSize() error {
	switch {
	case c.Connections > maxConnections:
		return fmt.Errorf("connections: %d exceeds the limit of %d", c.Connections, maxConnections)
	case c.Watchers > maxWatchers:
		return fmt.Errorf("watchers: %d exceeds the limit of %d", c.Watchers, maxWatchers)
	case c.allClients() > maxInFlight:
		return fmt.Errorf("connections and clients: their product must not exceed %d concurrent calls", maxInFlight)
	case c.BytesInFlight() > maxBytesInFlight:
		return fmt.Errorf("value size: the keys and values in flight would take %s, but the limit is %s; "+
			"lower it, or the connections, clients, range size, txn ops or watchers", formatMiB(c.BytesInFlight()), formatMiB(maxBytesInFlight))
	}
	return nil
}

// allClients returns a float, which does not overflow.
func (c Config) allClients() float64 { return float64(c.Connections) * float64(c.Clients) }

// BytesInFlight returns the size of the keys and values that the run holds in memory if all its clients are busy.
func (c Config) BytesInFlight() float64 {
	keys := c.allClients() // Each client has its own copy of the request, even if it never sends it.
	switch {
	case c.Type == Txns:
		keys *= float64(c.TxnOps)
	case c.Type == Ranges && !c.CountOnly:
		responses := keys
		if c.Ops > 0 && c.Warmup == 0 && c.Ramp == 0 {
			responses = min(responses, float64(c.Ops))
		}
		keys = max(keys, responses*float64(c.RangeSize))
	case c.Type == Watch:
		keys += float64(c.Watchers)
	}
	return keys * (float64(c.KeySize) + float64(c.ValueSize))
}
