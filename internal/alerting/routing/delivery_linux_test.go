package routing_test

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/routing"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/alerttest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestAlertmanagerDeliversMailWithUsualSettings(t *testing.T) {
	suite.Integration(t)
	versions := map[string]string{"0.25": debianAlertmanager(t), "pinned": buildtest.Tool(t, "alertmanager")}
	certificate := trustedCertificate(t)

	const (
		apart    = "smtp_server: 127.0.0.1, smtp_port: %d"
		together = "smtp_server: '127.0.0.1:%d'"
		login    = ", username: ops, password: 'a b#c'"
	)
	for name, c := range map[string]struct {
		port int // 0 for any
		keys string
		want envelope
	}{
		"STARTTLS":            {keys: apart + login, want: envelope{login: "ops:a b#c", encrypted: true}},
		"port after the host": {keys: together, want: envelope{encrypted: true}},
		"465":                 {port: 465, keys: apart + login, want: envelope{login: "ops:a b#c", encrypted: true}},
		"465 after the host":  {port: 465, keys: together, want: envelope{encrypted: true}},
		"local relay":         {keys: apart + login + ", require_tls: false", want: envelope{login: "ops:a b#c"}},
	} {
		for version, binary := range versions {
			for form, compose := range forms {
				t.Run(name+"/"+version+"/"+form, func(t *testing.T) {
					port, received := serveMail(t, c.port, certificate)
					page(t, binary, compose, "email: {enabled: true, from: a@example.com, to: [b@example.com], "+fmt.Sprintf(c.keys, port)+"}")

					if got := first(t, received); got != c.want {
						t.Errorf("got %+v, want %+v", got, c.want)
					}
				})
			}
		}
	}
}

func TestAlertmanagerDeliversWebhookWithUsualHeaders(t *testing.T) {
	suite.Integration(t)
	for name, c := range map[string]struct{ given, header, want string }{
		"bearer":           {given: "Authorization: Bearer abc", header: "Authorization", want: "Bearer abc"},
		"another scheme":   {given: "authorization: ' Token token=a b'", header: "Authorization", want: "Token token=a b"},
		"basic":            {given: "Authorization: basic b3BzOmE6Yg==", header: "Authorization", want: "Basic b3BzOmE6Yg=="},
		"key as user name": {given: "Authorization: Basic a2V5Og==", header: "Authorization", want: "Basic a2V5Og=="},
		"content type":     {given: "Content-Type: application/json", header: "Content-Type", want: "application/json"},
		"beside headers that cannot be sent": {
			given:  `X-Key: a, x-key: b, Authorization: bare, User-Agent: ours, Host: h, X-Empty: "", "X Y": z, X-Lines: "a\nb"`,
			header: "X-Key", want: "a",
		},
	} {
		for form, compose := range forms {
			t.Run(name+"/"+form, func(t *testing.T) {
				received := make(chan http.Header, 10)
				server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { received <- r.Header }))
				t.Cleanup(server.Close)
				page(t, buildtest.Tool(t, "alertmanager"), compose, fmt.Sprintf("webhook: {enabled: true, url: %q, headers: {%s}}", server.URL, c.given))

				if got := first(t, received).Values(c.header); len(got) != 1 || got[0] != c.want {
					t.Errorf("%s is %q, want %q", c.header, got, c.want)
				}
			})
		}
	}
}

// debianAlertmanager returns a script that starts Debian's build. That reads its default templates from /usr/share,
// so it gets a mount namespace of its own.
func debianAlertmanager(t *testing.T) string {
	t.Helper()
	root, err := buildtest.RunScript(t.Context(), "debian.sh")
	if err == nil {
		err = suite.Command(t, "unshare", "--mount", "true").Run()
	}
	if err != nil {
		t.Skipf("*** NOT TESTED: %v ***", err)
	}

	const text = `#!/bin/sh
exec unshare --mount sh -ec 'mount --bind "$0/usr/share" /usr/share; exec "$0/usr/bin/prometheus-alertmanager" "$@"' %q "$@"
`
	script := filepath.Join(t.TempDir(), "alertmanager")
	must(t, os.WriteFile(script, fmt.Appendf(nil, text, root), 0o700))
	return script
}

// A composer turns what was rendered into Alertmanager's file.
type composer func(*testing.T, *routing.Delivery) []byte

