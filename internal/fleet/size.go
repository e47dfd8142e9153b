package fleet

import (
	"sync/atomic"
	"time"
)

const (
	// defaultSamples is the number of latency samples of each kind per member and
	// metrics interval.
	defaultSamples = 10
	// manyMembers is the fleet size above which each member is sampled less
	// often, so that the total rate stays the same: 400 reads a second at an
	// interval of 10 s.
	manyMembers = 200
)

// size is the number of members in all clusters together.
type size struct {
	members  atomic.Int64
	clusters atomic.Int64 // all that there ever were
}

// turn returns how long after the others a new cluster begins its periodic work. If
// hundreds of clusters were read at the same moment, latencies would include the wait
// for each other.
func (s *size) turn() time.Duration {
	return time.Duration(s.clusters.Add(1)-1) * 30 * time.Millisecond
}

func (s *size) add(n int) { s.members.Add(int64(n)) }

// thinned returns the factor by which the pause between two samples of a member
// is longer than in a small fleet. Each member still gets at least one sample per
// interval.
func (s *size) thinned() float64 {
	return min(max(float64(s.members.Load())/manyMembers, 1), defaultSamples)
}
