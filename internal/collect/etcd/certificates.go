package etcd

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

const (
	// certificateRefresh: connections live for months, and a renewed certificate
	// shows only in a new handshake.
	certificateRefresh = 5 * time.Minute
	// peerRefresh: a member logs "rejected connection on peer endpoint" at each handshake
	// without a client certificate, so the peers' certificates are checked less often
	// until one of them expires within peerSoon.
	peerRefresh = time.Hour
	peerSoon    = 7 * 24 * time.Hour
	// balancerMemory is how long a certificate is taken to be in use behind a load balancer after it was last
	// presented. About 30 handshakes take place in that time.
	// The earliest expiry of a subject is reported, because a date that alternates between the members would keep
	// resetting the alert. A renewal shows that much later.
	balancerMemory = 10 * time.Minute
	// maxChain bounds how many certificates of one server are kept.
	maxChain = 8
)

// NewHandshakeLimiter returns a limit for the handshakes that only look at certificates. With RSA, each takes
// milliseconds of CPU: a thousand within seconds would make the calls to healthy members time out.
// In a large fleet, a renewed certificate is therefore noticed a minute or two later.
func NewHandshakeLimiter() *rate.Limiter { return rate.NewLimiter(20, 50) }

// certificates holds the certificates last seen.
type certificates struct {
	mu         sync.Mutex // guards the fields below
	byEndpoint map[string]presented
	// unseen has the last failure at each peer URL that has not presented a certificate yet.
	unseen map[string]cluster.Failure
	files  []cluster.Certificate
	read   time.Time // when files were last read and the handshakes last repeated

	expired time.Time // when ExpireCertificates was last called
	allUp   bool      // no member was down at that time
	queued  bool      // handshakes are waiting for the limiter
}

// presented are the certificates from the last handshake with an endpoint.
type presented struct {
	at     time.Time
	chain  []cluster.Certificate
	missed bool // a later handshake has shown none

	// sooner are the chains of the last balancerMemory that expire before those presented after them.
	sooner []sighting
}

// A sighting is a chain and when it was last presented.
type sighting struct {
	at    time.Time
	chain []cluster.Certificate
}

// followedBy returns the state after a handshake that has shown the chain.
func (p presented) followedBy(chain []cluster.Certificate, now time.Time) presented {
	next := presented{at: now, chain: chain}
	if len(chain) == 0 || len(p.chain) == 0 {
		return next
	}

	for _, s := range append(p.sooner, sighting{at: p.at, chain: p.chain}) {
		if now.Sub(s.at) < balancerMemory && expiresBeforeNamesake(s.chain[0], chain[0]) {
			next.sooner = append(next.sooner, s)
		}
	}
	return next
}

// withEarliestExpiry returns the last chain with the earliest recent expiry of each subject. Only the dates
// are taken from older chains, which would otherwise hide a renewal with the wrong name, usage or CA.
func (p presented) withEarliestExpiry() []cluster.Certificate {
	chain := slices.Clone(p.chain)
	for _, s := range p.sooner {
		for i := range min(len(chain), len(s.chain)) {
			if expiresBeforeNamesake(s.chain[i], chain[i]) {
				chain[i].NotAfter = s.chain[i].NotAfter
			}
		}
	}
	return chain
}

func expiresBeforeNamesake(a, b cluster.Certificate) bool {
	return a.Subject == b.Subject && a.NotAfter.Before(b.NotAfter)
}

// fresh reports whether a peer's certificates need no check yet.
func (p presented) fresh(now time.Time) bool {
	return now.Sub(p.at) < peerRefresh && !slices.ContainsFunc(p.chain, func(c cluster.Certificate) bool { return c.NotAfter.Before(now.Add(peerSoon)) })
}

// record records the chain that an endpoint presented in a handshake, trusted or
// not. kind is that of its first certificate, which should be valid for host.
func (t *trust) record(endpoint, kind, host string, chain []*x509.Certificate) {
	var certs []cluster.Certificate
	for i, x := range chain[:min(len(chain), maxChain)] {
		if i == 1 {
			kind += "_chain"
		}
		certs = append(certs, certificateOf(x, cluster.Certificate{Endpoint: endpoint, Kind: kind}))
	}
	if len(certs) > 0 {
		t.inspect(&certs[0], host, chain)
	}

	c := &t.certificates
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byEndpoint[endpoint] = c.byEndpoint[endpoint].followedBy(certs, time.Now())
	delete(c.unseen, endpoint)
}

