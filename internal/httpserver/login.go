package httpserver

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// These are the paths of the login routes, relative to the server's path prefix.
const (
	LoginPath    = "/login"
	CallbackPath = "/login/callback"
	LogoutPath   = "/logout"
)

// loginTimeout is how long a login may take.
const loginTimeout = 10 * time.Minute

// maxSessions is the maximum number of sessions. When it is reached, a new login evicts the oldest session. Sessions
// are kept in memory, so they are lost on restart.
const maxSessions = 10_000

var base64URL = base64.RawURLEncoding

// Login implements browser login through an OpenID Connect provider. The browser stores only a session ID, in
// a cookie that scripts cannot read.
type Login struct {
	settings        config.OIDC
	provider        *provider
	issuer          *issuer
	externalURL     *url.URL // public URL of etcd-monitor, without a path
	prefix          string
	client          *http.Client
	exchangeLimiter *rate.Limiter                    // limits authorization code exchanges with the provider
	aead            cipher.AEAD                      // encrypts the cookie of a login in progress
	sessions        Cache[[sha256.Size]byte, Caller] // by the hash of the ID, so that a memory dump reveals no sessions
	now             func() time.Time
}

func newLogin(c config.OIDC, external *url.URL, prefix string, p *provider, i *issuer, now func() time.Time) *Login {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // crypto/rand.Read never fails
	block, err := aes.NewCipher(key)
	if err != nil {
		panic(err) // cannot happen: 32 bytes is a valid key size
	}
	seal, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err) // cannot happen: AES has the block size that GCM requires
	}
	return &Login{
		settings: c, provider: p, issuer: i, externalURL: &url.URL{Scheme: external.Scheme, Host: external.Host}, prefix: prefix,
		client: newProviderClient(http.DefaultTransport), exchangeLimiter: rate.NewLimiter(5, 20), aead: seal,
		sessions: Cache[[sha256.Size]byte, Caller]{Limit: maxSessions}, now: now,
	}
}

// loginAttempt is a login in progress. It is encrypted, so that only this process can create or read it.
type loginAttempt struct {
	State, Nonce, Verifier string
	To                     string // path to redirect to after the login
	Until                  int64
}

// session returns the user whose session cookie r carries, or the zero Caller if there is no valid session.
func (l *Login) session(r *http.Request) Caller {
	if l == nil {
		return Caller{}
	}
	c, err := r.Cookie(l.cookieName("session"))
	if err != nil {
		return Caller{}
	}
	caller, _ := l.sessions.Get(sha256.Sum256([]byte(c.Value)), l.now())
	return caller
}

// newSession logs a user in, and returns the ID of the session.
func (l *Login) newSession(caller Caller, lifetime time.Duration) string {
	id := rand.Text() + rand.Text()
	l.sessions.Put(sha256.Sum256([]byte(id)), caller, l.now().Add(lifetime))
	return id
}

// isPublicPath reports whether path must be accessible without a login.
func (l *Login) isPublicPath(path string) bool {
	return l != nil && (path == l.prefix+LoginPath || path == l.prefix+CallbackPath)
}

// cookieName returns the full name of a cookie. With https, it adds the __Host- prefix, which binds the
// cookie to this host. Browsers reject that prefix over plain HTTP.
func (l *Login) cookieName(name string) string {
	if l.externalURL.Scheme == "https" {
		return "__Host-etcd-monitor-" + name
	}
	return "etcd-monitor-" + name
}

// setCookie sets a cookie, or removes it if value is empty. It uses SameSite=Lax, so that browsers send the
// cookie when following a link from another site or the provider's redirect. The API handler protects
// state-changing requests with http.CrossOriginProtection.
func (l *Login) setCookie(w http.ResponseWriter, name, value string, lifetime time.Duration) {
	age := int(lifetime.Seconds())
	if value == "" {
		age = -1
	}
	http.SetCookie(w, &http.Cookie{
		Name: l.cookieName(name), Value: value, Path: "/", MaxAge: age, HttpOnly: true, Secure: true, SameSite: http.SameSiteLaxMode,
	})
}

