package deploytest

import (
	"crypto/tls"
	"fmt"
	"io"
	"mime/quotedprintable"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// arrival is a request or a mail that a mock has received.
type arrival struct {
	server      string // ours, or site
	path        string // begins with the name of a channel
	credentials string // the headers of a request, or the login for a mail
	body        string
}

// mocks are the servers of our channels and those of the site, all on loopback.
type mocks struct {
	mu       sync.Mutex // guards arrivals
	arrivals []arrival
}

func (m *mocks) add(a arrival) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.arrivals = append(m.arrivals, a)
}

func (m *mocks) all() []arrival {
	m.mu.Lock()
	defer m.mu.Unlock()
	return slices.Clone(m.arrivals)
}

func serverTLS(t *testing.T, ca *etcdtest.CA) *tls.Config {
	t.Helper()
	files, err := ca.Issue(etcdtest.Cert{Name: "mock", Hosts: []string{"127.0.0.1", "127.0.0.2"}})
	etcdtest.OK(t, err)
	pair, err := tls.LoadX509KeyPair(files.CertFile, files.KeyFile)
	etcdtest.OK(t, err)
	return &tls.Config{Certificates: []tls.Certificate{pair}}
}

// serveHTTP returns the address of a server whose answer suits Slack, PagerDuty, Telegram and OAuth. It uses TLS unless ca is nil.
func (m *mocks) serveHTTP(t *testing.T, name string, ca *etcdtest.CA) string {
	t.Helper()
	server := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, err := io.ReadAll(r.Body)
		if err != nil {
			return // Alertmanager is being stopped.
		}
		username, password, _ := r.BasicAuth()
		m.add(arrival{server: name, path: r.URL.Path[1:], credentials: fmt.Sprint(r.Header, username, password), body: string(body)})

		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"ok": true, "result": {"message_id": 1, "chat": {"id": 1}}, "access_token": %q}`, siteSecret)
	}))
	server.Config.ErrorLog = quietLog
	t.Cleanup(server.Close)

	if ca == nil {
		server.Start()
	} else {
		server.TLS = serverTLS(t, ca)
		server.StartTLS()
	}
	return server.Listener.Addr().String()
}

// serveProxy returns the URL of a proxy that connects every tunnel to one address, and refuses everything else.
func serveProxy(t *testing.T, to string) string {
	t.Helper()
	var tunnels sync.WaitGroup
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect {
			http.Error(w, "only tunnels", http.StatusBadGateway)
			return
		}
		far, err := new(net.Dialer).DialContext(r.Context(), "tcp", to)
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}

		w.WriteHeader(http.StatusOK)
		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		for _, ends := range [][2]net.Conn{{near, far}, {far, near}} {
			tunnels.Go(func() {
				_, _ = io.Copy(ends[0], ends[1])
				_ = ends[0].Close()
			})
		}
	}))
	t.Cleanup(func() { server.Close(); tunnels.Wait() })
	return server.URL
}

// serveMail returns the address of a relay that requires STARTTLS. It accepts the given login, or any client if that
// is "". Like many relays, it offers CRAM-MD5 first, which no login of ours can use.
func (m *mocks) serveMail(t *testing.T, name, host, login string, ca *etcdtest.CA) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", host+":0")
	etcdtest.OK(t, err)

	server := smtp.NewServer(smtp.BackendFunc(func(c *smtp.Conn) (smtp.Session, error) {
		return &relaySession{mocks: m, conn: c, name: name, wanted: login}, nil
	}))
	server.TLSConfig, server.ErrorLog = serverTLS(t, ca), quietLog

	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(listener) })
	t.Cleanup(func() { _, _ = server.Close(), listener.Close(); serving.Wait() })
	return listener.Addr().String()
}

type relaySession struct {
	mocks        *mocks
	conn         *smtp.Conn
	name, wanted string
	login        string
}

func (*relaySession) AuthMechanisms() []string             { return []string{"CRAM-MD5", sasl.Plain} }
func (*relaySession) Rcpt(string, *smtp.RcptOptions) error { return nil }
func (*relaySession) Reset()                               {}
func (*relaySession) Logout() error                        { return nil }

func (s *relaySession) Auth(mechanism string) (sasl.Server, error) {
	if mechanism != sasl.Plain {
		return nil, smtp.ErrAuthFailed
	}

	return sasl.NewPlainServer(func(identity, username, password string) error {
		s.login = username + ":" + password
		s.mocks.add(arrival{server: s.name, path: "email/login", credentials: s.login})
		if s.login != s.wanted || identity != "" && identity != username {
			return smtp.ErrAuthFailed
		}
		return nil
	}), nil
}

func (s *relaySession) Mail(string, *smtp.MailOptions) error {
	if _, encrypted := s.conn.TLSConnectionState(); !encrypted || s.login != s.wanted {
		return smtp.ErrAuthRequired
	}
	return nil
}

func (s *relaySession) Data(r io.Reader) error {
	text, err := io.ReadAll(r)
	if err != nil {
		return err
	}

	_, parts, _ := strings.Cut(string(text), "quoted-printable")
	body, err := io.ReadAll(quotedprintable.NewReader(strings.NewReader(parts)))
	s.mocks.add(arrival{server: s.name, path: "email", credentials: s.login, body: string(body)})
	return err
}
