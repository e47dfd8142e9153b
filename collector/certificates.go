package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var certificateNotAfter = gauge("etcd_monitor_certificate_not_after_timestamp_seconds",
	"When the certificate expires, as Unix time. "+
		"The server and server_chain kinds are the certificates that the endpoint presented in the last TLS handshake, trusted or not. "+
		"The peer and peer_chain kinds are those that a member presents to its peers. "+
		"The client and ca kinds are etcd-monitor's own files, excluding public CA bundles and any expired CA that is accompanied "+
		"by a valid one.",
	"cluster", "endpoint", "file", "kind", "subject")

var certificateFamilies = []*family{certificateNotAfter}

func collectCertificates(s *sink, view *fleet.View) {
	for _, c := range view.Certificates {
		s.add(certificateNotAfter, unixSeconds(c.NotAfter),
			cluster.SafeEndpoint(c.Endpoint), c.File, c.Kind, c.Subject)
	}
}