var forms = map[string]composer{
	"whole": func(_ *testing.T, d *routing.Delivery) []byte { return d.Config },
	"additions": func(t *testing.T, d *routing.Delivery) []byte {
		text, err := d.Additions("templates/*.tmpl")
		must(t, err)

		file := decode(t, text)
		file["route"].(map[string]any)["receiver"] = "etcd-nobody"
		text, err = yaml.Marshal(file)
		must(t, err)
		return text
	},
}

// page renders the configuration for one channel, starts Alertmanager with it and posts a critical alert.
func page(t *testing.T, binary string, compose composer, channel string) {
	t.Helper()
	dir := t.TempDir()
	ours, theirs := filepath.Join(dir, "etcd-monitor.yml"), filepath.Join(dir, "alertmanager.yml")
	must(t, os.WriteFile(ours, []byte("alerts: {console: {enabled: false}, "+channel+"}"), 0o600))
	file, _, err := config.Load(ours, config.Overrides{})
	must(t, err)

	delivery, err := routing.Render(bundled, file.Alerts(), routing.Options{SecretsDir: dir})
	must(t, err)
	must(t, os.WriteFile(theirs, compose(t, delivery), 0o600))
	must(t, os.CopyFS(filepath.Join(dir, "templates"), os.DirFS(rulesDir+"templates")))
	for path, secret := range delivery.Secrets {
		must(t, os.WriteFile(path, []byte(secret.Reveal()), 0o600))
	}

	// An alert that began long ago is sent without group_wait.
	began := time.Now().Add(-time.Hour)
	labels := map[string]string{"alertname": "EtcdTest", "origin": "exporter", "severity": "critical", "cluster": "test"}
	alerttest.Run(t, binary, theirs).Post(alerttest.Alert{Labels: labels, StartsAt: &began})
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func first[T any](t *testing.T, received <-chan T) (got T) {
	t.Helper()
	select {
	case got = <-received:
	case <-time.After(30 * time.Second):
		t.Fatal("nothing was delivered")
	}
	return got
}

// trustedCertificate returns a certificate for 127.0.0.1, which the programs that the test starts will trust.
func trustedCertificate(t *testing.T) *tls.Config {
	t.Helper()
	server := httptest.NewTLSServer(nil)
	defer server.Close()

	file := filepath.Join(t.TempDir(), "ca.crt")
	must(t, os.WriteFile(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	t.Setenv("SSL_CERT_FILE", file)
	return &tls.Config{Certificates: server.TLS.Certificates}
}

// envelope says how an email arrived.
type envelope struct {
	login     string
	encrypted bool
}

// serveMail starts a mail server and returns its port. It expects TLS on port 465, and offers STARTTLS on others.
func serveMail(t *testing.T, port int, certificate *tls.Config) (int, <-chan envelope) {
	t.Helper()
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1), Port: port})
	if err != nil {
		t.Skipf("*** NOT TESTED: %v ***", err)
	}

	received := make(chan envelope, 10)
	server := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) {
		return &mailSession{conn: c, received: received}, nil
	}))
	server.TLSConfig, server.AllowInsecureAuth = certificate, true
	t.Cleanup(func() { _, _ = server.Close(), listener.Close() })

	if port == 465 {
		go server.Serve(tls.NewListener(listener, certificate))
	} else {
		go server.Serve(listener)
	}
	return listener.Addr().(*net.TCPAddr).Port, received
}

type mailSession struct {
	conn     *smtp.Conn
	login    string
	received chan<- envelope
}

func (*mailSession) AuthMechanisms() []string             { return []string{sasl.Plain} }
func (*mailSession) Mail(string, *smtp.MailOptions) error { return nil }
func (*mailSession) Rcpt(string, *smtp.RcptOptions) error { return nil }
func (*mailSession) Reset()                               {}
func (*mailSession) Logout() error                        { return nil }

func (s *mailSession) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, username, password string) error {
		s.login = username + ":" + password
		return nil
	}), nil
}

func (s *mailSession) Data(text io.Reader) error {
	if _, err := io.Copy(io.Discard, text); err != nil {
		return err
	}

	_, encrypted := s.conn.TLSConnectionState()
	s.received <- envelope{login: s.login, encrypted: encrypted}
	return nil
}
