package httpserver

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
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

// Paths of the login, below the prefix of all paths.
const (
	LoginPath    = "/login"
	CallbackPath = "/login/callback"
	LogoutPath   = "/logout"
)

// loginTime is how long a login may take.
const loginTime = 10 * time.Minute

var rawURL = base64.RawURLEncoding

// Login is the login with an OpenID Connect provider. The browser stores only a session
// ID, which scripts cannot read.
type Login struct {
	outages  *outages
	settings config.OIDC
	provider *provider
	issuer   *issuer
	external *url.URL // at which users reach etcd-monitor, without a path
	prefix   string
	client   *http.Client
	limit    *rate.Limiter // for exchanging codes with the provider
	seal     cipher.AEAD   // for logins in progress, which the browser stores
	sessions *sessions
	now      func() time.Time
}

func newLogin(c config.OIDC, external *url.URL, prefix string, p *provider, i *issuer, now func() time.Time) *Login {
	if external == nil {
		external = &url.URL{Scheme: "https"} // only in tests: the configuration requires a URL
	}
	key := make([]byte, 32)
	_, _ = rand.Read(key) // it never fails
	block, err := aes.NewCipher(key)
	if err != nil {
		panic(err) // 32 bytes are a valid key
	}
	seal, err := cipher.NewGCMWithRandomNonce(block)
	if err != nil {
		panic(err) // AES has the block size of GCM
	}
	return &Login{
		settings: c, provider: p, issuer: i, external: &url.URL{Scheme: external.Scheme, Host: external.Host}, prefix: prefix,
		client: newProviderClient(http.DefaultTransport), limit: rate.NewLimiter(5, 20), seal: seal,
		sessions: newSessions(), now: now,
	}
}

// attempt is a login in progress. It is encrypted, so that only this process can create or read it.
type attempt struct {
	State, Nonce, Verifier string
	To                     string // where the browser goes afterwards
	Until                  int64
}

// session returns the user of r's session, if there is one.
func (l *Login) session(r *http.Request) Caller {
	if l == nil {
		return Caller{}
	}
	c, err := r.Cookie(l.cookieName("session"))
	if err != nil {
		return Caller{}
	}
	return l.sessions.find(c.Value, l.now())
}

// open reports whether path must be accessible without a login.
func (l *Login) open(path string) bool {
	return l != nil && (path == l.prefix+LoginPath || path == l.prefix+CallbackPath)
}

// cookieName binds a cookie to this host. Browsers accept __Host- only with https.
func (l *Login) cookieName(name string) string {
	if l.external.Scheme == "https" {
		return "__Host-etcd-monitor-" + name
	}
	return "etcd-monitor-" + name
}

// setCookie sets a cookie, or removes it if value is empty. Browsers send it with a link
// from another site (Lax), such as one in a chat, or the provider's redirect. Requests that
// change something are protected by http.CrossOriginProtection: see the API's handler.
func (l *Login) setCookie(w http.ResponseWriter, name, value string, lifetime time.Duration) {
	age := int(lifetime.Seconds())
	if value == "" {
		age = -1
	}
	http.SetCookie(w, &http.Cookie{
		Name: l.cookieName(name), Value: value, Path: "/", MaxAge: age, HttpOnly: true, Secure: true, SameSite: http.SameSiteLaxMode,
	})
}

