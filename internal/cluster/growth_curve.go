package cluster

import "time"

// curve is a size over time, oldest first. It has at least two points, and no two at the same time.
type curve []curvePoint

type curvePoint struct {
	at    time.Duration // since the beginning of the history
	bytes float64
}

// curveOf leaves out points that are not later than the one before, as after the clock was set back.
func curveOf(points []SizePoint, size func(SizePoint) int64) curve {
	c := make(curve, 0, len(points))
	for _, p := range points {
		if at := p.At.Sub(points[0].At); len(c) == 0 || at > c.end() {
			c = append(c, curvePoint{at: at, bytes: float64(size(p))})
		}
	}
	return c
}

func (c curve) start() time.Duration  { return c[0].at }
func (c curve) end() time.Duration    { return c[len(c)-1].at }
func (c curve) length() time.Duration { return c.end() - c.start() }
func (c curve) change() float64       { return c[len(c)-1].bytes - c[0].bytes }
func (c curve) rate() float64         { return c.change() / c.length().Seconds() }

// height is how far the curve rises above its first point.
func (c curve) height() (height float64) {
	for _, p := range c {
		height = max(height, p.bytes-c[0].bytes)
	}
	return height
}

// recent returns the shortest end of the curve that covers growthWindow, or else the whole curve.
func (c curve) recent() curve {
	first := len(c) - 2
	for first > 0 && c[first:].length() < growthWindow {
		first--
	}
	return c[first:]
}

// isBurst reports whether one quarter of the curve has hardly any part in its growth.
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

// steps returns the parts in which the size changes. Between two, it rests for at least growthWindow.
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

// teeth returns the parts from the end of one compaction to the end of the next. A compaction shows
// as a fall that undoes a good part of the rise before it. Pages that come and go do not.
func (c curve) teeth() (teeth []curve) {
	trough, peak := 0, c[0].bytes
	for i := 1; i < len(c)-1; i++ {
		peak = max(peak, c[i].bytes)
		fallEnds := c[i].bytes < c[i-1].bytes && c[i].bytes <= c[i+1].bytes
		deep := peak-c[i].bytes > (peak-c[trough].bytes)/4
		if !fallEnds || !deep {
			continue
		}

		if trough > 0 { // The history begins in the middle of a tooth.
			teeth = append(teeth, c[trough:i+1])
		}
		trough, peak = i, c[i].bytes
	}
	return teeth
}
