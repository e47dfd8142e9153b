// Package grpc is a benchmark engine built on grpc-go, the library that other etcd clients use. With this
// engine, a read costs the client several times as much CPU time as it costs etcd.
package grpc

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/encoding"
	"google.golang.org/grpc/mem"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc/internal/socket"
)

// Engine implements rpc.Engine using grpc-go. The zero value is ready to use.
type Engine struct{}

var _ rpc.Engine = Engine{}

// Name implements rpc.Engine.
func (Engine) Name() string { return "grpc" }

// conn implements rpc.Conn. It uses one worker goroutine for each concurrent RPC.
type conn struct {
	conn    *grpc.ClientConn
	ctx     context.Context // cancelled by Close
	cancel  context.CancelFunc
	timeout time.Duration
	token   func() string // returns the auth token (optional)

	queuedCalls []*rpc.Call // calls waiting for Flush
	calls       chan *rpc.Call
	endedCalls  chan *rpc.Call
	lost        chan struct{} // closed when the connection is lost

	// goroutines tracks the worker and awaitDisconnect goroutines, so that Close can wait for them.
	goroutines sync.WaitGroup

	mu               sync.Mutex // guards the fields below
	reason           error      // why the connection was lost
	outstandingCalls int        // number of flushed RPCs that Receive has not returned yet
	workerCount      int
}

var errConnectionLost = errors.New("the connection was lost")

// Dial implements rpc.Engine.
func (Engine) Dial(ctx context.Context, t rpc.Target) (rpc.Conn, error) {
	c := &conn{
		timeout: t.Timeout, token: t.Token, calls: make(chan *rpc.Call, t.InFlight), endedCalls: make(chan *rpc.Call, t.InFlight),
		lost: make(chan struct{}),
	}
	u, err := url.Parse(t.Endpoint)
	if err != nil {
		return nil, err
	}

	dial := &singleDialer{target: t}
	creds := insecure.NewCredentials()
	if t.TLS != nil {
		creds = &recordingCredentials{credentials.NewTLS(t.TLS), dial}
	}
	c.conn, err = grpc.NewClient("passthrough:///"+u.Host,
		grpc.WithTransportCredentials(creds), grpc.WithContextDialer(dial.dial),
		grpc.WithDisableRetry(), grpc.WithDisableServiceConfig(), grpc.WithIdleTimeout(0),
		grpc.WithDefaultCallOptions(grpc.ForceCodecV2(bytesCodec{}), grpc.MaxCallRecvMsgSize(rpc.MaxResponse)))
	if err != nil {
		return nil, err
	}

	c.conn.Connect()
	for state := c.conn.GetState(); state != connectivity.Ready; state = c.conn.GetState() {
		if state == connectivity.TransientFailure || !c.conn.WaitForStateChange(ctx, state) {
			_ = c.conn.Close()
			return nil, dial.failure(ctx)
		}
	}

	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.goroutines.Go(c.awaitDisconnect)
	return c, nil
}

// awaitDisconnect waits for the connection to drop and marks it as lost. Reconnecting is deliberately
// disabled, because grpc-go would reconnect silently and hide the outage from the benchmark.
func (c *conn) awaitDisconnect() {
	c.conn.WaitForStateChange(c.ctx, connectivity.Ready)
	c.markLost(errConnectionLost)
}

func (c *conn) markLost(reason error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.reason == nil {
		c.reason = reason
		close(c.lost)
	}
}

// Send implements rpc.Conn.
func (c *conn) Send(call *rpc.Call) { c.queuedCalls = append(c.queuedCalls, call) }

// Flush implements rpc.Conn.
func (c *conn) Flush() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.outstandingCalls += len(c.queuedCalls)
	for _, call := range c.queuedCalls {
		if c.reason != nil {
			c.failUnsent(call)
			continue
		}
		if c.workerCount < c.outstandingCalls && c.workerCount < cap(c.calls) {
			c.workerCount++
			c.goroutines.Go(c.work)
		}
		// This send never blocks, because the channel's capacity is Target.InFlight.
		c.calls <- call
	}
	c.queuedCalls = c.queuedCalls[:0]
}

// failUnsent ends a call that was never sent. The caller holds the lock.
func (c *conn) failUnsent(call *rpc.Call) {
	call.Code, call.Message, call.Unsent, call.Ended = codes.Unavailable, c.reason.Error(), true, time.Now()
	c.endedCalls <- call
}

// work performs the RPCs from c.calls until the connection is lost, and then fails any that are still
// queued.
func (c *conn) work() {
	for {
		select {
		case call := <-c.calls:
			c.call(call)
			c.endedCalls <- call
		case <-c.lost:
			c.mu.Lock()
			defer c.mu.Unlock()
			for {
				select {
				case call := <-c.calls:
					c.failUnsent(call)
				default:
					return
				}
			}
		}
	}
}

