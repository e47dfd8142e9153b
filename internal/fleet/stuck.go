package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// longestRound is more than a round takes with all its follow-up requests, unless this process hangs.
const longestRound = 2 * observeLimit

// stuckVerdict replaces a verdict that is too old to pass for the present. Its Start is zero, as
// before the first round.
func stuckVerdict() cluster.Verdict { return cluster.Verdict{QuorumUnknown: cluster.UnknownStuck} }

// latest returns the verdict of the last round, unless the schedule should have replaced it by now.
func (m *monitor) latest() cluster.Verdict {
	_, schedule := m.settings()
	pause := min(schedule.HealthInterval, schedule.MetricsInterval+schedule.MetricsInterval/pointAgeDivisor)
	maxAge := observeLimit + pause + longestRound

	v, observed := m.store.Latest()
	if observed && time.Since(v.Start) > maxAge {
		return stuckVerdict()
	}
	return v
}

// lastResort returns the View for a caller that cannot wait any longer for a round.
func (m *monitor) lastResort(asked time.Time) View {
	v := m.newest()
	if start := v.Verdict.Start; !start.IsZero() && asked.Sub(start) > maxUnhealthyAge {
		return m.view(stuckVerdict())
	}
	return v
}
