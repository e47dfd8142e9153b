package observe

import (
	"context"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// NewConnectionInterval is the time between two calls of CheckNewConnections.
const NewConnectionInterval = time.Minute

// CheckNewConnections opens a new connection to each member, and returns the time until that is due again.
// Our own connections last for months, and outlive a certificate or a firewall rule that locks out new clients.
func (c *Observer) CheckNewConnections(ctx context.Context) time.Duration {
	next := time.Now().Add(NewConnectionInterval)

	var wg sync.WaitGroup
	for _, e := range c.current() {
		if e.lastIdentity().Member == 0 {
			continue
		}
		wg.Go(func() {
			err := e.CheckNewConnection(ctx)
			if err != nil && ctx.Err() == nil {
				c.opts.Logger.Warn("failed to check whether the member accepts new connections", "cluster", c.opts.Cluster.Name, "endpoint", e.URL, "err", err)
			}
		})
	}
	wg.Wait()

	return time.Until(next)
}

// NewConnections returns what is known about new connections to the members of the verdict.
// A member with several endpoints accepts them if one of these does.
func (c *Observer) NewConnections(v *cluster.Verdict) cluster.NewConnections {
	all := cluster.NewConnections{}
	for _, e := range c.current() {
		id := e.lastIdentity()
		m := v.Member(id.Member)
		if m == nil || m.ClusterID != id.Cluster || cluster.IsFalse(m.Up) {
			continue
		}

		accepts, failure := e.AcceptsConnections()
		if failure != nil && cluster.HandshakeFails(m) { // Losing the old connection too is no repair.
			accepts = cluster.Known(false)
			failure = m.Failure
		}

		_, decided := all[m.ID]
		switch {
		case cluster.IsTrue(accepts) && cluster.IsTrue(m.Up):
			all[m.ID] = nil
		case cluster.IsFalse(accepts) && !decided:
			all[m.ID] = &cluster.EndpointFailure{Member: m.Label, Endpoint: e.URL, Failure: *failure}
		}
	}
	return all
}

func (e *endpoint) lastIdentity() cluster.Identity {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.last
}
