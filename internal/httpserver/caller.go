package httpserver

import (
	"context"
	"crypto/subtle"
	"errors"
	"net"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// Caller is the sender of a request.
type Caller struct {
	Name   string // user, certificate or token name; "" without credentials
	Method Method // how the caller authenticated
	Groups []string
	// Known is true if Name has been verified and can therefore be granted permissions. It is false for a
	// client certificate if no client CA is configured, because public CAs issue certificates to anyone.
	Known bool
	Local bool // the request comes from this host, and not through a proxy
	// HasPathToken is true if the caller presented the Token that is configured for the request's path.
	HasPathToken bool
}

// Method is an authentication method.
type Method string

// These are the supported authentication methods.
const (
	Anonymous       Method = ""              // no credentials
	ByPassword      Method = "password"      // basic auth user from the web configuration
	ByCertificate   Method = "certificate"   // client certificate signed by the web configuration's CA
	ByToken         Method = "token"         // static token from Options.Tokens or the tokens file
	ByOIDC          Method = "oidc"          // OpenID Connect token or login session
	ByJWT           Method = "jwt"           // token signed with a configured key
	ByIntrospection Method = "introspection" // opaque token verified by the introspection endpoint
)

// Token is a bearer token that gives access to a single path.
type Token struct {
	Name string // name given to callers that present the token
	File string // file that holds the token; read on each request so that it can be rotated
	Path string // URL path that the token grants access to, including the prefix
}

// requestInfo holds the authentication result for a request. It is stored in the request's context.
type requestInfo struct {
	server       *Server
	caller       Caller
	authorizeErr *Error // reason why the caller may not make changes; nil if changes are allowed
}

type requestInfoKey struct{}

// CallerOf returns the caller that is stored in a request's context.
func CallerOf(ctx context.Context) Caller {
	info, _ := ctx.Value(requestInfoKey{}).(requestInfo)
	return info.caller
}

// Authorize returns nil if the caller may use routes that make changes. The first matching rule applies:
//
//   - If the web configuration requires authentication, every authenticated caller is allowed.
//   - On the path of a Token, only callers with that token are allowed.
//   - Otherwise, only callers on this host are allowed. Proxied requests do not count as local.
//
// Errors are of type *Error, with status 401, 403 or 503.
func Authorize(ctx context.Context) error {
	info, ok := ctx.Value(requestInfoKey{}).(requestInfo)
	switch {
	case !ok:
		return errNotLocal
	case info.authorizeErr != nil:
		return info.authorizeErr
	}
	return nil
}

var errNotLocal = &Error{
	Status: http.StatusForbidden,
	Message: "without authentication (--web.config.file), this request is allowed only from this host: " +
		"connect to localhost directly, not through a proxy",
}

var errBehindProxy = &Error{
	Status: http.StatusForbidden,
	Message: "this request requires authentication (--web.config.file), " +
		"because local and remote clients look the same behind a proxy on this host (api.external_url)",
}

// identify returns the caller of r, or an error if the web configuration rejects the request. It also sets
// the configured response headers. A password takes precedence over a token or session. All of these take
// precedence over a client certificate, which may belong to a proxy.
func (s *Server) identify(h http.Header, r *http.Request) (requestInfo, *Error) {
	info := requestInfo{server: s}
	var trusted bool
	var refusal *Error
	if s.guard != nil {
		info.caller, trusted, refusal = s.guard.admit(h, r)
	}
	info.caller.Local = isLoopback(r.RemoteAddr) && !mayBeProxied(r) && !s.behindProxy(r)
	if info.caller.Method == ByPassword || refusal != nil && refusal.Status != http.StatusUnauthorized {
		return info, refusal
	}

	token, err := s.checkToken(r)
	info.caller.HasPathToken = token != nil && err == nil
	if info.caller.HasPathToken && !trusted {
		info.caller.Name, info.caller.Method, info.caller.Known = token.Name, ByToken, true
		return info, nil
	}

	isOpen := slices.Contains(s.opts.Open, r.URL.Path)
	caller, wrong := s.opts.Authenticator.identify(r)
	switch {
	case caller.Known:
		caller.Local = info.caller.Local
		info.caller, refusal = caller, nil
	case wrong != nil && token == nil && !isOpen:
		return info, wrong
	}

	switch {
	case trusted:
		return info, nil
	case token != nil:
		info.authorizeErr = err
		if refusal != nil && err.Status == http.StatusServiceUnavailable {
			return info, err // a 503, unlike a 401, makes the client retry
		}
	case s.behindProxy(r):
		info.authorizeErr = errBehindProxy
	case !info.caller.Local:
		info.authorizeErr = errNotLocal
	}

	if refusal != nil && (isOpen || s.opts.Authenticator.Login().isPublicPath(r.URL.Path)) {
		refusal = nil
	}
	if refusal != nil {
		h.Set("WWW-Authenticate", "Basic")
	}
	return info, refusal
}

// stillValid reports whether the credentials of r still identify the same caller, which is not the case after they
// are revoked or the session ends. If they cannot be checked, because the provider is not responding or the
// web configuration is unreadable, they are assumed to be valid.
func (i *requestInfo) stillValid(r *http.Request) bool {
	now, refusal := i.server.identify(http.Header{}, r)
	if refusal != nil {
		return refusal.Status != http.StatusUnauthorized && refusal.Status != http.StatusForbidden
	}
	return reflect.DeepEqual(now.caller, i.caller)
}

// isLoopback reports whether address, "host:port" or only a host, is a loopback address.
func isLoopback(address string) bool {
	host := strings.Trim(HostOf(address), "[]")
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

// proxyHeaders lists the headers, other than X-Forwarded-*, that proxies add to identify the original client.
var proxyHeaders = []string{
	"Forwarded", "Via", "X-Real-Ip", "X-Client-Ip", "X-Cluster-Client-Ip", "X-Original-Forwarded-For",
	"X-Originating-Ip", "X-Envoy-External-Address", "True-Client-Ip", "Cf-Connecting-Ip", "Fastly-Client-Ip",
}

// mayBeProxied reports whether r may have come through a proxy. It checks for three signs: a forwarding
// header, which many proxies add; a non-local Host header, which HAProxy preserves by default; and HTTP/1.0,
// which nginx uses by default. Checking Host also protects against DNS rebinding.
func mayBeProxied(r *http.Request) bool {
	if !r.ProtoAtLeast(1, 1) || !isLoopback(r.Host) {
		return true
	}
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Forwarded-") || slices.Contains(proxyHeaders, name) {
			return true
		}
	}
	return false
}

