package benchmark

import (
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// deleteBatchSize is the number of keys deleted per request. A deletion blocks all other requests,
// so it must finish within milliseconds.
const deleteBatchSize = 500

// clean deletes the run's keys and leases, unless Config.Keep is set, and verifies that the keys are
// gone. If it fails, the error names the prefix under which keys may remain.
func (d *driver) clean(ctx context.Context, k keyspace, timeout time.Duration) error {
	if d.c.Keep {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	err := d.cleanOnce(ctx, k, 0)
	for attempt := 1; err != nil && ctx.Err() == nil; attempt++ {
		// Refresh the endpoints, because the leader may have changed or a member may have failed.
		d.observer.observe(ctx)
		background.Sleep(ctx, 200*time.Millisecond)
		if retryErr := d.cleanOnce(ctx, k, attempt); retryErr == nil || ctx.Err() == nil {
			err = retryErr
		}
	}

	if err != nil {
		return fmt.Errorf("cleanup failed, so keys may be left under %q (delete them with: etcdctl del --prefix %s): %w", k.prefix, display.ShellQuote(k.prefix), err)
	}
	return nil
}

func (d *driver) cleanOnce(ctx context.Context, k keyspace, startIndex int) error {
	c, err := d.newCaller(ctx, startIndex, d.c.Timeout)
	if err != nil {
		return err
	}
	defer c.close()

	for _, w := range d.workers {
		if err := w.revokeLeases(c); err != nil {
			return err
		}
	}

	countRequest := k.rangeAll()
	countRequest.CountOnly = true

	for {
		response, err := c.do(rpc.Range, countRequest)
		if err != nil {
			return err
		}
		remainingKeys := int64(varintField(response, rangeCountField))
		if remainingKeys == 0 {
			return nil
		}

		deleted, err := c.deleteKeys(k, 0, max(d.c.maxKeyNumber(), selfCheckKeys))
		switch {
		case err != nil && ctx.Err() != nil:
			return fmt.Errorf("%d keys are left: %w", remainingKeys-deleted, context.Cause(ctx))
		case err != nil:
			return err
		case deleted == 0:
			return errors.New("found keys that this run did not write")
		}
	}
}

// deleteKeys deletes the keys whose numbers are in [from, to), and returns how many it deleted. The numbers are
// zero-padded, so they form one range. Even an empty deletion costs a proposal, so a sparse range is halved
// until its parts can be deleted in well-filled batches.
func (c *caller) deleteKeys(k keyspace, from, to int64) (deleted int64, err error) {
	response, err := c.do(rpc.Range, &pb.RangeRequest{Key: k.key(from), RangeEnd: k.rangeEndAt(to), CountOnly: true})
	if err != nil {
		return 0, err
	}
	count := int64(varintField(response, rangeCountField))

	step := int64(deleteBatchSize)
	switch sparse := count < (to-from)/4; {
	case count <= deleteBatchSize:
		step = to - from
	case sparse:
		middle := from + (to-from)/2
		lower, err := c.deleteKeys(k, from, middle)
		if err != nil {
			return lower, err
		}
		upper, err := c.deleteKeys(k, middle, to)
		return lower + upper, err
	}

	for ; from < to && deleted < count; from += step {
		response, err := c.do(rpc.DeleteRange, &pb.DeleteRangeRequest{Key: k.key(from), RangeEnd: k.rangeEndAt(min(from+step, to))})
		if err != nil {
			return deleted, err
		}
		deleted += int64(varintField(response, deletedCountField))
	}
	return deleted, nil
}

func (w *worker) revokeLeases(c *caller) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i := range w.ops {
		if id := w.ops[i].lease; id != 0 {
			_, err := c.do(rpc.LeaseRevoke, &pb.LeaseRevokeRequest{ID: id})
			if err != nil && c.call.Code != codes.NotFound { // NotFound means that the lease has expired
				return fmt.Errorf("cannot revoke lease %x: %w", id, err)
			}
			w.ops[i].lease = 0
		}
	}
	return nil
}

// caller sends synchronous RPCs over a dedicated connection. It is used for work that is not
// measured, such as the cleanup.
type caller struct {
	conn rpc.Conn
	// stop unregisters the callback that closes conn when the context is cancelled.
	stop func() bool
	// withLogin calls send, and repeats the call if etcd rejects the auth token.
	withLogin      func(send func() error) error
	call           rpc.Call
	completedCalls []*rpc.Call
}

// newCaller tries the endpoints in turn, starting at startIndex, and connects to the first reachable
// one. Retries should vary startIndex, because an endpoint may accept connections without answering
// requests.
func (d *driver) newCaller(ctx context.Context, startIndex int, timeout time.Duration) (*caller, error) {
	endpoints := d.observer.endpoints(d.c.EndpointMode)
	if len(endpoints) == 0 {
		endpoints = d.observer.endpoints(AllEndpoints)
	}
	var errs []error
	for i := range endpoints {
		c, err := d.dialCaller(ctx, d.engine, endpoints[(startIndex+i)%len(endpoints)], timeout)
		if err == nil {
			return c, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

// dialCaller connects to an endpoint. The dial timeout is short, because other endpoints can be
// tried. The timeout argument applies to each call, and cancelling ctx aborts any pending calls.
func (d *driver) dialCaller(ctx context.Context, e rpc.Engine, endpoint string, timeout time.Duration) (*caller, error) {
	dialCtx, cancel := context.WithTimeout(ctx, min(d.c.Cluster.DialTimeout, 2*time.Second))
	defer cancel()
	conn, l, err := d.dial(dialCtx, e, endpoint, selfCheckKeys, timeout)
	if err != nil {
		return nil, fmt.Errorf("endpoint %s: %w", endpoint, err)
	}

	return &caller{
		conn: conn, stop: context.AfterFunc(ctx, func() { _ = conn.Close() }),
		withLogin: func(send func() error) error { return l.do(ctx, send) },
	}, nil
}

// do sends an RPC and waits for the response. The returned bytes are valid only until the next RPC.
func (c *caller) do(method rpc.Method, request proto.Message) ([]byte, error) {
	c.call.Method, c.call.Request = method, encode(request)
	if err := c.exchange([]*rpc.Call{&c.call}); err != nil {
		return nil, err
	}
	return c.call.Response, nil
}

func (c *caller) close() {
	c.stop()
	_ = c.conn.Close()
}
