package observe

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// writeProber sends the write probes. It always writes the same key, with a lease so that etcd
// deletes the key if etcd-monitor exits.
type writeProber struct {
	observer *Observer
	key      string
	lease    atomic.Int64
	// renewed is when the current lease was granted, on the monotonic clock. It is nil if there
	// is none.
	renewed atomic.Pointer[time.Time]
}

const leaseTTL = 60 * time.Second

// put sends a write probe and returns its latency. It replaces a lease that was revoked or lost in a restore.
func (w *writeProber) put(ctx context.Context, e *endpoint) (time.Duration, error) {
	first, err := w.putOnce(ctx, e)
	if !errors.Is(err, rpctypes.ErrLeaseNotFound) {
		return first, err
	}

	w.renewed.Store(nil)
	second, err := w.putOnce(ctx, e)
	return max(first, second), err
}

// putOnce writes the key. A lease grant is also a write and may be the request that hits a stall,
// so putOnce returns the latency of the slower of the two.
func (w *writeProber) putOnce(ctx context.Context, e *endpoint) (time.Duration, error) {
	start := time.Now()
	if err := w.renew(ctx, e); err != nil {
		return time.Since(start), err
	}
	grantLatency := time.Since(start)

	err := e.Call(ctx, func(ctx context.Context) error {
		start = time.Now()
		return etcd.Identified(e.KV.Put(ctx, &pb.PutRequest{
			Key: []byte(w.key), Value: []byte(start.UTC().Format(time.RFC3339Nano)), Lease: w.lease.Load(),
		}))
	})
	return max(grantLatency, time.Since(start)), err
}

// renew requests a new lease once half of the current lease's TTL has passed. The next write moves
// the probe key to the new lease, so the old lease expires without deleting anything.
func (w *writeProber) renew(ctx context.Context, e *endpoint) error {
	if at := w.renewed.Load(); at != nil && time.Since(*at) < leaseTTL/2 {
		return nil
	}
	resp, err := etcd.Ask(ctx, e.Conn, e.Lease.LeaseGrant, &pb.LeaseGrantRequest{TTL: int64(leaseTTL.Seconds())})
	if err = etcd.Identified(resp, err); err != nil { // without a lease, the key would stay forever
		return err
	}
	w.lease.Store(resp.GetID())
	w.renewed.Store(new(time.Now()))
	return nil
}

// cleanUp revokes the lease, which deletes the key. If that fails, the lease
// expires by itself.
func (w *writeProber) cleanUp() {
	id := w.lease.Load()
	if id == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(w.observer.ctx), w.observer.opts.LocalTimeout)
	defer cancel()
	var lastFailure *cluster.Failure
	for _, e := range w.observer.clusterEndpoints() {
		start := time.Now()
		err := etcd.Identified(etcd.Ask(ctx, e.Conn, e.Lease.LeaseRevoke, &pb.LeaseRevokeRequest{ID: id}))
		if err == nil {
			return
		}
		lastFailure = e.Failure(err, start)
	}

	if lastFailure != nil {
		w.observer.opts.Logger.Warn("failed to delete the write probe's key; it remains until its lease expires",
			"cluster", w.observer.opts.Cluster.Name, "key", w.key, "reason", lastFailure.Reason, "err", lastFailure.Text)
	}
}