// recordMiss records that a handshake which began at that time has failed. After the second failure
// the endpoint's certificates are dropped, unless a member is down: it will return with them, so an
// alert on their expiry must not resolve.
func (c *certificates) recordMiss(endpoint string, began time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch last, seen := c.byEndpoint[endpoint]; {
	case !seen, !last.at.Before(began): // A handshake may fail after it has shown the certificates.
	case last.missed && c.allUp:
		delete(c.byEndpoint, endpoint)
	default:
		last.missed = true
		c.byEndpoint[endpoint] = last
	}
}

// recordFailure records why a handshake with a peer URL failed, unless its certificate is known anyway.
func (c *certificates) recordFailure(endpoint string, f *cluster.Failure) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, seen := c.byEndpoint[endpoint]; !seen {
		c.unseen[endpoint] = *f
	}
}

// PeerCertificateFailures returns the peer URLs whose certificates could not be read, with the reasons.
func (d *Dialer) PeerCertificateFailures() map[string]cluster.Failure {
	certs := &d.trust.certificates
	certs.mu.Lock()
	defer certs.mu.Unlock()
	return maps.Clone(certs.unseen)
}

func certificateOf(x *x509.Certificate, c cluster.Certificate) cluster.Certificate {
	c.Subject, c.NotAfter = cluster.SafeLabel(x.Subject.String()), x.NotAfter
	c.KeyID, c.IsLeaf = shortKeyID(x.SubjectKeyId), !x.IsCA && !bytes.Equal(x.RawIssuer, x.RawSubject)
	return c
}

// Certificates returns the certificates last seen. If one endpoint or file has
// several with the same subject, only the one that expires next is returned. An expired
// one is returned only if it has no valid successor.
//
// For the URLs in balancers, it reports the earliest of the recent expiry dates. The date would otherwise
// alternate between those of the members, and keep resetting the alert.
func (d *Dialer) Certificates(balancers ...string) []cluster.Certificate {
	certs := &d.trust.certificates
	certs.mu.Lock()
	all := slices.Clone(certs.files)
	for url, p := range certs.byEndpoint {
		chain := p.chain
		if slices.Contains(balancers, url) {
			chain = p.withEarliestExpiry()
		}
		all = append(all, chain...)
	}
	certs.mu.Unlock()

	now := time.Now()
	slices.SortFunc(all, func(a, b cluster.Certificate) int {
		return cmp.Or(strings.Compare(a.Endpoint, b.Endpoint), strings.Compare(a.File, b.File),
			strings.Compare(a.Kind, b.Kind), strings.Compare(a.Subject, b.Subject), nextToExpire(a, b, now))
	})
	return slices.CompactFunc(all, func(a, b cluster.Certificate) bool {
		return a.Endpoint == b.Endpoint && a.File == b.File && a.Kind == b.Kind && a.Subject == b.Subject
	})
}

// SetCertificates replaces the certificates of a URL with those among seen that were presented there.
func (d *Dialer) SetCertificates(url string, seen []cluster.Certificate) {
	chain := slices.DeleteFunc(seen, func(c cluster.Certificate) bool { return c.Endpoint != url })

	certs := &d.trust.certificates
	certs.mu.Lock()
	defer certs.mu.Unlock()
	if _, known := certs.byEndpoint[url]; known && len(chain) > 0 {
		certs.byEndpoint[url] = presented{at: time.Now(), chain: chain}
	}
}

// nextToExpire orders valid certificates by their expiry, and puts expired ones after them, the latest first.
func nextToExpire(a, b cluster.Certificate, now time.Time) int {
	if a.NotAfter.After(now) && b.NotAfter.After(now) {
		return a.NotAfter.Compare(b.NotAfter)
	}
	return b.NotAfter.Compare(a.NotAfter)
}

// superseded reports whether one of the others extends the life of a CA's certificate. With the same
// name and key, it vouches for everything that the CA has issued.
func superseded(x *x509.Certificate, others []*x509.Certificate) bool {
	return slices.ContainsFunc(others, func(other *x509.Certificate) bool {
		sameCA := bytes.Equal(other.RawSubject, x.RawSubject) && bytes.Equal(other.RawSubjectPublicKeyInfo, x.RawSubjectPublicKeyInfo)
		return sameCA && other.NotAfter.After(x.NotAfter) && !other.NotBefore.After(x.NotAfter)
	})
}

