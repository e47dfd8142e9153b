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
	Name   string // of the user, certificate or token; "" without credentials
	Method Method // how the caller authenticated
	Groups []string
	// Known: the name is verified, so it can be given permissions. The name in a
	// certificate is not, if its authority issues certificates to anybody.
	Known bool
	Local bool // the request comes from this host, and not through a proxy
	// ForPath: the caller has the Token for the path of the request.
	ForPath bool
}

// Method is a way to authenticate.
type Method string

// The ways to authenticate.
const (
	Anonymous       Method = ""              // not at all
	ByPassword      Method = "password"      // of a user of the web configuration
	ByCertificate   Method = "certificate"   // signed by the authority that the web configuration names
	ByToken         Method = "token"         // of Options.Tokens, or of the file of tokens
	ByOIDC          Method = "oidc"          // token of the OpenID Connect provider, or a login there
	ByJWT           Method = "jwt"           // token signed with a configured key
	ByIntrospection Method = "introspection" // token that its issuer has confirmed
)

// Token is a bearer token that gives access to a single path.
type Token struct {
	Name string // for Caller
	File string // has the token on one line; read for each request, so that the token can be replaced
	Path string // to which it gives access, including the prefix
}

// requestInfo is what the server knows about a request. It is in the request's context.
type requestInfo struct {
	server  *Server
	caller  Caller
	refusal *Error // why the caller may not change anything; nil if it may
}

type infoKey struct{}

// CallerOf returns the caller of the request with this context.
func CallerOf(ctx context.Context) Caller {
	info, _ := ctx.Value(infoKey{}).(requestInfo)
	return info.caller
}

// Authorize is for routes that change something. It returns nil if the caller is
// allowed to. If the web configuration requires authentication, that is every
// authenticated caller; otherwise, on the path of a Token, callers with that token;
// otherwise only this host. Requests through a proxy do not count as from this host.
// Errors are of type *Error, with status 401, 403 or 503.
func Authorize(ctx context.Context) error {
	info, ok := ctx.Value(infoKey{}).(requestInfo)
	switch {
	case !ok:
		return errNotLocal
	case info.refusal != nil:
		return info.refusal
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

// identify returns the caller of r, or a refusal if the web configuration rejects it. It
// also sets the configured headers. A password takes precedence over a token or session,
// and these over a certificate, which may belong to a proxy.
func (s *Server) identify(h http.Header, r *http.Request) (requestInfo, *Error) {
	info := requestInfo{server: s}
	var trusted bool
	var refusal *Error
	if s.guard != nil {
		info.caller, trusted, refusal = s.guard.admit(h, r)
	}
	info.caller.Local = isLoopback(r.RemoteAddr) && !forwarded(r) && !s.behindProxy(r)
	if info.caller.Method == ByPassword || refusal != nil && refusal.Status != http.StatusUnauthorized {
		return info, refusal
	}

	token, err := s.checkToken(r)
	info.caller.ForPath = token != nil && err == nil
	if info.caller.ForPath && !trusted {
		info.caller.Name, info.caller.Method, info.caller.Known = token.Name, ByToken, true
		return info, nil
	}

	caller, wrong := s.opts.Authenticator.identify(r)
	switch {
	case caller.Known:
		caller.Local = info.caller.Local
		info.caller, refusal = caller, nil
	case wrong != nil && token == nil:
		return info, wrong
	}

	switch {
	case trusted:
		return info, nil
	case token != nil:
		info.refusal = err
		if refusal != nil && err.Status == http.StatusServiceUnavailable {
			return info, err // so that the sender retries
		}
	case s.behindProxy(r):
		info.refusal = errBehindProxy
	case !info.caller.Local:
		info.refusal = errNotLocal
	}

	if refusal != nil && (slices.Contains(s.opts.Open, r.URL.Path) || s.opts.Authenticator.Login().open(r.URL.Path)) {
		refusal = nil
	}
	if refusal != nil {
		h.Set("WWW-Authenticate", "Basic")
	}
	return info, refusal
}

// valid reports whether the credentials of r still identify the same caller. They may have
// been revoked, or the login may have ended. If that is unknown, because the provider does
// not respond or the web configuration is unreadable, they remain valid.
func (i *requestInfo) valid(r *http.Request) bool {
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

// proxyHeaders are the headers in which proxies name their client, besides
// X-Forwarded-*.
var proxyHeaders = []string{
	"Forwarded", "Via", "X-Real-Ip", "X-Client-Ip", "X-Cluster-Client-Ip", "X-Original-Forwarded-For",
	"X-Originating-Ip", "X-Envoy-External-Address", "True-Client-Ip", "Cf-Connecting-Ip", "Fastly-Client-Ip",
}

// forwarded reports whether r may have come through a proxy. Some proxies add a header.
// HAProxy adds none by default, but keeps the Host of the client; nginx keeps neither,
// but uses HTTP/1.0. Checking Host also protects against DNS rebinding.
func forwarded(r *http.Request) bool {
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

// checkToken returns the token of the Options for the path of r, nil if there is none, and an
// error if r does not have it.
func (s *Server) checkToken(r *http.Request) (*Token, *Error) {
	for i := range s.opts.Tokens {
		token := &s.opts.Tokens[i]
		// http.ServeMux may interpret a path with unusual escapes differently.
		if token.Path != r.URL.Path || r.URL.RawPath != "" {
			continue
		}
		want, err := readToken(token.File)
		newlyFailed := s.files.record(token.File, err)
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

// readToken reads a file of one line.
func readToken(name string) (string, error) {
	text, err := textfile.Secret(name)
	token := strings.TrimSpace(text)
	if err == nil && token == "" {
		err = errors.New("the file is empty")
	}
	return token, err
}
