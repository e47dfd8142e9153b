package check

import "github.com/etcd-monitor/etcd-monitor/internal/base/display"

// Disturbances is about what only the log of a running member shows.
const Disturbances Subject = "Trouble in the log of a running member"

// The entries on disturbances.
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
		ID: PeerDown, Meaning: "A peer refuses the connections of a member.", Needs: inLog, Runbook: "EtcdMemberDown",
		Steps: func(s *Situation, f Finding) []display.Step {
			if f.ExplainedBy != "" {
				return nil
			}
			return s.readLog("On the host of that member, read its log:")
		},
	},
	{
		ID: PeerSchemeDiffers, Meaning: "A member and its peer do not connect, because only one of them uses TLS.", Needs: inLog,
		Runbook: "tasks#turn-on-tls", Explains: whenRejected,
		Steps: func(_ *Situation, f Finding) []display.Step {
			if f.ExplainedBy != "" {
				return nil
			}
			return do("Members connect to the peer URLs in the member list, which new settings do not change. " +
				"Let each member listen with the scheme that the list has for it (--listen-peer-urls), and then change one at a time.")
		},
	},
	{
		ID: ClockDrift, Meaning: "The clocks of two members differ by more than a second, or a probe between them took that long.", Needs: inLog,
		Runbook: "EtcdPeerRoundTripSlow",
		Steps:   fixed("On each host, see whether the clock is synchronised. If so, one of the members or the link between them is overloaded:", "timedatectl"),
	},
	{
		ID: AuthRevisionOld, Meaning: "A member rejects writes as older than its users and roles, which other members may have applied.", Needs: inLog,
		Runbook: "EtcdMemberDataDiffers", Explains: []ID{MemberDataDiffers, DataInconsistent},
		Steps: fixed("See whether a member has another revision:", askMembers),
	},
	{
		ID: FileDescriptorsExhausted, Meaning: "A member has run out of file descriptors.", Needs: inLog,
		Runbook: "EtcdFileDescriptorsNearLimit", Explains: []ID{MemberDown, Unreachable},
		Steps: fixed("Raise its limit. If its connections keep growing in number, find the client that leaks them."),
	},
	{
		ID: CertificateNotAllowed, Meaning: "A member rejects a certificate whose name is not among those that it allows.", Needs: inLog,
		Runbook: rejectedCertificates, Explains: whenRejected,
		Steps: fixed("Compare its names with --peer-cert-allowed-cn, --peer-cert-allowed-hostname and --client-cert-allowed-hostname:",
			showNames),
	},
	{
		ID: CertificateRejected, Meaning: "Connections of a member fail because a certificate is missing or rejected.", Needs: inLog,
		Runbook: rejectedCertificates, Explains: whenRejected,
		Steps: func(*Situation, Finding) []display.Step {
			return []display.Step{
				display.Do("The side that rejects it logs the reason, so give explain that log too."),
				display.Do("Or compare the certificates of all members:", askMembers),
			}
		},
	},
	{
		ID: ErrorSurvived, Meaning: "A member ran on after an error that can stop etcd.", Needs: inLog, Runbook: "EtcdMemberDown",
		Steps: fixed("Correct what that line names before the member restarts."),
	},
}}
