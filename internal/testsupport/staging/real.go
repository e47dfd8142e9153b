package staging

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Contradictions lists the claims in a report that contradict the state of a real cluster's processes and
// links. also lists the findings for any other faults that the test has injected. The membership is taken
// from the report, because the commands under test may have changed it.
func Contradictions(c *etcdtest.Cluster, r diagnose.Report, also ...check.ID) []string {
	t := Truth{Members: map[string]Condition{}, AllowedFindings: also, RealTime: true}
	members := c.Members()
	for _, listed := range r.Members {
		t.Members[listed.Name] = NeverStarted
		if i := slices.IndexFunc(members, func(m *etcdtest.Member) bool { return m.Name() == listed.Name }); i >= 0 {
			t.Members[listed.Name] = conditionOf(c, members[i])
		}
		if listed.Role == "learner" {
			t.Members[listed.Name] |= Learner
		}
	}

	if len(r.Members) == 0 {
		for _, m := range members {
			t.Members[m.Name()] = conditionOf(c, m)
		}
	}
	return t.Report(r)
}

func conditionOf(c *etcdtest.Cluster, m *etcdtest.Member) (all Condition) {
	peers, clients := c.BrokenLinks(m.Index())
	for condition, holds := range map[Condition]bool{Stopped: !m.Running(), Frozen: m.Frozen(), Isolated: peers, ClientPortClosed: clients, SlowDisk: m.UsesFsync()} {
		if holds {
			all |= condition
		}
	}
	return all
}
