package check

import "github.com/etcd-monitor/etcd-monitor/internal/base/display"

// Disturbances groups the problems that appear only in the log of a running member.
const Disturbances Subject = "Trouble in the log of a running member"

// IDs of the problems that a running member logs.
const (
	PeerDown                 ID = "peer_down"
	PeerSchemeDiffers        ID = "peer_scheme_differs"
	ClockDrift               ID = "clock_drift"
	AuthRevisionOld          ID = "auth_revision_old"
	FileDescriptorsExhausted ID = "file_descriptors_exhausted"
	CertificateNotAllowed    ID = "certificate_not_allowed"
	CertificateRejected      ID = "certificate_rejected"
	ErrorSurvived            ID = "error_survived"
)

var disturbances = subject{name: Disturbances, checks: []Check{
	{
		ID: PeerDown, Meaning: "A peer is refusing a member's connections.", Needs: inLog, Runbook: "EtcdMemberDown",
		Steps: investigateRefusingPeer,
	},
	{
		ID: PeerSchemeDiffers, Meaning: "A member and its peer cannot connect because only one of them uses TLS.", Needs: inLog,
		Runbook: "tasks#turn-on-tls", Explains: handshakeFailureEffects,
		Steps: func(_ *Situation, f Finding) []display.Step {
			if f.ExplainedBy != "" {
				return nil
			}
			return singleStep("Members connect to the peer URLs in the member list, and new settings do not change that list. " +
				"Make each member listen with its listed scheme (--listen-peer-urls), then switch the members over one at a time.")
		},
	},
	{
		ID: ClockDrift, Meaning: "The clocks of two members differ by more than a second, or a probe between them took that long.", Needs: inLog,
		Runbook: "EtcdPeerRoundTripSlow",
		Steps: fixedStep("On each host, check whether the clock is synchronised. "+
			"If it is, one of the members or the link between them is overloaded:", "timedatectl"),
	},
	{
		ID: AuthRevisionOld, Meaning: "A member is rejecting writes that predate its latest user or role change. " +
			"Other members may have applied them.", Needs: inLog,
		Runbook: "EtcdMemberDataDiffers", Explains: []ID{MemberDataDiffers, DataInconsistent},
		Steps: fixedStep("Check whether any member has a different revision:", diagnoseCommand),
	},
	{
		ID: FileDescriptorsExhausted, Meaning: "A member has run out of file descriptors.", Needs: inLog,
		Runbook: "EtcdFileDescriptorsNearLimit", Explains: []ID{MemberDown, Unreachable},
		Steps: fixedStep("Raise the member's open file limit. If the number of connections keeps growing, find the client that is leaking them."),
	},
	{
		ID: CertificateNotAllowed, Meaning: "A member is rejecting a certificate whose name is not on its allowlist.", Needs: inLog,
		Runbook: rejectedCertsRunbook, Explains: handshakeFailureEffects,
		Steps: fixedStep("Compare the certificate's names with --peer-cert-allowed-cn, "+
			"--peer-cert-allowed-hostname and --client-cert-allowed-hostname:",
			showCertNamesCommand),
	},
	{
		ID: CertificateRejected, Meaning: "A member's connections are failing because a certificate is missing or rejected.", Needs: inLog,
		Runbook: rejectedCertsRunbook, Explains: handshakeFailureEffects,
		Steps: func(*Situation, Finding) []display.Step {
			return []display.Step{
				display.Do("The side that rejects the certificate logs the reason, so run explain on that log too."),
				display.Do("Or compare the certificates of all members:", diagnoseCommand),
			}
		},
	},
	{
		ID: ErrorSurvived, Meaning: "A member kept running after an error that can stop etcd.", Needs: inLog, Runbook: "EtcdMemberDown",
		Steps: fixedStep("Fix the problem reported in that line before the member restarts."),
	},
}}
