package host

import (
	"crypto/x509"
	"slices"
	"strings"
	"time"
)

// Pinned begins the path of a file that is only open in this process, and so of no use in a printed command.
const Pinned = "/proc/self/fd/"

// Signed reports whether one of the authorities has signed a certificate, through those that follow it. Its dates do not count.
func Signed(chain, authorities []*x509.Certificate) bool {
	const maxChain = 10 // Real ones have three, and each is tried with every authority.
	for i, c := range chain[:min(len(chain), maxChain)] {
		vouches := func(a *x509.Certificate) bool { return a.Equal(c) || c.CheckSignatureFrom(a) == nil }
		if slices.ContainsFunc(authorities, vouches) {
			return true
		}
		if i+1 == len(chain) || c.CheckSignatureFrom(chain[i+1]) != nil {
			break
		}
	}
	return false
}

// Allows reports whether a certificate may be used for a purpose.
func Allows(c *x509.Certificate, usage x509.ExtKeyUsage) bool {
	return len(c.ExtKeyUsage) == 0 || slices.Contains(c.ExtKeyUsage, usage) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// Valid reports whether a time is within the dates of a certificate.
func Valid(c *x509.Certificate, at time.Time) bool {
	return !at.Before(c.NotBefore) && !at.After(c.NotAfter)
}

// Accepted reports whether etcd lets a client in with this certificate. allowed is its --client-cert-allowed-hostname.
func Accepted(chain, authorities []*x509.Certificate, allowed string, now time.Time) bool {
	named := func(name string) bool { return allowed == "" || chain[0].VerifyHostname(name) == nil }
	return Signed(chain, authorities) && Valid(chain[0], now) && Allows(chain[0], x509.ExtKeyUsageClientAuth) &&
		slices.ContainsFunc(strings.Split(allowed, ","), named)
}
