package diagnose

import (
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/docs"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/run/fleet"
)

// mismatches says what is wrong with the certificates that the members present, apart from their dates.
type mismatches struct {
	texts     []string
	authority bool // one of them is about a CA
}

// connectionCodes are the reasons that a rejected certificate can cause.
var connectionCodes = []string{
	"unreachable", "quorum_lost", "quorum_unknown", "partition_suspected",
	"member_down", "member_unconfirmed", "member_unstarted", "member_unknown",
}

// mismatchesIn judges the certificates of a cluster. If its members turn us away before they list their
// peer URLs, those are only guessed from our endpoints, and no certificate needs to name them.
func mismatchesIn(v *fleet.View) mismatches {
	turnedAway := func(f cluster.EndpointFailure) bool { return !f.Failure.Reason.Down() }
	all := slices.Clone(v.Certificates)
	if len(v.Verdict.List) == 0 && slices.ContainsFunc(v.Verdict.Failed, turnedAway) {
		for i := range all {
			if all[i].Kind == "peer" {
				all[i].MissingName = ""
			}
		}
	}
	return mismatchesOf(all, v.Health.Reasons)
}

// mismatchesOf judges the certificates. Those of peers always count, because open connections can
// hide their faults. Those of servers count only if something fails: clients may use other names.
func mismatchesOf(all []cluster.Certificate, reasons []cluster.HealthReason) mismatches {
	troubled := slices.ContainsFunc(reasons, func(r cluster.HealthReason) bool { return slices.Contains(connectionCodes, r.Code) })

	var m mismatches
	var peers []cluster.Certificate
	for _, c := range all {
		peer := c.Kind == "peer" && !c.SelfSigned // With --peer-auto-tls, members check nothing.
		server := c.Kind == "server" && troubled
		if !peer && !server {
			continue
		}

		if c.MissingName != "" {
			m.add(c, "does not name %s. It names %s.", c.MissingName, c.Names)
		}
		if c.NotForServers {
			m.add(c, "does not allow server authentication.")
		}
		if peer && c.NotForClients {
			m.add(c, "does not allow client authentication, which a peer needs unless it has --peer-client-cert-file.")
		}
		if server && c.Foreign {
			m.foreign(c, all)
		}
		if peer {
			peers = append(peers, c)
		}
	}

	m.compareIssuers(peers)
	return m
}

func (m *mismatches) add(c cluster.Certificate, format string, args ...any) {
	m.texts = append(m.texts, fmt.Sprintf("The %s certificate %s at %s ", c.Kind, c.Subject, cluster.SafeEndpoint(c.Endpoint))+fmt.Sprintf(format, args...))
}

// foreign reports a certificate that none of our CAs has issued.
func (m *mismatches) foreign(c cluster.Certificate, all []cluster.Certificate) {
	m.authority = true
	for _, ca := range all {
		if ca.Kind == "ca" && ca.Subject == c.Issuer {
			m.add(c, "was issued by %s, not by %s in %s: these are two CAs with the same name.", authority(c.Issuer, c.IssuerKeyID), authority(ca.Subject, ca.KeyID), ca.File)
			return
		}
	}
	m.add(c, "was issued by %s, which is not among the CAs that we trust.", authority(c.Issuer, c.IssuerKeyID))
}

// compareIssuers reports the peers whose CA is not the most common one. Peers may have another CA
// than clients, so they are compared with each other, not with ours.
func (m *mismatches) compareIssuers(peers []cluster.Certificate) {
	same := func(a, b cluster.Certificate) bool {
		// A certificate that fails for another reason than its CA is neither trusted nor foreign.
		if a.Trusted && (b.Trusted || b.Foreign) || b.Trusted && a.Foreign {
			return a.Trusted == b.Trusted
		}
		return a.Issuer == b.Issuer && (a.IssuerKeyID == b.IssuerKeyID || a.IssuerKeyID == "" || b.IssuerKeyID == "")
	}
	votes := func(a cluster.Certificate) int {
		return len(slices.DeleteFunc(slices.Clone(peers), func(b cluster.Certificate) bool { return !same(a, b) }))
	}
	if len(peers) == 0 {
		return
	}

	usual := slices.MaxFunc(peers, func(a, b cluster.Certificate) int { return votes(a) - votes(b) })
	for _, c := range peers {
		if same(c, usual) {
			continue
		}

		consequence := "each member must trust both"
		if c.Issuer == usual.Issuer {
			consequence = "these are two CAs with the same name"
		}
		m.authority = true
		m.add(c, "was issued by %s, but that at %s by %s: %s.",
			authority(c.Issuer, c.IssuerKeyID), cluster.SafeEndpoint(usual.Endpoint), authority(usual.Issuer, usual.IssuerKeyID), consequence)
	}
}

func authority(name, keyID string) string {
	if keyID == "" {
		return name
	}
	return name + " (key ID " + strings.ToUpper(keyID) + ")"
}

func mismatchSection(r Report) section {
	s := section{title: "Certificates that do not fit"}
	for _, text := range r.CertificateMismatches {
		s.items = append(s.items, item{text: text})
	}
	return s
}

// steps says how to mend the mismatches.
func (m mismatches) steps() []Step {
	if len(m.texts) == 0 {
		return nil
	}

	var steps []Step
	if m.authority {
		steps = append(steps, Step{
			"Compare the file of --cacert with those of --trusted-ca-file and --peer-trusted-ca-file on each member. If it is only ours that differs, correct --cacert. " +
				"A host that has a CA of its own needs the CA of the cluster, and then new certificates:",
			[]string{"openssl x509 -noout -fingerprint -sha256 -in FILE"},
		})
	}
	return append(steps, Step{
		"Give a member whose certificates are wrong new ones from the CA of the cluster, with its addresses, for both server and client authentication. " +
			"Renewing keeps the wrong addresses. The steps, also for kubeadm: " + docs.URL + "tasks.md#members-reject-certificates", nil,
	})
}
