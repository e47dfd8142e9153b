package ops

import (
	"context"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// clientReadInterval is the pause between two simulated client reads.
const clientReadInterval = 20 * time.Millisecond

// simulatedClients is a set of simulated clients that measure how long real clients have to wait during a step. There
// is one per member, and each makes one linearizable read at a time.
type simulatedClients struct {
	cancel     context.CancelFunc
	goroutines sync.WaitGroup

	ids          []cluster.ID
	maxLatencies []time.Duration // longest read latency for each member in ids; safe to read only after stop
}

// newSimulatedClients starts a simulated client for each member. read must perform a single read and return when the
// read completes or its context is cancelled.
func newSimulatedClients(ids []cluster.ID, read func(context.Context, cluster.ID)) *simulatedClients {
	ctx, cancel := context.WithCancel(context.Background())
	c := &simulatedClients{cancel: cancel, ids: ids, maxLatencies: make([]time.Duration, len(ids))}
	for i, id := range ids {
		c.goroutines.Go(func() {
			for ctx.Err() == nil {
				began := time.Now()
				read(ctx, id)
				c.maxLatencies[i] = max(c.maxLatencies[i], time.Since(began))
				background.Sleep(ctx, clientReadInterval)
			}
		})
	}
	return c
}

// stop stops the clients. It returns the longest read latency through the given member and the longest
// through any other member, in seconds. Reads that were still in flight are included.
func (c *simulatedClients) stop(own cluster.ID) (through, others float64) {
	c.cancel()
	c.goroutines.Wait()
	for i, d := range c.maxLatencies {
		if c.ids[i] == own {
			through = d.Seconds()
		} else {
			others = max(others, d.Seconds())
		}
	}
	return through, others
}
