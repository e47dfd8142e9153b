package cluster

import "testing"

// On the host of m1, the other members have never responded at the addresses that they advertise.
func TestSilentPeerIsDownOnlyIfClusterCannotMerelyBeSlow(t *testing.T) {
	slowFollower, slowLeader, leaderless := up(m1).follows(m2, 2).hangs(), up(m1).leads(2).hangs(), up(m1).leaderless(2)
	silent := func(why Reason) []reply { return []reply{down(m2, why).discovered(), down(m3, why).discovered()} }
	m2Responds := func(m2 reply) []reply { return []reply{m2.discovered().reached(), frozen(m3).discovered()} }

	for name, test := range map[string]struct {
		local     reply
		peers     []reply
		connected []ID // according to the metrics of m1
		wantDown  bool // m3
	}{
		"a slow follower":                {local: slowFollower, peers: silent(ReasonTimeout)},
		"a slow leader":                  {local: slowLeader, peers: silent(ReasonTimeout)},
		"slow, and the firewall rejects": {local: slowLeader, peers: silent(ReasonUnreachable)},
		"slow, and names do not resolve": {local: slowLeader, peers: silent(ReasonDNS)},
		"another member has a leader":    {local: leaderless, peers: m2Responds(up(m2).follows(m3, 2).hangs())},
		"too slow to keep a leader":      {local: leaderless, peers: silent(ReasonTimeout), connected: []ID{m2, m3}},
		"no leader":                      {local: leaderless, peers: silent(ReasonTimeout), wantDown: true},
		"no leader, and no route":        {local: leaderless, peers: silent(ReasonUnreachable), wantDown: true},
		"no leader, and no firewall":     {local: leaderless, peers: m2Responds(up(m2).leaderless(2)), connected: []ID{m2, m3}, wantDown: true},
		"nothing listens":                {local: leaderless, peers: silent(ReasonRefused), wantDown: true},
		"nothing listens since a moment": {local: slowLeader, peers: silent(ReasonRefused), wantDown: true},
	} {
		o := three.round(append([]reply{test.local}, test.peers...)...).Observation
		o.Vantage, o.Connected = OnDefaultMemberHost, test.connected

		v := Judge(o)
		if up := v.Member(m3).Up; IsFalse(up) != test.wantDown || IsTrue(up) {
			t.Errorf("%s: want m3 to be down: %t\n%s", name, test.wantDown, text(v))
		}
	}
}

// Behind a firewall, nobody may be known to be down. A member without a leader still shows that the quorum is lost.
func TestQuorumLossIsSeenFromHostBehindFirewall(t *testing.T) {
	for name, test := range map[string]struct {
		local                   reply
		connected, disconnected []ID
		want                    Opt[bool]
	}{
		"three were killed": {local: up(m1).leaderless(2), connected: []ID{m2}, disconnected: []ID{m3, m4, m5}, want: Known(false)},
		"three lost power":  {local: up(m1).leaderless(2), connected: []ID{m2, m3, m4, m5}, want: Known(false)},
		"all are slow":      {local: up(m1).leads(2).hangs(), connected: []ID{m2, m3, m4, m5}},
	} {
		o := five.round(test.local, frozen(m2).discovered(), frozen(m3).discovered(), frozen(m4).discovered(), frozen(m5).discovered()).Observation
		o.Vantage, o.Connected, o.Disconnected = OnDefaultMemberHost, test.connected, test.disconnected
		o.Answers[0].Endpoint, o.Lists[0].Endpoint = "http://localhost:2379", "http://localhost:2379"

		if v := Judge(o); v.HasQuorum != test.want || v.Member(m2).Up.OK {
			t.Errorf("%s: want the quorum to be %v, and m2 to be unknown:\n%s", name, test.want, text(v))
		}
	}
}
