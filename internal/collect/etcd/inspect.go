package etcd

import (
	"bytes"
	"cmp"
	"crypto/x509"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// inspect adds to c what decides whether others accept the first certificate of a chain.
func (t *trust) inspect(c *cluster.Certificate, host string, chain []*x509.Certificate) {
	leaf, last := chain[0], chain[len(chain)-1]

	names := slices.Clone(leaf.DNSNames)
	for _, ip := range leaf.IPAddresses {
		names = append(names, ip.String())
	}
	c.Names = cmp.Or(cluster.SafeEndpoint(strings.Join(names, ", ")), "no host")
	if leaf.VerifyHostname(host) != nil {
		c.MissingName = cluster.SafeEndpoint(host)
	}
	c.NotForServers, c.NotForClients = excludes(leaf, x509.ExtKeyUsageServerAuth), excludes(leaf, x509.ExtKeyUsageClientAuth)

	c.Issuer, c.IssuerKeyID = cluster.SafeLabel(last.Issuer.String()), shortKeyID(last.AuthorityKeyId)
	c.SelfSigned = bytes.Equal(leaf.RawIssuer, leaf.RawSubject) && leaf.CheckSignature(leaf.SignatureAlgorithm, leaf.RawTBSCertificate, leaf.Signature) == nil

	roots, err := t.currentRoots()
	if err != nil || t.files.CAFile == "" {
		return // Connections report a file that cannot be read.
	}
	opts := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	if opts.CurrentTime = time.Now(); opts.CurrentTime.After(leaf.NotAfter) {
		opts.CurrentTime = leaf.NotAfter // Its expiry is reported separately.
	}
	for _, x := range chain[1:] {
		opts.Intermediates.AddCert(x)
	}
	_, err = leaf.Verify(opts)
	c.Trusted, c.Foreign = err == nil, has[x509.UnknownAuthorityError](err)
}

// excludes reports whether a certificate is limited to other usages.
func excludes(x *x509.Certificate, usage x509.ExtKeyUsage) bool {
	limited := len(x.ExtKeyUsage)+len(x.UnknownExtKeyUsage) > 0
	return limited && !slices.Contains(x.ExtKeyUsage, usage) && !slices.Contains(x.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// shortKeyID returns enough of a key identifier for people to tell two keys apart.
func shortKeyID(id []byte) string { return hex.EncodeToString(id[:min(len(id), 4)]) }
