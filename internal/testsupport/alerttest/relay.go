package alerttest

import (
	"crypto/tls"
	"io"
	"mime"
	"net"
	"net/mail"

	"github.com/emersion/go-smtp"
)

// StartRelay starts an extra SMTP server for testing configurations other than the bundled one. It offers
// STARTTLS, requires no login, and records the subject of every email under the channel "relay".
func (s *Sinks) StartRelay(l net.Listener, config *tls.Config) {
	srv := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) {
		return relaySession{Session: &smtpSession{sinks: s, authenticated: true}, sinks: s}, nil
	}))
	srv.Domain, srv.TLSConfig = "localhost", config

	go func() { _ = srv.Serve(l) }()
	s.t.Cleanup(func() { _, _ = srv.Close(), l.Close() })
}

// relaySession wraps an SMTP session so that it does not offer authentication.
type relaySession struct {
	smtp.Session

	sinks *Sinks
}

func (r relaySession) Data(text io.Reader) error {
	m, err := mail.ReadMessage(text)
	if err != nil {
		return err
	}
	title, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	if err != nil {
		return err
	}

	r.sinks.add(Notification{Channel: "relay", Title: title, Header: m.Header})
	return nil
}
