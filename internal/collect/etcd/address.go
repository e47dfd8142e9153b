package etcd

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Address is where a connection goes, and where that address came from.
type Address struct {
	URL string // canonical: scheme, host, port
	// Advertised: the address comes from a member list, not from the operator. It
	// is remote input: it must not make us dial addresses that only this host can
	// reach. Without TLS, it gets a password only if etcd's settings name its host too.
	Advertised bool
	// Loopback allows an advertised address to be on this host.
	Loopback bool
	// Peer: only other members connect there. We look at its certificate and offer none.
	Peer bool
}

// Control rejects addresses before they are dialled; see net.Dialer.
type Control = func(ctx context.Context, network, address string, raw syscall.RawConn) error

// Control checks an advertised address after its name is resolved, when it can no
// longer change.
func (a Address) Control() Control {
	return func(_ context.Context, _, address string, _ syscall.RawConn) error {
		if !a.Advertised {
			return nil
		}
		if config.Socket(a.URL) != "" {
			return errAddressRefused
		}
		return Dialable(address, a.Loopback)
	}
}

// Dialable returns an error if an advertised address (IP and port) must not be
// dialled.
func Dialable(address string, loopback bool) error {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return err
	}
	host, _, _ = strings.Cut(host, "%") // a zone
	ip := net.ParseIP(host)
	switch {
	case ip == nil, ip.IsUnspecified(), ip.IsLinkLocalUnicast(), ip.IsMulticast(),
		ip.Equal(metadataV6), ip.IsLoopback() && !loopback:
		return fmt.Errorf("%s: %w", host, errAddressRefused)
	}
	return nil
}

// metadataV6 is the IPv6 counterpart of 169.254.169.254 in a public cloud.
var metadataV6 = net.ParseIP("fd00:ec2::254")

// Secure reports whether the URL uses TLS.
func Secure(url string) bool {
	return strings.HasPrefix(url, "https://") || strings.HasPrefix(url, "unixs://")
}

// Loopback reports whether the URL leads to this host: to a socket, to localhost or
// to a loopback address. It does not resolve names.
func Loopback(url string) bool {
	host := HostOf(url)
	if host == "localhost" || config.Socket(url) != "" {
		return true
	}
	ip := net.ParseIP(host)
	return ip != nil && ip.IsLoopback()
}

// Network returns what to dial for a canonical URL, as for net.Dial.
func Network(endpoint string) (network, address string) {
	if socket := config.Socket(endpoint); socket != "" {
		return "unix", socket
	}
	u, err := url.Parse(endpoint) // which unescapes the zone of an IPv6 address
	if err != nil {
		return "tcp", ""
	}
	return "tcp", u.Host
}

// DialHost is d.DialContext, except that localhost also means ::1. On hosts with IPv6 only,
// etcd listens there, and many hosts files have only 127.0.0.1 for that name. If via is not nil,
// it makes the connection.
func DialHost(ctx context.Context, via config.Network, d *net.Dialer, network, address string) (net.Conn, error) {
	if via != nil {
		return via.Dial(ctx, d, network, address)
	}

	d = withPromptRefusals(d)
	conn, err := d.DialContext(ctx, network, address)
	if host, port, _ := net.SplitHostPort(address); err != nil && host == "localhost" {
		if other, no := d.DialContext(ctx, network, net.JoinHostPort("::1", port)); no == nil {
			return other, nil
		}
	}
	return conn, err
}

// Localhost returns the endpoint for programs that do not use DialHost: with ::1 in place of
// localhost if only that address accepts connections.
func Localhost(endpoint string) string {
	network, address := Network(endpoint)
	host, port, err := net.SplitHostPort(address)
	if err != nil || host != "localhost" {
		return endpoint
	}
	six := net.JoinHostPort("::1", port)
	for _, a := range []string{address, six} {
		conn, err := net.DialTimeout(network, a, time.Second)
		if err != nil {
			continue
		}
		_ = conn.Close()
		return strings.Replace(endpoint, address, a, 1)
	}
	return endpoint
}

// HTTP returns the URL for requests to an endpoint, as HTTP has no notation for a socket.
func HTTP(endpoint string) string {
	switch {
	case config.Socket(endpoint) == "":
		return endpoint
	case Secure(endpoint):
		return "https://localhost"
	}
	return "http://localhost"
}

// HostOf returns the host of a URL, without port and brackets. For a socket, it is the
// name that etcd's client expects in the certificate: the last part of the path.
func HostOf(raw string) string {
	if socket := config.Socket(raw); socket != "" {
		host, _, _ := strings.Cut(filepath.Base(socket), ":")
		return host
	}
	u, err := url.Parse(raw)
	if err != nil {
		return ""
	}
	return u.Hostname()
}
