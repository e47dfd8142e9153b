package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

var certificateNotAfter = gauge("etcd_monitor_certificate_not_after_timestamp_seconds",
	"When the certificate expires, as Unix time. kind: server and server_chain are what the endpoint presented in the last TLS handshake, trusted or not; peer and peer_chain are what a member presents to the others; client and ca are etcd-monitor's own files, without bundles of public CAs, and without an expired CA beside a valid one.",
	"cluster", "endpoint", "file", "kind", "subject")

var certificateFamilies = []*family{certificateNotAfter}

func collectCertificates(s *sink, view *fleet.View) {
	for _, c := range view.Certificates {
		s.add(certificateNotAfter, unix(c.NotAfter),
			cluster.SafeEndpoint(c.Endpoint), c.File, c.Kind, c.Subject)
	}
}
