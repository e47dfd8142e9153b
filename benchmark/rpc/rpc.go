// Package rpc defines the interface between a benchmark and the client implementations (engines) that send
// RPCs to etcd.
package rpc

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"google.golang.org/grpc/codes"
)

// Engine is a gRPC client implementation. All engines send the same requests to etcd, but they differ in
// how much CPU time they need.
type Engine interface {
	// Name returns the engine's name as shown in reports.
	Name() string
	// Dial opens a dedicated TCP connection to t.Endpoint. It returns once the TLS and HTTP/2 handshakes are
	// complete. Cancelling ctx after that does not affect the connection.
	Dial(ctx context.Context, t Target) (Conn, error)
}

// Target specifies the endpoint to connect to and the settings for all RPCs on the connection.
type Target struct {
	// Endpoint is the server's canonical URL. Its scheme is https if the server uses TLS.
	Endpoint string
	// TLS is the configuration for https endpoints. The engine sets the ALPN protocols itself.
	TLS *tls.Config
	// Token is an optional function that returns the auth token, or "" if there is no token. It is called for
	// every RPC, so that a renewed token takes effect immediately. It must not block or allocate.
	Token func() string
	// Timeout limits each RPC, starting from when the RPC is flushed. An RPC that times out is cancelled and
	// fails with DeadlineExceeded. An engine may overshoot the timeout by up to 10%.
	Timeout time.Duration
	// InFlight is the maximum number of concurrent calls.
	InFlight int
	// Dial opens a connection to a host:port address. If it is nil, a standard TCP dialer is used.
	Dial func(ctx context.Context, address string) (net.Conn, error)
}

// MaxResponse is the maximum response size in bytes. An RPC with a larger response fails with
// ResourceExhausted.
const MaxResponse = 64 << 20

// Conn is a single connection that carries many concurrent RPCs.
//
// Only one goroutine at a time may call Send and Flush, and only one may call Receive. Sending and
// receiving may run concurrently and do not block each other. Close may be called from any
// goroutine, and unblocks Receive.
type Conn interface {
	// Send queues an RPC for the next Flush. The caller must not touch c or its buffers until Receive has
	// returned c.
	Send(c *Call)
	// Flush sends the queued RPCs in as few writes as possible. It does not wait for the peer. If flow control
	// or a full socket buffer holds data back, that data is sent as soon as possible afterwards.
	Flush()
	// Receive waits for at least one RPC to finish and appends the finished RPCs to the done slice. Each RPC is
	// returned exactly once. If the connection is lost or the server is shutting down, all outstanding and
	// future RPCs fail with Unavailable. Once they have all been returned, Receive keeps returning the error
	// that ended the connection.
	Receive(done []*Call) ([]*Call, error)
	// Close closes the connection and ends its remaining calls.
	Close() error
}

// Call holds the request and result of one unary RPC. It can be reused once Receive has returned it.
type Call struct {
	Slot    int // reserved for the caller and ignored by engines
	Method  Method
	Request []byte // the encoded message, without gRPC's prefix

	// The engine sets the fields below before Receive returns the call.

	// Response is the encoded response, in the buffer that the caller provided.
	// It is valid only if Code is OK.
	Response []byte
	Code     codes.Code
	Message  string    // error message from the server or the engine if the RPC failed
	Ended    time.Time // when the response was read
	// Unsent is true if the connection is closing and the server has definitely not processed this
	// call, so the call can safely be retried on another connection. It is never true for a call that
	// timed out.
	Unsent bool
}

// Method identifies one of etcd's gRPC methods.
type Method uint8

// These are the gRPC methods used by benchmarks.
const (
	Put Method = iota
	Range
	DeleteRange
	Txn
	LeaseGrant
	LeaseRevoke
	numMethods
)

// Methods returns all methods, in order.
func Methods() []Method {
	all := make([]Method, numMethods)
	for i := range all {
		all[i] = Method(i)
	}
	return all
}

// Path returns the HTTP/2 path of the method.
func (m Method) Path() string {
	return [numMethods]string{
		Put:         "/etcdserverpb.KV/Put",
		Range:       "/etcdserverpb.KV/Range",
		DeleteRange: "/etcdserverpb.KV/DeleteRange",
		Txn:         "/etcdserverpb.KV/Txn",
		LeaseGrant:  "/etcdserverpb.Lease/LeaseGrant",
		LeaseRevoke: "/etcdserverpb.Lease/LeaseRevoke",
	}[m]
}
