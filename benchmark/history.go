package benchmark

import (
	"context"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// firstStatuses holds the first status of each member that a run saw. The steps of a rate search share it,
// so that they count as one run.
type firstStatuses map[cluster.ID]*cluster.Status

// settleTime lets the last writes reach the size, which etcd updates ten times a second.
const settleTime = 200 * time.Millisecond

// growth returns by how many bytes the data of a member has grown at most since the run began, or nil if that
// is unknown. After the cleanup, this is the history of the run's keys, plus what other clients wrote.
func (o *observer) growth(ctx context.Context) *int64 {
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	background.Sleep(ctx, settleTime)

	var growth *int64
	for _, m := range o.observe(ctx).Verdict.Members {
		first := o.budget.firstStatus(m.ID)
		if first == nil || m.Status == nil {
			continue
		}

		before, knownBefore := first.DBInUse.Get()
		after, knownAfter := m.Status.DBInUse.Get()
		if knownBefore && knownAfter && (growth == nil || after-before > *growth) {
			growth = new(max(0, after-before))
		}
	}
	return growth
}

// describeHistory says what a run leaves in the database, given its growth.
func describeHistory(growth *int64) string {
	amount := "an unknown amount"
	if growth != nil {
		amount = formatMiB(float64(*growth))
	}
	return "history: the database grew by " + amount + "; deleted keys stay in it until it is compacted"
}
