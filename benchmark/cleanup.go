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
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// deleteBatchSize is the number of keys deleted per request. A deletion blocks all other requests,
// so it must finish within milliseconds.
const deleteBatchSize = 500

// clean removes everything that the run wrote, and verifies that it is gone.
// The error says what is left, and where.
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

func (d *driver) cleanOnce(ctx context.Context, k keyspace, first int) error {
	c, err := d.newCaller(ctx, first)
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
		remaining := int64(varintField(response, rangeCountField))
		if remaining == 0 {
			return nil
		}

		// Key numbers are ordered like the keys, so a range of numbers is a
		// range of keys.
		for from := int64(0); remaining > 0; from += deleteBatchSize {
			if ctx.Err() != nil {
				return fmt.Errorf("%d keys are left: %w", remaining, context.Cause(ctx))
			}
			response, err := c.do(rpc.DeleteRange, &pb.DeleteRangeRequest{Key: k.key(from), RangeEnd: k.rangeEndAt(from + deleteBatchSize)})
			if err != nil {
				return err
			}
			remaining -= int64(varintField(response, deletedCountField))
			if from > d.c.maxKeyNumber() {
				return errors.New("found keys that this run did not write")
			}
		}
	}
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

// caller makes one call at a time on its own connection, outside of a
// measurement.
type caller struct {
	conn rpc.Conn
	stop func() bool // keeps conn from being closed when the context ends
	// renew logs in again, and reports whether that succeeded.
	renew func() bool
	call  rpc.Call
	done  []*rpc.Call
}

// newCaller connects to the first reachable endpoint, starting at index first. Retries should vary
// that index, because an endpoint may accept connections without answering requests.
func (d *driver) newCaller(ctx context.Context, first int) (*caller, error) {
	endpoints := d.observer.endpoints(d.c.EndpointMode)
	if len(endpoints) == 0 {
		endpoints = d.observer.endpoints(AllEndpoints)
	}
	var errs []error
	for i := range endpoints {
		c, err := d.dialCaller(ctx, d.engine, endpoints[(first+i)%len(endpoints)], d.c.Timeout)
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
	conn, err := d.dial(dialCtx, e, endpoint, selfCheckKeys, timeout)
	if err != nil {
		return nil, fmt.Errorf("endpoint %s: %w", endpoint, err)
	}
	renew := func() bool {
		l := d.loginFor(endpoint)
		return l != nil && d.renew(ctx, endpoint, l) == nil
	}
	return &caller{conn: conn, stop: context.AfterFunc(ctx, func() { _ = conn.Close() }), renew: renew}, nil
}

// do makes a call. If etcd rejects the auth token, do logs in again and retries once. The response
// is valid until the next call.
func (c *caller) do(method rpc.Method, request proto.Message) ([]byte, error) {
	response, err := c.doOnce(method, request)
	if err == nil || c.call.Code == codes.OK || !etcd.LoginRejected(c.call.Message) {
		return response, err
	}

	if renewed := c.renew(); renewed {
		return c.doOnce(method, request)
	}
	return response, err
}

func (c *caller) doOnce(method rpc.Method, request proto.Message) ([]byte, error) {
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
