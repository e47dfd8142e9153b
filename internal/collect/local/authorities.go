package local

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// findCAFile returns the file of the CA that signed the member's certificate, or "" if none is found on this host.
func (c *candidate) findCAFile(certFile string, chain []*x509.Certificate) string {
	// What the member trusts may be a bundle of the members' own certificates. That is the last choice, because it
	// need not cover the peers.
	var bundle string
	for _, flag := range []string{"trusted-ca-file", "peer-trusted-ca-file"} {
		file := c.resolvePath(c.InUse().Value(flag))
		trusted := c.certificates(file)
		if !host.IsSignedBy(chain, trusted) {
			continue
		}
		if slices.ContainsFunc(trusted, isAuthority) {
			return file
		}
		bundle = cmp.Or(bundle, file)
	}

	for _, file := range siblingCertFiles(certFile) {
		if roots := c.certificates(file); len(roots) > 0 && isAuthority(roots[0]) && host.IsSignedBy(chain, roots) {
			return file
		}
	}
	return bundle
}

// isAuthority reports whether a certificate belongs to a CA. Before version 3, X.509 had no field to say so.
func isAuthority(c *x509.Certificate) bool { return c.IsCA || (c.Version < 3 && isSelfIssued(c)) }

func isSelfIssued(c *x509.Certificate) bool { return bytes.Equal(c.RawIssuer, c.RawSubject) }

// useAuthority makes connections trust the given file, which verifies the member's chain.
func (c *candidate) useAuthority(file string, chain []*x509.Certificate) {
	c.Connection.CA = c.pinFile(file)
	if file != "" && !slices.ContainsFunc(c.certificates(file), isSelfIssued) {
		c.rootlessChain = chain
	}
}

// preferSystemCAs drops a CA file without a root if the system's CAs verify the member, because those also
// verify its peers. It must not run inside a member's root directory, where it would load that member's CAs.
func (c *candidate) preferSystemCAs() {
	if len(c.rootlessChain) == 0 {
		return
	}

	leaf := c.rootlessChain[0]
	options := x509.VerifyOptions{Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	for _, intermediate := range c.rootlessChain[1:] {
		options.Intermediates.AddCert(intermediate)
	}
	if time.Now().After(leaf.NotAfter) { // An expired certificate still shows which CA the peers use.
		options.CurrentTime = leaf.NotAfter
	}

	if _, err := leaf.Verify(options); err == nil {
		c.Connection.CA = ""
	}
}
