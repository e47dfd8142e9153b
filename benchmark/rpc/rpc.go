// Package rpc is the interface between a benchmark and the engines that send
// its calls to etcd.
package rpc

import (
	"context"
	"crypto/tls"
	"net"
	"time"

	"google.golang.org/grpc/codes"
)

// Engine opens connections for calls to etcd. Engines differ in how much CPU a
// call costs the client, not in what etcd receives.
type Engine interface {
	// Name is the name of the engine in reports.
	Name() string
	// Dial opens one TCP connection to the endpoint in the target, never shared
	// with others. The connection is ready for use when Dial returns, including
	// TLS and HTTP/2 settings. ctx applies only to Dial.
	Dial(ctx context.Context, t Target) (Conn, error)
}

// Target is the endpoint of a connection, with the settings for all its calls.
type Target struct {
	Endpoint string      // canonical URL, https for TLS
	TLS      *tls.Config // for https; the engine adds the protocols to negotiate
	// Token returns the auth token to send with a call, or "" for none. It may be nil. It is called
	// whenever a call is flushed, so that a renewed token takes effect immediately. It must neither
	// block nor allocate.
	Token func() string
	// Timeout applies to each call and starts when the call is flushed. A call that times out is
	// cancelled and ends with DeadlineExceeded. Detection may be up to a tenth of the timeout late.
	Timeout time.Duration
	// InFlight is the maximum number of concurrent calls.
	InFlight int
	// Dial opens the connection to a host and port; nil means TCP.
	Dial func(ctx context.Context, address string) (net.Conn, error)
}

// MaxResponse is the largest response that engines accept. A call that gets a
// larger one ends with ResourceExhausted.
const MaxResponse = 64 << 20

// Conn is one connection with many calls in flight.
//
// Only one goroutine at a time may call Send and Flush, and only one may call Receive. Sending and
// receiving may run concurrently and do not block each other. Close may be called from any
// goroutine, and unblocks Receive.
type Conn interface {
	// Send queues a call for the next Flush. From then until Receive returns
	// it, the call and everything it refers to belong to the connection.
	Send(c *Call)
	// Flush writes the queued calls, in as few writes as possible. It does not
	// wait for the peer: data held back by flow control or a full socket are
	// sent later, as soon as possible.
	Flush()
	// Receive waits until calls have ended and appends them to done. Every call
	// that was sent ends exactly once. If the connection is lost, or the server
	// is shutting down, the remaining calls end with Unavailable, and so do
	// calls that are sent later. When all of them have been returned, Receive
	// returns the reason as an error, from then on every time.
	Receive(done []*Call) ([]*Call, error)
	// Close closes the connection and ends its remaining calls.
	Close() error
}

// Call is one unary call. The caller fills it in, and can reuse it when it has
// ended.
type Call struct {
	Slot    int // for the caller; engines do not touch it
	Method  Method
	Request []byte // the encoded message, without gRPC's prefix

	// The engine sets the fields below before Receive returns the call.

	// Response is the encoded response, in the buffer that the caller provided.
	// It is valid only if Code is OK.
	Response []byte
	Code     codes.Code
	Message  string    // error message from the server or the engine, unless Code is OK
	Ended    time.Time // when the response was read
	// Unsent is true if the connection is closing and the server has definitely not processed this
	// call, so the call can safely be retried on another connection. It is never true for a call that
	// timed out.
	Unsent bool
}

// Method is a gRPC method of etcd.
type Method uint8

// The methods that benchmarks call.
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
