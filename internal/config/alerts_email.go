package config

import (
	"net"
	"net/mail"
	"net/netip"
	"strconv"
	"strings"
)

// ImplicitTLSPort is the port on which Alertmanager starts TLS as soon as it connects, instead of using STARTTLS.
const ImplicitTLSPort = 465

// splitMailServer returns the host and port in the value of smtp_server. If the value has no port, it returns
// defaultPort.
func splitMailServer(server string, defaultPort int) (host string, port int) {
	host, digits, err := net.SplitHostPort(server)
	if err != nil {
		return strings.Trim(server, "[]"), defaultPort
	}

	number, err := strconv.ParseUint(digits, 10, 16)
	if err != nil || number == 0 {
		return server, defaultPort
	}
	return host, int(number)
}

// PlainLoginNeedsTLS reports whether Alertmanager refuses to send a PLAIN login to a mail server without TLS.
// The exceptions are those of net/smtp.
func PlainLoginNeedsTLS(host string) bool {
	return host != "localhost" && host != "127.0.0.1" && host != "::1"
}

// warnEmail warns about settings with which Alertmanager starts, but sends no email.
func (d *document) warnEmail(e Email) {
	if !e.Enabled {
		return
	}
	const server, port, requireTLS = "alerts.email.smtp_server", "alerts.email.smtp_port", "alerts.email.require_tls"

	_, notIP := netip.ParseAddr(e.Server)
	notName := e.Server == "" || strings.ContainsAny(e.Server, ":/@, \t\r\n")
	if notIP != nil && notName {
		d.warnUnusable(d.settings[server].origin, server, "no email can be sent: write HOST or HOST:PORT, such as smtp.example.com:587")
	}
	if d.isExplicit(port) && int(get[int64](d, port)) != e.Port {
		d.warnNoEffect(d.settings[port].origin, port, "has no effect: %s names port %d", server, e.Port)
	}

	// A server that offers LOGIN first accepts this, so we must not turn TLS on.
	unencrypted := !e.RequireTLS && e.Port != ImplicitTLSPort
	if unencrypted && e.Username != "" && PlainLoginNeedsTLS(e.Server) {
		d.warnNoEffect(d.settings[requireTLS].origin, requireTLS, "false turns STARTTLS off, and Alertmanager refuses a PLAIN login without TLS, "+
			"so most servers will get no email: set it to true, or remove the user name and password")
	}

	d.warnInvalidAddresses("alerts.email.from", e.From)
	d.warnInvalidAddresses("alerts.email.to", e.To...)
}

// warnInvalidAddresses applies the parser that Alertmanager uses when it sends an email.
func (d *document) warnInvalidAddresses(path string, addresses ...string) {
	for i, address := range addresses {
		isTemplate := strings.Contains(address, "{{")
		if _, err := mail.ParseAddress(address); err != nil && !isTemplate {
			d.warnUnusable(d.settings[path].itemOrigin(i), path, "no email can be sent: %s is not an address like ops@example.com", Quote(address))
		}
	}
}
