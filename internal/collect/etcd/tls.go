package etcd

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// trust reads the TLS client files at each handshake, so that certificates and
// CAs rotate without a restart. If a file cannot be read or parsed, for example
// in the middle of a rotation, its last good content stays in use, and the error
// is logged once.
type trust struct {
	files        config.TLS
	log          *slog.Logger
	certificates certificates

	mu       sync.Mutex // guards the fields below
	roots    *x509.CertPool
	pair     *tls.Certificate
	problems map[string]string // the last error of each file that cannot be used

	user        string    // the common name in pair
	userChanged time.Time // zero if it never has
}

// newTrust reads the files once, and returns an error if one cannot be used.
func newTrust(files config.TLS, log *slog.Logger) (*trust, error) {
	t := &trust{files: files, log: log, problems: map[string]string{}}
	t.certificates.byEndpoint, t.certificates.unseen = map[string]presented{}, map[string]cluster.Failure{}
	if _, err := t.currentRoots(); err != nil {
		return nil, err
	}
	if _, err := t.currentPair(); err != nil {
		return nil, err
	}

	t.certificates.files = t.fileCertificates(nil) // Even the first scrape tells clusters apart by their CAs.
	return t, nil
}

// currentRoots returns the CAs to trust; nil means the system's.
func (t *trust) currentRoots() (*x509.CertPool, error) {
	if t.files.CAFile == "" {
		return nil, nil
	}
	pool, err := textfile.ReadPool(t.files.CAFile)
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		err = fmt.Errorf("CA file %s: %w", t.files.CAFile, textfile.Reason(err))
		if t.roots == nil {
			return nil, err
		}
		t.report(t.files.CAFile, err)
		return t.roots, nil
	}
	t.report(t.files.CAFile, nil)
	t.roots = pool
	return pool, nil
}

// currentPair returns the client certificate, or an empty one if none is
// configured.
func (t *trust) currentPair() (*tls.Certificate, error) {
	if t.files.CertFile == "" {
		return &tls.Certificate{}, nil
	}
	pair, err := textfile.ReadKeyPair(t.files.CertFile, t.files.KeyFile)
	t.mu.Lock()
	defer t.mu.Unlock()
	if err != nil {
		err = fmt.Errorf("client certificate %s with key %s: %w", t.files.CertFile, t.files.KeyFile, err)
		if t.pair == nil {
			return nil, err
		}
		t.report(t.files.CertFile, err)
		return t.pair, nil
	}
	t.report(t.files.CertFile, nil)
	t.recordUser(pair.Leaf)
	pair.Leaf = nil // a client needs it only to load the pair, and each cluster would keep 3 KB
	t.pair = &pair
	return &pair, nil
}

// recordUser records the name in a client certificate that is about to replace t.pair. The caller holds mu.
func (t *trust) recordUser(leaf *x509.Certificate) {
	if t.pair != nil && leaf.Subject.CommonName != t.user {
		t.userChanged = time.Now()
	}
	t.user = leaf.Subject.CommonName
}

// userChangedSince reports whether a client certificate with another name was loaded after that time.
func (t *trust) userChangedSince(at time.Time) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.userChanged.After(at)
}

// report logs when a file can no longer be used, and when it can be used again. The
// caller holds mu.
func (t *trust) report(file string, err error) {
	why, before := "", t.problems[file]
	if err != nil {
		why = err.Error()
	}
	switch {
	case why == before:
		return
	case err != nil:
		t.log.Error("cannot load TLS file, keeping the last valid version", "err", err)
	default:
		t.log.Info("TLS file is valid again", "file", file)
	}
	t.problems[file] = why
}

// clientConfig returns the TLS configuration for one endpoint. It verifies
// certificates itself, because the pool in tls.Config.RootCAs cannot change once
// a connection uses it. serverName is "" for the endpoint's own host.
func (t *trust) clientConfig(endpoint, serverName string) *tls.Config {
	host := serverName
	if host == "" {
		host, _, _ = strings.Cut(HostOf(endpoint), "%") // a zone
	}
	c := &tls.Config{
		MinVersion:         tls.VersionTLS12,
		ServerName:         host,
		InsecureSkipVerify: true, // VerifyConnection below verifies, with the current CAs
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			return t.currentPair()
		},
	}
	c.VerifyConnection = func(cs tls.ConnectionState) error {
		t.record(endpoint, "server", host, cs.PeerCertificates)
		if t.files.InsecureSkipVerify {
			return nil
		}
		return t.verify(cs, host)
	}
	return c
}

// peerConfig returns the TLS configuration to look at the certificate of a port for
// other members. Nothing is sent there, so any certificate will do.
func (t *trust) peerConfig(endpoint string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS12, ServerName: HostOf(endpoint), InsecureSkipVerify: true,
		VerifyConnection: func(cs tls.ConnectionState) error {
			host, _, _ := strings.Cut(HostOf(endpoint), "%") // a zone
			t.record(endpoint, "peer", host, cs.PeerCertificates)
			return nil
		},
	}
}

func (t *trust) verify(cs tls.ConnectionState, host string) error {
	roots, err := t.currentRoots()
	if err != nil {
		return err
	}
	if len(cs.PeerCertificates) == 0 {
		return errors.New("the server presented no certificate")
	}
	opts := x509.VerifyOptions{Roots: roots, DNSName: host, Intermediates: x509.NewCertPool()}
	for _, c := range cs.PeerCertificates[1:] {
		opts.Intermediates.AddCert(c)
	}
	_, err = cs.PeerCertificates[0].Verify(opts)
	return err
}
