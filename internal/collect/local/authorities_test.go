package local

import (
	"crypto/x509"
	"testing"
)

func TestOnlySelfIssuedVersion1CertificateIsAuthority(t *testing.T) {
	for _, c := range []struct {
		version int
		subject string
		want    bool
	}{{version: 1, subject: "ca", want: true}, {version: 1, subject: "member"}, {version: 3, subject: "ca"}} {
		if got := isAuthority(&x509.Certificate{Version: c.version, RawIssuer: []byte("ca"), RawSubject: []byte(c.subject)}); got != c.want {
			t.Errorf("%+v: got %v", c, got)
		}
	}
}
