package fleet

import (
	"sync/atomic"
	"time"
)

const (
	// defaultSamples is the number of latency samples of each kind per member and
	// metrics interval.
	defaultSamples = 10
	// largeFleetMembers is the fleet size above which each member is sampled less
	// often, so that the total rate stays the same: 400 reads a second at an
	// interval of 10 s.
	largeFleetMembers = 200
	// startStagger is the time between the starts of two clusters.
	startStagger = 30 * time.Millisecond
)

// fleetSize is the number of members in all clusters together.
type fleetSize struct {
	members  atomic.Int64
	clusters atomic.Int64 // the number of monitors ever created; never decreases
}

// nextStartOffset returns the delay by which to stagger a new cluster's periodic work. If hundreds
// of clusters were queried at the same moment, our own queueing would inflate the measured
// latencies.
func (s *fleetSize) nextStartOffset() time.Duration {
	return time.Duration(s.clusters.Add(1)-1) * startStagger
}

// LatestStart returns the longest delay with which a cluster of a new fleet begins its periodic work.
func LatestStart(clusters int, metricsInterval time.Duration) time.Duration {
	return min(time.Duration(clusters-1)*startStagger, metricsInterval)
}

func (s *fleetSize) add(n int) { s.members.Add(int64(n)) }

// probeIntervalFactor returns the factor by which to lengthen the probe interval in a large fleet.
// It is capped so that each member still gets at least one sample per metrics interval.
func (s *fleetSize) probeIntervalFactor() float64 {
	return min(max(float64(s.members.Load())/largeFleetMembers, 1), defaultSamples)
}
