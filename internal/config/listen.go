package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lazyregexp"
)

// CheckListenAddress validates a listen address such as :8080 or localhost:8080, without resolving the host
// or opening a socket. The port is required: without one, net.Listen would pick a random port, on all
// interfaces if the address is empty. To get a random port, specify port 0.
func CheckListenAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	if err == nil && port == "" {
		err = errors.New("the port is missing")
	}
	if err == nil {
		_, err = net.LookupPort("tcp", port) // the port may be a service name, such as http
	}
	if err == nil {
		err = checkListenHost(host)
	}
	if err != nil {
		return fmt.Errorf("invalid listen address %s: expected an address like :8080 or 127.0.0.1:8080", Quote(address))
	}
	return nil
}

var endsInNumberPattern = lazyregexp.New(`^(.*\.)?[0-9]+\.?$`)

// checkListenHost validates the host part of a listen address. An empty host means all interfaces.
func checkListenHost(v any) error {
	host := v.(string)
	if _, err := netip.ParseAddr(host); err == nil || host == "" {
		return nil
	}
	if checkDomain(host) == nil && !endsInNumberPattern.MatchString(host) {
		return nil
	}
	if bare, port, err := net.SplitHostPort(strings.TrimPrefix(strings.TrimPrefix(host, "http://"), "https://")); err == nil {
		if _, err := strconv.Atoi(port); err == nil {
			return fmt.Errorf("is not a host or an IP address: use %s here and set the port in api.port", bare)
		}
	}
	return errors.New("is not a host or an IP address")
}
