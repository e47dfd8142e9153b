package ops

import (
	"context"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// clientPause is the pause between two simulated client reads.
const clientPause = 20 * time.Millisecond

// clients are simulated, to measure how long real ones have to wait during a step.
// They make linearizable reads through every voting member, one at a time.
type clients struct {
	cancel context.CancelFunc
	all    sync.WaitGroup

	ids    []cluster.ID
	waited []time.Duration // the longest read through each of ids; only its client uses it until stop
}

// newClients starts to measure. read makes one read and returns when it has
// ended, or its context has.
func newClients(ids []cluster.ID, read func(context.Context, cluster.ID)) *clients {
	ctx, cancel := context.WithCancel(context.Background())
	c := &clients{cancel: cancel, ids: ids, waited: make([]time.Duration, len(ids))}
	for i, id := range ids {
		c.all.Go(func() {
			for ctx.Err() == nil {
				began := time.Now()
				read(ctx, id)
				c.waited[i] = max(c.waited[i], time.Since(began))
				background.Sleep(ctx, clientPause)
			}
		})
	}
	return c
}

// stop ends the reads. It returns the longest wait of a read through the member own, and
// through any other, in seconds. A read that was still waiting counts too.
func (c *clients) stop(own cluster.ID) (through, others float64) {
	c.cancel()
	c.all.Wait()
	for i, d := range c.waited {
		if c.ids[i] == own {
			through = d.Seconds()
		} else {
			others = max(others, d.Seconds())
		}
	}
	return through, others
}
