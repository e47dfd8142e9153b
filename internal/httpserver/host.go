package httpserver

import (
	"context"
	"net"
	"net/http"
	"slices"
	"strings"
)

type loopbackListenerKey struct{}

// listenerContext returns the base context for requests to l. The context records whether l is bound to a
// loopback address.
func listenerContext(l net.Listener) context.Context {
	return context.WithValue(context.Background(), loopbackListenerKey{}, isLoopback(l.Addr().String()))
}

// onLoopbackListener reports whether r arrived on a loopback listener, which only this host can connect to.
func onLoopbackListener(r *http.Request) bool {
	only, _ := r.Context().Value(loopbackListenerKey{}).(bool)
	return only
}

// HostOf returns an address without its port, if it has one.
func HostOf(address string) string {
	if host, _, err := net.SplitHostPort(address); err == nil {
		return host
	}
	return address
}

// behindProxy reports whether a reverse proxy on this host is assumed to have forwarded r. That is the case
// if r arrived on a loopback listener and Options.Hosts contains a non-local name. The request itself may not
// reveal the proxy: since nginx 1.29.7, proxied requests look like those of a local program.
func (s *Server) behindProxy(r *http.Request) bool {
	return onLoopbackListener(r) && slices.ContainsFunc(s.opts.Hosts, func(name string) bool { return !isLoopback(name) })
}

// checkHost protects loopback listeners against DNS rebinding by rejecting requests with an unknown Host
// header, unless Options.AllowUnknownHost accepts them. An empty Host is allowed, because it occurs only in HTTP/1.0,
// which browsers do not use.
func (s *Server) checkHost(r *http.Request) *Error {
	if !onLoopbackListener(r) || r.Host == "" || isLoopback(r.Host) {
		return nil
	}
	if slices.ContainsFunc(s.opts.Hosts, func(own string) bool { return strings.EqualFold(own, HostOf(r.Host)) }) {
		return nil
	}
	if s.opts.AllowUnknownHost != nil && s.opts.AllowUnknownHost(r) {
		s.hostWarning.Do(func() {
			s.log.Warn("unknown host name in a request; if a proxy forwards requests, set api.external_url to its URL", "host", r.Host, "path", r.URL.Path)
		})
		return nil
	}
	return &Error{Status: http.StatusMisdirectedRequest, Message: "unknown host name: use localhost, or set api.external_url"}
}
