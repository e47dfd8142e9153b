package simulated

import (
	"errors"
	"io"
	"net"
	"os"
	"syscall"
	"testing"
	"time"
)

// The product derives its reasons from errors, so those in memory must be those of TCP.
func TestInMemoryErrorsMatchRealTCP(t *testing.T) {
	const soon = 10 * time.Millisecond
	for _, test := range []struct {
		name string
		do   func(*testing.T, pair) error
		op   string // of the net.OpError; empty for another type
		want error
	}{
		{name: "refusal", op: "dial", want: syscall.ECONNREFUSED, do: func(t *testing.T, p pair) error {
			// Nothing listens at the port of a client, and no other test can take it meanwhile.
			_, err := Dial(t, p.client.LocalAddr().String())
			return err
		}},
		{name: "address in use", op: "listen", want: syscall.EADDRINUSE, do: func(t *testing.T, p pair) error {
			_, err := Listen(t, p.listener.Addr().String())
			return err
		}},
		{name: "closed listener", op: "accept", want: net.ErrClosed, do: func(t *testing.T, p pair) error {
			ok(t, p.listener.Close())
			_, err := p.listener.Accept()
			return err
		}},
		{name: "reset", op: "read", want: syscall.ECONNRESET, do: func(t *testing.T, p pair) error {
			ok(t, p.server.(interface{ SetLinger(int) error }).SetLinger(0))
			ok(t, p.server.Close())
			return readByte(p.client)
		}},
		{name: "EOF after the data", want: io.EOF, do: func(t *testing.T, p pair) error {
			_, err := p.server.Write([]byte{1})
			ok(t, err)
			ok(t, p.server.Close())
			ok(t, readByte(p.client))
			return readByte(p.client)
		}},
		{name: "broken pipe", op: "write", want: syscall.EPIPE, do: func(t *testing.T, p pair) error {
			ok(t, p.server.Close())
			_ = flood(p.client) // With TCP, the first error may be a reset.
			return flood(p.client)
		}},
		{name: "closed while reading", op: "read", want: net.ErrClosed, do: func(_ *testing.T, p pair) error {
			time.AfterFunc(soon, func() { _ = p.client.Close() })
			return readByte(p.client)
		}},
		{name: "read deadline", op: "read", want: os.ErrDeadlineExceeded, do: func(t *testing.T, p pair) error {
			ok(t, p.client.SetReadDeadline(time.Now().Add(soon)))
			return readByte(p.client)
		}},
		{name: "deadline set while reading", op: "read", want: os.ErrDeadlineExceeded, do: func(_ *testing.T, p pair) error {
			time.AfterFunc(soon, func() { _ = p.client.SetDeadline(time.Now()) })
			return readByte(p.client)
		}},
		{name: "write deadline", op: "write", want: os.ErrDeadlineExceeded, do: func(t *testing.T, p pair) error {
			ok(t, p.client.SetWriteDeadline(time.Now().Add(soon)))
			return flood(p.client)
		}},
	} {
		check := func(t *testing.T) {
			err, op := test.do(t, connected(t)), ""
			if e, is := errors.AsType[*net.OpError](err); is {
				op = e.Op
			}
			if !errors.Is(err, test.want) || op != test.op || os.IsTimeout(err) != os.IsTimeout(test.want) {
				t.Errorf("got %v, want %v from %q", err, test.want, test.op)
			}
		}
		t.Run(test.name+" with TCP", check)
		t.Run(test.name+" in memory", func(t *testing.T) { Run(t, check) })
	}
}

// pair is both ends of a connection.
type pair struct {
	listener       net.Listener
	client, server net.Conn
}

func connected(t *testing.T) pair {
	t.Helper()
	l, err := Listen(t, "127.0.0.1:0")
	ok(t, err)
	t.Cleanup(func() { _ = l.Close() })

	client, err := Dial(t, l.Addr().String())
	ok(t, err)
	t.Cleanup(func() { _ = client.Close() })

	server, err := l.Accept()
	ok(t, err)
	t.Cleanup(func() { _ = server.Close() })
	return pair{listener: l, client: client, server: server}
}

func readByte(c net.Conn) error {
	_, err := c.Read(make([]byte, 1))
	return err
}

// flood writes until that fails.
func flood(c net.Conn) (err error) {
	for chunk := make([]byte, 64<<10); err == nil; {
		_, err = c.Write(chunk)
	}
	return err
}

func ok(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
