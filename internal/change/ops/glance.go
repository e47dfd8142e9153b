package ops

import (
	"context"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
)

// Glance is like [Cluster.Observe], for a command that can do without an answer. It does not wait for a cluster that is
// down, reads no metrics, and returns what it has seen when ctx ends.
func (c *Cluster) Glance(ctx context.Context) cluster.Verdict {
	seen, _ := c.looker.Until(ctx, func(l *look.Look) bool { return !memberListTimedOut(&l.Verdict) }) // The error is that of ctx.

	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastFacts = Facts{Verdict: seen.Verdict}
	return seen.Verdict
}
