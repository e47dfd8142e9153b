package etcdtest

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"time"
)

// TLS configures which connections of a cluster are encrypted.
type TLS struct {
	Client     bool // clients must use TLS
	ClientAuth bool // clients must present a certificate from the cluster's CA
	Peer       bool // peers use mutual TLS

	// ServerHosts are the names and addresses in the members' server
	// certificate, by default 127.0.0.1 and localhost. Use others to get a
	// certificate with a wrong name.
	ServerHosts []string
	// ServerNotAfter is when the server certificate expires. The default is in one day.
	ServerNotAfter time.Time
}

func (t TLS) enabled() bool { return t.Client || t.Peer }

// Cert describes a certificate to issue.
type Cert struct {
	Name     string        // common name, which etcd uses as the user name
	Hosts    []string      // names and addresses for which it is valid as a server
	NotAfter time.Time     // when it expires, in a day by default
	Key      crypto.Signer // private key; a new P-256 key by default
}

// KeyPair holds the paths of the PEM files for a certificate and its key.
type KeyPair struct{ CertFile, KeyFile string }

// CA is a certificate authority with a directory for its files.
type CA struct {
	File string // path of its certificate in PEM

	dir    string
	signer tls.Certificate
}

// NewCA creates an authority that stores its certificates in dir. Errors come
// from the random source or the file system.
func NewCA(dir, name string) (*CA, error) {
	now := time.Now()
	template := certificate(Cert{Name: name, NotAfter: now.AddDate(10, 0, 0)})
	template.NotBefore = now.AddDate(-1, 0, 0) // so that it can issue expired certificates
	template.IsCA, template.BasicConstraintsValid = true, true
	template.KeyUsage = x509.KeyUsageCertSign
	ca := &CA{dir: dir}
	pair, err := ca.issue(name, template, nil)
	if err != nil {
		return nil, err
	}
	ca.File = pair.CertFile
	ca.signer, err = tls.LoadX509KeyPair(pair.CertFile, pair.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("load authority: %w", err)
	}
	return ca, nil
}

// Issue creates a certificate that is valid for both server and client authentication, and writes it under a
// unique file name. It fails for the same reasons as NewCA.
func (ca *CA) Issue(c Cert) (KeyPair, error) {
	template := certificate(c)
	// etcd also uses its server certificate as a client certificate for itself.
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}
	template.KeyUsage = x509.KeyUsageDigitalSignature
	return ca.issue(fmt.Sprintf("%s-%x", c.Name, template.SerialNumber.Bytes()[:4]), template, c.Key)
}

func certificate(c Cert) *x509.Certificate {
	notBefore := time.Now().Add(-time.Hour)
	if c.NotAfter.IsZero() {
		c.NotAfter = notBefore.Add(25 * time.Hour)
	}
	if c.NotAfter.Before(notBefore) {
		notBefore = c.NotAfter.Add(-time.Hour)
	}
	serial := make([]byte, 16)
	_, _ = rand.Read(serial) // never fails
	serial[0] |= 1           // a non-zero first byte keeps the serial number at full length
	template := &x509.Certificate{
		SerialNumber: new(big.Int).SetBytes(serial),
		Subject:      pkix.Name{CommonName: c.Name},
		NotBefore:    notBefore,
		NotAfter:     c.NotAfter,
	}
	for _, h := range c.Hosts {
		if ip := net.ParseIP(h); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
		} else {
			template.DNSNames = append(template.DNSNames, h)
		}
	}
	return template
}

// issue signs a certificate with the CA's key, or self-signs it if the CA has no certificate yet. If key is
// nil, it generates one.
func (ca *CA) issue(file string, template *x509.Certificate, key crypto.Signer) (_ KeyPair, err error) {
	if key == nil {
		if key, err = ecdsa.GenerateKey(elliptic.P256(), rand.Reader); err != nil {
			return KeyPair{}, fmt.Errorf("make key: %w", err)
		}
	}
	parent, signer := ca.signer.Leaf, ca.signer.PrivateKey
	if parent == nil {
		parent, signer = template, key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return KeyPair{}, fmt.Errorf("sign certificate: %w", err)
	}
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return KeyPair{}, fmt.Errorf("encode key: %w", err)
	}
	pair := KeyPair{filepath.Join(ca.dir, file+".crt"), filepath.Join(ca.dir, file+".key")}
	return pair, errors.Join(
		writePEM(pair.CertFile, "CERTIFICATE", der),
		writePEM(pair.KeyFile, "PRIVATE KEY", raw),
	)
}

func writePEM(path, kind string, der []byte) error {
	raw := pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
	if err := os.WriteFile(path, raw, 0o600); err != nil {
		return fmt.Errorf("write certificate: %w", err)
	}
	return nil
}
