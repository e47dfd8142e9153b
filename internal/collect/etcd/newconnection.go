package etcd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"syscall"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// secondAttemptAfter outlasts the seven seconds for which a member that shuts down may serve
	// its open connections after it has closed its port.
	secondAttemptAfter = 10 * time.Second
	// maxGreeting bounds the bytes that are read from a connection that is only tried.
	maxGreeting = 4 << 10
)

// newConnection is the result of a check that new connections work.
type newConnection struct {
	beside  *link // the persistent connection at that time
	works   cluster.Opt[bool]
	failure *cluster.Failure // nil unless works is false
}

// AcceptsConnections reports whether the address accepts new connections. That is unknown while the
// persistent connection is down. The failure is that of the last check, if it has found one.
func (c *Conn) AcceptsConnections() (cluster.Opt[bool], *cluster.Failure) {
	last := c.lastNewConnection()

	switch c.channel.connected() {
	case nil:
		return cluster.Opt[bool]{}, last.failure
	case last.beside:
		return last.works, last.failure
	}
	return cluster.Known(true), last.failure // The persistent connection is newer than the check.
}

// Rerouted reports whether the last CheckNewConnection reached another IP address than the persistent connection.
func (c *Conn) Rerouted() bool {
	open := c.channel.connected()
	return open != nil && open.rerouted.Load()
}

func (c *Conn) lastNewConnection() newConnection {
	if last := c.newConnection.Load(); last != nil {
		return *last
	}
	return newConnection{}
}

// CheckNewConnection opens a connection beside the persistent one, and keeps the result for
// AcceptsConnections. It returns an error if this process could not make the attempt.
//
// A failure counts only if it happens twice, and the persistent connection answers just before and
// after the second time. A member that restarts or hangs fails on both connections.
func (c *Conn) CheckNewConnection(ctx context.Context) error {
	open := c.channel.connected()
	if open == nil {
		return nil // The next call opens a connection, and reports its failure.
	}

	if err := c.AwaitHandshakeTurn(ctx); err != nil {
		return err
	}
	err := c.greet(ctx, open)
	proven := false
	if err != nil {
		proven, err = c.greetAgain(ctx, open)
	}

	last := c.lastNewConnection()
	result := newConnection{beside: open}
	switch {
	case err == nil:
		result.works = cluster.Known(true)
		if c.trust.userChangedSince(open.began) {
			c.Reconnect() // etcd takes the user from the certificate with which a connection was opened.
		}
	case notAttempted(err):
		c.newConnection.Store(&result)
		return err
	case proven:
		result.works = cluster.Known(false)
		result.failure = &cluster.Failure{Reason: ConnectionReason(err), Text: shorten(err.Error())}
	case last.beside == open && last.failure != nil:
		result = last // One late answer on the persistent connection is no repair.
	}
	c.newConnection.Store(&result)
	return nil
}

// notAttempted reports whether a connection failed before it left this process.
func notAttempted(err error) bool {
	return errors.Is(err, errAddressRefused) || isErrno(err, syscall.EMFILE, syscall.ENFILE)
}

// AwaitHandshakeTurn waits until the limit on handshakes allows an additional connection to the address.
func (c *Conn) AwaitHandshakeTurn(ctx context.Context) error {
	if !Secure(c.URL) {
		return nil
	}
	return c.opts.Handshakes.Wait(ctx)
}

// greetAgain makes the second attempt. Its failure is proven if the member and this process were running meanwhile.
func (c *Conn) greetAgain(ctx context.Context, open *link) (proven bool, err error) {
	if !background.Sleep(ctx, secondAttemptAfter) {
		return false, ctx.Err()
	}

	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	var pauses background.Pauses
	pauses.RecordRunning(time.Now())
	watching.Go(func() { pauses.Watch(ctx) })

	answeredBefore := c.answersOn(ctx, open)
	began := time.Now()
	err = c.greet(ctx, open)
	if err == nil || !answeredBefore {
		return false, err
	}

	paused := pauses.Overlapping(began, time.Now()) >= time.Second
	if paused && ConnectionReason(err) == cluster.ReasonTimeout {
		return false, err
	}
	return c.answersOn(ctx, open), err
}

// answersOn reports whether etcd answers on that very connection, even if only with a rejection.
func (c *Conn) answersOn(ctx context.Context, open *link) bool {
	_, failure := c.Status(ctx)
	answered := failure == nil || !failure.Reason.Down()
	return answered && c.channel.connected() == open
}

// greet opens a connection, waits until the server speaks HTTP/2, and closes it. It makes no request, so
// it needs no login. Less would not do: the kernel accepts connections for a process that has no file
// descriptor left, and with TLS 1.3, a server rejects our certificate only after the handshake.
func (c *Conn) greet(ctx context.Context, open *link) error {
	attempt, cancel := context.WithTimeout(ctx, c.channel.timeout)
	defer cancel()

	conn, err := establish(attempt, c.channel.dial, c.channel.tls, func() {})
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	detach := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer detach()

	if err := conn.SetDeadline(time.Now().Add(c.channel.timeout)); err != nil {
		return err
	}
	if err := exchangeSettings(conn); err != nil {
		return fmt.Errorf("start HTTP/2: %w", err)
	}

	open.rerouted.Store(conn.RemoteAddr().String() != open.remote.String())
	drain(conn)
	return nil
}

// drain lets the server end the connection. Closing it with unread data would reset it, which etcd
// logs. Errors do not matter, because the connection has already worked.
func drain(conn net.Conn) {
	half, ok := conn.(interface{ CloseWrite() error })
	if !ok {
		return
	}

	_ = half.CloseWrite()
	_, _ = io.CopyN(io.Discard, conn, maxGreeting)
}
