package cluster

import (
	"math"
	"slices"
	"time"
)

// SizePoint is the size of one member's database at one time, in bytes.
type SizePoint struct {
	At    time.Time
	Size  int64 // allocated; only a defragmentation or a restore shrinks it
	InUse int64
}

// Growth is how fast a member's database is growing, in bytes per second.
type Growth struct {
	Size  float64
	InUse float64
	Over  time.Duration // the period from which Size was calculated
	Burst bool          // the file grew in only a part of that period, and has not done so regularly
}

const (
	// GrowthMinSpan is the shortest observation from which a rate is published.
	GrowthMinSpan = time.Minute
	// growthWindow is the period that counts as the present.
	growthWindow = 2 * time.Minute
	// growthMinPoints is enough to tell a trend from one jump.
	growthMinPoints = 3
	// usualCycles is how many earlier steps or compactions show what is usual.
	usualCycles = 4
)

// GrowthOf returns the current growth from the points since the last defragmentation, oldest first.
//
// That is the change in the last two minutes, so the past can neither hide a flood nor prolong it.
// Two patterns repeat over a longer time, and are averaged for as long as they continue: growth in
// steps, and the saw-tooth that compaction leaves in the space in use.
func GrowthOf(points []SizePoint) Opt[Growth] {
	points = sinceDefragmentation(points)
	if len(points) < growthMinPoints || !points[len(points)-1].At.After(points[0].At) {
		return Opt[Growth]{}
	}

	file := curveOf(points, func(p SizePoint) int64 { return p.Size })
	recent := file.recent()
	g := Growth{Size: recent.rate(), Over: recent.length(), Burst: recent.isBurst()}
	if rate, over, regular := file.rateOfSteps(); regular {
		g = Growth{Size: rate, Over: over}
	}

	g.InUse = growthInUse(curveOf(points, func(p SizePoint) int64 { return p.InUse }))
	return Known(g)
}

func sinceDefragmentation(points []SizePoint) []SizePoint {
	for i := len(points) - 1; i > 0; i-- {
		if points[i].Size < points[i-1].Size {
			return points[i:]
		}
	}
	return points
}

func growthInUse(c curve) float64 {
	if rate, regular := c.rateOfSawTooth(); regular {
		return rate
	}
	if rate, _, regular := c.rateOfSteps(); regular {
		return rate
	}
	return c.recent().rate()
}

// rateOfSteps returns the usual rate of a size that grows with pauses: a page every few minutes, a
// periodic import, or the peak before each compaction. The last two minutes would alternate between
// nothing and too much.
//
// The pattern takes three steps. It ends when the next step is overdue, or while the current one is
// much larger than the others or fills the whole window.
func (c curve) rateOfSteps() (rate float64, over time.Duration, regular bool) {
	steps := last(c.steps(), usualCycles+1)
	if len(steps) < 3 {
		return 0, 0, false
	}

	var rates, sizes []float64
	var longestCycle time.Duration
	for i, step := range steps[:len(steps)-1] {
		cycle := steps[i+1].start() - step.start()
		rates = append(rates, step.change()/cycle.Seconds())
		sizes = append(sizes, step.change())
		longestCycle = max(longestCycle, cycle)
	}

	newest := steps[len(steps)-1]
	pause := c.end() - newest.end()
	unusual := newest.length() >= growthWindow || newest.change() > 4*lowerMedian(sizes)
	flooding := unusual && pause < growthWindow
	overdue := pause > 2*longestCycle
	return lowerMedian(rates), c.end() - steps[0].start(), !flooding && !overdue
}

// rateOfSawTooth returns the usual growth from one compaction to the next. The pattern takes three
// compactions. It ends when the next one is overdue, or when the size rises much faster than before.
func (c curve) rateOfSawTooth() (rate float64, regular bool) {
	teeth := last(c.teeth(), usualCycles)
	if len(teeth) < 2 {
		return 0, false
	}

	var rates, climbs []float64
	for _, tooth := range teeth {
		rates = append(rates, tooth.rate())
		climbs = append(climbs, tooth.height()/tooth.length().Seconds())
	}

	newest := teeth[len(teeth)-1]
	flooding := c.recent().rate() > 2*lowerMedian(climbs)
	overdue := c.end()-newest.end() > 2*newest.length()
	return lowerMedian(rates), !flooding && !overdue
}

// lowerMedian returns the smaller of two middle values, so that one flood does not become the norm.
func lowerMedian(values []float64) float64 {
	slices.Sort(values)
	return values[(len(values)-1)/2]
}

func last(curves []curve, n int) []curve { return curves[max(len(curves)-n, 0):] }

// SecondsToQuota is how long a database of that size takes to reach its quota at
// that growth rate: +Inf if it is not growing or has no quota, 0 if it has reached
// it already.
func SecondsToQuota(size int64, quota float64, g Growth) float64 {
	left := quota - float64(size)
	switch {
	case left <= 0:
		return 0
	case g.Size <= 0 || math.IsInf(quota, 1):
		return math.Inf(1)
	}
	return left / g.Size
}
