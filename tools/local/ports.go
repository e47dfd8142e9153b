package local

import (
	"errors"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
)

// MemberPort returns the wanted port if it is free. Otherwise it prints a note and returns
// 0, which means any port. free returns an error if an address is in use.
func MemberPort(want int, free func(addr string) error, stdout io.Writer) (int, error) {
	if want == 0 {
		return 0, nil
	}
	err := free(net.JoinHostPort("127.0.0.1", strconv.Itoa(want)))
	if err == nil {
		return want, nil
	}
	fmt.Fprintf(stdout, "NOTE: client port %d is not available (%v): that member will use a different port (see below)\n", want, err)
	return 0, nil
}

// Addr returns the wanted address if it is free. Otherwise it prints a note and returns an
// address with a free port. what is the name of the program, for messages.
func Addr(what, want string, free func(addr string) error, stdout io.Writer) (string, error) {
	host, port, err := SplitAddr(want)
	if err != nil {
		return "", err
	}
	var taken error
	if port != 0 {
		if taken = free(want); taken == nil {
			return want, nil
		}
	}
	for range 20 {
		local, err := freeport.Addr()
		if err != nil {
			return "", err
		}
		_, port, err := net.SplitHostPort(local)
		if err != nil {
			return "", err
		}
		addr := net.JoinHostPort(host, port)
		if err := free(addr); err != nil {
			taken = err
			continue
		}
		if taken != nil {
			fmt.Fprintf(stdout, "NOTE: %s cannot listen on %s (%v): using %s instead\n", what, want, taken, addr)
		}
		return addr, nil
	}
	return "", fmt.Errorf("find a port for %s on %q: %w", what, host, taken)
}

// Free returns an error if we cannot listen on an address.
func Free(addr string) error {
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	if err := ln.Close(); err != nil {
		return err
	}

	// Some systems let two programs listen on the same port with different addresses. The
	// second one would not receive connections to localhost.
	if conn, err := net.DialTimeout("tcp", reachable(addr), time.Second); err == nil {
		return errors.Join(errors.New("the address is in use"), conn.Close())
	}
	return nil
}

// reachable returns an address for connecting to a listener on addr.
func reachable(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if ip := net.ParseIP(host); err == nil && (host == "" || ip != nil && ip.IsUnspecified()) {
		return net.JoinHostPort("localhost", port)
	}
	return addr
}

// URL returns the URL for a browser on this machine.
func URL(listen string) string { return "http://" + reachable(listen) }

// ParsePort parses a port number.
func ParsePort(s string) (int, error) {
	port, err := strconv.ParseUint(s, 10, 16)
	if err != nil {
		return 0, fmt.Errorf("%q is not a port number", s)
	}
	return int(port), nil
}

// SplitAddr parses [host]:port.
func SplitAddr(addr string) (host string, port int, err error) {
	host, s, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, fmt.Errorf("%q is not [host]:port", addr)
	}
	port, err = ParsePort(s)
	return host, port, err
}
