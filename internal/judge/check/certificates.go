package check

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Certificates groups the checks on TLS certificates.
const Certificates Subject = "Certificates"

// IDs of the certificate checks.
const (
	CertificateExpired    ID = "certificate_expired"
	CertificateExpiring   ID = "certificate_expiring"
	CertificateWrongName  ID = "certificate_wrong_name"
	CertificateWrongUsage ID = "certificate_wrong_usage"
	CertificateOtherCA    ID = "certificate_other_ca"
)

const rejectedCertsRunbook = "tasks#members-reject-certificates"

var (
	// handshakeFailureEffects lists the findings that failed TLS handshakes can cause.
	handshakeFailureEffects = []ID{
		Unreachable, QuorumLost, QuorumUnknown, PartitionSuspected, MemberDown, MemberUnconfirmed, MemberUnstarted, MemberUnknown,
		MemberWaitsForPeers, ConnectionsFailing,
	}
	// clientTLSFailureEffects lists the findings that can follow when only client handshakes fail.
	clientTLSFailureEffects = []ID{Unreachable, QuorumUnknown, MemberUnknown, ConnectionsFailing}
)

var certificates = subject{name: Certificates, detectors: []func(*detectorRun){findExpiry, findMismatches}, checks: []Check{
	{
		ID: CertificateExpired, Meaning: "A certificate has expired.", Needs: []Source{Handshakes, Log},
		Alert: "EtcdCertificateExpiring", Explains: handshakeFailureEffects, Steps: renewCertificate,
	},
	{
		ID: CertificateExpiring, Meaning: "A certificate expires soon.", Needs: []Source{Handshakes},
		Thresholds: []string{config.ThresholdCertificateWarning, config.ThresholdCertificateCritical}, Alert: "EtcdCertificateExpiring", Steps: renewCertificate,
	},
	{
		ID: CertificateWrongName, Meaning: "A member's certificate does not cover its address.", Needs: []Source{Handshakes, Log},
		Runbook: rejectedCertsRunbook, Explains: handshakeFailureEffects, Steps: fixCertificateNames,
		Traits: StableText, Alert: CatchAll,
	},
	{
		ID: CertificateWrongUsage, Meaning: "A member's certificate does not allow both server and client authentication.",
		Needs: []Source{Handshakes, Log}, Runbook: rejectedCertsRunbook, Explains: handshakeFailureEffects,
		Steps: fixedStep("Reissue that certificate for both server and client authentication. This shows which usages it allows:",
			"openssl x509 -noout -ext extendedKeyUsage -in FILE"),
		Traits: StableText, Alert: CatchAll,
	},
	{
		ID: CertificateOtherCA, Meaning: "A member's certificate is from a different CA than its peers use, or than we trust.",
		Needs: []Source{Handshakes, Log}, Runbook: rejectedCertsRunbook, Explains: handshakeFailureEffects,
		Steps: fixOurSettingsFirst(fixCACertText, "Compare the --trusted-ca-file and --peer-trusted-ca-file files on all hosts. "+
			"During a CA rotation, each file must contain both CAs. "+
			"A host with a separate CA needs the cluster's CA first, then new certificates:",
			"openssl x509 -noout -fingerprint -sha256 -in FILE"),
		Traits: Advisory | StableText, Alert: CatchAll,
	},
}}

// These steps change etcd-monitor's settings rather than etcd's.
const (
	fixServerNameText = "In --endpoints, use a name or address that the certificate covers, " +
		"or set --tls-server-name to a name that all members' certificates share."
	fixCACertText = "Set --cacert to the certificate of the CA that issued the members' certificates."
)

const showCertNamesCommand = "openssl x509 -noout -subject -ext subjectAltName -in FILE"

// fixCertificateNames returns the steps for CertificateWrongName. It suggests NAT as a cause only if no handshake has
// shown that the certificate lacks the address in the member's own URL.
func fixCertificateNames(s *Situation, f Finding) []display.Step {
	const reissue = "Issue a new certificate for that host's addresses from the cluster's CA; renewing would keep the wrong addresses. " +
		"On that host, this lists the names in the certificate:"

	// Only new connections fail, so our server name setting was accepted earlier and the certificate must
	// have changed.
	if f.isServerCert && slices.Contains(s.membersWith(ConnectionsFailing), f.certMember) {
		return singleStep(reissue, showCertNamesCommand)
	}
	if f.Source == Handshakes || s.peerCertHasSameFault(f) {
		return fixOurSettingsFirst(fixServerNameText, reissue, showCertNamesCommand)(s, f)
	}

	return []display.Step{
		display.Do("On the host that presents the certificate, list the names it covers. "+
			"If the address in the member's URL is missing, issue a new certificate from the cluster's CA; "+
			"renewing would keep the wrong addresses:", showCertNamesCommand),
		display.Do("If the log line shows a different address from that URL, the peer is connecting through NAT or a second interface. " +
			"etcd checks that address too: let the peer connect directly, or add the address to its certificate."),
	}
}

