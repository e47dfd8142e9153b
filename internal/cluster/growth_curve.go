package cluster

import (
	"math"
	"time"
)

// curve is a time series of sizes, oldest first. It has at least two points, and their timestamps
// are strictly increasing.
type curve []curvePoint

type curvePoint struct {
	at    time.Duration // since the beginning of the history
	bytes float64
}

// curveOf builds a curve from points. It skips points whose timestamp does not increase, which
// happens if the clock is set back.
func curveOf(points []SizePoint, size func(SizePoint) int64) curve {
	c := make(curve, 0, len(points))
	for _, p := range points {
		if at := p.At.Sub(points[0].At); len(c) == 0 || at > c.end() {
			c = append(c, curvePoint{at: at, bytes: float64(size(p))})
		}
	}
	return c
}

func (c curve) start() time.Duration    { return c[0].at }
func (c curve) end() time.Duration      { return c[len(c)-1].at }
func (c curve) duration() time.Duration { return c.end() - c.start() }
func (c curve) delta() float64          { return c[len(c)-1].bytes - c[0].bytes }
func (c curve) rate() float64           { return c.delta() / c.duration().Seconds() }

// peakRise returns the difference in bytes between the curve's highest point and its first point.
func (c curve) peakRise() (rise float64) {
	for _, p := range c {
		rise = max(rise, p.bytes-c[0].bytes)
	}
	return rise
}

// recent returns the shortest suffix of the curve that spans growthWindow, or the whole curve if it
// is shorter than that.
func (c curve) recent() curve {
	first := len(c) - 2
	for first > 0 && c[first:].duration() < growthWindow {
		first--
	}
	return c[first:]
}

// isBurst reports whether the growth is uneven: some quarter of the curve grows at less than a
// tenth of the overall rate.
func (c curve) isBurst() bool {
	intervals := len(c) - 1
	parts := min(4, intervals)
	for i := range parts {
		part := c[i*intervals/parts : (i+1)*intervals/parts+1]
		if part.rate() < c.rate()/10 {
			return true
		}
	}
	return false
}

// hasSettled reports whether the curve has risen, but is nearly flat at its end: in its second half, or for
// at least 20 seconds and much longer than before, since periodic writes pause too. A fall does not count as flat,
// because the space in use rises and falls while large values are being written.
func (c curve) hasSettled() bool {
	quietFor := 2*c.longestPause() + 20*time.Second
	tail := c[(len(c)-1)/2:]
	for len(tail) > growthMinPoints && tail[1:].duration() >= quietFor {
		tail = tail[1:]
	}
	return math.Abs(tail.rate()) < c.rate()/10
}

// longestPause returns the longest time between two rises of the curve.
func (c curve) longestPause() (longest time.Duration) {
	var lastRise curve
	for i := range len(c) - 1 {
		segment := c[i : i+2]
		if segment.rate() < c.rate()/10 {
			continue
		}

		if lastRise != nil {
			longest = max(longest, segment.start()-lastRise.end())
		}
		lastRise = segment
	}
	return longest
}

// steps returns the segments in which the size changes. Between two steps, the size is constant for
// at least growthWindow.
func (c curve) steps() (steps []curve) {
	first := 0
	for i := 1; i < len(c); i++ {
		if c[i].bytes == c[i-1].bytes {
			continue
		}

		if len(steps) == 0 || c[i-1].at-steps[len(steps)-1].end() >= growthWindow {
			first = i - 1
			steps = append(steps, nil)
		}
		steps[len(steps)-1] = c[first : i+1]
	}
	return steps
}

// compactionCycles splits the curve into segments that run from the end of one compaction to the
// end of the next. A drop in size counts as a compaction if it undoes more than a quarter of the
// preceding rise. Smaller drops are ordinary page churn.
func (c curve) compactionCycles() (cycles []curve) {
	trough, peak := 0, c[0].bytes
	for i := 1; i < len(c)-1; i++ {
		peak = max(peak, c[i].bytes)
		dropEnds := c[i].bytes < c[i-1].bytes && c[i].bytes <= c[i+1].bytes
		significant := peak-c[i].bytes > (peak-c[trough].bytes)/4
		if !dropEnds || !significant {
			continue
		}

		if trough > 0 { // Skip the first cycle, which is incomplete.
			cycles = append(cycles, c[trough:i+1])
		}
		trough, peak = i, c[i].bytes
	}
	return cycles
}
