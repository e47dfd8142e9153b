package host

import (
	"crypto/x509"
	"slices"
	"strings"
	"time"
)

// OwnFDPrefix is the path prefix for file descriptors of this process. Such a path is useless in a printed command.
const OwnFDPrefix = "/proc/self/fd/"

// IsSignedBy reports whether one of the authorities signed the first certificate in chain, directly or through
// the intermediates that follow it. Validity dates are ignored.
func IsSignedBy(chain, authorities []*x509.Certificate) bool {
	const maxChain = 10 // Bounds the work: each certificate is checked against every CA. Real chains have about three.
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

// AllowsUsage reports whether a certificate permits an extended key usage.
func AllowsUsage(c *x509.Certificate, usage x509.ExtKeyUsage) bool {
	return len(c.ExtKeyUsage) == 0 || slices.Contains(c.ExtKeyUsage, usage) || slices.Contains(c.ExtKeyUsage, x509.ExtKeyUsageAny)
}

// IsValidAt reports whether a time is within a certificate's validity period.
func IsValidAt(c *x509.Certificate, at time.Time) bool {
	return !at.Before(c.NotBefore) && !at.After(c.NotAfter)
}

// AcceptsClientCert reports whether etcd would accept this client certificate chain. allowed is the value of
// --client-cert-allowed-hostname.
func AcceptsClientCert(chain, authorities []*x509.Certificate, allowed string, now time.Time) bool {
	named := func(name string) bool { return allowed == "" || chain[0].VerifyHostname(name) == nil }
	return IsSignedBy(chain, authorities) && IsValidAt(chain[0], now) && AllowsUsage(chain[0], x509.ExtKeyUsageClientAuth) &&
		slices.ContainsFunc(strings.Split(allowed, ","), named)
}

// UsesAutoTLS reports whether etcd serves its clients with a certificate that it has signed itself.
func UsesAutoTLS(s Settings) bool {
	return s.On("auto-tls") && s.Value("cert-file") == "" && s.ServesTLS("listen-client-urls")
}
