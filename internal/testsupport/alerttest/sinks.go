package alerttest

import (
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"
)

// These are the credentials that the fake servers require. The secrets are also written to files in Sinks.SecretsDir.
const (
	smtpUser, smtpPassword = "etcd-monitor@example.com", "the mail server's password"
	routingKey             = "0123456789abcdef0123456789abcdef"
	// WebhookToken is the token that the webhook requires.
	WebhookToken = "the webhook's token"
)

// Notification is one notification received on one channel.
type Notification struct {
	Channel  string // email, slack, pagerduty, webhook, watchdog
	Alert    string // alert name; "" if the message covers several alerts
	Title    string // subject or title; empty for webhooks
	Cluster  string
	Severity string
	Resolved bool
	Key      string // PagerDuty's incident key
	At       time.Time
	Text     string              // full text of the email or JSON body
	Header   map[string][]string // email headers; nil for other channels
}

// Sinks is a set of fake servers that receive every kind of notification from Alertmanager. A message with
// missing or wrong credentials fails the test.
type Sinks struct {
	MailAddress string // host:port of the SMTP server
	URL         string // base URL of the HTTP server
	SecretsDir  string // directory that contains the credential files

	t              testing.TB
	mu             sync.Mutex // guards the fields below
	notifications  []Notification
	cleanupStarted bool
}

// NewSinks starts the servers. They stop when the test ends.
func NewSinks(t testing.TB) *Sinks {
	t.Helper()
	s := &Sinks{t: t, SecretsDir: t.TempDir()}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /slack", s.serveSlack)
	mux.HandleFunc("POST /pagerduty", s.servePagerDuty)
	mux.HandleFunc("POST /webhook", s.serveWebhook)
	mux.HandleFunc("POST /watchdog", s.serveWatchdog)
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		s.errorf("unexpected request %s %s", r.Method, r.URL)
		http.NotFound(w, r)
	})
	srv := httptest.NewServer(mux)
	s.URL = srv.URL
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	s.MailAddress = l.Addr().String()
	stop := s.serveMail(l)
	t.Cleanup(func() {
		s.mu.Lock()
		s.cleanupStarted = true
		s.mu.Unlock()
		srv.CloseClientConnections()
		srv.Close()
		stop()
	})
	for name, text := range map[string]string{
		"smtp_password": smtpPassword, "slack_url": s.URL + "/slack", "pagerduty_key": routingKey,
		"webhook_token": WebhookToken, "watchdog_url": s.URL + "/watchdog",
	} {
		writeFile(t, s.SecretsDir, name, text+"\n")
	}
	return s
}

// Notifications returns all received messages, oldest first.
func (s *Sinks) Notifications() []Notification {
	s.mu.Lock()
	defer s.mu.Unlock()
	return append([]Notification(nil), s.notifications...)
}

// Find returns the messages for which cond holds.
func (s *Sinks) Find(cond func(Notification) bool) []Notification {
	return slices.DeleteFunc(s.Notifications(), func(n Notification) bool { return !cond(n) })
}

// Await returns the first message for which cond holds, including messages received before the call. It fails
// the test if none arrives within limit.
func (s *Sinks) Await(t testing.TB, limit time.Duration, what string, cond func(Notification) bool) Notification {
	t.Helper()
	var found []Notification
	if err := await(t.Context(), limit, func() bool { found = s.Find(cond); return len(found) > 0 }); err != nil {
		t.Fatalf("%s: %v; received: %v", what, err, s.summary())
	}
	return found[0]
}

// summary returns a short description of each received message.
func (s *Sinks) summary() []string {
	var out []string
	for _, n := range s.Notifications() {
		state := ""
		if n.Resolved {
			state = " resolved"
		}
		out = append(out, n.Channel+": "+n.Alert+" "+n.Cluster+state)
	}
	return out
}

// alertInTitle captures the alert name in a notification's title.
var alertInTitle = regexp.MustCompile(`^\[[^]]+\] (\w+)`)

func (s *Sinks) add(n Notification) {
	if m := alertInTitle.FindStringSubmatch(n.Title); m != nil && m[1] != "Alerts" {
		n.Alert = m[1]
	}
	n.At = time.Now()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.notifications = append(s.notifications, n)
}

// errorf fails the test, unless cleanup has begun. Errors during cleanup are expected, because Alertmanager
// may be stopped halfway through sending a message.
func (s *Sinks) errorf(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.cleanupStarted && s.t.Context().Err() == nil {
		s.t.Errorf(format, args...)
	}
}