// peerCertHasSameFault reports whether a handshake showed the same fault as f in a peer certificate. If f's member is
// known, the certificate must belong to that member.
func (s *Situation) peerCertHasSameFault(f Finding) bool {
	return slices.ContainsFunc(s.findings, func(other Finding) bool {
		return other.ID == f.ID && other.Source == Handshakes && !other.isServerCert && (f.certMember == "" || f.certMember == other.certMember)
	})
}

// fixOurSettingsFirst returns the steps for a certificate that fails verification. If etcd-monitor is the side that
// rejects it, other clients may well accept it, so changing our settings comes before changing etcd.
func fixOurSettingsFirst(ours, ofEtcd string, commands ...string) stepsFunc {
	second := "Only if other clients are failing too: " + strings.ToLower(ofEtcd[:1]) + ofEtcd[1:]
	return func(s *Situation, f Finding) []display.Step {
		switch {
		case f.isAutoTLS && f.ID == CertificateOtherCA:
			return singleStep(trustAutoTLSText)
		case !f.isServerCert:
			return singleStep(ofEtcd, commands...)
		case s.peerCertHasSameFault(f): // Peers are affected too, so etcd's certificate must be fixed in any case.
			return []display.Step{display.Do(ours), display.Do(ofEtcd, commands...)}
		}
		return []display.Step{display.Do(ours), display.Do(second, commands...)}
	}
}

// Mismatch reports whether the finding is about a certificate with the wrong name, key usage or CA, as
// opposed to its expiry.
func (f Finding) Mismatch() bool {
	return f.ID == CertificateWrongName || f.ID == CertificateWrongUsage || f.ID == CertificateOtherCA
}

// PlaceOf names the file or endpoint at which a certificate was seen.
func PlaceOf(c cluster.Certificate) string {
	if isPinned(c) {
		return "a file used by the etcd process"
	}
	return cmp.Or(c.File, cluster.SafeEndpoint(c.Endpoint))
}

// isPinned reports whether we have only a descriptor of the certificate's file, which no other program can open.
func isPinned(c cluster.Certificate) bool { return strings.HasPrefix(c.File, host.OwnFDPrefix) }

func findExpiry(s *detectorRun) {
	soonest := slices.SortedStableFunc(slices.Values(s.Certificates), func(x, y cluster.Certificate) int { return x.NotAfter.Compare(y.NotAfter) })
	for _, c := range soonest {
		left, where := c.NotAfter.Sub(s.Now), PlaceOf(c)
		const expiring = "The certificate %s of %s expires in %s."
		worst := cluster.Critical
		if c.Kind == "peer" && len(s.Verdict.List) == 1 { // A single member does not use its peer certificate until a member is added.
			worst = cluster.Warning
		}

		var f *Finding
		switch {
		case left <= 0:
			f = s.add(CertificateExpired, worst, "", "The certificate %s of %s expired %s ago.", c.Subject, where, display.Duration(-left))
		case left.Seconds() < s.limit(config.ThresholdCertificateCritical):
			f = s.add(CertificateExpiring, worst, "", expiring, c.Subject, where, display.Duration(left))
		case left.Seconds() < s.limit(config.ThresholdCertificateWarning):
			f = s.add(CertificateExpiring, cluster.Warning, "", expiring, c.Subject, where, display.Duration(left))
		default:
			continue
		}
		f.Detail = c.Subject + " of " + cmp.Or(c.File, where) // as in the alert's labels
		f.aboutCertificate, f.alertTexts = s.useOf(c), expiryAlertTexts(f.ID, c)
	}
}