// checkToken returns the entry in Options.Tokens for the path of r, or nil if there is none. It also returns
// an error if r does not present that token or the token file is unreadable.
func (s *Server) checkToken(r *http.Request) (*Token, *Error) {
	for i := range s.opts.Tokens {
		token := &s.opts.Tokens[i]
		// Never match a path with non-default escaping, because http.ServeMux may route it to a different
		// handler than URL.Path suggests.
		if token.Path != r.URL.Path || r.URL.RawPath != "" {
			continue
		}
		want, err := readToken(token.File)
		newlyFailed := s.tokenFileErrors.record(token.File, err)
		if newlyFailed {
			s.log.Error("cannot read token", "token", token.Name, "file", token.File, "err", err)
		}
		if err != nil {
			return token, &Error{Status: http.StatusServiceUnavailable, Message: "the configured token cannot be read; see the log"}
		}
		shown, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
		if !ok || subtle.ConstantTimeCompare([]byte(shown), []byte(want)) != 1 {
			return token, &Error{Status: http.StatusUnauthorized, Message: "missing or invalid token"}
		}
		return token, nil
	}
	return nil, nil
}

// readToken reads a token or secret from a single-line file. An empty file is an error.
func readToken(name string) (string, error) {
	text, err := textfile.Secret(name)
	token := strings.TrimSpace(text)
	if err == nil && token == "" {
		err = errors.New("the file is empty")
	}
	return token, err
}
