package etcd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
)

// channel makes gRPC calls to one address, over one connection at a time. It
// connects when there is a call to make, never by itself.
//
// It replaces grpc.ClientConn, which keeps five goroutines for each connection
// and connects in its own time: a monitor may have a thousand connections, and
// must report why a connection is not available now.
type channel struct {
	address Address
	base    *url.URL // of the address, without the zone of an IPv6 address
	dial    dialFunc
	tls     *tls.Config // nil for http
	timeout time.Duration
	calls   *counters

	ctx        context.Context // ends with close
	cancel     context.CancelFunc
	background background.Group // attempts to connect

	mu     sync.Mutex // guards latest
	latest *link      // nil before the first call
}

// channel returns a channel to the address.
func (d *Dialer) channel(a Address) (*channel, error) {
	base, err := url.Parse(HTTP(a.URL))
	if err != nil {
		return nil, fmt.Errorf("endpoint %s: %w", a.URL, err)
	}
	c := &channel{address: a, base: base, dial: d.dialFuncFor(a), timeout: d.opts.Cluster.DialTimeout, calls: &d.calls}
	if host, zone, ok := strings.Cut(base.Host, "%"); ok {
		base.Host = host + zone[strings.IndexByte(zone, ']'):]
	}
	if Secure(a.URL) {
		c.tls = d.clientConfig(a.URL)
		c.tls.NextProtos = []string{"h2"}
	}
	c.ctx, c.cancel = context.WithCancel(d.ctx)
	return c, nil
}

// close ends the connection and the calls on it.
func (c *channel) close() {
	c.cancel()
	c.background.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.latest != nil {
		<-c.latest.gone
	}
}

// connected returns the connection if it is up now, otherwise nil.
func (c *channel) connected() *link {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.latest == nil || !c.latest.up() {
		return nil
	}
	return c.latest
}

// connect returns a connection that takes a call. If there is none, it waits for
// one. If an attempt fails that was under way before, it makes another one: the
// caller wants to know why there is no connection now.
func (c *channel) connect(ctx context.Context) (*link, *http.ClientConn, error) {
	since := time.Now()
	for {
		l := c.link()
		if !background.Await(ctx, l.tried) {
			if l.unresolved() {
				return nil, nil, connectError{errResolving}
			}
			return nil, nil, status.FromContextError(ctx.Err()).Err()
		}
		if conn := l.acquire(); conn != nil {
			return l, conn, nil
		}
		if !l.began.Before(since) {
			return nil, nil, l.failure()
		}
		c.replace(l)
	}
}

// link returns the current link, or a new one if that is gone.
func (c *channel) link() *link {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.latest != nil {
		select {
		case <-c.latest.gone:
		default:
			return c.latest
		}
	}
	l := newLink(c.address)
	c.latest = l
	started := c.background.Go(func() { l.open(c.ctx, c.dial, c.tls, c.timeout) })
	if !started {
		l.end(context.Canceled)
		close(l.tried)
	}
	return l
}

// replace makes later calls use another connection than l.
func (c *channel) replace(l *link) {
	c.mu.Lock()
	if c.latest == l {
		c.latest = nil
	}
	c.mu.Unlock()
	l.retire()
}

// Invoke implements grpc.ClientConnInterface. A read whose connection breaks,
// although it had worked before, is made again on a new one: the member may have
// been restarted, or is gone, and either shows only now.
func (c *channel) Invoke(ctx context.Context, method string, args, reply any, options ...grpc.CallOption) error {
	c.calls.add(method)
	body, err := encode(args)
	if err != nil {
		return err
	}
	for since := time.Now(); ; {
		l, conn, err := c.connect(ctx)
		if err != nil {
			return err
		}
		err = c.unary(ctx, l, conn, method, body, reply, responseLimit(options))
		l.release()
		if !has[connectError](err) || !l.began.Before(since) || !reads[method] {
			return explainError(method, err)
		}
	}
}

// responseLimit returns the maximum size of a response to a call with these options, in bytes.
func responseLimit(options []grpc.CallOption) int {
	for _, option := range options {
		if size, ok := option.(grpc.MaxRecvMsgSizeCallOption); ok {
			return size.MaxRecvMsgSize
		}
	}
	return maxResponse
}

// reads are the methods that change nothing, so that they can be repeated.
var reads = map[string]bool{
	"/etcdserverpb.Maintenance/Status": true, "/etcdserverpb.KV/Range": true,
	"/etcdserverpb.Cluster/MemberList": true, "/etcdserverpb.Maintenance/HashKV": true,
}

// unary makes one call on one connection.
func (c *channel) unary(ctx context.Context, l *link, conn *http.ClientConn, method string, body []byte, reply any, limit int) error {
	r, err := conn.RoundTrip(c.request(ctx, method, io.NopCloser(bytes.NewReader(body)), int64(len(body))))
	if err != nil {
		return c.explain(ctx, l, err)
	}
	defer func() { _ = r.Body.Close() }()
	if err := headerError(r); err != nil {
		return err
	}
	if err := decodeUpTo(r.Body, reply, limit); err != nil {
		return cmp.Or(c.ended(ctx, l, r, err), errNoResponse)
	}
	if _, err := io.ReadFull(r.Body, make([]byte, 1)); err != nil {
		return c.ended(ctx, l, r, err)
	}
	return status.Error(codes.Internal, "the server sent more than one response")
}

// request returns a call as HTTP sees it. size is -1 if it is not known yet.
func (c *channel) request(ctx context.Context, method string, body io.ReadCloser, size int64) *http.Request {
	return (&http.Request{
		Method: http.MethodPost, URL: &url.URL{Scheme: c.base.Scheme, Host: c.base.Host, Path: method},
		Header: headers(ctx), Body: body, ContentLength: size,
	}).WithContext(ctx)
}

// ended returns the outcome of a call after its last message, or why it broke
// off.
func (c *channel) ended(ctx context.Context, l *link, r *http.Response, err error) error {
	if _, own := status.FromError(err); own {
		return err
	}
	if errors.Is(err, io.EOF) && !errors.Is(err, io.ErrUnexpectedEOF) {
		return trailerError(r.Trailer)
	}
	return c.explain(ctx, l, err)
}

// explain returns why HTTP failed to make a call: because of the caller, the
// server, or the connection, which then takes no more calls.
func (c *channel) explain(ctx context.Context, l *link, err error) error {
	if ctx.Err() != nil {
		return status.FromContextError(ctx.Err()).Err()
	}
	if reset, ok := errors.AsType[streamError](err); ok {
		return status.Errorf(reset.code(), "the server cancelled the call: %v", err)
	}
	l.recordError(err)
	c.replace(l)
	return l.failure()
}
