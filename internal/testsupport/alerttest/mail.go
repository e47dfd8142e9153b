package alerttest

import (
	"errors"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"mime/quotedprintable"
	"net"
	"net/mail"
	"regexp"
	"strings"
	"sync"

	"github.com/emersion/go-sasl"
	"github.com/emersion/go-smtp"
)

// serveMail runs an SMTP server that requires a login. stop shuts it down.
func (s *Sinks) serveMail(l net.Listener) (stop func()) {
	srv := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) { return &smtpSession{sinks: s}, nil }))
	srv.Domain = "localhost"
	srv.AllowInsecureAuth = true
	var serving sync.WaitGroup
	serving.Go(func() { _ = srv.Serve(l) })
	return func() {
		_ = srv.Close()
		_ = l.Close() // Serve may not have registered the listener yet
		serving.Wait()
	}
}

// smtpSession is one SMTP connection.
type smtpSession struct {
	sinks         *Sinks
	authenticated bool
}

func (*smtpSession) AuthMechanisms() []string { return []string{sasl.Plain} }

func (s *smtpSession) Auth(string) (sasl.Server, error) {
	return sasl.NewPlainServer(func(_, username, password string) error {
		if username != smtpUser || password != smtpPassword {
			s.sinks.errorf("mail: login %q with the wrong password", username)
			return errors.New("wrong user name or password")
		}
		s.authenticated = true
		return nil
	}), nil
}

func (s *smtpSession) Mail(string, *smtp.MailOptions) error {
	if !s.authenticated {
		s.sinks.errorf("mail: without a login")
		return smtp.ErrAuthRequired
	}
	return nil
}

func (*smtpSession) Rcpt(string, *smtp.RcptOptions) error { return nil }
func (*smtpSession) Reset()                               {}
func (*smtpSession) Logout() error                        { return nil }

func (s *smtpSession) Data(r io.Reader) error {
	n, err := readMail(r)
	if errors.Is(err, io.ErrUnexpectedEOF) { // on a busy machine, Alertmanager gives up and tries again
		return err
	}
	if err != nil {
		s.sinks.errorf("mail: %v", err)
		return err
	}
	s.sinks.add(n)
	return nil
}

var (
	clusterLabel  = regexp.MustCompile(`cluster="([^"]*)"`)
	severityLabel = regexp.MustCompile(`severity="([^"]*)"`)
)

// readMail parses an email into a Notification, whose Text contains the subject, the plain-text part and the
// HTML part.
func readMail(r io.Reader) (Notification, error) {
	m, err := mail.ReadMessage(r)
	if err != nil {
		return Notification{}, err
	}
	title, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	if err != nil {
		return Notification{}, err
	}
	parts, err := readParts(m)
	if err != nil {
		return Notification{}, err
	}
	if !alertInTitle.MatchString(title) || len(parts) != 2 {
		return Notification{}, fmt.Errorf("subject %q, %d parts", title, len(parts))
	}
	n := Notification{
		Channel: "email", Title: title, Resolved: strings.HasPrefix(title, "[RESOLVED]"),
		Text: title + "\n" + strings.Join(parts, "\n"), Header: m.Header,
	}
	if c := clusterLabel.FindStringSubmatch(parts[0]); c != nil {
		n.Cluster = c[1]
	}
	if c := severityLabel.FindStringSubmatch(parts[0]); c != nil {
		n.Severity = c[1]
	}
	return n, nil
}

func readParts(m *mail.Message) ([]string, error) {
	kind, params, err := mime.ParseMediaType(m.Header.Get("Content-Type"))
	if err != nil || kind != "multipart/alternative" {
		return nil, fmt.Errorf("content type %q: %w", kind, err)
	}
	var parts []string
	for r := multipart.NewReader(m.Body, params["boundary"]); ; {
		p, err := r.NextRawPart()
		if errors.Is(err, io.EOF) {
			return parts, nil
		}
		if err != nil {
			return nil, err
		}
		text, err := io.ReadAll(quotedprintable.NewReader(p))
		if err != nil {
			return nil, err
		}
		parts = append(parts, string(text))
	}
}
