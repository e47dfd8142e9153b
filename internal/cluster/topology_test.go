package cluster

import "testing"

// Common deployments, and how they look from outside.
func TestJudgeCommonDeploymentTopologies(t *testing.T) { check(t, topologies) }

var (
	seven = five.started(m6, m7)
	// restored is a cluster of three from a snapshot, with its initial member
	// list: a name for each, and client URLs only for members that have run.
	restored = started(m1, m2).with(ListedMember{ID: m3, Name: "m3"})
)

func (l list) with(m ListedMember) list { return append(l.started(), m) }

// A recovery asks the operator to confirm such a loss, as it does one that is unknown.
func TestQuorumIsInferredOnlyIfVoterWasNotAsked(t *testing.T) {
	for want, r := range map[bool]round{
		true:  three.round(up(m1).leaderless(2), killed(m2)),
		false: three.round(up(m1).leaderless(2), killed(m2), killed(m3)),
	} {
		if v := Judge(r.Observation); v.QuorumIsInferred() != want {
			t.Errorf("inferred: %t, want %t", !want, want)
		}
	}
}

var topologies = []row{
	{"advertised addresses that are unreachable from here: a NAT, another network", three.round(
		up(m1).leads(2), frozen(m2).discovered(), killed(m3).discovered()), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -
		m1 up 1, confirmed 1, partition 0, leads
		m2 up -, confirmed -, partition -, not configured, timeout
		m3 up -, confirmed -, partition -, not configured, refused`},
	{"a member is down if its discovered address used to work", three.round(
		up(m1).leads(2), frozen(m2).discovered().reached(), up(m3).follows(m1, 2).discovered()), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 3, up 2, confirmed 2, quorum size 2, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 0, confirmed 0, partition -, not configured, timeout
		m3 up 1, confirmed 1, partition 0, not configured`},
	{"the one member that is reached through a NAT has no quorum: the others may have one", three.round(
		up(m1).leaderless(2).on("http://nat:1"), frozen(m2).discovered(), frozen(m3).discovered()), `
		quorum - unconfigured_members, claims 0, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -, stale
		m1 up 1, confirmed 0, partition 0, sees no leader
		m2 up -, confirmed -, partition -, not configured, timeout
		m3 up -, confirmed -, partition -, not configured, timeout`},
	{"one voter without an endpoint cannot form a quorum", three.round(up(m1).leaderless(2), killed(m2)), `
		quorum 0, claims 0, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -, stale
		m1 up 1, confirmed 0, partition 0, sees no leader
		m2 up 0, confirmed 0, partition -, refused
		m3 up -, confirmed -, partition -, not configured`},
	{"a voter without an endpoint may lead a slow one", three.round(up(m1).follows(m3, 2).hangs(), killed(m2)), `
		quorum - unconfigured_members, claims 0, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -, stale
		m1 up 1, confirmed 0, partition 0
		m2 up 0, confirmed 0, partition -, refused
		m3 up -, confirmed -, partition -, not configured`},
	{"the monitor was restarted without a quorum, and advertised addresses work", three.round(
		up(m1).leaderless(2), frozen(m2).discovered(), killed(m3).discovered()), `
		quorum 0, claims 0, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -, stale
		m1 up 1, confirmed 0, partition 0, sees no leader
		m2 up -, confirmed -, partition -, not configured, timeout
		m3 up -, confirmed -, partition -, not configured, refused`},
	{"the same, but another member answers at one of the addresses", three.round(
		up(m1).leaderless(2), killed(m2).discovered(), down(m3, ReasonWrongMember).discovered()), `
		quorum - inconclusive, claims 0, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -, stale
		m1 up 1, confirmed 0, partition 0, sees no leader
		m2 up -, confirmed -, partition -, not configured, refused
		m3 up -, confirmed -, partition -, not configured, wrong_member`},
	{"two members are dead, and others answer at the addresses that they advertise", three.round(
		up(m1).leaderless(2), killed(m2), down(m2, ReasonWrongMember).on("http://other:1").discovered(),
		killed(m3), down(m3, ReasonWrongMember).on("http://other:2").discovered().reached()), `
		quorum 0, claims 0, split brain 0 0
		voters 3, up 1, confirmed 0, quorum size 2, tolerance -2, stale
		m1 up 1, confirmed 0, partition 0, sees no leader
		m2 up 0, confirmed 0, partition -, refused, wrong_member
		m3 up 0, confirmed 0, partition -, refused, wrong_member`},
	{"five members behind a load balancer, none reachable directly", five.round(
		up(m4).follows(m1, 2).on(lb).balanced(), frozen(m1).discovered(), frozen(m2).discovered(), frozen(m3).discovered(), frozen(m5).discovered()), `
		quorum 1, m1 leads in term 2, claims -, split brain 0 0
		voters 5, up -, confirmed -, quorum size 3, tolerance -
		m1 up -, confirmed -, partition -, not configured, timeout
		m2 up -, confirmed -, partition -, not configured, timeout
		m3 up -, confirmed -, partition -, not configured, timeout
		m4 up -, confirmed -, partition -, not configured
		m5 up -, confirmed -, partition -, not configured, timeout`},
	{"a proxy that balances each call belongs to no member", three.round(
		up(m2).follows(m1, 2).servedBy(m3).on(lb).scattered()), `
		quorum 1, leader unknown, claims -, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -, stale
		m1 up -, confirmed -, partition -, not configured
		m2 up -, confirmed -, partition -, not configured
		m3 up -, confirmed -, partition -, not configured`},
	{"the same proxy without a quorum behind it: the quorum is unknown", three.round(up(m2).leaderless(2).on(lb).scattered()), `
		quorum - proxy, claims -, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -, stale
		m1 up -, confirmed -, partition -, not configured
		m2 up -, confirmed -, partition -, not configured
		m3 up -, confirmed -, partition -, not configured`},
	{"dual stack: only one of two addresses works", three.round(
		up(m1).leads(2).on("http://[2001:db8::1]:2379"), killed(m1).on("http://192.0.2.1:2379").neverSeen(),
		up(m2).follows(m1, 2), up(m3).follows(m1, 2)), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up 1, confirmed 1, partition 0
		http://192.0.2.1:2379 refused`},
	{"five, two of them dead", five.round(
		up(m1).leads(2), up(m2).follows(m1, 2), up(m3).follows(m1, 2), killed(m4), killed(m5)), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 5, up 3, confirmed 3, quorum size 3, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up 1, confirmed 1, partition 0
		m4 up 0, confirmed 0, partition -, refused
		m5 up 0, confirmed 0, partition -, refused`},
	{"seven, of which we reach two: they have a quorum with members that we do not reach", seven.round(
		up(m1).leads(2), up(m2).follows(m1, 2), frozen(m3), frozen(m4), frozen(m5), frozen(m6), frozen(m7)), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 7, up 2, confirmed 2, quorum size 4, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up 0, confirmed 0, partition -, timeout
		m4 up 0, confirmed 0, partition -, timeout
		m5 up 0, confirmed 0, partition -, timeout
		m6 up 0, confirmed 0, partition -, timeout
		m7 up 0, confirmed 0, partition -, timeout`},
	{"250 ms between members: reads of followers are slow, but no member is cut off", three.round(
		up(m1).leads(2), up(m2).follows(m1, 2).hangs(), up(m3).follows(m1, 2).hangs()), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 3, up 3, confirmed 1, quorum size 2, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 0, partition 0
		m3 up 1, confirmed 0, partition 0`},
	{"replaced under the same name and address: the new member has joined", started(m1, m2).with(m3Again).round(
		up(m1).leads(2), up(m2).follows(m1, 2), up(m4).follows(m1, 2).on(urlOf(m3))).remembers(three), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 3, up 3, confirmed 3, quorum size 2, tolerance 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up 1, confirmed 1, partition 0`},
	{"replaced under the same name and address: the new member is down", started(m1, m2).with(m3Again).round(
		up(m1).leads(2), up(m2).follows(m1, 2), killed(m3)).remembers(three), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 3, up 2, confirmed 2, quorum size 2, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up 0, confirmed 0, partition -, refused`},
}

// m3Again has the name and the address of m3, and another ID.
var m3Again = ListedMember{ID: m4, Name: "m3", ClientURLs: []string{urlOf(m3)}}

// A cluster is restored from a snapshot under the addresses of the old one.
func TestJudgeClusterRestoredFromSnapshot(t *testing.T) { check(t, restores) }

var restores = []row{
	{"a member of the old cluster is still running: two clusters", restored.round(
		up(m1).in(c2).leads(2).after(c1), up(m2).in(c2).follows(m1, 2).after(c1), up(m3).leaderless(5)), `
		quorum 1, m1 leads in term 2, claims 1, split brain 1 0, clusters [c1 c2], about c2
		voters 3, up 2, confirmed 2, quorum size 2, tolerance 0, unstarted 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up -, confirmed 0, partition -, unstarted, not configured`},
	{"it was stopped since: only the new cluster is left", restored.round(
		up(m1).in(c2).leads(2).after(c1), up(m2).in(c2).follows(m1, 2).after(c1), killed(m3)).rivals(c1, c2), `
		quorum 1, m1 leads in term 2, claims 1, split brain 0 0
		voters 3, up 2, confirmed 2, quorum size 2, tolerance 0, unstarted 1
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up -, confirmed 0, partition -, unstarted, not configured
		http://m3:2379 refused`},
	{"a member that lost its data and formed a new cluster does not replace the old one", one.round(
		up(m1).in(c2).leads(2).after(c1), killed(m2), killed(m3)).rivals(c1, c2), `
		quorum - no_answer, claims -, split brain 1 0, clusters [c1 c2], about c1
		voters -
		a2 up 0, confirmed 0, partition -, refused
		a3 up 0, confirmed 0, partition -, refused`},
	{"nor do any number of members at endpoints where the old cluster never answered", three.round(
		up(m1).in(c2).leads(2), up(m2).in(c2).follows(m1, 2), killed(m3)).rivals(c1, c2), `
		quorum 1, m1 leads in term 2, claims 1, split brain 1 0, clusters [c1 c2], about c2
		voters 3, up 2, confirmed 2, quorum size 2, tolerance 0
		m1 up 1, confirmed 1, partition 0, leads
		m2 up 1, confirmed 1, partition 0
		m3 up 0, confirmed 0, partition -, refused`},
	{"the first member of a new cluster has no quorum, and no member has a client URL yet", restored.round(
		up(m1).in(c2).leaderless(1)).remembers(three), `
		quorum - unconfigured_members, claims 0, split brain 0 0
		voters 3, up -, confirmed -, quorum size 2, tolerance -, stale
		m1 up 1, confirmed 0, partition 0, sees no leader
		m2 up -, confirmed -, partition -, not configured
		m3 up -, confirmed -, partition -, not configured`},
}