// expiryAlertTexts returns the alert texts for an expired or expiring certificate: one that names the
// certificate, and a shorter fallback.
func expiryAlertTexts(id ID, c cluster.Certificate) []string {
	state := " expires soon."
	if id == CertificateExpired {
		state = " has expired."
	}

	kind := strings.NewReplacer("_chain", " CA", "ca", "CA").Replace(c.Kind)
	which := "The " + kind + " certificate"

	name := c.File
	if name == "" || isPinned(c) {
		name = c.Subject
	}
	return []string{which + " " + name + state, which + state}
}

// useOf returns where a certificate is used.
func (e *Evidence) useOf(c cluster.Certificate) aboutCertificate {
	use := aboutCertificate{
		certMember: e.presenterOf(c), isServerCert: c.Kind == "server", isPeerCert: strings.HasPrefix(c.Kind, "peer"), isAutoTLS: isAutoTLS(c),
	}

	// A member may use its server certificate for peers too, unless we have seen its peer certificate, which is then
	// checked separately.
	forItsPeers := func(other cluster.Certificate) bool {
		return other.Kind == "peer" && e.presenterOf(other) == use.certMember
	}
	use.peersUnaffected = c.Kind == "client" || use.isAutoTLS || (use.isServerCert && slices.ContainsFunc(e.Certificates, forItsPeers))
	return use
}

// findMismatches reports certificates with the wrong name, key usage or CA. Peer certificates are always
// checked, because established connections can hide their faults. Server certificates are checked only if a
// connection is failing, because clients may use other names.
func findMismatches(s *detectorRun) {
	troubled := slices.ContainsFunc(s.found, func(f Finding) bool { return f.ID.Has(Connection) })

	// If the members reject us before they list their peer URLs, the URLs are only guessed from our
	// endpoints, and the certificates need not cover them.
	turnedAway := func(f cluster.EndpointFailure) bool { return !f.Failure.Reason.Down() }
	guessed := len(s.Verdict.List) == 0 && slices.ContainsFunc(s.Verdict.Failed, turnedAway)

	var ofPeers []cluster.Certificate
	for _, c := range s.Certificates {
		peer := c.Kind == "peer" && !c.SelfSigned // With --peer-auto-tls, members do not verify peer certificates.
		server := c.Kind == "server" && troubled
		if !peer && !server {
			continue
		}

		if c.MissingName != "" && ((server && s.rejectsName(c)) || (peer && !guessed)) {
			addMismatch(s, CertificateWrongName, c, fmt.Sprintf("does not cover %s. It is valid for %s.", c.MissingName, c.Names))
		}
		if c.NotForServers {
			addMismatch(s, CertificateWrongUsage, c, "does not allow server authentication.")
		}
		if peer && c.NotForClients {
			f := addMismatch(s, CertificateWrongUsage, c, "does not allow client authentication, which a peer needs unless it has --peer-client-cert-file.")
			if !s.mayUseAsClientCert(c) {
				f.Severity, f.fixSteps = cluster.Info, singleStep("If the member has --peer-client-cert-file, no action is needed. "+
					"Otherwise, reissue that certificate for both server and client authentication.")
			}
		}
		if server && c.Foreign {
			addMismatch(s, CertificateOtherCA, c, describeUntrustedIssuer(c, s.Certificates))
		}
		if peer {
			ofPeers = append(ofPeers, c)
		}
	}
	findMinorityIssuers(s, ofPeers)
}

// rejectsName reports whether one of our connections failed because of a name mismatch in the server
// certificate. With --tls-server-name, the certificate need not cover the address that we connect to.
func (e *Evidence) rejectsName(c cluster.Certificate) bool {
	return slices.ContainsFunc(e.failedEndpoints(), func(f cluster.EndpointFailure) bool {
		return f.Endpoint == c.Endpoint && f.Failure.Reason == cluster.ReasonTLSNameMismatch
	})
}

// mayUseAsClientCert reports whether there is evidence that a member uses a server-only certificate as its client
// certificate for peer connections. We cannot see --peer-client-cert-file, but if any member works with a
// server-only certificate, that flag must be in use.
func (e *Evidence) mayUseAsClientCert(c cluster.Certificate) bool {
	var own *cluster.Member
	running, othersWork := 0, false
	for _, other := range e.Certificates {
		if other.Kind != "peer" {
			continue
		}

		m := e.member(e.presenterOf(other))
		works := m != nil && cluster.IsTrue(m.Confirmed)
		if works && other.NotForClients {
			return false
		}
		if other == c {
			own = m
		}
		running, othersWork = running+1, othersWork || works
	}

	cutOff, neverFormed := own != nil && cluster.IsTrue(own.Partition), len(e.Verdict.List) == 0 && running > 1 && !e.Verdict.Up
	return cutOff || othersWork || neverFormed
}

