package observe

import (
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
)

// TestSilentPeerStateDependsOnWhereMonitorRuns has only the endpoint of that member, and peers that have never answered.
func TestSilentPeerStateDependsOnWhereMonitorRuns(t *testing.T) {
	kill := func(_ *testing.T, s *fake.Server) { s.Kill() }
	freeze := func(_ *testing.T, s *fake.Server) { s.Freeze() }
	drop := func(t *testing.T, s *fake.Server) { etcdtest.OK(t, s.SetConnMode(fake.Hang)) }

	for name, test := range map[string]struct {
		vantage cluster.Vantage
		fault   func(*testing.T, *fake.Server)
		peers   int
		up      cluster.Opt[bool] // of those peers
		quorum  bool
	}{
		"one killed":                      {vantage: cluster.OnMemberHost, fault: kill, peers: 1, up: cluster.Known(false), quorum: true},
		"one killed, by default":          {vantage: cluster.OnDefaultMemberHost, fault: kill, peers: 1, up: cluster.Known(false), quorum: true},
		"one killed, beside a container":  {vantage: cluster.OnUnverifiedMemberHost, fault: kill, peers: 1, up: cluster.Known(false), quorum: true},
		"one dropped, by default":         {vantage: cluster.OnDefaultMemberHost, fault: drop, peers: 1, quorum: true},
		"one killed, from anywhere":       {vantage: cluster.FromAnywhere, fault: kill, peers: 1, quorum: true},
		"both behind a firewall":          {vantage: cluster.OnMemberHost, fault: drop, peers: 2, quorum: true},
		"both killed":                     {vantage: cluster.OnMemberHost, fault: kill, peers: 2, up: cluster.Known(false)},
		"both frozen, at default address": {vantage: cluster.OnDefaultMemberHost, fault: freeze, peers: 2, up: cluster.Known(false)},
	} {
		simulate(t, name, func(t *testing.T) {
			f := newFake(t, 3)
			for i := range test.peers {
				test.fault(t, f.Server(2-i))
			}
			c := newObserver(t, f.Endpoints()[:1], func(o *Options) { o.Vantage = test.vantage })

			for round := range 2 {
				v := judge(t, c)
				if got := v.Member(cluster.ID(f.Server(2).ID)).Up; got != test.up || v.HasQuorum != cluster.Known(test.quorum) {
					t.Errorf("round %d: %s", round, summary(v))
				}
				if !test.quorum && v.Took > c.opts.LinearizableTimeout+roundGrace {
					t.Errorf("round %d took %v, so the peers have waited for the read", round, v.Took)
				}
			}

			// A failure from an earlier round must not be reused in this round.
			for i := range test.peers {
				f.Server(2 - i).Thaw()
				f.Server(2 - i).Restart()
			}
			judge(t, c)
			if v := judge(t, c); test.vantage != cluster.FromAnywhere && v.VotersUp != cluster.Known(3) {
				t.Errorf("when they are back: %s", summary(v))
			}
		})
	}
}
