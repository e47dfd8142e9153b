package httpserver

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Authenticator identifies callers by bearer token or login session, if the web
// configuration does not identify them. A nil Authenticator identifies no callers.
type Authenticator struct {
	outages *outages
	log     *slog.Logger
	now     func() time.Time
	files   fileErrors

	static        *staticTokens  // nil for none; the same for the next fields
	signed        []*issuer      // the provider, and the operator's own keys
	introspection *introspection // for tokens without a known signer
	login         *Login
}

// NewAuthenticator returns nil if nothing is configured. It does not connect to the
// provider: etcd-monitor must start even if the provider is down.
func NewAuthenticator(c config.Identity, prefix string, log *slog.Logger) *Authenticator {
	a := &Authenticator{log: log, now: time.Now, outages: newOutages(log)}
	now := func() time.Time { return a.now() }
	claims := claimNames{user: c.UserClaim, groups: c.GroupsClaim}

	if c.TokensFile != "" {
		a.static = &staticTokens{path: c.TokensFile}
	}

	if c.OIDC.IssuerURL != "" {
		provider := &provider{url: c.OIDC.IssuerURL, client: newProviderClient(&throttledTransport{next: http.DefaultTransport, now: now, last: map[string]time.Time{}})}
		bearer := &issuer{
			method: ByOIDC, keys: provider.keySet, claims: claims, name: c.OIDC.IssuerURL, audience: c.OIDC.Audience,
			algorithms: c.OIDC.Algorithms, leeway: c.Leeway, maxLifetime: c.MaxLifetime, now: now,
		}
		a.signed = append(a.signed, bearer)
		if c.OIDC.Login {
			person := *bearer
			person.audience = c.OIDC.ClientID
			a.login = newLogin(c.OIDC, c.ExternalURL, prefix, provider, &person, now)
			a.login.outages = a.outages
		}
	}

	if c.JWT.PublicKeyFile != "" {
		file := &keyFile{path: c.JWT.PublicKeyFile}
		a.signed = append(a.signed, &issuer{
			method: ByJWT, keys: file.keySet, claims: claims, name: c.JWT.Issuer, audience: c.JWT.Audience,
			algorithms: c.JWT.Algorithms, leeway: c.Leeway, maxLifetime: c.MaxLifetime, now: now,
		})
	}

	if c.Introspection.URL != "" {
		a.introspection = newIntrospection(c.Introspection, claims, now)
	}

	if a.static == nil && a.signed == nil && a.introspection == nil {
		return nil
	}
	return a
}

// Login returns the login for users of the page; nil for none.
func (a *Authenticator) Login() *Login {
	if a == nil {
		return nil
	}
	return a.login
}

// maxToken is the maximum length of a token, in bytes.
const maxToken = 8 << 10

// errNotOurs means that the token may belong to another issuer.
var errNotOurs = errors.New("the token is not from a configured issuer")

// errUnavailable means that the token cannot be verified at the moment.
var errUnavailable = errors.New("the identity provider is unavailable")

// identify returns the caller of r; the zero Caller if r has no credentials or an
// expired session. An invalid token is an error.
func (a *Authenticator) identify(r *http.Request) (Caller, *Error) {
	if a == nil {
		return Caller{}, nil
	}

	values := r.Header.Values("Authorization")
	if len(values) == 0 {
		return a.login.session(r), nil
	}
	scheme, token, _ := strings.Cut(values[0], " ")
	if !strings.EqualFold(scheme, "Bearer") {
		return Caller{}, nil
	}
	refused := &Error{Status: http.StatusUnauthorized, Message: "invalid token"}
	if len(values) > 1 || len(token) > maxToken || token == "" {
		return Caller{}, refused
	}

	caller, err := a.bearer(r.Context(), token)
	switch {
	case errors.Is(err, errUnavailable):
		a.outages.report(err)
		return Caller{}, &Error{Status: http.StatusServiceUnavailable, Message: "the token cannot be verified at the moment", RetryAfter: minKeysInterval}
	case err != nil:
		// The reason is only logged, so that it does not help anybody to guess tokens.
		a.log.Debug("token rejected", "remote", r.RemoteAddr, "err", err)
		return Caller{}, refused
	}
	caller.Known = true
	return caller, nil
}

// bearer tries each configured kind of token in turn.
func (a *Authenticator) bearer(ctx context.Context, token string) (Caller, error) {
	if a.static != nil {
		caller, err := a.static.find(token)
		newlyFailed := a.files.record(a.static.path, err)
		if newlyFailed {
			a.log.Error("cannot load the tokens file, rejecting all static tokens", "file", a.static.path, "err", err)
		}
		if err == nil && caller.Name != "" {
			return caller, nil
		}
	}

	failed := errNotOurs
	if strings.Count(token, ".") == 2 {
		for _, i := range a.signed {
			caller, err := i.verify(ctx, token, "")
			if err == nil {
				return caller, nil
			}
			if !errors.Is(err, errNotOurs) {
				failed = err
			}
		}
	}

	if a.introspection != nil && errors.Is(failed, errNotOurs) {
		return a.introspection.verify(ctx, token)
	}
	return Caller{}, failed
}

// fileErrors has the files that could not be read the last time, so that it is logged once,
// not for each request. The zero value is empty.
type fileErrors struct{ failed sync.Map }

// record records the result of reading a file, and reports whether it has just become unusable.
func (u *fileErrors) record(path string, err error) bool {
	was, _ := u.failed.Swap(path, err != nil)
	return err != nil && was != true
}

// staticTokens are the tokens of a file, which is read again when it changes. If the
// file is invalid, all of its tokens are rejected.
type staticTokens struct {
	path string

	mu   sync.Mutex // guards what follows
	text []byte     // from which all was parsed; nil at first
	all  map[[sha256.Size]byte]config.Token
}

// find returns the owner of a token; the zero Caller if it is not in the file. The
// look-up is by hash, so its duration reveals nothing about the tokens.
func (s *staticTokens) find(token string) (Caller, error) {
	text, err := textfile.ReadRegular(s.path, config.MaxFile)
	if err != nil {
		return Caller{}, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.text == nil || !bytes.Equal(text, s.text) {
		list, err := config.ParseTokens(text)
		if err != nil {
			return Caller{}, err
		}
		s.text, s.all = text, map[[sha256.Size]byte]config.Token{}
		for _, t := range list {
			s.all[t.Hash] = t
		}
	}
	t := s.all[sha256.Sum256([]byte(token))]
	return Caller{Name: t.Name, Method: ByToken, Groups: t.Groups}, nil
}

// keyFile is a file of public keys, which is read again when it changes.
type keyFile struct{ path string }

func (f *keyFile) keySet(context.Context) (oidc.KeySet, error) {
	text, err := textfile.ReadRegular(f.path, config.MaxFile)
	if err != nil {
		return nil, err
	}
	keys, err := config.ParsePublicKeys(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.path, err)
	}
	return &oidc.StaticKeySet{PublicKeys: keys}, nil
}