// oauth returns the OAuth configuration for the provider.
func (l *Login) oauth(ctx context.Context) (*oauth2.Config, error) {
	found, _, err := l.provider.discovered(ctx)
	if err != nil {
		return nil, &Error{Status: http.StatusServiceUnavailable, Message: "the login provider is not responding", Err: err, RetryAfter: minKeysInterval}
	}
	c := &oauth2.Config{
		ClientID: l.settings.ClientID, Endpoint: found.Endpoint(), Scopes: slices.Clone(l.settings.Scopes),
		RedirectURL: l.external.String() + l.prefix + CallbackPath,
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
	c, err := l.oauth(r.Context())
	if err != nil {
		return err
	}
	a := attempt{
		State: rand.Text(), Nonce: rand.Text(), Verifier: oauth2.GenerateVerifier(),
		To: ownPath(r.URL.Query().Get("to"), l.prefix+"/"), Until: l.now().Add(loginTime).Unix(),
	}
	text, err := json.Marshal(a)
	if err != nil {
		return err
	}
	l.evict(w, r)
	l.setCookie(w, attemptCookie+a.State, rawURL.EncodeToString(l.seal.Seal(nil, nil, text, nil)), loginTime)
	http.Redirect(w, r, c.AuthCodeURL(a.State, oauth2.S256ChallengeOption(a.Verifier), oidc.Nonce(a.Nonce)), http.StatusFound)
	return nil
}

const (
	// attemptCookie is the name of the cookie of a login in progress, followed by its state:
	// each tab of a browser has its own.
	attemptCookie = "login-"
	// maxAttempts is the maximum number of logins in progress in one browser. Many proxies
	// accept only 8 kB of cookies.
	maxAttempts = 10
)

// evict removes the cookies of the oldest logins in progress, so that there is room for
// another one. Browsers send the oldest cookies first (RFC 6265, section 5.4).
func (l *Login) evict(w http.ResponseWriter, r *http.Request) {
	var open []string
	for _, c := range r.Cookies() {
		if state, ok := strings.CutPrefix(c.Name, l.cookieName(attemptCookie)); ok {
			open = append(open, state)
		}
	}
	for _, state := range open[:max(0, len(open)-maxAttempts+1)] {
		l.setCookie(w, attemptCookie+state, "", 0)
	}
}

// maxReturn is the maximum length of the path to return to.
const maxReturn = 1024

// ownPath returns path if it is a path on this server, otherwise or. Browsers treat a
// backslash as a slash, and skip control characters.
func ownPath(path, or string) string {
	bad := func(r rune) bool { return r <= ' ' || r == '\\' || r >= 0x7f }
	if len(path) > maxReturn || !strings.HasPrefix(path, "/") || strings.HasPrefix(path, "//") || strings.ContainsFunc(path, bad) {
		return or
	}
	return path
}

// attemptOf returns the login with this state, if r's browser has begun it.
func (l *Login) attemptOf(r *http.Request, state string) (a attempt, ok bool) {
	c, err := r.Cookie(l.cookieName(attemptCookie + state))
	if err != nil {
		return a, false
	}
	sealed, err := rawURL.DecodeString(c.Value)
	if err != nil {
		return a, false
	}
	text, err := l.seal.Open(nil, nil, sealed, nil)
	if err != nil || json.Unmarshal(text, &a) != nil {
		return a, false
	}
	return a, state != "" && a.State == state && l.now().Unix() < a.Until
}

// Callback handles the redirect from the provider.
func (l *Login) Callback(w http.ResponseWriter, r *http.Request) error {
	q := r.URL.Query()
	a, ok := l.attemptOf(r, q.Get("state"))
	if !ok {
		return &Error{Status: http.StatusBadRequest, Message: "this login is unknown or has expired; start again at " + l.prefix + LoginPath}
	}
	l.setCookie(w, attemptCookie+a.State, "", 0) // it is valid only once
	if q.Get("error") != "" || q.Get("code") == "" {
		return &Error{Status: http.StatusForbidden, Message: "the login provider rejected the login"}
	}
	if !l.limit.Allow() {
		return &Error{Status: http.StatusServiceUnavailable, Message: "too many concurrent logins", RetryAfter: time.Second}
	}
	caller, err := l.exchange(r.Context(), q.Get("code"), a)
	if err != nil {
		return err
	}
	l.setCookie(w, "session", l.sessions.begin(caller, l.now(), l.settings.Session), l.settings.Session)
	http.Redirect(w, r, a.To, http.StatusFound)
	return nil
}

// exchangeFailed returns the response for a code that the provider has not exchanged.
func (l *Login) exchangeFailed(err error) *Error {
	rejected, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok {
		return providerFailed(fmt.Errorf("exchange the authorization code: %w", err))
	}

	// Its text may contain secrets from the request.
	status := rejected.Response.StatusCode
	cause := fmt.Errorf("exchange the authorization code: status %d, %q", status, rejected.ErrorCode)
	switch {
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests:
		return providerFailed(cause)
	case status != http.StatusBadRequest: // anybody can cause that one, with a wrong code
		l.outages.report(cause)
	}
	return &Error{Status: http.StatusForbidden, Message: "the login provider rejected the login", Err: cause}
}

func providerFailed(cause error) *Error {
	return &Error{Status: http.StatusServiceUnavailable, Message: "the login provider is not responding", Err: cause, RetryAfter: providerTimeout}
}

// exchange returns the user for a code of the provider.
func (l *Login) exchange(ctx context.Context, code string, a attempt) (Caller, error) {
	c, err := l.oauth(ctx)
	if err != nil {
		return Caller{}, err
	}
	ctx = oidc.ClientContext(ctx, l.client)
	token, err := c.Exchange(ctx, code, oauth2.VerifierOption(a.Verifier))
	if err != nil {
		return Caller{}, l.exchangeFailed(err)
	}
	raw, _ := token.Extra("id_token").(string)
	caller, err := l.issuer.verify(ctx, raw, a.Nonce)
	if errors.Is(err, errUnavailable) {
		return Caller{}, providerFailed(err)
	}
	if errors.Is(err, errUnverified) {
		return Caller{}, &Error{Status: http.StatusForbidden, Message: errUnverified.Error()}
	}
	if err != nil {
		return Caller{}, &Error{Status: http.StatusForbidden, Message: "the login provider returned an invalid token", Err: err}
	}
	caller.Known = true
	return caller, nil
}

// End ends the session, including for copies of the cookie.
func (l *Login) End(w http.ResponseWriter, r *http.Request) error {
	if c, err := r.Cookie(l.cookieName("session")); err == nil {
		l.sessions.end(c.Value)
	}
	l.setCookie(w, "session", "", 0)
	return showNotice(w, http.StatusOK, loggedOut, l.prefix+LoginPath)
}

const loggedOut = `<p>You are logged out of etcd-monitor. You may still be logged in at the login provider.</p><p><a href="{{.}}">Log in</a></p>`

// Refuse tells a logged-in user that the page requires a role. Groups are read at the
// login, so a new group takes effect only at the next one.
func (l *Login) Refuse(w http.ResponseWriter, name string) error {
	return showNotice(w, http.StatusForbidden, refused, struct{ Name, Logout string }{name, l.prefix + LogoutPath})
}

const refused = `<p>You are logged in as {{.Name}}, but have no role that allows you to see this page.</p>
<p>If you have just been given a role, log out and log in again.</p>
<form method="post" action="{{.Logout}}"><button>Log out</button></form>`

// showNotice sends a page with a template as its body. Notices are rare, so they are parsed each time.
func showNotice(w http.ResponseWriter, status int, body string, data any) error {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	return template.Must(template.New("").Parse(`<!DOCTYPE html>
<html lang="en"><head><meta charset="utf-8"><title>etcd-monitor</title></head>
<body>`+body+"</body></html>\n")).Execute(w, data)
}
