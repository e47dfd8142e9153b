package check

import (
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// isAutoTLS reports whether a certificate looks like those that SelfCert in etcd's client/pkg/transport makes
// for --auto-tls and --peer-auto-tls.
func isAutoTLS(c cluster.Certificate) bool {
	return c.Subject == "O=etcd" && (c.SelfSigned || strings.HasSuffix(c.File, "/fixtures/client/cert.pem"))
}

// renewAutoTLS returns the step that makes etcd replace a certificate of its own.
func renewAutoTLS(s *Situation, f Finding) []display.Step {
	side, effect := "client", "Clients that trust a copy of it will need the new one. "
	if f.isPeerCert {
		side, effect = "peer", "Peers with --peer-auto-tls accept it even after it has expired. "
	}

	site, where := s.useSite(), onHostPhrase(f.certMember)
	if m := s.onThisHost(f.certMember); m != nil && m.Site.DataDir != "" {
		site.Unit, site.Manifest, site.DataDir = m.Site.Unit, m.Site.Manifest, m.Site.DataDir
	} else if site.DataDir != "" && f.certMember != "" || platform.InVolume(site) { // The site's paths belong to another etcd.
		site.Unit, site.Manifest, site.DataDir = "", "", step.UnknownDataDir
		where += ", with its data directory in place of DATA_DIR"
	}

	text := "etcd made this " + side + " certificate itself, and renews it only if it is missing from the data directory at a start. " + effect +
		where + ", while the other members are healthy:"
	if site.DataDir != step.UnknownDataDir {
		site = platform.WithAssumedDataDir(site)
	}

	renew := site.Step(step.Renew)
	renew.File = "fixtures/" + side + "/cert.pem"
	return singleStep(text, slices.Concat([]string{renew.Call()}, byHand(site.StopByHand(), site.StartByHand()))...)
}

// servesAutoTLS reports whether a member presents its clients with a certificate that no CA can verify.
func (e *Evidence) servesAutoTLS() bool {
	return slices.ContainsFunc(e.Certificates, func(c cluster.Certificate) bool { return c.Kind == "server" && isAutoTLS(c) })
}

const trustAutoTLSText = "With --auto-tls, each member signs its own certificate. " +
	"Collect fixtures/client/cert.pem from all data directories in one file for --cacert. On a trusted network, --insecure-skip-tls-verify also works."
