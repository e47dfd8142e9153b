package jobs

import (
	"cmp"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// runTimes holds how long the last scheduled run took on each cluster, or zero if there was none yet.
type runTimes map[string]time.Duration

// of returns the times of exactly these clusters.
func (r runTimes) of(clusters []config.Cluster) runTimes {
	times := make(runTimes, len(clusters))
	for _, c := range clusters {
		times[c.Name] = r[c.Name]
	}
	return times
}

// period estimates the time until a cluster's next result, which is the interval plus a pass over all clusters.
// Those that have not run yet are assumed to take as long as this one.
func (r runTimes) period(cluster string, plan Plan) time.Duration {
	var pass time.Duration
	for _, took := range r {
		pass += max(cmp.Or(took, r[cluster]), plan.Config.Duration) // A run that failed early may succeed next time.
	}

	// The alerts tolerate half an interval, so a brief pass need not change the configured value.
	return plan.Interval + pass.Truncate(plan.Interval/10)
}
