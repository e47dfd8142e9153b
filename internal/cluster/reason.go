package cluster

import "slices"

// Reason says why a call to a member failed. The set is fixed because reasons are label
// values; docs/metrics.md explains each.
type Reason string

// The failure reasons, ordered from the network layer up to the application.
const (
	ReasonDNS                   Reason = "dns"                      // the host name does not resolve
	ReasonRefused               Reason = "refused"                  // nothing listens on that port
	ReasonUnreachable           Reason = "unreachable"              // no route, reset, or the connection broke
	ReasonTimeout               Reason = "timeout"                  // no answer within the deadline
	ReasonTLSUnknownCA          Reason = "tls_unknown_ca"           // the server's certificate is signed by a CA we do not trust
	ReasonTLSNameMismatch       Reason = "tls_name_mismatch"        // the server's certificate is for another name
	ReasonTLSExpired            Reason = "tls_expired"              // a certificate is expired or not yet valid
	ReasonTLSClientCertRejected Reason = "tls_client_cert_rejected" // the server rejects our certificate, or requires one
	ReasonTLS                   Reason = "tls"                      // any other TLS handshake failure
	ReasonAuth                  Reason = "auth"                     // not authenticated: no credentials, wrong ones, or no token available
	ReasonDenied                Reason = "denied"                   // authenticated, but not permitted to make this call
	ReasonNoLeader              Reason = "no_leader"                // the member reports that it has no leader
	ReasonNoSpace               Reason = "no_space"                 // the quota is exceeded
	ReasonOverloaded            Reason = "overloaded"               // the member gets more requests than it can apply
	ReasonInvalid               Reason = "invalid"                  // the answer cannot be decoded or is invalid
	ReasonTooLarge              Reason = "too_large"                // the answer exceeds the limit
	ReasonUnimplemented         Reason = "unimplemented"            // the server does not support the call
	ReasonWrongMember           Reason = "wrong_member"             // a different member responds at that address
	ReasonOther                 Reason = "other"
)

// Reasons lists every Reason, in documentation order.
var Reasons = []Reason{
	ReasonDNS, ReasonRefused, ReasonUnreachable, ReasonTimeout,
	ReasonTLSUnknownCA, ReasonTLSNameMismatch, ReasonTLSExpired, ReasonTLSClientCertRejected, ReasonTLS,
	ReasonAuth, ReasonDenied, ReasonNoLeader, ReasonNoSpace, ReasonOverloaded,
	ReasonInvalid, ReasonTooLarge, ReasonUnimplemented, ReasonWrongMember, ReasonOther,
}

// TLS reports whether the handshake failed.
func (r Reason) TLS() bool {
	return slices.Contains([]Reason{ReasonTLSUnknownCA, ReasonTLSNameMismatch, ReasonTLSExpired, ReasonTLSClientCertRejected, ReasonTLS}, r)
}

// suggestsQuorumLoss reports whether a linearizable read that failed for this reason is evidence of
// quorum loss. That is the case if the member was unreachable, timed out or had no leader, but not
// if it rejected the request.
func (r Reason) suggestsQuorumLoss() bool {
	return slices.Contains([]Reason{ReasonDNS, ReasonRefused, ReasonUnreachable, ReasonTimeout, ReasonNoLeader}, r)
}

// isAuthError reports whether etcd itself responded, but rejected our request.
func (r Reason) isAuthError() bool { return r == ReasonAuth || r == ReasonDenied }

// Down reports whether a Status failure with this reason means that the member is down or
// unreachable. It returns false if a server is evidently running, as with a rejected request, a TLS
// error or a response from the wrong member.
func (r Reason) Down() bool {
	return !r.isAuthError() && !r.TLS() && r != ReasonWrongMember && r != ReasonUnimplemented && r != ReasonOverloaded
}

// Unknown is the reason why has_quorum is unknown. The reasons are used as metric label values, so
// the set is fixed.
type Unknown string

// Why has_quorum is unknown.
const (
	UnknownNoAnswer          Unknown = "no_answer"            // no member responded
	UnknownAuth              Unknown = "auth"                 // members reject our requests: we are not logged in, or lack a permission
	UnknownTLS               Unknown = "tls"                  // the TLS handshake fails
	UnknownLearnerOnly       Unknown = "learner_only"         // only learners respond
	UnknownProxy             Unknown = "proxy"                // the member that responds is not in its own member list
	UnknownNoMemberList      Unknown = "no_member_list"       // no member returned a member list
	UnknownUnconfigured      Unknown = "unconfigured_members" // some voters are not reachable through any endpoint
	UnknownDeadlineTooShort  Unknown = "deadline_too_short"   // the scrape left less than two seconds
	UnknownInconclusiveReads Unknown = "inconclusive"         // reads failed for a reason that does not prove a lost quorum
	UnknownStuck             Unknown = "stuck"                // etcd-monitor's own rounds are not finishing
)

// QuorumUnknownReasons lists every Unknown, in documentation order.
var QuorumUnknownReasons = []Unknown{
	UnknownNoAnswer, UnknownAuth, UnknownTLS, UnknownLearnerOnly, UnknownProxy,
	UnknownNoMemberList, UnknownUnconfigured, UnknownDeadlineTooShort, UnknownInconclusiveReads, UnknownStuck,
}
