package httpserver

import (
	"context"
	"crypto"
	"crypto/sha256"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Authenticator identifies callers by bearer token or login session, if the web
// configuration does not identify them. A nil Authenticator identifies no callers.
type Authenticator struct {
	outages    *outageLogger
	log        *slog.Logger
	now        func() time.Time
	fileErrors fileErrors

	staticTokens  atomic.Pointer[parsedFile[staticTokens]] // this field and those below are nil if not configured
	issuers       []*issuer                                // JWT verifiers for the OIDC provider and for the public key file
	introspection *introspection                           // verifies tokens that no configured issuer has signed
	login         *Login
}

// NewAuthenticator returns an Authenticator for the methods configured in c, which may be none. It
// does not connect to the provider, because etcd-monitor must start even if the provider is down.
func NewAuthenticator(c config.Identity, prefix string, log *slog.Logger) *Authenticator {
	a := &Authenticator{log: log, now: time.Now, outages: newOutageLogger(log)}
	now := func() time.Time { return a.now() }
	claims := claimNames{user: c.UserClaim, groups: c.GroupsClaim}

	a.SetTokensFile(c.TokensFile)

	if c.OIDC.IssuerURL != "" {
		throttled := &throttledTransport{next: http.DefaultTransport, now: now, lastRequestByURL: map[string]time.Time{}}
		provider := &provider{url: c.OIDC.IssuerURL, client: newProviderClient(throttled), throttle: throttled, now: now, outages: a.outages}
		bearer := &issuer{
			method: ByOIDC, keys: provider.keySet, claims: claims, name: c.OIDC.IssuerURL, audience: c.OIDC.Audience,
			algorithms: c.OIDC.Algorithms, leeway: c.Leeway, maxLifetime: c.MaxLifetime, now: now,
		}
		a.issuers = append(a.issuers, bearer)
		if c.OIDC.Login {
			person := *bearer
			person.audience = c.OIDC.ClientID
			a.login = newLogin(c.OIDC, c.ExternalURL, prefix, provider, &person, now)
		}
	}

	if c.JWT.PublicKeyFile != "" {
		a.issuers = append(a.issuers, &issuer{
			method: ByJWT, keys: keysFromFile(c.JWT.PublicKeyFile), claims: claims, name: c.JWT.Issuer, audience: c.JWT.Audience,
			algorithms: c.JWT.Algorithms, leeway: c.Leeway, maxLifetime: c.MaxLifetime, now: now,
		})
	}

	if c.Introspection.URL != "" {
		a.introspection = newIntrospection(c.Introspection, claims, now)
	}

	return a
}

// SetTokensFile replaces the file of static tokens. With "", no static token is accepted.
func (a *Authenticator) SetTokensFile(path string) {
	if path == "" {
		a.staticTokens.Store(nil)
		return
	}
	a.staticTokens.Store(&parsedFile[staticTokens]{name: "tokens file", path: path, parse: parseStaticTokens})
}

func (a *Authenticator) hasMethods() bool {
	return a != nil && (a.staticTokens.Load() != nil || a.issuers != nil || a.introspection != nil)
}

// Login returns the browser login for the status page, or nil if it is disabled.
func (a *Authenticator) Login() *Login {
	if a == nil {
		return nil
	}
	return a.login
}

// maxTokenBytes is the maximum length of a token, in bytes.
const maxTokenBytes = 8 << 10

// errUnknownIssuer means that the token is not from this issuer, so another issuer should be tried.
var errUnknownIssuer = errors.New("the token is not from a configured issuer")

// errProviderUnavailable means that the token cannot be verified at the moment.
var errProviderUnavailable = errors.New("the identity provider is unavailable")

// identify returns the caller of r, or the zero Caller if r has no credentials or its session has expired. An
// invalid token is an error.
func (a *Authenticator) identify(r *http.Request) (Caller, *Error) {
	if !a.hasMethods() {
		return Caller{}, nil
	}

	// Any other scheme is meant for a proxy in front of us, and must not hide the session.
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return a.login.session(r), nil
	}

	refused := &Error{Status: http.StatusUnauthorized, Message: "invalid token"}
	if len(r.Header.Values("Authorization")) > 1 || len(token) > maxTokenBytes || token == "" {
		return Caller{}, refused
	}

	caller, err := a.verifyBearer(r.Context(), token)
	switch {
	case errors.Is(err, errProviderUnavailable):
		a.outages.report(err)
		return Caller{}, &Error{Status: http.StatusServiceUnavailable, Message: "the token cannot be verified at the moment", RetryAfter: minKeyFetchInterval}
	case err != nil:
		// Log the reason but do not send it to the client, because it could help an attacker to guess tokens.
		a.log.Debug("token rejected", "remote", r.RemoteAddr, "err", err)
		return Caller{}, refused
	}
	caller.Known = true
	return caller, nil
}

// verifyBearer verifies a bearer token by trying each configured method in turn.
func (a *Authenticator) verifyBearer(ctx context.Context, token string) (Caller, error) {
	if file := a.staticTokens.Load(); file != nil {
		tokens, err := file.read()
		if newlyFailed := a.fileErrors.record(file.path, err); newlyFailed {
			a.log.Error("cannot load the tokens file, rejecting all static tokens", "file", file.path, "err", err)
		}
		if t, found := tokens[sha256.Sum256([]byte(token))]; found && err == nil {
			return Caller{Name: t.Name, Method: ByToken, Groups: t.Groups}, nil
		}
	}

	failed := errUnknownIssuer
	if strings.Count(token, ".") == 2 {
		for _, i := range a.issuers {
			caller, err := i.verify(ctx, token, "")
			if err == nil {
				return caller, nil
			}
			if !errors.Is(err, errUnknownIssuer) {
				failed = err
			}
		}
	}

	if a.introspection != nil && errors.Is(failed, errUnknownIssuer) {
		return a.introspection.verify(ctx, token)
	}
	return Caller{}, failed
}

// fileErrors tracks which files failed their most recent read, so that a failure is logged once rather than
// for every request. The zero value is ready to use.
type fileErrors struct{ failed sync.Map }

// record records the result of reading a file, and reports whether it has just become unusable.
func (u *fileErrors) record(path string, err error) bool {
	was, _ := u.failed.Swap(path, err != nil)
	return err != nil && was != true
}

// staticTokens holds the tokens of the tokens file. They are looked up by hash, so the timing reveals nothing about them.
type staticTokens map[[sha256.Size]byte]config.Token

func parseStaticTokens(text []byte) (staticTokens, error) {
	list, err := config.ParseTokens(text)
	tokens := staticTokens{}
	for _, t := range list {
		tokens[t.Hash] = t
	}
	return tokens, err
}

// keysFromFile returns a function that returns the current public keys in a file.
func keysFromFile(path string) func(context.Context) (oidc.KeySet, error) {
	file := &parsedFile[[]crypto.PublicKey]{name: "public key file", path: path, parse: config.ParsePublicKeys}
	return func(context.Context) (oidc.KeySet, error) {
		keys, err := file.read()
		return &oidc.StaticKeySet{PublicKeys: keys}, err
	}
}
