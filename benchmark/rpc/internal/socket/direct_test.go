package socket

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"testing"
	"time"

	"golang.org/x/net/nettest"
)

// pair returns both ends of a TCP connection.
func pair() (ours, theirs net.Conn, stop func(), err error) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, nil, nil, err
	}
	defer func() { _ = l.Close() }()
	if ours, err = net.Dial("tcp", l.Addr().String()); err != nil {
		return nil, nil, nil, err
	}
	theirs, err = l.Accept()
	return ours, theirs, func() { _, _ = ours.Close(), theirs.Close() }, err
}

func TestDirectConformsToNetConn(t *testing.T) {
	nettest.TestConn(t, func() (net.Conn, net.Conn, func(), error) {
		ours, theirs, stop, err := pair()
		return Direct(ours), Direct(theirs), stop, err
	})
}

// Errors are classified by their type and shown to users, so they must be those of package net.
func TestDirectReturnsSameErrorsAsNetConn(t *testing.T) {
	for name, spoil := range map[string]func(ours, theirs net.Conn) error{
		"closed":   func(ours, _ net.Conn) error { return ours.Close() },
		"too late": func(ours, _ net.Conn) error { return ours.SetDeadline(time.Unix(1, 0)) },
		"hung up":  func(_, theirs net.Conn) error { return theirs.Close() },
		"reset": func(_, theirs net.Conn) error {
			return errors.Join(theirs.(*net.TCPConn).SetLinger(0), theirs.Close())
		},
	} {
		failures := func(wrap func(net.Conn) net.Conn) string {
			ours, theirs, stop, err := pair()
			if err != nil {
				t.Fatal(err)
			}
			defer stop()
			c := wrap(ours)
			if err := spoil(c, theirs); err != nil {
				t.Fatal(err)
			}
			_, read := c.Read(make([]byte, 1))
			var write error
			for write == nil { // the first after a hang-up succeeds
				_, write = c.Write([]byte{1})
			}
			text := fmt.Sprintf("%T %[1]v, %T %[2]v", read, write)
			return strings.NewReplacer(ours.LocalAddr().String()+"->"+ours.RemoteAddr().String(), "A->B").Replace(text)
		}
		if got, want := failures(Direct), failures(func(c net.Conn) net.Conn { return c }); got != want {
			t.Errorf("%s: %s, want %s", name, got, want)
		}
	}
}

func TestDirectDoesNotWrapPipes(t *testing.T) {
	if c, _ := net.Pipe(); Direct(c) != c {
		t.Error("a pipe was wrapped")
	}
}