// oauthConfig returns the OAuth configuration for the provider.
func (l *Login) oauthConfig(ctx context.Context) (*oauth2.Config, error) {
	found, _, err := l.provider.discover(ctx)
	if err != nil {
		return nil, &Error{Status: http.StatusServiceUnavailable, Message: "the login provider is not responding", Err: err, RetryAfter: minKeyFetchInterval}
	}
	c := &oauth2.Config{
		ClientID: l.settings.ClientID, Endpoint: found.Endpoint(), Scopes: slices.Clone(l.settings.Scopes),
		RedirectURL: l.externalURL.String() + l.prefix + CallbackPath,
	}
	if l.settings.ClientSecretFile != "" {
		if c.ClientSecret, err = readToken(l.settings.ClientSecretFile); err != nil {
			return nil, fmt.Errorf("read the OIDC client secret: %w", err)
		}
	}
	return c, nil
}

// Begin redirects the browser to the provider. The parameter "to" is the path to return to.
func (l *Login) Begin(w http.ResponseWriter, r *http.Request) error {
	c, err := l.oauthConfig(r.Context())
	if err != nil {
		return err
	}
	a := loginAttempt{
		State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(),
		To: safeReturnPath(r.URL.Query().Get("to"), l.prefix+"/"), Until: l.now().Add(loginTimeout).Unix(),
	}
	text, err := json.Marshal(a)
	if err != nil {
		return err
	}
	l.evictOldAttempts(w, r)
	l.setCookie(w, attemptCookiePrefix+a.State, base64URL.EncodeToString(l.aead.Seal(nil, nil, text, nil)), loginTimeout)
	http.Redirect(w, r, c.AuthCodeURL(a.State, oauth2.S256ChallengeOption(a.Verifier), oidc.Nonce(a.Nonce)), http.StatusFound)
	return nil
}

const (
	// attemptCookiePrefix is the name prefix of the cookie for a login in progress. The OAuth state is appended, so
	// that each browser tab has a separate cookie.
	attemptCookiePrefix = "login-"
	// maxPendingLogins is the maximum number of logins in progress in one browser. Many proxies
	// accept only 8 kB of cookies.
	maxPendingLogins = 10
)

// evictOldAttempts removes the cookies of the oldest logins in progress, so that there is room for
// another one. Browsers send the oldest cookies first (RFC 6265, section 5.4).
func (l *Login) evictOldAttempts(w http.ResponseWriter, r *http.Request) {
	var open []string
	for _, c := range r.Cookies() {
		if state, ok := strings.CutPrefix(c.Name, l.cookieName(attemptCookiePrefix)); ok {
			open = append(open, state)
		}
	}
	for _, state := range open[:max(0, len(open)-maxPendingLogins+1)] {
		l.setCookie(w, attemptCookiePrefix+state, "", 0)
	}
}

// maxReturnPathLength is the maximum length in bytes of the path to redirect to after a login.
const maxReturnPathLength = 1024

// safeReturnPath returns path if it refers to this server, and the fallback otherwise. Backslashes and control
// characters are rejected, because browsers treat the former as slashes and skip the latter.
func safeReturnPath(path, fallback string) string {
	bad := func(r rune) bool { return r <= ' ' || r == '\\' || r >= 0x7f }
	if len(path) > maxReturnPathLength || !strings.HasPrefix(path, "/") || strings.HasPrefix(path, "//") || strings.ContainsFunc(path, bad) {
		return fallback
	}
	return path
}

// attemptFromCookie returns the login attempt with the given OAuth state from the cookies of r. It returns false if
// the cookie is missing, invalid or expired.
func (l *Login) attemptFromCookie(r *http.Request, state string) (a loginAttempt, ok bool) {
	c, err := r.Cookie(l.cookieName(attemptCookiePrefix + state))
	if err != nil {
		return a, false
	}
	sealed, err := base64URL.DecodeString(c.Value)
	if err != nil {
		return a, false
	}
	text, err := l.aead.Open(nil, nil, sealed, nil)
	if err != nil || json.Unmarshal(text, &a) != nil {
		return a, false
	}
	return a, state != "" && a.State == state && l.now().Unix() < a.Until
}

