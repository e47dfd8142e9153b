package config

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"strconv"
	"strings"
)

// CheckListenAddress checks an address to listen on, such as :8080 or localhost:8080.
// net.Listen accepts one without a port, and then selects a random one, on all interfaces
// if the address is empty. For that, port 0 must be given. Nothing is resolved or opened.
func CheckListenAddress(address string) error {
	host, port, err := net.SplitHostPort(address)
	if err == nil && port == "" {
		err = errors.New("the port is missing")
	}
	if err == nil {
		_, err = net.LookupPort("tcp", port) // may be a name, such as http
	}
	if err == nil {
		err = listenHost(host)
	}
	if err != nil {
		return fmt.Errorf("invalid listen address %s: expected an address like :8080 or 127.0.0.1:8080", Quote(address))
	}
	return nil
}

var numeric = regexp.MustCompile(`^(.*\.)?[0-9]+\.?$`)

// listenHost checks the host of an address to listen on, which is empty for all interfaces.
func listenHost(v any) error {
	host := v.(string)
	if _, err := netip.ParseAddr(host); err == nil || host == "" {
		return nil
	}
	if domain(host) == nil && !numeric.MatchString(host) {
		return nil
	}
	if bare, port, err := net.SplitHostPort(strings.TrimPrefix(strings.TrimPrefix(host, "http://"), "https://")); err == nil {
		if _, err := strconv.Atoi(port); err == nil {
			return fmt.Errorf("is not a host or an IP address: use %s here and set the port in api.port", bare)
		}
	}
	return errors.New("is not a host or an IP address")
}