// ExpireCertificates makes the next RefreshCertificates read all certificates again. allUp says
// that no member is down.
func (d *Dialer) ExpireCertificates(allUp bool) {
	certs := &d.trust.certificates
	certs.mu.Lock()
	defer certs.mu.Unlock()
	certs.read, certs.expired = time.Time{}, time.Now()
	certs.allUp = allUp
}

// RefreshCertificates reads the configured files again and repeats the TLS
// handshake with these addresses, at most once every certificateRefresh. It
// returns without waiting for the handshakes. Certificates of other endpoints are
// dropped, except those of the URLs in keep.
func (d *Dialer) RefreshCertificates(addresses []Address, keep ...string) {
	certs := &d.trust.certificates
	certs.mu.Lock()
	due := time.Since(certs.read) > certificateRefresh && !certs.queued
	if due {
		certs.read, certs.queued = time.Now(), true
	}
	lastFiles := certs.files
	certs.mu.Unlock()
	if !due {
		return
	}

	files := d.trust.fileCertificates(lastFiles)
	certs.mu.Lock()
	defer certs.mu.Unlock()
	certs.files = files

	gone := func(url string) bool {
		return !slices.Contains(keep, url) && !slices.ContainsFunc(addresses, func(a Address) bool { return a.URL == url })
	}
	maps.DeleteFunc(certs.byEndpoint, func(url string, _ presented) bool { return gone(url) })
	maps.DeleteFunc(certs.unseen, func(url string, _ cluster.Failure) bool { return gone(url) })

	addresses = slices.DeleteFunc(slices.Clone(addresses), func(a Address) bool {
		last := certs.byEndpoint[a.URL]
		current := last.at.After(certs.expired) && last.fresh(time.Now())
		return !Secure(a.URL) || a.Peer && current
	})
	d.background.Go(func() {
		for _, a := range addresses {
			if d.opts.Handshakes.Wait(d.ctx) == nil {
				d.background.Go(func() { d.fetchCertificates(a) })
			}
		}

		certs.mu.Lock()
		defer certs.mu.Unlock()
		certs.queued = false
	})
}

// fetchCertificates opens a connection just for its handshake.
func (d *Dialer) fetchCertificates(a Address) {
	began := time.Now()
	ctx, cancel := context.WithTimeout(d.ctx, d.opts.Cluster.DialTimeout)
	defer cancel()
	cfg := d.clientConfig(a.URL)
	if a.Peer {
		cfg = d.trust.peerConfig(a.URL)
	}
	conn, err := d.dialFuncFor(a)(ctx, func() {})
	if err == nil {
		err = tls.Client(conn, cfg).HandshakeContext(ctx)
		_ = conn.Close()
	}
	if err == nil {
		return
	}

	d.log.Debug("handshake", "endpoint", a.URL, "err", err)
	d.trust.certificates.recordMiss(a.URL, began)
	if a.Peer { // the other addresses get requests too, whose failures are reported
		d.trust.certificates.recordFailure(a.URL, &cluster.Failure{Reason: ConnectionReason(err), Text: shorten(err.Error())})
	}
}

// fileCertificates reads the certificates in the configured files. A file that cannot be read keeps its
// last ones, because those stay in use. Connections report the error.
func (t *trust) fileCertificates(last []cluster.Certificate) []cluster.Certificate {
	return append(certificatesOf(t.files.CertFile, "client", last), certificatesOf(t.files.CAFile, "ca", last)...)
}

func certificatesOf(file, kind string, last []cluster.Certificate) []cluster.Certificate {
	if file == "" {
		return nil
	}
	found, err := textfile.ReadCertificates(file)
	if err != nil || len(found) == 0 {
		return slices.DeleteFunc(slices.Clone(last), func(c cluster.Certificate) bool { return c.Kind != kind })
	}

	var certs []cluster.Certificate
	for i, x := range found {
		switch {
		case kind == "ca" && superseded(x, found):
		case kind == "client" && i > 0 && bytes.Equal(x.RawSubject, found[0].RawSubject): // Only the first one identifies us.
		default:
			certs = append(certs, certificateOf(x, cluster.Certificate{File: file, Kind: kind}))
		}
	}
	if kind == "client" {
		certs[0].CommonName = cluster.SafeLabel(found[0].Subject.CommonName)
	}
	return certs
}
