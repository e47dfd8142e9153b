package httpserver

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// users is a basic_auth_users section for one user.
func users(t *testing.T, name, password string) string {
	t.Helper()
	hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
	if err != nil {
		t.Fatal(err)
	}
	return fmt.Sprintf("basic_auth_users:\n  %s: %s\n", name, hash)
}

// status returns the status of a response; 0 if the connection fails.
func status(c *http.Client, url, user, password string) int {
	req, err := http.NewRequest(http.MethodGet, url, http.NoBody)
	if err != nil {
		return 0
	}
	if user != "" {
		req.SetBasicAuth(user, password)
	}
	resp, err := c.Do(req)
	if err != nil {
		return 0
	}
	defer resp.Body.Close()
	io.Copy(io.Discard, resp.Body)
	return resp.StatusCode
}

// authorized reports whether a caller on another host may make changes with these
// credentials.
func authorized(s *served, state *tls.ConnectionState, user, password string) bool {
	r := httptest.NewRequest(http.MethodPost, "/", http.NoBody)
	r.TLS = state
	if user != "" {
		r.SetBasicAuth(user, password)
	}
	info, refusal := s.identify(http.Header{}, r)
	return refusal == nil && info.authorizeErr == nil
}

func overTLS(t *testing.T, c *tls.Config, http2 bool) *http.Client {
	client := simulated.Client(t)
	tr := client.Transport.(*http.Transport)
	tr.TLSClientConfig, tr.ForceAttemptHTTP2 = c, http2
	return client
}

func TestWebConfigEnforcesTLSAndBasicAuth(t *testing.T) {
	dir := t.TempDir()
	ca := newAuthority(t, dir)
	ca.leaf("server")
	file := filepath.Join(dir, "web.yml")
	write(t, file, "tls_server_config:\n  cert_file: server.pem\n  key_file: server-key.pem\n"+users(t, "prometheus", "right"))
	s := serve(t, Options{ConfigFile: file, ListenAddresses: []string{"127.0.0.1:0", "127.0.0.1:0"}}, hello)
	if !authorized(s, &tls.ConnectionState{}, "prometheus", "right") || authorized(s, &tls.ConnectionState{}, "prometheus", "wrong") {
		t.Error("an authenticated caller is not authorized, or another one is")
	}
	for i, a := range s.Addrs() {
		c, url := overTLS(t, ca.client(""), i == 0), "https://"+a.String()
		for _, tt := range []struct {
			user, password string
			want           int
		}{
			{"", "", 401}, {"prometheus", "wrong", 401}, {"nobody", "right", 401}, {"prometheus", "right", 200}, {"prometheus", "right", 200},
		} {
			if got := status(c, url, tt.user, tt.password); got != tt.want {
				t.Errorf("listener %d, %s:%s: status %d, want %d", i, tt.user, tt.password, got, tt.want)
			}
		}
	}
	if got := status(fresh(t), s.url, "prometheus", "right"); got != http.StatusBadRequest {
		t.Errorf("plain HTTP: status %d", got)
	}
	stranger := overTLS(t, &tls.Config{}, false) // does not know our CA
	if got := status(stranger, "https://"+s.Addrs()[0].String(), "", ""); got != 0 {
		t.Errorf("a client that does not trust the certificate: status %d", got)
	}
	eventually(t, "the failed handshake is logged", func() bool { return s.log.count("TLS handshake error") > 0 })
	if s.log.count("level=WARN") > 0 {
		t.Error("a failed handshake is logged as a warning")
	}
	if err := s.stop(); err != nil {
		t.Errorf("Run returned %v", err)
	}
}

// A certificate that is missing or invalid does not take down the server: it keeps the one
// that it has.
func TestInvalidCertificateKeepsLastValidOne(t *testing.T) {
	dir := t.TempDir()
	ca := newAuthority(t, dir)
	ca.leaf("server")
	file, key := filepath.Join(dir, "web.yml"), filepath.Join(dir, "server-key.pem")
	const whole = "tls_server_config: {cert_file: server.pem, key_file: server-key.pem}\n"
	write(t, file, whole)
	s := serve(t, Options{ConfigFile: file}, hello)
	url := "https://" + s.Addrs()[0].String()
	ask := func(when string, want int) {
		t.Helper()
		if got := status(overTLS(t, ca.client(""), true), url, "", ""); got != want {
			t.Errorf("%s: status %d, want %d", when, got, want)
		}
	}
	good, err := os.ReadFile(key)
	if err != nil {
		t.Fatal(err)
	}
	write(t, key, "no key")
	ask("an invalid key before the first connection", http.StatusOK)
	ask("an invalid key, again", http.StatusOK)
	if n := s.log.count("the last valid certificate remains in use"); n != 1 {
		t.Errorf("logged %d times", n)
	}
	write(t, file, "tls_server_config: [")
	ask("an invalid file", http.StatusInternalServerError) // it may have had users
	write(t, file, whole)
	write(t, key, string(good))
	ask("corrected", http.StatusOK)
	write(t, key, "no key")
	ask("an invalid key after a valid one", http.StatusOK)
}

