package cause

import (
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// CrashLoopRestarts is the number of restarts of one member within an hour that is a crash loop, unless
// they were rolling restarts. The alert about restarts uses the same number.
const CrashLoopRestarts = 3

// leaderRestart returns a finding if a restart of the leader accounts for an election, or for reads that waited
// for it. It is not one of the patterns, because any cause that they find may also have caused the restart.
func leaderRestart(e Evidence) []Finding {
	i := slices.IndexFunc(e.Members, func(m Member) bool { return m.FormerLeader && m.Restarted })
	interrupted := e.Election || (!e.readsAreSlow() && slices.ContainsFunc(e.Members, Member.mayHaveAwaitedElection))
	troubled := slices.ContainsFunc(e.Members, func(m Member) bool { return m.Down || m.Isolated || m.keepsRestarting() })
	if i < 0 || !interrupted || troubled {
		return nil
	}

	leader := e.Members[i]
	figure := leader.formatFigure("%s in the last hour", display.Count(leader.Restarts, "restart"))
	f := leader.finding([]string{figure}, "Member %s, which was the leader, has restarted.", leader.Label)
	f.Kind = Restart

	others := e.labels(func(m Member) bool { return m.Restarts > 0 && m.Label != leader.Label })
	if len(others) > 0 {
		f.Text += " In the last hour, " + display.List(others) + " restarted too."
	}
	return []Finding{f}
}

// mayHaveAwaitedElection reports whether a read took at least etcd's default election timeout of one second.
func (m Member) mayHaveAwaitedElection() bool {
	return m.Linearizable.TimedOut > 0 || m.Linearizable.Max >= 1
}

func (m Member) keepsRestarting() bool {
	return m.Restarted && m.Restarts >= CrashLoopRestarts && !m.Rolling
}
