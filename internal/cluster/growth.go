package cluster

import (
	"math"
	"slices"
	"time"
)

// SizePoint is the size of one member's database at one time, in bytes.
type SizePoint struct {
	At time.Time
	// Size is the allocated size, which shrinks only after a defragmentation or a restore.
	Size  int64
	InUse int64
}

// Growth is how fast a member's database is growing, in bytes per second.
type Growth struct {
	Size  float64
	InUse float64
	Over  time.Duration // the period from which Size was calculated
	// Burst is true if the database grew during only part of the period, and not in a regular
	// pattern.
	Burst bool

	settled bool // the space in use grew early in the period, and has hardly changed since

	first, last SizePoint // the ends of the observation, if it is shorter than GrowthMinSpan
}

const (
	// GrowthMinSpan is how long a member must be observed before its growth rate is published.
	GrowthMinSpan = time.Minute
	// growthWindow is the period over which the current growth rate is measured.
	growthWindow = 2 * time.Minute
	// growthMinPoints is the number of size samples needed to distinguish a trend from a single jump.
	growthMinPoints = 3
	// baselineCycles is the number of past steps or compaction cycles used to compute the typical
	// rate.
	baselineCycles = 4
)

// GrowthOf estimates the current growth rate from points, which must be sorted oldest first. It
// ignores points from before the last defragmentation.
//
// The rate normally covers only the last two minutes, so that a write spike shows up quickly and disappears
// once it ends. It is averaged over a longer window while the size follows one of two periodic patterns:
// growth in steps, or a sawtooth in which the used space falls at each compaction.
//
// A median over the whole history would ignore a flood of writes until it spans half that history. In return, an
// import shortens the time to quota for two minutes, so the alert must filter out bursts.
func GrowthOf(points []SizePoint) Opt[Growth] {
	points = sinceDefragmentation(points)
	if len(points) < growthMinPoints || !points[len(points)-1].At.After(points[0].At) {
		return Opt[Growth]{}
	}

	file := curveOf(points, func(p SizePoint) int64 { return p.Size })
	recent := file.recent()
	g := Growth{Size: recent.rate(), Over: recent.duration(), Burst: recent.isBurst()}
	if rate, period, regular := file.stepwiseGrowthRate(); regular {
		g = Growth{Size: rate, Over: period}
	}

	inUse := curveOf(points, func(p SizePoint) int64 { return p.InUse })
	g.InUse = growthInUse(inUse)
	g.settled = inUse.recent().hasSettled()
	if inUse.duration() < GrowthMinSpan {
		g.first, g.last = points[0], points[len(points)-1]
	}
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
	if rate, regular := c.sawtoothRate(); regular {
		return rate
	}
	if rate, _, regular := c.stepwiseGrowthRate(); regular {
		return rate
	}
	return c.recent().rate()
}

// stepwiseGrowthRate returns the typical growth rate of a size that grows in steps, for example by one page
// every few minutes, with a periodic import, or just before each compaction. For such a curve, a
// two-minute window would alternate between zero and a rate that is far too high.
//
// The curve counts as regular after three steps. It stops being regular when the next step is
// overdue, or while the current step is much larger than the others or spans the whole
// growthWindow.
func (c curve) stepwiseGrowthRate() (rate float64, period time.Duration, regular bool) {
	steps := lastN(c.steps(), baselineCycles+1)
	if len(steps) < 3 {
		return 0, 0, false
	}

	var rates, sizes []float64
	var longestCycle time.Duration
	for i, step := range steps[:len(steps)-1] {
		cycle := steps[i+1].start() - step.start()
		rates = append(rates, step.delta()/cycle.Seconds())
		sizes = append(sizes, step.delta())
		longestCycle = max(longestCycle, cycle)
	}

	newest := steps[len(steps)-1]
	pause := c.end() - newest.end()
	unusual := newest.duration() >= growthWindow || newest.delta() > 4*lowerMedian(sizes)
	spiking := unusual && pause < growthWindow
	overdue := pause > 2*longestCycle
	return lowerMedian(rates), c.end() - steps[0].start(), !spiking && !overdue
}

// sawtoothRate returns the typical net growth rate from one compaction to the next. The curve
// counts as regular after three compactions. It stops being regular when the next compaction is
// overdue, or when the size rises much faster than before.
func (c curve) sawtoothRate() (rate float64, regular bool) {
	cycles := lastN(c.compactionCycles(), baselineCycles)
	if len(cycles) < 2 {
		return 0, false
	}

	var rates, riseRates []float64
	for _, cycle := range cycles {
		rates = append(rates, cycle.rate())
		riseRates = append(riseRates, cycle.peakRise()/cycle.duration().Seconds())
	}

	newest := cycles[len(cycles)-1]
	spiking := c.recent().rate() > 2*lowerMedian(riseRates)
	overdue := c.end()-newest.end() > 2*newest.duration()
	return lowerMedian(rates), !spiking && !overdue
}

// lowerMedian returns the median. For an even number of values it picks the lower of the middle
// two, so that a single spike cannot set the typical rate.
func lowerMedian(values []float64) float64 {
	slices.Sort(values)
	return values[(len(values)-1)/2]
}

func lastN(curves []curve, n int) []curve { return curves[max(len(curves)-n, 0):] }

// SecondsToQuota returns the time until a database of the given size reaches its quota at growth
// rate g. It returns 0 if the quota is already reached, and +Inf if the database is not growing or
// has no quota.
func SecondsToQuota(size int64, quota float64, g Growth) float64 {
	remaining := quota - float64(size)
	switch {
	case remaining <= 0:
		return 0
	case g.Size <= 0 || math.IsInf(quota, 1):
		return math.Inf(1)
	}
	return remaining / g.Size
}

// OngoingDataGrowth returns how fast the space in use is still growing, in bytes per second.
//
// Freed pages can hide several large writes from a brief observation, so the latest size gives a second estimate.
func OngoingDataGrowth(g Growth, latest SizePoint) float64 {
	rate := g.InUse
	if g.settled {
		rate = 0
	}
	if g.last.At.IsZero() || !latest.At.After(g.last.At) {
		return rate
	}

	rise := float64(latest.InUse - g.first.InUse)
	stillChanging := math.Abs(float64(latest.InUse-g.last.InUse)) > rise/20
	if !stillChanging {
		return rate
	}
	return max(rate, rise/latest.At.Sub(g.first.At).Seconds())
}