func TestEmptiedWebConfigBlocksRequests(t *testing.T) {
	file := filepath.Join(t.TempDir(), "web.yml")
	whole := users(t, "u", "p")
	write(t, file, whole)
	s := serve(t, Options{ConfigFile: file}, hello)
	c := fresh(t)
	expect := func(when string, anonymous, known int) {
		t.Helper()
		for range 3 {
			if got := status(c, s.url, "", ""); got != anonymous {
				t.Errorf("%s: status %d without credentials, want %d", when, got, anonymous)
			}
			if got := status(c, s.url, "u", "p"); got != known {
				t.Errorf("%s: status %d for u, want %d", when, got, known)
			}
		}
	}
	expect("at first", 401, 200)
	if err := os.Truncate(file, 0); err != nil {
		t.Fatal(err)
	}
	expect("emptied", 503, 503)
	write(t, file, "basic_auth_users: {}\n")
	expect("without users", 503, 503)
	write(t, file, "{{{\n")
	expect("broken", 500, 500) // as in the toolkit
	os.Remove(file)
	expect("gone", 500, 500)
	write(t, file, whole)
	expect("restored", 401, 200)
	write(t, file, users(t, "u", "new"))
	expect("other password", 401, 401)
	if n, m := s.log.count("no longer protects this server"), s.log.count("is valid again"); n != 1 || m != 1 {
		t.Errorf("%d lines when the protection is missing and %d when it is back, want one each", n, m)
	}
}

// Protection that was added after the start is remembered as well.
func TestGuardRemembersUsersAddedAfterStartup(t *testing.T) {
	file := filepath.Join(t.TempDir(), "web.yml")
	write(t, file, "http_server_config:\n  headers:\n    X-Frame-Options: sameorigin\n")
	s := serve(t, Options{ConfigFile: file}, hello)
	c := fresh(t)
	code, _, header := get(t, c, s.url)
	if code != 200 || header.Get("X-Frame-Options") != "sameorigin" || authorized(s, nil, "u", "p") {
		t.Errorf("unprotected: %d, %v, authorized %v", code, header, authorized(s, nil, "u", "p"))
	}
	write(t, file, users(t, "u", "p"))
	if got := status(c, s.url, "u", "p"); got != 200 || !authorized(s, nil, "u", "p") {
		t.Errorf("with users: %d, authorized %v", got, authorized(s, nil, "u", "p"))
	}
	write(t, file, "")
	if got := status(c, s.url, "", ""); got != http.StatusServiceUnavailable {
		t.Errorf("emptied again: %d, want 503", got)
	}
}

// Only correct passwords are remembered.
func TestGuardCachesOnlyCorrectPasswords(t *testing.T) {
	file := filepath.Join(t.TempDir(), "web.yml")
	write(t, file, users(t, "u", "p"))
	s := serve(t, Options{ConfigFile: file}, hello)
	g := s.guard
	for _, tt := range []struct {
		user, password string
		want           int
	}{{"", "", 401}, {"u", "x", 401}, {"x", "p", 401}, {"u", "p", 200}, {"u", "p", 200}} {
		r := httptest.NewRequest(http.MethodGet, "/", http.NoBody)
		if tt.user != "" {
			r.SetBasicAuth(tt.user, tt.password)
		}
		w := httptest.NewRecorder()
		s.ServeHTTP(w, r)
		if w.Code != tt.want {
			t.Errorf("%s:%s: status %d, want %d", tt.user, tt.password, w.Code, tt.want)
		}
	}
	if len(g.verifiedPasswords.entries) != 1 {
		t.Errorf("%d passwords remembered, want 1: only the right one", len(g.verifiedPasswords.entries))
	}
	for i := range maxCachedPasswords + 10 {
		g.verifiedPasswords.Put([32]byte{byte(i), byte(i >> 8)}, struct{}{}, time.Now())
	}
	if len(g.verifiedPasswords.entries) > maxCachedPasswords {
		t.Errorf("%d passwords remembered", len(g.verifiedPasswords.entries))
	}
}

// The duration of a rejection does not reveal which users exist.
func TestRejectionTimeDoesNotRevealUnknownUsers(t *testing.T) {
	hash, err := bcrypt.GenerateFromPassword([]byte("p"), 8)
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "web.yml")
	write(t, file, fmt.Sprintf("basic_auth_users:\n  u: %s\n", hash))
	s := serve(t, Options{ConfigFile: file}, hello)
	took := func(user, password string) time.Duration {
		began := time.Now()
		if authorized(s, nil, user, password) {
			t.Errorf("%s:%s is accepted", user, password)
		}
		return time.Since(began)
	}
	// The correct password of another user is rejected too, and takes just as long.
	known, unknown, again := took("u", "wrong"), took("x", "p"), took("x", "p")
	for range 10 { // A busy machine only adds time, so the minimum is the cost of the hash.
		known = min(known, took("u", "wrong"))
	}
	if unknown < known/10 || again < known/10 {
		t.Errorf("an unknown user takes %v and %v, a known one %v", unknown, again, known)
	}
}