func (c *conn) call(call *rpc.Call) {
	ctx, cancel := context.WithTimeout(c.ctx, c.timeout)
	defer cancel()
	if c.token != nil {
		if token := c.token(); token != "" {
			ctx = metadata.AppendToOutgoingContext(ctx, "token", token)
		}
	}
	s := status.Convert(c.conn.Invoke(ctx, call.Method.Path(), &call.Request, &call.Response))
	call.Ended, call.Unsent = time.Now(), false
	call.Code, call.Message = s.Code(), s.Message()
	if call.Code == codes.Canceled && c.ctx.Err() != nil {
		call.Code, call.Message = codes.Unavailable, net.ErrClosed.Error()
	}
}

// Receive implements rpc.Conn.
func (c *conn) Receive(done []*rpc.Call) ([]*rpc.Call, error) {
	lost := c.lost
	for {
		select {
		case call := <-c.endedCalls:
			return c.collectEnded(done, call), nil
		case <-lost:
			if remaining, reason := c.pending(); remaining == 0 {
				return done, reason
			}
			lost = nil // Disable this case and wait for the remaining RPCs.
		}
	}
}

// collectEnded appends the given RPC to the done slice, followed by any others that have already finished.
func (c *conn) collectEnded(done []*rpc.Call, first *rpc.Call) []*rpc.Call {
	initialLen := len(done)
	done = append(done, first)
	for len(c.endedCalls) > 0 { // cannot block, because Receive is the only reader
		done = append(done, <-c.endedCalls)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.outstandingCalls -= len(done) - initialLen
	return done
}

// pending returns how many calls Receive still has to return, and why the
// connection was lost.
func (c *conn) pending() (remaining int, reason error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.outstandingCalls, c.reason
}

// Close implements rpc.Conn.
func (c *conn) Close() error {
	c.markLost(net.ErrClosed) // This stops Flush from starting new workers.
	c.cancel()
	err := c.conn.Close()
	c.goroutines.Wait()
	return err
}

// singleDialer allows only one connection attempt. It records the underlying error, because the error
// message that grpc-go reports varies from run to run.
type singleDialer struct {
	target rpc.Target

	mu     sync.Mutex // guards the fields below
	dialed bool
	err    error
}

func (d *singleDialer) dial(ctx context.Context, address string) (net.Conn, error) {
	d.mu.Lock()
	alreadyDialed := d.dialed
	d.dialed = true
	d.mu.Unlock()
	if alreadyDialed {
		return nil, errConnectionLost
	}
	conn, err := socket.Dial(ctx, d.target, address)
	d.record(err)
	return conn, err
}

func (d *singleDialer) record(err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.err == nil {
		d.err = err
	}
}

// failure returns an error that explains why the connection attempt failed.
func (d *singleDialer) failure(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.err != nil:
		return d.err
	case ctx.Err() != nil:
		return fmt.Errorf("no response: %w", ctx.Err())
	}
	return errors.New("the server closed the connection before the HTTP/2 handshake completed")
}

// recordingCredentials wraps TLS credentials to record handshake errors in the dialer.
type recordingCredentials struct {
	credentials.TransportCredentials
	dialer *singleDialer
}

func (c *recordingCredentials) ClientHandshake(ctx context.Context, authority string, raw net.Conn) (net.Conn, credentials.AuthInfo, error) {
	conn, info, err := c.TransportCredentials.ClientHandshake(ctx, authority, raw)
	c.dialer.record(err)
	return conn, info, err
}

func (c *recordingCredentials) Clone() credentials.TransportCredentials {
	return &recordingCredentials{c.TransportCredentials.Clone(), c.dialer}
}

// bytesCodec is a gRPC codec for messages that are already encoded and have the type *[]byte. It copies the
// bytes, because grpc-go may still be using a request buffer after the RPC has returned.
type bytesCodec struct{}

var _ encoding.CodecV2 = bytesCodec{}

func (bytesCodec) Name() string { return "proto" }

func (bytesCodec) Marshal(v any) (mem.BufferSlice, error) {
	m := v.(*[]byte)
	return mem.BufferSlice{mem.Copy(*m, mem.DefaultBufferPool())}, nil
}

func (bytesCodec) Unmarshal(data mem.BufferSlice, v any) error {
	m := v.(*[]byte)
	size := data.Len()
	*m = slices.Grow((*m)[:0], size)[:size]
	data.CopyTo(*m)
	return nil
}
