package cluster

import "cmp"

// Help explains a reason to an operator in one sentence.
func (r Reason) Help() string { return cmp.Or(reasonHelp[r].sentence, reasonTexts[r].text) }

// Short describes the reason in a few words, for use in a table or list.
func (r Reason) Short() string { return cmp.Or(reasonHelp[r].short, string(r)) }

// Help explains the failure in one sentence. If etcd never checked the password, it explains why,
// instead of suggesting that the password is wrong.
func (f Failure) Help() string { return cmp.Or(loginHelp[f.Login].sentence, f.Reason.Help()) }

// Short describes the failure in a few words.
func (f Failure) Short() string { return cmp.Or(loginHelp[f.Login].short, f.Reason.Short()) }

// Help explains in one sentence why has_quorum is unknown. It includes no advice, because scrapes
// and API requests need different advice.
func (u Unknown) Help() string { return unknownHelp[u] }

var reasonHelp = map[Reason]struct{ short, sentence string }{
	ReasonDNS:                   {"host name does not resolve", "The host name does not resolve."},
	ReasonRefused:               {"connection refused", "The connection was refused: the host is up, but nothing is listening on that port."},
	ReasonUnreachable:           {"no route to the host, or the connection broke", "There is no route to the host, or the connection was reset or dropped."},
	ReasonTimeout:               {"no answer", "No response arrived before the deadline."},
	ReasonTLSUnknownCA:          {"certificate signed by an unknown authority", "The server's certificate is signed by a CA that etcd-monitor does not trust."},
	ReasonTLSNameMismatch:       {"certificate is for another host name", "The server's certificate does not list this host name or address among its subject alternative names."},
	ReasonTLSExpired:            {"certificate expired", "The server's certificate or the client certificate has expired or is not yet valid."},
	ReasonTLSClientCertRejected: {"etcd-monitor's client certificate was rejected", "The server rejected the client certificate, or requires one and did not receive it."},
	ReasonTLS:                   {"TLS handshake failed", "The TLS handshake failed for another reason, for example because only one side uses TLS."},
	ReasonAuth:                  {"etcd-monitor's login was rejected", "Authentication failed: the credentials are missing or wrong, or etcd could not issue a token, for example because it has no quorum."},
	ReasonDenied:                {"permission denied", "The user is authenticated, but not permitted to make this call."},
	ReasonNoLeader:              {"no leader", "The member reports that it has no leader."},
	ReasonNoSpace:               {"database quota exceeded", "The space quota has been exceeded, and etcd is rejecting writes."},
	ReasonOverloaded:            {"overloaded", "The member is overloaded: it is applying changes more slowly than they arrive."},
	ReasonInvalid:               {"invalid response", "The response cannot be decoded or is invalid."},
	ReasonTooLarge:              {"response too large", "The response exceeds the size limit."},
	ReasonUnimplemented:         {"request not supported", "The server does not support this call."},
	ReasonWrongMember:           {"another member responds at this address", "A different member is responding at the address that this member advertises."},
	ReasonOther:                 {"request failed", "Any other error. The log has the details."},
}

var loginHelp = map[MissingLogin]struct{ short, sentence string }{
	LoginUnanswered: {"etcd-monitor's login did not finish", "The login did not finish, so the password was neither accepted nor rejected."},
	LoginWithheld:   {"no password was sent", "The member requires a login, but the password is never sent to a discovered address without TLS."},
}

var unknownHelp = map[Unknown]string{
	UnknownNoAnswer:          "No member responded. The members may be down, or unreachable from here.",
	UnknownAuth:              "The members are rejecting requests because etcd-monitor is not logged in or lacks a permission.",
	UnknownTLS:               "The TLS handshake with the members is failing.",
	UnknownLearnerOnly:       "Only learners are responding, and they cannot confirm a quorum.",
	UnknownProxy:             "The responding member is missing from its own member list, which is typical of etcd's grpc-proxy.",
	UnknownNoMemberList:      "No member returned a member list, so the voters are not known.",
	UnknownUnconfigured:      "Some voters are not reachable through any endpoint, and they may form a quorum.",
	UnknownDeadlineTooShort:  "The reads had less than two seconds to complete before the deadline, and even a healthy cluster can pause for that long.",
	UnknownInconclusiveReads: "Reads failed, but for a reason that does not prove that the quorum is lost.",
	UnknownStuck:             "etcd-monitor itself is stuck: its checks are overdue, and their last results are too old to show.",
}
