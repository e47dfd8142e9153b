package alerttest

import (
	"crypto/tls"
	"io"
	"mime"
	"net"
	"net/mail"

	"github.com/emersion/go-smtp"
)

// Relay adds a mail server for a configuration that is not ours. It offers STARTTLS, needs no login,
// and records the subject of any mail, with the channel "relay".
func (s *Sinks) Relay(l net.Listener, config *tls.Config) {
	srv := smtp.NewServer(smtp.BackendFunc(func(*smtp.Conn) (smtp.Session, error) {
		return relayed{Session: &session{sinks: s, known: true}, sinks: s}, nil
	}))
	srv.Domain, srv.TLSConfig = "localhost", config

	go func() { _ = srv.Serve(l) }()
	s.t.Cleanup(func() { _, _ = srv.Close(), l.Close() })
}

// relayed hides the login of a session.
type relayed struct {
	smtp.Session

	sinks *Sinks
}

func (r relayed) Data(text io.Reader) error {
	m, err := mail.ReadMessage(text)
	if err != nil {
		return err
	}
	title, err := new(mime.WordDecoder).DecodeHeader(m.Header.Get("Subject"))
	if err != nil {
		return err
	}

	r.sinks.add(Note{Channel: "relay", Title: title, Header: m.Header})
	return nil
}
