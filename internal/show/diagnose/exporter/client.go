package exporter

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"syscall"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// maxResponseBytes is the size limit of a response in bytes. It is enough for a list of several thousand clusters.
const maxResponseBytes = 4 << 20

// These errors never quote a response, because any program may be listening on the port.
var (
	errOtherHost          = errors.New("that is not an address of this host")
	errNoResponse         = errors.New("no exporter responds there")
	errTimeout            = errors.New("it did not respond in time")
	errTLSRequired        = errors.New("it seems to require TLS")
	errLoginRequired      = errors.New("it requires a login")
	errUnexpectedResponse = errors.New("the response is not that of etcd-monitor's API")
)

// client reads the API of an exporter on this host. It sends no credentials, uses no proxy and follows no redirects.
type client struct {
	apiURL    string // the URL of /api/v1
	transport *http.Transport
}

func newClient(root string, network config.Network) client {
	dialer := &net.Dialer{Control: rejectRemoteAddress}
	return client{apiURL: root + "/api/v1", transport: &http.Transport{
		DialContext: func(ctx context.Context, protocol, address string) (net.Conn, error) {
			return etcd.DialHost(ctx, network, dialer, protocol, address)
		},
		DisableKeepAlives: true, DisableCompression: true, MaxResponseHeaderBytes: 64 << 10,
	}}
}

// dialAddress converts a listen address to an address that can be dialled from the same host.
func dialAddress(listenAddress string) string {
	host, port, err := net.SplitHostPort(listenAddress)
	if err == nil && (host == "" || net.ParseIP(host).IsUnspecified()) {
		// The IPv4 loopback also works for [::], because Go listens on both IP versions for any wildcard address.
		return net.JoinHostPort("127.0.0.1", port)
	}
	return listenAddress
}

// rejectRemoteAddress is a dialer control function that rejects connections to other hosts. A configuration file
// copied from another host may still contain that host's address.
func rejectRemoteAddress(_, address string, _ syscall.RawConn) error {
	target, err := netip.ParseAddrPort(address)
	if err != nil || target.Addr().IsLoopback() {
		return err
	}

	own, err := net.InterfaceAddrs()
	if err != nil {
		return err
	}
	isTarget := func(a net.Addr) bool {
		network, isIP := a.(*net.IPNet)
		return isIP && network.IP.Equal(target.Addr().AsSlice())
	}
	if !slices.ContainsFunc(own, isTarget) {
		return errOtherHost
	}
	return nil
}

// get requests a path under /api/v1 and decodes the JSON response into result.
func (c client) get(ctx context.Context, path string, result any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.apiURL+path, nil)
	if err != nil {
		return errOtherHost
	}

	response, err := c.transport.RoundTrip(request)
	if errors.Is(err, errOtherHost) {
		return errOtherHost
	}
	if err != nil {
		return timeoutOr(ctx, errNoResponse)
	}
	defer func() { _ = response.Body.Close() }()

	switch response.StatusCode {
	case http.StatusOK:
	case http.StatusBadRequest: // This is how Go's TLS server responds to plain HTTP.
		return errTLSRequired
	case http.StatusUnauthorized, http.StatusForbidden:
		return errLoginRequired
	default:
		return fmt.Errorf("the HTTP status is %d", response.StatusCode)
	}

	if err := json.NewDecoder(io.LimitReader(response.Body, maxResponseBytes)).Decode(result); err != nil {
		return timeoutOr(ctx, errUnexpectedResponse)
	}
	return nil
}

func timeoutOr(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return errTimeout
	}
	return err
}
