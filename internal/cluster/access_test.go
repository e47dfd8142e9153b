package cluster

import (
	"testing"
	"time"
)

// A rejected request is not evidence about the quorum, but the member's other responses still
// count.
func TestJudgeAuthAndPermissionErrors(t *testing.T) { check(t, access) }

// noLogin: no credentials, on etcd 3.5 and later.
func noLogin(m ID) reply { return down(m, ReasonAuth).noMemberList(ReasonAuth).neverSeen() }

// refuses: the member ends the TLS handshake because of our certificate.
func refuses(m ID) reply { return down(m, ReasonTLSClientCertRejected).neverSeen() }

var access = []row{
	{"authentication, and no credentials", noList.round(noLogin(m1), noLogin(m2), noLogin(m3)), `
		quorum - auth, claims -, split brain - -
		voters -
		http://m1:2379 auth
		http://m2:2379 auth
		http://m3:2379 auth`},
	{
		"authentication, and no credentials, on 3.4: only the read is rejected",
		three.round(up(m1).leads(2).read(ReasonAuth), up(m2).follows(m1, 2).read(ReasonAuth), up(m3).follows(m1, 2).read(ReasonAuth)), `
		quorum - auth, claims 1, split brain 0 0
		voters 3, up 3, confirmed -, quorum size 2, tolerance -, stale
		m1 up 1, confirmed -, partition -, leads, no Range
		m2 up 1, confirmed -, partition -, no Range
		m3 up 1, confirmed -, partition -, no Range`,
	},
	// etcd checks the permission after ReadIndex, so a denied read proves a
	// quorum.
	{"a user with an empty role", three.round(up(m1).leads(2).denied(), up(m2).follows(m1, 2).denied(), up(m3).follows(m1, 2).denied()), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads, no Range
		m2 up 1, confirmed 1, partition 0, no Range
		m3 up 1, confirmed 1, partition 0, no Range`},
	{"a user with an empty role, and the quorum lost", three.round(up(m1).leaderless(2), up(m2).leaderless(2), killed(m3)), `
		quorum 0, claims 0, split brain 0 0
		voters 3, up 2, confirmed 0, quorum size 2, tolerance -2, stale
		m1 up 1, confirmed 0, partition 1, sees no leader
		m2 up 1, confirmed 0, partition 1, sees no leader
		m3 up 0, confirmed 0, partition -, refused`},
	// A login is a raft proposal: without a quorum, there is no token.
	{"a password, no token yet, and the quorum lost", noList.round(noLogin(m1), killed(m2).neverSeen(), killed(m3).neverSeen()), `
		quorum - auth, claims -, split brain - -
		voters -
		http://m1:2379 auth
		http://m2:2379 refused
		http://m3:2379 refused`},
	{"a password, tokens from before, and the quorum lost", three.round(up(m1).leads(2).hangs(), killed(m2), killed(m3)), `
		quorum 0, claims 1, split brain 0 0
		voters 3, up 1, confirmed 0, quorum size 2, tolerance -2, stale
		m1 up 1, confirmed 0, partition 0, leads
		m2 up 0, confirmed 0, partition -, refused
		m3 up 0, confirmed 0, partition -, refused`},
	// Some releases give Status to root only.
	{
		"Status is forbidden, the read is served",
		noList.round(up(m1).leads(2).noStatus(ReasonDenied), up(m2).follows(m1, 2).noStatus(ReasonDenied)).lists(three.returnedBy(m1)), `
		quorum 1, leader unknown, term 2, claims -, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -
		m1 up 1, confirmed 1, partition -, no Status, denied
		m2 up 1, confirmed 1, partition -, no Status, denied
		m3 up -, confirmed -, partition -, not configured`,
	},
	{
		"Status is forbidden on one member only, and another is isolated",
		three.round(up(m1).leads(2).noStatus(ReasonDenied), up(m2).leaderless(2), up(m3).leaderless(2)).lists(three.returnedBy(m2)), `
		quorum 1, leader unknown, term 2, claims 0, split brain 0 0
		voters 3, up 3, confirmed 1, quorum size 2, tolerance 0, stale
		m1 up 1, confirmed 1, partition -, no Status, denied
		m2 up 1, confirmed 0, partition 1, sees no leader
		m3 up 1, confirmed 0, partition 1, sees no leader`,
	},
	// Only the member list shows which members exist.
	{"Status is forbidden and the read is denied", noList.round(
		up(m1).denied().noStatus(ReasonDenied).neverSeen(), up(m2).denied().noStatus(ReasonDenied).neverSeen(),
		up(m3).denied().noStatus(ReasonDenied).neverSeen()).lists(three.returnedBy(m1)), `
		quorum 1, leader unknown, claims -, split brain 0 0
		voters 3, up -, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition -, no Status, no Range, denied
		m2 up -, confirmed 1, partition -, no Status, no Range, denied
		m3 up -, confirmed 1, partition -, no Status, no Range, denied`},
	{"a denied read, and the member is unknown", noList.round(
		up(m1).denied().noStatus(ReasonDenied).noMemberList(ReasonDenied).neverSeen()), `
		quorum 1, leader unknown, claims -, split brain - -
		voters -
		http://m1:2379 denied`},
	{"a denied read of the other cluster proves nothing for this one", three.round(
		up(m1).leaderless(2), up(m2).leaderless(2), killed(m3), up(m4).in(c2).denied().noStatus(ReasonDenied)), `
		quorum 0, claims 0, split brain 0 0
		voters 3, up 2, confirmed 0, quorum size 2, tolerance -2, stale
		m1 up 1, confirmed 0, partition 1, sees no leader
		m2 up 1, confirmed 0, partition 1, sees no leader
		m3 up 0, confirmed 0, partition -, refused
		http://m4:2379 denied`},
	{"the member list is forbidden", noList.round(
		up(m1).leads(2).noMemberList(ReasonDenied), up(m2).follows(m1, 2).noMemberList(ReasonDenied)), `
		quorum 1, a1 leads in term 2, claims 1, split brain 0 0
		voters -
		a1 up 1, confirmed 1, partition 0, leads, no MemberList
		a2 up 1, confirmed 1, partition 0, no MemberList`},
	{"the member list is forbidden, and nothing is confirmed", noList.round(
		up(m1).leaderless(2).noMemberList(ReasonDenied), killed(m2)).remembers(three), `
		quorum - auth, claims 0, split brain 0 0
		voters -
		m1 up 1, confirmed 0, partition -, sees no leader, no MemberList
		m2 up 0, confirmed 0, partition -, refused`},
}

func TestJudgeConnectionFailures(t *testing.T) { check(t, connections) }

var connections = []row{
	{"TLS fails with all: the quorum is unknown", noList.round(
		down(m1, ReasonTLSUnknownCA), down(m2, ReasonTLSExpired), down(m3, ReasonTLSClientCertRejected)).remembers(three), `
		quorum - tls, claims -, split brain - -, unreachable
		voters -
		m1 up -, confirmed -, partition -, tls_unknown_ca
		m2 up -, confirmed -, partition -, tls_expired
		m3 up -, confirmed -, partition -, tls_client_cert_rejected`},
	{"every member rejects our certificate", noList.round(refuses(m1), refuses(m2), refuses(m3)), `
		quorum - tls, claims -, split brain - -
		voters -
		http://m1:2379 tls_client_cert_rejected
		http://m2:2379 tls_client_cert_rejected
		http://m3:2379 tls_client_cert_rejected`},
	{"one member rejects our certificate, and the others are dead", noList.round(refuses(m1), killed(m2).neverSeen(), killed(m3).neverSeen()), `
		quorum - tls, claims -, split brain - -, unreachable
		voters -
		http://m1:2379 tls_client_cert_rejected
		http://m2:2379 refused
		http://m3:2379 refused`},
	{"TLS fails with one", three.round(up(m1).leads(2), up(m2).follows(m1, 2), down(m3, ReasonTLSNameMismatch)), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up -, confirmed -, partition -, tls_name_mismatch`},
	{"TLS fails with a member that may have a quorum", three.round(up(m1).leaderless(2), down(m2, ReasonTLS), killed(m3)), `
		quorum - tls, claims 0, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -, stale
		m1 up 1, confirmed 0, partition 0, sees no leader
		m2 up -, confirmed -, partition -, tls
		m3 up 0, confirmed 0, partition -, refused`},
	{"a name that does not resolve, a black hole and a healthy member", three.round(
		down(m1, ReasonDNS).neverSeen(), down(m2, ReasonTimeout).neverSeen(), up(m3).follows(m1, 2)), `
		quorum 1, m1 leads in term 2, claims 0, split brain 0 0
		voters 3, up 1, confirmed 1, quorum size 2, tolerance 0
		m1 up 0, confirmed 0, partition -, dns
		m2 up 0, confirmed 0, partition -, timeout
		m3 up 1, confirmed 1, partition 0`},
	{"an endpoint that never answered, and three healthy members", three.round(
		up(m1).leads(2), up(m2).follows(m1, 2), up(m3).follows(m1, 2), down(m4, ReasonDNS).neverSeen()), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up 1, confirmed 1, partition 0
		http://m4:2379 dns`},
	{"a gRPC server other than etcd", noList.round(down(m1, ReasonUnimplemented).neverSeen()), `
		quorum - no_answer, claims -, split brain - -, unreachable
		voters -
		http://m1:2379 unimplemented`},
	{"a web server", noList.round(down(m1, ReasonInvalid).neverSeen()), `
		quorum - no_answer, claims -, split brain - -, unreachable
		voters -
		http://m1:2379 invalid`},
	{"an error that is no evidence about the quorum", three.round(up(m1).leaderless(2).read(ReasonTooLarge), killed(m2), killed(m3)), `
		quorum - inconclusive, claims 0, split brain 0 0
		voters 3, up 1, confirmed -, quorum size 2, tolerance -, stale
		m1 up 1, confirmed -, partition -, sees no leader
		m2 up 0, confirmed 0, partition -, refused
		m3 up 0, confirmed 0, partition -, refused`},
	{"another member answers at an advertised address", three.round(
		up(m1).leaderless(2), killed(m2), down(m3, ReasonWrongMember).discovered()), `
		quorum - inconclusive, claims 0, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -, stale
		m1 up 1, confirmed 0, partition 0, sees no leader
		m2 up 0, confirmed 0, partition -, refused
		m3 up -, confirmed -, partition -, not configured, wrong_member`},
}

// A distant member that had no time to respond is not down, even if another member did respond.
func TestShortTimeoutDoesNotMarkMemberDown(t *testing.T) {
	for after, want := range map[time.Duration]Opt[bool]{100 * time.Millisecond: {}, 2 * time.Second: Known(false)} {
		distant := frozen(m2)
		distant.StatusFailure.After, distant.Read.Failure.After = after, after
		v := Judge(three.round(up(m1).leads(2), distant, up(m3)).Observation)
		if got := v.Members[1].Up; got != want {
			t.Errorf("silent for %v: up %v, want %v", after, got, want)
		}
	}
}

// A round of a millisecond says nothing about the members.
func TestShortRoundReportsDeadlineTooShort(t *testing.T) {
	for after, want := range map[time.Duration]Unknown{time.Millisecond: UnknownDeadlineTooShort, 2 * time.Second: UnknownNoAnswer} {
		late := Answer{Endpoint: "http://a:2379", Configured: true, StatusFailure: &Failure{Reason: ReasonTimeout, After: after}}
		late.Read = Read{Outcome: ReadFailed, Failure: *late.StatusFailure}
		v := Judge(Observation{Answers: []Answer{late}})
		if v.Up || v.HasQuorum.OK || v.QuorumUnknown != want {
			t.Errorf("after %v: up %t, quorum %v, %s", after, v.Up, v.HasQuorum, v.QuorumUnknown)
		}
	}
}