// addMismatch adds a finding about a certificate. The finding names no member, because a certificate that
// peers reject can cut off either side.
func addMismatch(s *detectorRun, id ID, c cluster.Certificate, what string) *Finding {
	f := s.add(id, cluster.Warning, "", "The %s certificate %s at %s %s", c.Kind, c.Subject, cluster.SafeEndpoint(c.Endpoint), what)
	f.aboutCertificate = s.useOf(c)
	f.mayBeHarmless = f.isPeerCert && len(s.Verdict.List) == 1 // No peer verifies it.

	which := "The " + c.Kind + " certificate "
	f.alertTexts = []string{which + what, which + mismatchAlertTexts[id]}
	return f
}

var mismatchAlertTexts = map[ID]string{
	CertificateWrongName:  "does not cover the member's address.",
	CertificateWrongUsage: "lacks an extended key usage.",
	CertificateOtherCA:    "is from a different CA.",
}

// presenterOf returns the label of the member at whose address the certificate was seen, or "" unless exactly
// one member matches.
func (e *Evidence) presenterOf(c cluster.Certificate) string {
	labels := e.labels(func(m *cluster.Member) bool {
		listed := cluster.FindMember(e.Verdict.List, m.ID)
		failed := lists.Map(e.failedEndpointsOf(m), func(f cluster.EndpointFailure) string { return f.Endpoint })
		addresses := slices.Concat(listed.ClientURLs, listed.PeerURLs, []string{e.Endpoints[m.ID]}, failed)
		return c.Endpoint != "" && slices.Contains(addresses, c.Endpoint)
	})

	if len(labels) != 1 {
		return ""
	}
	return labels[0]
}

// describeUntrustedIssuer describes a certificate that none of our CAs has issued.
func describeUntrustedIssuer(c cluster.Certificate, all []cluster.Certificate) string {
	issuer := describeCA(c.Issuer, c.IssuerKeyID)
	for _, ca := range all {
		if ca.Kind == "ca" && ca.Subject == c.Issuer {
			return fmt.Sprintf("was issued by %s, not by %s in %s: these are two CAs with the same name.", issuer, describeCA(ca.Subject, ca.KeyID), PlaceOf(ca))
		}
	}
	return "was issued by " + issuer + ", which is not among the CAs that we trust."
}

// findMinorityIssuers reports peer certificates that were not issued by the most common CA. Peers may use a
// different CA from clients, so the certificates are compared with each other rather than with our CA.
func findMinorityIssuers(s *detectorRun, ofPeers []cluster.Certificate) {
	if len(ofPeers) == 0 {
		return
	}

	votes := func(a cluster.Certificate) int {
		return lists.Count(ofPeers, func(b cluster.Certificate) bool { return sameIssuer(a, b) })
	}
	usual := slices.MaxFunc(ofPeers, func(a, b cluster.Certificate) int { return votes(a) - votes(b) })

	for _, c := range ofPeers {
		if sameIssuer(c, usual) {
			continue
		}

		consequence := "each member must trust both"
		if c.Issuer == usual.Issuer {
			consequence = "these are two CAs with the same name"
		}
		addMismatch(s, CertificateOtherCA, c, fmt.Sprintf("was issued by %s, but the one at %s by %s: %s.",
			describeCA(c.Issuer, c.IssuerKeyID), cluster.SafeEndpoint(usual.Endpoint), describeCA(usual.Issuer, usual.IssuerKeyID), consequence))
	}
}

func sameIssuer(a, b cluster.Certificate) bool {
	// If both certificates were checked against our CA and it issued at least one, compare those results. A
	// certificate that failed verification for another reason is neither Trusted nor Foreign.
	if (a.Trusted && (b.Trusted || b.Foreign)) || (b.Trusted && a.Foreign) {
		return a.Trusted == b.Trusted
	}
	return a.Issuer == b.Issuer && (a.IssuerKeyID == b.IssuerKeyID || a.IssuerKeyID == "" || b.IssuerKeyID == "")
}

func describeCA(name, keyID string) string {
	if keyID == "" {
		return name
	}
	return name + " (key ID " + strings.ToUpper(keyID) + ")"
}