func TestGuardChecksClientCertificatePerRequest(t *testing.T) {
	dir := t.TempDir()
	ca := newAuthority(t, dir)
	ca.leaf("server")
	ca.leaf("prometheus")
	ca.leaf("other")
	base := "tls_server_config:\n  cert_file: server.pem\n  key_file: server-key.pem\n"
	mutual := base + "  client_ca_file: ca.pem\n  client_auth_type: RequireAndVerifyClientCert\n"
	sans := func(names ...string) string {
		return mutual + "  client_allowed_sans: [" + strings.Join(names, ", ") + "]\n"
	}
	file := filepath.Join(dir, "web.yml")
	write(t, file, sans("prometheus", "other"))
	s := serve(t, Options{ConfigFile: file}, hello)
	shown := ca.client("prometheus").Certificates[0].Leaf
	if !authorized(s, &tls.ConnectionState{PeerCertificates: []*x509.Certificate{shown}, VerifiedChains: [][]*x509.Certificate{{shown}}}, "", "") {
		t.Error("a caller with a certificate is not authorized")
	}
	url := "https://" + s.Addrs()[0].String()
	if got := status(overTLS(t, ca.client(""), false), url, "", ""); got != 0 {
		t.Errorf("without a certificate: %d", got)
	}
	config := ca.client("other")
	config.ClientSessionCache = tls.NewLRUClientSessionCache(8)
	c := overTLS(t, config, false)
	if got := status(c, url, "", ""); got != 200 {
		t.Errorf("with a certificate: %d", got)
	}

	// Removed from the list, the client resumes its TLS session: the handshake does
	// not check the certificate, but the guard does.
	write(t, file, sans("prometheus"))
	c.CloseIdleConnections()
	resp, err := c.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	resp.Body.Close()
	if !resp.TLS.DidResume || resp.StatusCode != http.StatusForbidden {
		t.Errorf("a client that was removed from the list: resumed %v, status %d, want 403", resp.TLS.DidResume, resp.StatusCode)
	}

	known := overTLS(t, ca.client("prometheus"), false)
	for _, tt := range []struct {
		name, text string
		want       int
	}{
		{"whole", sans("prometheus"), 200},
		{"without the list", mutual, 503},
		{"without client certificates", base, 503},
		{"without TLS", "", 503}, // on the existing connection
		{"restored", sans("prometheus"), 200},
	} {
		write(t, file, tt.text)
		if got := status(known, url, "", ""); got != tt.want {
			t.Errorf("%s: %d, want %d", tt.name, got, tt.want)
		}
	}
	write(t, file, base)
	if got := status(overTLS(t, ca.client(""), false), url, "", ""); got != http.StatusServiceUnavailable {
		t.Errorf("without a certificate, which is no longer required: %d, want 503", got)
	}
}

func TestMergingClientRequirementsKeepsAll(t *testing.T) {
	none, all := clientRequirements{}, clientRequirements{users: true, tls: true, sans: true, certLevel: 2}
	if none.merge(all) != all || all.merge(none) != all || none.merge(none) != none {
		t.Error("requirements are not combined")
	}
}

func TestAllowedNamesApplyOnlyToPresentedCertificates(t *testing.T) {
	dir := t.TempDir()
	ca := newAuthority(t, dir)
	for _, name := range []string{"server", "prometheus", "other"} {
		ca.leaf(name)
	}

	const noHandshake = 0
	for mode, without := range map[string]int{
		"VerifyClientCertIfGiven": http.StatusOK, "RequestClientCert": http.StatusOK,
		"RequireAnyClientCert": noHandshake, "RequireAndVerifyClientCert": noHandshake,
	} {
		file := filepath.Join(dir, mode+".yml")
		write(t, file, "tls_server_config: {cert_file: server.pem, key_file: server-key.pem, client_ca_file: ca.pem, "+
			"client_allowed_sans: [prometheus], client_auth_type: "+mode+"}")
		url := "https://" + serve(t, Options{ConfigFile: file}, hello).Addrs()[0].String()

		for name, want := range map[string]int{"": without, "prometheus": http.StatusOK, "other": noHandshake} {
			if got := status(overTLS(t, ca.client(name), false), url, "", ""); got != want {
				t.Errorf("%s, certificate %q: status %d, want %d", mode, name, got, want)
			}
		}
	}
}
