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

// maxDeleted is how many keys one request deletes. It blocks all other requests,
// so it must take only milliseconds.
const maxDeleted = 500

// clean removes everything that the run wrote, and verifies that it is gone.
// The error says what is left, and where.
func (d *driver) clean(ctx context.Context, k keyspace, limit time.Duration) error {
	if d.c.Keep {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()

	err := d.cleanOnce(ctx, k, 0)
	for try := 1; err != nil && ctx.Err() == nil; try++ {
		// For example after an election, or when a member has failed.
		d.observer.observe(ctx)
		background.Sleep(ctx, 200*time.Millisecond)
		if next := d.cleanOnce(ctx, k, try); next == nil || ctx.Err() == nil {
			err = next
		}
	}

	if err != nil {
		return fmt.Errorf("keys may be left below %q (etcdctl del --prefix %s): %w", k.prefix, display.ShellQuote(k.prefix), err)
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

	count := k.all()
	count.CountOnly = true

	for {
		answer, err := c.do(rpc.Range, count)
		if err != nil {
			return err
		}
		left := int64(varintField(answer, rangeCount))
		if left == 0 {
			return nil
		}

		// Key numbers are ordered like the keys, so a range of numbers is a
		// range of keys.
		for from := int64(0); left > 0; from += maxDeleted {
			if ctx.Err() != nil {
				return fmt.Errorf("%d keys are left: %w", left, context.Cause(ctx))
			}
			answer, err := c.do(rpc.DeleteRange, &pb.DeleteRangeRequest{Key: k.key(from), RangeEnd: k.before(from + maxDeleted)})
			if err != nil {
				return err
			}
			left -= int64(varintField(answer, deletedCount))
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
			if err != nil && c.call.Code != codes.NotFound { // it has expired
				return fmt.Errorf("revoke lease %x: %w", id, err)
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

// newCaller connects to the first endpoint that it can reach, starting with
// number first. An endpoint may accept connections and still answer no call.
func (d *driver) newCaller(ctx context.Context, first int) (*caller, error) {
	endpoints := d.observer.endpoints(d.c.EndpointMode)
	if len(endpoints) == 0 {
		endpoints = d.observer.endpoints(AllEndpoints)
	}
	var errs []error
	for i := range endpoints {
		c, err := d.callerAt(ctx, d.engine, endpoints[(first+i)%len(endpoints)], d.c.Timeout)
		if err == nil {
			return c, nil
		}
		errs = append(errs, err)
	}
	return nil, errors.Join(errs...)
}

// callerAt connects to an endpoint and sets a timeout for each call. It gives
// up early, because there are other endpoints. When ctx ends, so do its calls.
func (d *driver) callerAt(ctx context.Context, e rpc.Engine, endpoint string, timeout time.Duration) (*caller, error) {
	dialling, cancel := context.WithTimeout(ctx, min(d.c.Cluster.DialTimeout, 2*time.Second))
	defer cancel()
	conn, err := d.dial(dialling, e, endpoint, checkedKeys, timeout)
	if err != nil {
		return nil, fmt.Errorf("endpoint %s: %w", endpoint, err)
	}
	renew := func() bool {
		l := d.loginAt(endpoint)
		return l != nil && d.renew(ctx, endpoint, l) == nil
	}
	return &caller{conn: conn, stop: context.AfterFunc(ctx, func() { _ = conn.Close() }), renew: renew}, nil
}

// do makes a call, and once more if its token was rejected. The response is valid until the
// next call.
func (c *caller) do(method rpc.Method, request proto.Message) ([]byte, error) {
	answer, err := c.once(method, request)
	if err == nil || c.call.Code == codes.OK || !etcd.LoginRejected(c.call.Message) {
		return answer, err
	}

	if renewed := c.renew(); renewed {
		return c.once(method, request)
	}
	return answer, err
}

func (c *caller) once(method rpc.Method, request proto.Message) ([]byte, error) {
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
