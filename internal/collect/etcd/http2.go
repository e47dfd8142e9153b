package etcd

import (
	"context"
	"net"
	"net/http"
	"time"

	"google.golang.org/grpc/codes"
)

const (
	// maxHeaders bounds the headers of a response, which contain the error text.
	maxHeaders = 64 << 10
	// headerTable has room for the headers that responses repeat. The usual 4 KiB fill up with
	// the dates of responses, and then take three times that for each connection.
	headerTable = 512
	// pingAfter is how long a connection may be silent before it is checked, and
	// pingTimeout how long the answer may take. This detects a host that vanished
	// while a call is waiting, which may have no deadline.
	pingAfter   = 10 * time.Second
	pingTimeout = 5 * time.Second
	// idleTimeout closes a connection without calls. It is longer than the default
	// interval between two rounds, and shorter than four pings, for which etcd would
	// close the connection if there is no call.
	idleTimeout = 35 * time.Second
)

// http2 turns connections into HTTP/2 connections. It never opens or pools any:
// newHTTP2 passes each one in through the context.
var http2 = func() *http.Transport {
	t := &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return ctx.Value(openConn{}).(net.Conn), nil
		},
		Protocols:              new(http.Protocols),
		DisableCompression:     true,
		MaxResponseHeaderBytes: maxHeaders,
		IdleConnTimeout:        idleTimeout,
		HTTP2: &http.HTTP2Config{
			MaxReadFrameSize: 16 << 10, SendPingTimeout: pingAfter, PingTimeout: pingTimeout,
			WriteByteTimeout: pingAfter + pingTimeout, MaxDecoderHeaderTableSize: headerTable,
		},
	}
	t.Protocols.SetUnencryptedHTTP2(true) // TLS, if any, is already in place
	return t
}()

// openConn is the context key of the connection for http2.
type openConn struct{}

// newHTTP2 starts HTTP/2 on an open connection, which it then owns. It does not
// wait for the server: whether that speaks HTTP/2 shows in the first call.
func newHTTP2(ctx context.Context, conn net.Conn) (*http.ClientConn, error) {
	return http2.NewClientConn(context.WithValue(ctx, openConn{}, conn), "http", "open:80")
}

// streamError is how net/http reports that one call was cancelled, by the server
// or because the server broke the rules. The connection goes on. errors.As fills
// in any type with these fields.
type streamError struct {
	StreamID uint32
	Code     uint32
	Cause    error
}

func (e streamError) Error() string { return "stream error" }

// code returns the code that the specification of gRPC gives to such an end.
func (e streamError) code() codes.Code {
	switch e.Code {
	case 7: // REFUSED_STREAM
		return codes.Unavailable
	case 8: // CANCEL
		return codes.Canceled
	case 3, 11: // FLOW_CONTROL_ERROR, ENHANCE_YOUR_CALM
		return codes.ResourceExhausted
	case 12: // INADEQUATE_SECURITY
		return codes.PermissionDenied
	}
	return codes.Internal
}
