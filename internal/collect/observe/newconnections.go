package observe

import (
	"context"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// NewConnectionInterval is the time between two calls of CheckNewConnections.
const NewConnectionInterval = time.Minute

// CheckNewConnections opens a new connection to each endpoint and returns the time until the next
// check. Our persistent connections can last for months, so they keep working after an expired
// certificate or a firewall rule has locked out new clients, or the endpoint has been redirected.
func (o *Observer) CheckNewConnections(ctx context.Context) time.Duration {
	next := time.Now().Add(NewConnectionInterval)

	background.Each(o.currentEndpoints(), func(e *endpoint) {
		err := e.CheckNewConnection(ctx)
		if err != nil && ctx.Err() == nil {
			o.opts.Logger.Warn("failed to check whether the member accepts new connections",
				"cluster", o.opts.Cluster.Name, "endpoint", e.URL, "err", err)
		}
		o.checkRoute(ctx, e)
	})

	return time.Until(next)
}

// NewConnections reports which of the verdict's members accept new connections. For a member with
// several endpoints, one working endpoint is enough.
func (o *Observer) NewConnections(v *cluster.Verdict) cluster.NewConnections {
	connections := cluster.NewConnections{}
	for _, e := range o.currentEndpoints() {
		id := e.destination().Member
		m := v.Member(id.Member)
		if m == nil || m.ClusterID != id.Cluster || cluster.IsFalse(m.Up) {
			continue
		}

		accepts, failure := e.AcceptsConnections()
		// Keep reporting the TLS failure even after our persistent connection to the member has been
		// lost.
		if failure != nil && cluster.HandshakeFails(m) {
			accepts = cluster.Known(false)
			failure = m.Failure
		}

		_, decided := connections[m.ID]
		switch {
		case cluster.IsTrue(accepts) && cluster.IsTrue(m.Up):
			connections[m.ID] = nil
		case cluster.IsFalse(accepts) && !decided:
			connections[m.ID] = &cluster.EndpointFailure{Member: m.Label, Endpoint: e.URL, Failure: *failure}
		}
	}
	return connections
}
