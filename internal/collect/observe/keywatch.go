package observe

import (
	"context"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// watchRetryDelay is the delay before a broken watch is restarted on the next endpoint.
const watchRetryDelay = time.Second

// KeyChange is a key that was written or deleted.
type KeyChange struct {
	Key     string // untrusted input
	Deleted bool
}

// WatchKeys watches the prefix until ctx ends and passes the changes to handle in order. If an
// endpoint fails, the watch resumes on the next one. Changes are missed only if etcd has compacted
// them in the meantime.
func (o *Observer) WatchKeys(ctx context.Context, prefix string, handle func([]KeyChange)) {
	var next etcd.Position
	watch := requestKey{subject: cluster.SubjectWatch, target: prefix}
	defer o.failures.record(watch, nil)
	deliver := func(events []*mvccpb.Event) {
		o.failures.record(watch, nil)
		if len(events) > 0 {
			handle(changesOf(events))
		}
	}

	for attempt := 0; ctx.Err() == nil; attempt++ {
		if endpoints := o.clusterEndpoints(); len(endpoints) > 0 {
			var err error
			e := endpoints[attempt%len(endpoints)]
			next, err = e.Watch(ctx, prefix, next, deliver)
			if ctx.Err() == nil {
				o.failures.record(watch, e.Failure(err, time.Now()))
			}
			o.opts.Logger.Debug("key watch ended", "cluster", o.opts.Cluster.Name, "endpoint", e.URL, "prefix", prefix, "err", err)
		}
		background.Sleep(ctx, watchRetryDelay)
	}
}

func changesOf(events []*mvccpb.Event) []KeyChange {
	changes := make([]KeyChange, 0, len(events))
	for _, e := range events {
		if e.Kv != nil {
			changes = append(changes, KeyChange{Key: string(e.Kv.Key), Deleted: e.Type == mvccpb.Event_DELETE})
		}
	}
	return changes
}
