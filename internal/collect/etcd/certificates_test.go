package etcd

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// All clusters share one limit for the handshakes that only look at certificates, and none is dropped.
func TestCertificateRefreshesShareRateLimit(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		const clusters, members = 20, 3
		var dialled atomic.Int64
		o := Options{Handshakes: NewHandshakeLimiter(), Control: func(context.Context, string, string, syscall.RawConn) error {
			dialled.Add(1)
			return errors.New("counted")
		}}
		for range clusters {
			dialerWith(t, o).RefreshCertificates(slices.Repeat([]Address{{URL: "https://127.0.0.1:1"}}, members))
		}

		// Fifty begin at once, and then twenty a second.
		time.Sleep(time.Millisecond)
		for want := int64(50); want <= clusters*members; want++ {
			if got := dialled.Load(); got != want {
				t.Fatalf("%d handshakes, want %d", got, want)
			}
			time.Sleep(time.Second / 20)
		}
	})
}

// namesake describes one of several certificates with the same subject.
type namesake struct {
	key      byte
	daysLeft int
}

func writeNamesakes(t *testing.T, file string, all ...namesake) {
	t.Helper()
	var text []byte
	for _, c := range all {
		key := ed25519.NewKeyFromSeed(slices.Repeat([]byte{c.key}, ed25519.SeedSize))
		template := &x509.Certificate{NotBefore: time.Now().AddDate(-1, 0, 0), NotAfter: time.Now().AddDate(0, 0, c.daysLeft)}
		template.Subject.CommonName = "etcd"
		der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
		etcdtest.OK(t, err)
		text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})...)
	}
	etcdtest.OK(t, os.WriteFile(file, text, 0o600))
}

func TestOldCertificateDoesNotHideFaultyRenewalBehindLoadBalancer(t *testing.T) {
	const host, url = "localhost", "https://localhost:1"
	old := &x509.Certificate{NotAfter: time.Now().AddDate(0, 0, 7), DNSNames: []string{host}}
	renewed := &x509.Certificate{NotAfter: time.Now().AddDate(1, 0, 0)}

	d := dialerWith(t, Options{})
	d.trust.record(url, "server", host, []*x509.Certificate{old})
	d.trust.record(url, "server", host, []*x509.Certificate{renewed})

	got := d.Certificates(url)
	if len(got) != 1 || got[0].MissingName != host || !got[0].NotAfter.Equal(old.NotAfter) {
		t.Errorf("got %+v, want the old expiry and the missing name", got)
	}
}

func TestRenewalOfOneMemberDoesNotHideAnotherBehindLoadBalancer(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		const host, url = "localhost", "https://localhost:1"
		start := time.Now()
		first, second, renewed := start.AddDate(0, 0, 7), start.AddDate(0, 0, 8), start.AddDate(1, 0, 0)

		d := dialerWith(t, Options{})
		for _, step := range []struct {
			at              time.Duration
			presented, want time.Time
		}{
			{at: 0, presented: first, want: first},
			{at: 9 * time.Minute, presented: second, want: first},
			{at: 10 * time.Minute, presented: renewed, want: second},
			{at: 19 * time.Minute, presented: renewed, want: renewed},
		} {
			time.Sleep(time.Until(start.Add(step.at)))
			d.trust.record(url, "server", host, []*x509.Certificate{{NotAfter: step.presented}})

			if got := d.Certificates(url); len(got) != 1 || !got[0].NotAfter.Equal(step.want) {
				t.Errorf("after %v: got %+v, want the expiry %v", step.at, got, step.want)
			}
		}
	})
}

func TestCertificateInUseIsChosenAmongNamesakes(t *testing.T) {
	for _, test := range []struct {
		name     string
		client   bool
		file     []namesake
		wantDays int
	}{
		{name: "an expired CA has a successor", file: []namesake{{daysLeft: -1}, {key: 1, daysLeft: 90}}, wantDays: 90},
		{name: "the old CA may still be needed", file: []namesake{{daysLeft: 3}, {key: 1, daysLeft: 90}}, wantDays: 3},
		{name: "the CA was renewed with its key", file: []namesake{{daysLeft: 3}, {daysLeft: 90}}, wantDays: 90},
		{name: "all CAs have expired", file: []namesake{{daysLeft: -90}, {key: 1, daysLeft: -1}}, wantDays: -1},
		{name: "the new client certificate is first", client: true, file: []namesake{{daysLeft: 90}, {daysLeft: 3}}, wantDays: 90},
		{name: "the old client certificate is first", client: true, file: []namesake{{daysLeft: -1}, {daysLeft: 90}}, wantDays: -1},
	} {
		t.Run(test.name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				d, file := dialerWith(t, Options{}), filepath.Join(t.TempDir(), "bundle.crt")
				d.trust.files = config.TLS{CAFile: file}
				if test.client {
					d.trust.files = config.TLS{CertFile: file}
				}
				want := time.Now().AddDate(0, 0, test.wantDays)

				// While the file is empty, its last certificates stay in use.
				for _, content := range [][]namesake{test.file, nil} {
					writeNamesakes(t, file, content...)
					d.RefreshCertificates(nil)
					if got := d.Certificates(); len(got) != 1 || !got[0].NotAfter.Equal(want) {
						t.Errorf("with %d in the file: got %v, want one that expires at %v", len(content), got, want)
					}
					time.Sleep(2 * certificateRefresh)
				}
			})
		})
	}
}

func TestConnectionIsReplacedIfClientCertificateNamesAnotherUser(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		dir := t.TempDir()
		ca, err := etcdtest.NewCA(dir, "ca")
		etcdtest.OK(t, err)
		files := config.TLS{CAFile: ca.File, CertFile: filepath.Join(dir, "own.crt"), KeyFile: filepath.Join(dir, "own.key")}
		renew := func(user string) {
			pair, err := ca.Issue(etcdtest.Cert{Name: user, Hosts: []string{"127.0.0.1"}})
			etcdtest.OK(t, err)
			etcdtest.OK(t, errors.Join(os.Rename(pair.CertFile, files.CertFile), os.Rename(pair.KeyFile, files.KeyFile)))
		}
		renew("first")

		served, err := ca.Config(etcdtest.KeyPair{CertFile: files.CertFile, KeyFile: files.KeyFile})
		etcdtest.OK(t, err)
		served.ClientAuth = tls.RequireAndVerifyClientCert
		member := fake.New(t, 1).Server(0)
		member.EnableTLS(served)
		c := connsTo(t, config.Cluster{TLS: files}, member.URL)[0]
		c.Status(t.Context())

		for _, user := range []string{"first", "second"} {
			renew(user)
			etcdtest.OK(t, c.CheckNewConnection(t.Context()))
			if kept := c.Connected(); kept != (user == "first") {
				t.Errorf("with a certificate for the %s user, the connection is kept: %t", user, kept)
			}
		}
	})
}
