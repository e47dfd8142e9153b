package httpserver

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
)

type privateKey struct{}

// listenerContext records in the context of requests whether only this host can connect.
func listenerContext(l net.Listener) context.Context {
	return context.WithValue(context.Background(), privateKey{}, isLoopback(l.Addr().String()))
}

// private reports whether r came to a listener that only this host can connect to.
func private(r *http.Request) bool {
	only, _ := r.Context().Value(privateKey{}).(bool)
	return only
}

// HostOf returns an address without its port, if it has one.
func HostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// behindProxy reports whether clients on other hosts reach a listener that only this host
// can connect to. Then a proxy forwards their requests, possibly without any trace: since
// 1.29.7, requests from nginx look like those of a program on this host.
func (s *Server) behindProxy(r *http.Request) bool {
	return private(r) && slices.ContainsFunc(s.opts.Hosts, func(name string) bool { return !isLoopback(name) })
}

// checkHost rejects requests to a loopback listener with an unknown host name, which
// protects against DNS rebinding, except for requests that Options.AnyHost accepts.
// HTTP/1.0 requests may have no name, but browsers do not use HTTP/1.0.
func (s *Server) checkHost(r *http.Request) *Error {
	if !private(r) || r.Host == "" || isLoopback(r.Host) {
		return nil
	}
	if slices.ContainsFunc(s.opts.Hosts, func(own string) bool { return strings.EqualFold(own, HostOf(r.Host)) }) {
		return nil
	}
	if s.opts.AnyHost != nil && s.opts.AnyHost(r) {
		s.hostWarning.Do(func() {
			s.log.Warn("unknown host name in a request; if a proxy forwards requests, set api.external_url to its URL", "host", r.Host, "path", r.URL.Path)
		})
		return nil
	}
	return &Error{Status: http.StatusMisdirectedRequest, Message: "unknown host name: use localhost, or set api.external_url"}
}
