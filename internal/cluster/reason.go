package cluster

import "slices"

// Reason says why a call to a member failed. The set is fixed because reasons are label
// values; docs/metrics.md explains each.
type Reason string

// The reasons, from the wire up.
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
	ReasonWrongMember           Reason = "wrong_member"             // a different member answers at that address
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

// lost reports whether a linearizable read that failed for this reason is evidence
// against a quorum: the member did not answer, or it could not get the read confirmed.
// A rejected request is no evidence about the quorum.
func (r Reason) lost() bool {
	return slices.Contains([]Reason{ReasonDNS, ReasonRefused, ReasonUnreachable, ReasonTimeout, ReasonNoLeader}, r)
}

// refusal reports whether etcd itself answered, but rejected our request.
func (r Reason) refusal() bool { return r == ReasonAuth || r == ReasonDenied }

// Down reports whether a Status call that failed for this reason means that the member
// is down or unreachable from here. A rejected request, a failed TLS handshake or a
// different member at that address do not mean that.
func (r Reason) Down() bool {
	return !r.refusal() && !r.TLS() && r != ReasonWrongMember && r != ReasonUnimplemented && r != ReasonOverloaded
}

// Unknown says why has_quorum is unknown. The set is fixed because these are label
// values.
type Unknown string

// Why has_quorum is unknown.
const (
	UnknownNoAnswer          Unknown = "no_answer"            // no member answered
	UnknownAuth              Unknown = "auth"                 // members reject our requests: we are not logged in, or lack a permission
	UnknownTLS               Unknown = "tls"                  // the TLS handshake fails
	UnknownLearnerOnly       Unknown = "learner_only"         // only learners answer
	UnknownProxy             Unknown = "proxy"                // the member that answers is not in its own member list
	UnknownNoMemberList      Unknown = "no_member_list"       // no member returned a member list
	UnknownUnconfigured      Unknown = "unconfigured_members" // voters exist that no endpoint reaches
	UnknownDeadlineTooShort  Unknown = "deadline_too_short"   // the scrape left less than two seconds
	UnknownInconclusiveReads Unknown = "inconclusive"         // reads failed for a reason that does not prove a lost quorum
	UnknownStuck             Unknown = "stuck"                // our own rounds do not end
)

// Unknowns lists every Unknown, in documentation order.
var Unknowns = []Unknown{
	UnknownNoAnswer, UnknownAuth, UnknownTLS, UnknownLearnerOnly, UnknownProxy,
	UnknownNoMemberList, UnknownUnconfigured, UnknownDeadlineTooShort, UnknownInconclusiveReads, UnknownStuck,
}
