package fleet

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// maxRoundDuration is an upper bound for a round, including its follow-up requests. It is exceeded
// only if this process hangs.
const maxRoundDuration = 2 * roundTimeout

// stuckVerdict returns the placeholder for a verdict that is too old to show. Its Start is zero, as
// it is before the first round.
func stuckVerdict() cluster.Verdict { return cluster.Verdict{QuorumUnknown: cluster.UnknownStuck} }

// latestVerdict returns the last round's verdict, or stuckVerdict if the next scheduled round is
// overdue.
func (m *monitor) latestVerdict() cluster.Verdict {
	_, schedule := m.settings()
	pause := min(schedule.HealthInterval, schedule.MetricsInterval+schedule.MetricsInterval/pointAgeDivisor)
	maxAge := roundTimeout + pause + maxRoundDuration

	v, observed := m.store.Latest()
	if observed && time.Since(v.Start) > maxAge {
		return stuckVerdict()
	}
	return v
}

// fallbackView returns the View for a caller that cannot wait any longer for a round.
func (m *monitor) fallbackView(requestedAt time.Time) View {
	v := m.latestView()
	if start := v.Verdict.Start; !start.IsZero() && requestedAt.Sub(start) > maxUnhealthyAge {
		return m.view(stuckVerdict())
	}
	return v
}
