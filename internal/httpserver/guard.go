package httpserver

import (
	"cmp"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"golang.org/x/crypto/bcrypt"
	"golang.org/x/time/rate"
)

// webConfigGuard enforces the web configuration for each request. The file is read each time, so that passwords
// and certificates can be rotated. An empty or truncated file would leave the server unprotected, so the
// guard remembers every requirement that the file has contained since startup, and responds with 503 while
// any of them is missing. Removing a requirement on purpose takes a restart.
//
// Certificates are checked for each request, not only in the handshake, because resumed
// TLS sessions skip that check.
type webConfigGuard struct {
	file    *parsedFile[*webConfig]
	log     *slog.Logger
	limiter *rate.Limiter // nil if there is no rate limit

	bcryptMu sync.Mutex // serialises the slow bcrypt hashing, so that a flood occupies only one core
	// verifiedPasswords caches the digests of correct passwords. Wrong passwords are not stored, so they cannot fill
	// the cache.
	verifiedPasswords Cache[[sha256.Size]byte, struct{}]

	mu          sync.Mutex // guards the fields below
	required    clientRequirements
	errorStatus int // HTTP status returned while the file is invalid; 0 while it is valid
}

// maxCachedPasswords is the maximum number of entries in webConfigGuard.verifiedPasswords. Additional users
// can still log in, but cause more bcrypt hashing.
const maxCachedPasswords = 256

// passwordCacheTime can be long, because the digest includes the configured hash.
const passwordCacheTime = 24 * time.Hour

// clientRequirements is what a web configuration requires of clients.
type clientRequirements struct {
	users, tls, sans bool
	certLevel        int // 0: none; 1: any certificate; 2: a certificate signed by the client CA
}

// requirementsOf returns the client requirements in the web configuration c.
func requirementsOf(c *webConfig) clientRequirements {
	p := clientRequirements{
		users: len(c.Users) > 0,
		tls:   c.TLSConfig.IsEnabled(),
		sans:  c.TLSConfig.ClientAllowedSans != nil,
	}
	switch c.TLSConfig.ClientAuth {
	case "RequireAndVerifyClientCert":
		p.certLevel = 2
	case "RequireAnyClientCert", "RequireClientCert":
		p.certLevel = 1
	}
	return p
}

// merge combines the requirements of p and q.
func (p clientRequirements) merge(q clientRequirements) clientRequirements {
	return clientRequirements{p.users || q.users, p.tls || q.tls, p.sans || q.sans, max(p.certLevel, q.certLevel)}
}

// newGuard validates the web configuration file at path and records its initial requirements.
func newGuard(path string, log *slog.Logger) (*webConfigGuard, error) {
	file := webConfigAt(path)
	c, err := file.read()
	if err != nil {
		return nil, err
	}
	if err := checkConfig(c); err != nil {
		return nil, fmt.Errorf("web configuration %s: %w", path, err)
	}
	if c.lacks != "" {
		return nil, fmt.Errorf("web configuration %s %s, so it would not protect the server: "+
			"complete the file, or omit --web.config.file to run without protection", path, c.lacks)
	}
	g := &webConfigGuard{file: file, log: log, required: requirementsOf(c)}
	g.verifiedPasswords.Limit = maxCachedPasswords
	if l := c.RateLimiterConfig; l.Interval != 0 {
		g.limiter = rate.NewLimiter(rate.Every(l.Interval), l.Burst)
	}
	return g, nil
}