// Callback handles the redirect from the provider.
func (l *Login) Callback(w http.ResponseWriter, r *http.Request) error {
	q := r.URL.Query()
	a, ok := l.attemptFromCookie(r, q.Get("state"))
	if !ok {
		return &Error{Status: http.StatusBadRequest, Message: "this login is unknown or has expired; start again at " + l.prefix + LoginPath}
	}
	l.setCookie(w, attemptCookiePrefix+a.State, "", 0) // an attempt can be used only once
	if q.Get("error") != "" || q.Get("code") == "" {
		return &Error{Status: http.StatusForbidden, Message: "the login provider rejected the login"}
	}
	if !l.exchangeLimiter.Allow() {
		return &Error{Status: http.StatusServiceUnavailable, Message: "too many concurrent logins", RetryAfter: time.Second}
	}
	caller, err := l.exchange(r.Context(), q.Get("code"), a)
	if err != nil {
		return err
	}
	l.setCookie(w, "session", l.newSession(caller, l.settings.Session), l.settings.Session)
	http.Redirect(w, r, a.To, http.StatusFound)
	return nil
}

// exchangeError converts the error from a failed authorization code exchange to an HTTP error.
func (l *Login) exchangeError(err error) *Error {
	rejected, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return providerUnavailableError(fmt.Errorf("exchange the authorization code: %w", err))
	}

	// The text of err may contain secrets from the request, so report only the status and error code.
	status := rejected.Response.StatusCode
	cause := fmt.Errorf("exchange the authorization code: status %d, %q", status, rejected.ErrorCode)
	switch {
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests:
		return providerUnavailableError(cause)
	case status != http.StatusBadRequest: // anyone can cause a 400 by sending a wrong code
		l.provider.outages.report(cause)
	}
	return &Error{Status: http.StatusForbidden, Message: "the login provider rejected the login", Err: cause}
}

func providerUnavailableError(cause error) *Error {
	return &Error{Status: http.StatusServiceUnavailable, Message: "the login provider is not responding", Err: cause, RetryAfter: providerTimeout}
}

// exchange redeems an authorization code with the provider and returns the user from the verified ID token.
func (l *Login) exchange(ctx context.Context, code string, a loginAttempt) (Caller, error) {
	c, err := l.oauthConfig(ctx)
	if err != nil {
		return Caller{}, err
	}
	ctx = oidc.ClientContext(ctx, l.client)
	token, err := c.Exchange(ctx, code, oauth2.VerifierOption(a.Verifier))
	if err != nil {
		return Caller{}, l.exchangeError(err)
	}
	raw, _ := token.Extra("id_token").(string)
	caller, err := l.issuer.verify(ctx, raw, a.Nonce)
	switch {
	case errors.Is(err, errProviderUnavailable):
		return Caller{}, providerUnavailableError(err)
	case errors.Is(err, errEmailUnverified):
		return Caller{}, &Error{Status: http.StatusForbidden, Message: errEmailUnverified.Error()}
	case err != nil:
		return Caller{}, &Error{Status: http.StatusForbidden, Message: "the login provider returned an invalid token", Err: err}
	}
	caller.Known = true
	return caller, nil
}

// End logs the user out. It deletes the session on the server, so copies of the cookie stop working too.
func (l *Login) End(w http.ResponseWriter, r *http.Request) error {
	if c, err := r.Cookie(l.cookieName("session")); err == nil {
		l.sessions.Delete(sha256.Sum256([]byte(c.Value)))
	}
	l.setCookie(w, "session", "", 0)
	return showNotice(w, http.StatusOK, loggedOutPage, l.prefix+LoginPath)
}

const loggedOutPage = `<p>You are logged out of etcd-monitor. You may still be logged in at the login provider.</p><p><a href="{{.}}">Log in</a></p>`

// ShowForbidden sends a 403 page to a logged-in user who lacks the required role. The page suggests logging in
// again, because group memberships are read only at login.
func (l *Login) ShowForbidden(w http.ResponseWriter, name string) error {
	return showNotice(w, http.StatusForbidden, forbiddenPage, struct{ Name, Logout string }{name, l.prefix + LogoutPath})
}

const forbiddenPage = `<p>You are logged in as {{.Name}}, but have no role that allows you to see this page.</p>
<p>If you have just been given a role, log out and log in again.</p>
<form method="post" action="{{.Logout}}"><button>Log out</button></form>`

// showNotice sends an HTML page whose body is the given template. Notices are rare, so the template is parsed
// on every call.
func showNotice(w http.ResponseWriter, status int, body string, data any) error {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	return template.Must(template.New("").Parse(`<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>etcd-monitor</title></head>
<body>`+body+"</body></html>\n")).Execute(w, data)
}
