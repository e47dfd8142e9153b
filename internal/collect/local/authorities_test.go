package local

import (
	"crypto/x509"
	"path/filepath"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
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

func TestCAIsPreferredToMembersOwnCertificate(t *testing.T) {
	ca, err := etcdtest.NewCA(t.TempDir(), "ca")
	etcdtest.OK(t, err)
	own, err := ca.Issue(etcdtest.Cert{Name: "server"})
	etcdtest.OK(t, err)

	c := &candidate{mayRead: func(string) bool { return true }}
	c.Settings = host.NewSettings([]host.Word{{Text: "--trusted-ca-file=" + own.CertFile}}, nil)
	withoutCA := filepath.Join(t.TempDir(), "server.crt")
	for certFile, want := range map[string]string{own.CertFile: ca.File, withoutCA: own.CertFile} {
		if got := c.findCAFile(certFile, c.certificates(own.CertFile)); got != want {
			t.Errorf("for %s: got %q, want %q", certFile, got, want)
		}
	}
}

func TestVersion1CertificateIsUsedOnlyIfNamedForClient(t *testing.T) {
	selfIssued := &x509.Certificate{Version: 1}
	for file, want := range map[string]bool{"client.crt": false, "admin-local.pem": false, "ca.crt": true, "client-ca.crt": true, "root.pem": true} {
		if got := mayBeAuthority(selfIssued, filepath.Join("ca", "client", file)); got != want {
			t.Errorf("%s: got %v", file, got)
		}
	}

	if !mayBeAuthority(&x509.Certificate{Version: 3, IsCA: true}, "client.crt") {
		t.Error("the file's name overrides what the certificate says")
	}
}