// admit authenticates r against the web configuration and sets the configured response headers. It returns
// trusted as true only if the configuration requires authentication and the caller has authenticated. The
// refusal has status 401 only if a valid password would have been enough to admit the request.
func (g *webConfigGuard) admit(h http.Header, r *http.Request) (caller Caller, trusted bool, refusal *Error) {
	c, err := g.file.read()
	if err != nil {
		g.logStatusChange(http.StatusInternalServerError, err)
		return Caller{}, false, &Error{Status: http.StatusInternalServerError}
	}
	again := r.Context().Value(requestInfoKey{}) != nil // true when requestInfo.stillValid rechecks an admitted request
	if g.limiter != nil && !again && !g.limiter.Allow() {
		return Caller{}, false, &Error{Status: http.StatusTooManyRequests}
	}
	for name, value := range c.HTTPConfig.Header {
		h.Set(name, value)
	}

	now := requirementsOf(c)
	if err := g.checkNotWeakened(now, r.TLS != nil); err != nil {
		g.logStatusChange(http.StatusServiceUnavailable, err)
		return Caller{}, false, &Error{
			Status:  http.StatusServiceUnavailable,
			Message: "requests are blocked because the web configuration no longer protects this server; see the log",
		}
	}
	g.logStatusChange(0, nil)

	if !hasRequiredCert(c, now, r) {
		return Caller{}, false, &Error{Status: http.StatusForbidden}
	}
	if r.TLS != nil && len(r.TLS.VerifiedChains) > 0 {
		caller = Caller{Name: certificateName(r.TLS.PeerCertificates[0]), Method: ByCertificate}
		// Without a configured client CA, a certificate from any public CA would pass verification.
		caller.Known = caller.Name != "" && (c.TLSConfig.ClientCAs != "" || c.TLSConfig.ClientCAsText != "")
		trusted = now.certLevel == 2 // an optional certificate identifies the caller, but gives no access
	}

	if !now.users {
		return caller, trusted, nil
	}
	user, password, ok := r.BasicAuth()
	if !ok || !g.checkPassword(c, user, password) {
		return caller, false, &Error{Status: http.StatusUnauthorized}
	}
	return Caller{Name: user, Method: ByPassword, Known: true}, true, nil
}

// checkNotWeakened adds the current requirements to those seen since startup. It returns an error if an
// earlier requirement is missing from the current ones.
func (g *webConfigGuard) checkNotWeakened(now clientRequirements, overTLS bool) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	required := now
	if !overTLS { // a listener that started without TLS stays that way
		required = clientRequirements{users: now.users}
	}
	g.required = g.required.merge(required)
	switch {
	case g.required.users && !now.users:
		return errors.New("the file no longer lists any users")
	case g.required.tls && !now.tls:
		return errors.New("the file no longer has a TLS section")
	case g.required.certLevel > now.certLevel:
		return errors.New("the file no longer requires client certificates")
	case g.required.sans && !now.sans:
		return errors.New("the file no longer has a list of allowed client names")
	}
	return nil
}

// logStatusChange logs when the file becomes unusable or usable again. It logs only when the status changes, not for
// every request.
func (g *webConfigGuard) logStatusChange(status int, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if status == g.errorStatus {
		return
	}
	g.errorStatus = status
	switch status {
	case 0:
		g.log.Info("web configuration is valid again", "file", g.file.path)
	case http.StatusServiceUnavailable:
		g.log.Error("web configuration no longer protects this server, responding with 503 until it is restored", "file", g.file.path, "err", err)
	default:
		g.log.Error("cannot read the web configuration, responding with 500 until it is fixed", "file", g.file.path, "err", err)
	}
}

// hasRequiredCert reports whether the client presented the certificate that c requires.
func hasRequiredCert(c *webConfig, p clientRequirements, r *http.Request) bool {
	if r.TLS == nil {
		return true // no certificate is required, as checkNotWeakened has confirmed
	}
	certs := r.TLS.PeerCertificates
	switch {
	case p.certLevel == 2 && len(r.TLS.VerifiedChains) == 0, p.certLevel == 1 && len(certs) == 0:
		return false
	case !p.sans || p.certLevel == 0 && len(certs) == 0:
		return true
	}
	return len(certs) > 0 && c.TLSConfig.VerifyPeerCertificate([][]byte{certs[0].Raw}, nil) == nil
}

// certificateName returns a certificate's common name or, if that is empty, its first subject alternative name.
func certificateName(c *x509.Certificate) string {
	names := slices.Concat([]string{c.Subject.CommonName}, c.DNSNames, c.EmailAddresses)
	for _, ip := range c.IPAddresses {
		names = append(names, ip.String())
	}
	for _, uri := range c.URIs {
		names = append(names, uri.String())
	}
	return cmp.Or(names...)
}

// checkPassword reports whether the password of the user is correct. It takes the same time for
// users that do not exist, so that the time does not reveal which users do.
func (g *webConfigGuard) checkPassword(c *webConfig, user, password string) bool {
	hash, exists := c.Users[user]
	if !exists {
		for _, hash = range c.Users { // for an unknown user, compare with any user's hash to take the same time
			break
		}
	}
	digest := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", user, string(hash), password))
	if _, verified := g.verifiedPasswords.Get(digest, time.Now()); exists && verified {
		return true
	}
	g.bcryptMu.Lock()
	defer g.bcryptMu.Unlock()
	if bcrypt.CompareHashAndPassword([]byte(hash), []byte(password)) != nil || !exists {
		return false
	}
	g.verifiedPasswords.Put(digest, struct{}{}, time.Now().Add(passwordCacheTime))
	return true
}
