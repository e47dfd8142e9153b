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

// MemberPort returns want if that port is free. Otherwise it prints a note and returns 0, which means any
// free port. The free function must return an error if an address is in use.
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

// Addr returns want if that address is free. Otherwise it prints a note and returns an address with the same
// host and a free port. The what argument names the program in messages.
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

// Free returns an error if addr is in use or cannot be listened on.
func Free(addr string) error {
	ln, err := net.Listen("tcp", addr)
	if err != nil {
		return err
	}
	if err := ln.Close(); err != nil {
		return err
	}

	// Some systems let two programs listen on the same port with different addresses. The second program
	// would then not receive connections to localhost.
	if conn, err := net.DialTimeout("tcp", dialAddr(addr), time.Second); err == nil {
		return errors.Join(errors.New("the address is in use"), conn.Close())
	}
	return nil
}

// dialAddr returns the address to dial for a listener on addr. It replaces an empty or wildcard host with localhost.
func dialAddr(addr string) string {
	host, port, err := net.SplitHostPort(addr)
	if ip := net.ParseIP(host); err == nil && (host == "" || ip != nil && ip.IsUnspecified()) {
		return net.JoinHostPort("localhost", port)
	}
	return addr
}

// URL returns the URL at which a browser on this machine can reach the given listen address.
func URL(listen string) string { return "http://" + dialAddr(listen) }

// ParsePort parses a decimal port number between 0 and 65535.
func ParsePort(s string) (int, error) {
	port, err := strconv.ParseUint(s, 10, 16)
	if err != nil {
		return 0, fmt.Errorf("%q is not a port number", s)
	}
	return int(port), nil
}

// SplitAddr splits an address of the form [host]:port into its host and numeric port.
func SplitAddr(addr string) (host string, port int, err error) {
	host, s, err := net.SplitHostPort(addr)
	if err != nil {
		return "", 0, fmt.Errorf("%q is not [host]:port", addr)
	}
	port, err = ParsePort(s)
	return host, port, err
}
