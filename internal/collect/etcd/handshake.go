package etcd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	// alertWait is how long to wait for a TLS alert that the server may have
	// sent, once our own write has failed. On a broken connection, the read returns at once. But
	// the time also runs while we wait for a processor, and Go reads nothing after a deadline.
	alertWait = time.Second
	// probeTimeout bounds the check whether a port speaks the other scheme.
	probeTimeout = 500 * time.Millisecond
)

// establish opens a connection, and starts TLS on it unless config is nil.
func establish(ctx context.Context, dial dialFunc, config *tls.Config, resolved func()) (net.Conn, error) {
	raw, err := dial(ctx, resolved)
	if err != nil || config == nil {
		return raw, err
	}

	conn := tls.Client(raw, config)
	err = conn.HandshakeContext(ctx)
	switch {
	case err == nil:
		return conn, nil
	case hungUp(err) && speaksPlain(ctx, dial):
		err = errPlainPort
	}

	_ = raw.Close()
	return nil, err
}

// trackedConn is a connection that records on its link when and why a connection breaks. If that happens
// before the server has sent any data, the reason is looked for. With TLS 1.3,
// for example, the server rejects our certificate only at this point: the alert
// has to be read, while our own first write may already fail.
type trackedConn struct {
	net.Conn
	ctx  context.Context // of the link's owner
	link *link
	dial dialFunc

	first   sync.Once // what the first Read found; a second one waits for it
	pending []byte    // is sent with the next Write; net/http writes from one goroutine at a time
}

func (w *trackedConn) Read(b []byte) (int, error) {
	n, err := w.Conn.Read(b)
	w.first.Do(func() {
		err = w.firstReadError(b[:n], err)
		if err != nil {
			w.link.recordError(err)
		}
	})
	if err != nil && !errors.Is(err, os.ErrDeadlineExceeded) { // that is ours, see Write
		w.link.recordError(err)
	}
	return n, err
}

// firstReadError returns the reason why the first read is of no use, or nil.
func (w *trackedConn) firstReadError(b []byte, err error) error {
	switch {
	case len(b) > 0:
		return sniff(b)
	case hungUp(err) && !Secure(w.link.address.URL) && speaksTLS(w.ctx, w.dial):
		return errTLSPort
	case errors.Is(err, io.EOF):
		return fmt.Errorf("%w: %w", errUnusable, err)
	}
	return err
}

// sniff recognizes servers other than etcd by their first bytes.
func sniff(b []byte) error {
	switch {
	case bytes.HasPrefix(b, []byte("HTTP/")):
		return errHTTP1
	case len(b) > 2 && b[0] == 21 && b[1] == 3: // a TLS alert
		return errTLSPort
	}
	return nil
}

// Write implements net.Conn. It holds back the headers of a call until the next
// write, which is the message that follows at once. net/http flushes each of them,
// and the member would wake up twice for every call. It also holds back a few window updates,
// which net/http sends for every 4 KiB of metrics.
func (w *trackedConn) Write(b []byte) (int, error) {
	if opensCall(b) || (len(w.pending)+len(b) <= maxPending && smallUpdates(b)) {
		w.pending = append(w.pending, b...)
		return len(b), nil
	}

	out := b
	if len(w.pending) > 0 {
		out = append(w.pending, b...)
		w.pending = out[:0]
	}
	if _, err := w.Conn.Write(out); err != nil {
		_ = w.SetReadDeadline(time.Now().Add(alertWait))
		_, _ = w.Read(make([]byte, 1)) // Read records an alert that is waiting
		w.link.recordError(err)
		return 0, err
	}
	return len(b), nil
}

// opensCall reports whether b is one whole HEADERS frame of HTTP/2, after which the
// stream goes on.
func opensCall(b []byte) bool {
	const frameHeader, headers, endStream, endHeaders = 9, 1, 1, 4
	return len(b) >= frameHeader && b[3] == headers && b[4]&(endStream|endHeaders) == endHeaders &&
		len(b) == frameHeader+int(b[0])<<16+int(b[1])<<8+int(b[2])
}

// maxPending is the size of 16 window updates. They are worth at most 512 KiB, and net/http gives each
// call a window of 4 MiB, so a member never waits for them.
const maxPending = 16 * 13

// smallUpdates reports whether b has only WINDOW_UPDATE frames of at most 32 KiB each. They may
// arrive after their call has ended (RFC 9113, 6.9).
func smallUpdates(b []byte) bool {
	for frame := range slices.Chunk(b, 13) {
		if len(frame) < 13 || string(frame[:5]) != "\x00\x00\x04\x08\x00" || binary.BigEndian.Uint32(frame[9:]) > 32<<10 {
			return false
		}
	}
	return true
}

// Close is called once the connection is of no more use, whoever ended it.
func (w *trackedConn) Close() error {
	err := w.Conn.Close()
	w.link.end(errClosed)
	return err
}

// hungUp reports whether the server closed the connection without sending
// anything. etcd does that if the client uses the wrong scheme, and so does a
// proxy in front of a dead member. Trying the other scheme shows which of the two
// it is.
func hungUp(err error) bool {
	return errors.Is(err, io.EOF) || isErrno(err, syscall.ECONNRESET)
}

// speaksTLS reports whether the endpoint responds to a TLS handshake, even with
// an error.
func speaksTLS(ctx context.Context, dial dialFunc) bool {
	return probe(ctx, dial, func(conn net.Conn) bool {
		// Nothing is sent over this connection, so the server's identity does not matter.
		err := tls.Client(conn, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}}).HandshakeContext(ctx)
		return err == nil || strings.Contains(err.Error(), "remote error: tls:")
	})
}

// speaksPlain reports whether the endpoint speaks HTTP/2 without TLS.
func speaksPlain(ctx context.Context, dial dialFunc) bool {
	return probe(ctx, dial, func(conn net.Conn) bool { return exchangeSettings(conn) == nil })
}

// exchangeSettings begins HTTP/2, and returns nil once the server does so too.
func exchangeSettings(conn net.Conn) error {
	const settings = 4
	const emptySettings = "\x00\x00\x00\x04\x00\x00\x00\x00\x00"
	_, writeErr := io.WriteString(conn, "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"+emptySettings)

	// If the write has failed, a TLS alert with the reason may be waiting.
	frame := make([]byte, 5) // three bytes of length, the type and the flags
	if _, err := io.ReadFull(conn, frame); err != nil {
		return err
	}
	if frame[3] != settings {
		return cmp.Or(sniff(frame), errUnusable)
	}
	return writeErr
}

// probe runs a short check on another connection. It returns false if there is none.
func probe(ctx context.Context, dial dialFunc, check func(net.Conn) bool) bool {
	end := time.Now().Add(probeTimeout)
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()

	conn, err := dial(ctx, func() {})
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()

	return conn.SetDeadline(end) == nil && check(conn)
}
