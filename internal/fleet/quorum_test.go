package fleet

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// A round that was too short uses the cached quorum state only if its own responses do not
// contradict it.
func TestCachedQuorumIsUsedUnlessContradicted(t *testing.T) {
	var unknown cluster.Opt[bool]
	yes, no, began := cluster.Known(true), cluster.Known(false), time.Now()
	round := func(second int, quorum cluster.Opt[bool], members ...cluster.Member) cluster.Verdict {
		v := cluster.Verdict{Start: began.Add(time.Duration(second) * time.Second), HasQuorum: quorum, Members: members, Voters: cluster.Known(3), QuorumSize: cluster.Known(2)}
		if !quorum.OK {
			v.QuorumUnknown = cluster.UnknownDeadlineTooShort
		}
		return v
	}
	down, leaderless, learner := cluster.Member{Up: no}, cluster.Member{Up: yes, HasLeader: no}, cluster.Member{Up: no, Learner: true}
	for name, c := range map[string]struct {
		unfinished []cluster.Verdict
		want       cluster.Opt[bool]
	}{
		"no answer yet":                  {[]cluster.Verdict{round(1, unknown, cluster.Member{}, cluster.Member{})}, yes},
		"too long ago":                   {[]cluster.Verdict{round(6, unknown)}, unknown},
		"a voter and a learner are down": {[]cluster.Verdict{round(1, unknown, down, learner)}, yes},
		"two voters are down":            {[]cluster.Verdict{round(1, unknown, down, down)}, unknown},
		"one is down, one has no leader": {[]cluster.Verdict{round(1, unknown, down, leaderless)}, unknown},
		"a running round found it lost":  {[]cluster.Verdict{round(1, no), round(4, unknown)}, no},
		"and a later one found it again": {[]cluster.Verdict{round(3, yes), round(1, no), round(4, unknown)}, yes},
	} {
		var q quorumCache
		var got cluster.Verdict
		q.record(round(0, yes))
		for _, v := range c.unfinished {
			got = q.fillIn(v)
		}
		if got.HasQuorum != c.want || got.HasQuorum.OK != (got.QuorumUnknown == "") {
			t.Errorf("%s: quorum %v (%q), want %v", name, got.HasQuorum, got.QuorumUnknown, c.want)
		}
	}
}