// renewCertificate returns a single step for all certificates from a CA, based on the one that expires first.
func renewCertificate(s *Situation, f Finding) []display.Step {
	if f.isAutoTLS {
		return renewAutoTLS(s, f)
	}

	issued := slices.DeleteFunc(slices.Clone(s.Certificates), isAutoTLS)
	if f.Source == Log || len(issued) == 0 {
		return singleStep("Check the dates of the certificates on both sides, and the clocks:", "openssl x509 -noout -dates -in FILE")
	}

	c := slices.MinFunc(issued, func(a, b cluster.Certificate) int { return a.NotAfter.Compare(b.NotAfter) })
	showFile := "openssl x509 -noout -subject -issuer -dates -in " + display.ShellQuote(c.File)
	switch {
	case isPinned(c):
		return singleStep("Renew the certificate the same way it was issued. It is among the files of etcd's own settings, or next to them. " +
			"If it is a CA certificate, first make all members and clients trust both the old and the new CA.")
	case c.Kind == "ca":
		return singleStep("This is a CA certificate. Make all members and clients trust both the old and the new CA, "+
			"which requires restarting each member. Only then renew the certificates that the old CA issued:", showFile)
	case c.File != "":
		return singleStep("Renew the certificate. The new one takes effect at the next handshake:", showFile)
	}
	return singleStep("Renew the certificate the same way it was issued. The peer port may have a separate one. This shows the certificate that expires first:",
		showCertificate(c.Endpoint))
}

// fixHandshakes returns one step for each distinct reason why our TLS handshakes are failing.
func fixHandshakes(s *Situation, failed []cluster.EndpointFailure) (steps []display.Step) {
	done := map[cluster.Reason]bool{}
	for _, f := range failed {
		r := f.Failure.Reason
		if !r.TLS() || done[r] {
			continue
		}
		done[r] = true

		own := s.Config.TLS.CertFile
		switch {
		case r == cluster.ReasonTLSUnknownCA && s.servesAutoTLS():
			steps = append(steps, display.Do(trustAutoTLSText))
		case r == cluster.ReasonTLSUnknownCA:
			steps = append(steps, display.Do(fixCACertText))
		case r == cluster.ReasonTLSNameMismatch && s.has(CertificateWrongName): // That finding already lists the certificate's names.
			steps = append(steps, display.Do(fixServerNameText))
		case r == cluster.ReasonTLSNameMismatch:
			steps = append(steps, display.Do(fixServerNameText+" This lists the names in the certificate:", showCertificate(f.Endpoint)))
		case r == cluster.ReasonTLS:
			steps = append(steps, display.Do("Try "+otherScheme(f.Endpoint)+" in --endpoints, in case only one side uses TLS. "+
				"Otherwise, check the certificate that the member presents:", showCertificate(f.Endpoint)))
		case r != cluster.ReasonTLSClientCertRejected:
			steps = append(steps, display.Do(r.Help()+" Check this host's clock and the certificate that the member presents:",
				showCertificate(f.Endpoint)))
		case own == "":
			steps = append(steps, display.Do("The members require a client certificate. Set --cert and --key."))
		default:
			steps = append(steps, display.Do("The members are rejecting our client certificate. "+
				"Set --cert and --key to one that is valid, allows client authentication, "+
				"and is signed by a CA in etcd's --trusted-ca-file. If there are intermediate CAs, "+
				"append their certificates to the client certificate:",
				"openssl x509 -noout -subject -issuer -dates -ext extendedKeyUsage -in "+display.ShellQuote(own)))
		}
	}
	return steps
}

// otherScheme returns the endpoint with http changed to https, or vice versa.
func otherScheme(endpoint string) string {
	scheme, rest, _ := strings.Cut(cluster.SafeEndpoint(endpoint), "://")
	if plain, encrypted := strings.CutSuffix(scheme, "s"); encrypted {
		return plain + "://" + rest
	}
	return scheme + "s://" + rest
}

// showCertificate returns a command that prints the certificate of the server at that endpoint.
func showCertificate(endpoint string) string {
	host := cluster.SafeEndpoint(endpoint)
	if _, after, ok := strings.Cut(host, "://"); ok {
		host = after
	}
	return "openssl s_client -connect " + display.ShellQuote(host) + " </dev/null 2>/dev/null | " +
		"openssl x509 -noout -subject -issuer -dates -ext subjectAltName"
}
