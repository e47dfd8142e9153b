package h2

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"time"

	"golang.org/x/net/http2"

	"github.com/etcd-monitor/etcd-monitor/benchmark/rpc"
	sockets "github.com/etcd-monitor/etcd-monitor/benchmark/rpc/internal/socket"
)

// Engine implements rpc.Engine using a minimal HTTP/2 client. The zero value is ready to use.
type Engine struct {
	// PingAfter is how long to wait before pinging a silent peer while RPCs are in flight. The default is 10s.
	// Note that etcd disconnects clients that ping more often than every 5s.
	PingAfter time.Duration
	// PingTimeout is how long to wait for the response to a ping. The default is 5s.
	PingTimeout time.Duration
}

var _ rpc.Engine = Engine{}

// Name implements rpc.Engine.
func (Engine) Name() string { return "h2" }

var (
	errNotH2     = errors.New("the server did not negotiate HTTP/2 in the TLS handshake")
	errNoPreface = errors.New("the server closed the connection before the HTTP/2 handshake completed")
)

// Dial implements rpc.Engine.
func (e Engine) Dial(ctx context.Context, t rpc.Target) (rpc.Conn, error) {
	u, err := url.Parse(t.Endpoint)
	if err != nil {
		return nil, fmt.Errorf("endpoint %s: %w", t.Endpoint, err)
	}
	raw, err := sockets.Dial(ctx, t, u.Host)
	if err != nil {
		return nil, err
	}

	c := newConn(newSocket(raw), u, t, e)
	if u.Scheme == "https" {
		if err := c.handshakeTLS(ctx, u, t.TLS); err != nil {
			_ = raw.Close()
			return nil, err
		}
	}

	if err := c.handshakeHTTP2(ctx); err != nil {
		_ = c.Close()
		return nil, err
	}
	return c, nil
}

// handshakeTLS does the TLS handshake.
func (c *conn) handshakeTLS(ctx context.Context, u *url.URL, config *tls.Config) error {
	config = cmp.Or(config, &tls.Config{}).Clone()
	config.NextProtos = []string{http2.NextProtoTLS}
	config.ServerName = cmp.Or(config.ServerName, u.Hostname())
	c.records = newTLSRecordReader(c.sock)
	conn := tls.Client(c.records, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		return err
	}
	if conn.ConnectionState().NegotiatedProtocol != http2.NextProtoTLS {
		return errNotH2
	}
	c.net = conn
	return nil
}

// handshakeHTTP2 sends the HTTP/2 client preface and waits for the peer's SETTINGS frame, which is needed
// before the first RPC can be sent.
func (c *conn) handshakeHTTP2(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { _ = c.net.SetReadDeadline(aLongTimeAgo) })
	defer stop()

	c.mu.Lock()
	c.out = append(c.out, http2.ClientPreface...)
	_ = c.framer.WriteSettings(
		http2.Setting{ID: http2.SettingEnablePush, Val: 0},
		http2.Setting{ID: http2.SettingInitialWindowSize, Val: streamWindow},
		http2.Setting{ID: http2.SettingMaxHeaderListSize, Val: maxHeaderBytes},
	)
	_ = c.framer.WriteWindowUpdate(0, connWindow-initialWindow)
	c.flush()
	c.mu.Unlock()

	for {
		c.read()
		c.mu.Lock()
		gotSettings, err := c.gotSettings, c.err
		c.mu.Unlock()
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("no response to the HTTP/2 handshake: %w", ctx.Err())
		case errors.Is(err, errServerClosed):
			return errNoPreface
		case err != nil:
			return err
		case gotSettings:
			if !stop() {
				return fmt.Errorf("no response to the HTTP/2 handshake: %w", ctx.Err())
			}
			return c.resetReadDeadline(time.Now())
		}
	}
}
