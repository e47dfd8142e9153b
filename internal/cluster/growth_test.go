package cluster

import (
	"math"
	"testing"
	"time"
)

// sizesWithRates returns a point for each minute. The rates are those of each minute, in bytes per second.
func sizesWithRates(rates ...int64) []SizePoint {
	p := SizePoint{At: time.Unix(0, 0), Size: 1e6, InUse: 1e6}
	points := []SizePoint{p}
	for _, rate := range rates {
		p = SizePoint{At: p.At.Add(time.Minute), Size: p.Size + 60*rate, InUse: p.InUse + 60*rate}
		points = append(points, p)
	}
	return points
}

func TestGrowthOf(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name    string
		rates   []int64
		want    float64
		minutes int // 0 if the growth is unknown
		burst   bool
	}{
		{name: "one point"},
		{name: "two points", rates: []int64{5}},
		{name: "idle", rates: []int64{0, 0}, want: 0, minutes: 2},
		{name: "steady", rates: []int64{5, 5, 5}, want: 5, minutes: 2},
		{name: "a flood begins", rates: []int64{1, 1, 1, 80, 100}, want: 90, minutes: 2},
		{name: "a flood has ended", rates: []int64{100, 100, 1, 1}, want: 1, minutes: 2},
		{name: "one jump", rates: []int64{0, 0, 100}, want: 50, minutes: 2, burst: true},
		{name: "a tenth of the rate is no pause", rates: []int64{10, 190}, want: 100, minutes: 2},
		{name: "less is a pause", rates: []int64{9, 191}, want: 100, minutes: 2, burst: true},
		{name: "just defragmented", rates: []int64{5, 5, -100, 7}},
		{name: "after a defragmentation", rates: []int64{9, 0, 0, 9, 0, 0, 9, -100, 0, 0}, want: 0, minutes: 2},

		{name: "two steps", rates: []int64{30, 0, 0, 30}, want: 15, minutes: 2, burst: true},
		{name: "three steps", rates: []int64{30, 0, 0, 30, 0, 0, 30}, want: 10, minutes: 7},
		{name: "short pauses make no steps", rates: []int64{30, 0, 30, 0, 30}, want: 15, minutes: 2, burst: true},
		{name: "the median step", rates: []int64{90, 0, 0, 15, 0, 0, 30, 0, 0, 60}, want: 10, minutes: 10},
		{name: "the lower of two middle steps", rates: []int64{90, 0, 0, 30, 0, 0, 60}, want: 10, minutes: 7},
		{name: "only the last five steps", rates: []int64{90, 0, 0, 15, 0, 0, 30, 0, 0, 60, 0, 0, 90, 0, 0, 30}, want: 10, minutes: 13},
		{name: "a step of four times the usual", rates: []int64{30, 0, 0, 30, 0, 0, 120}, want: 10, minutes: 7},
		{name: "a huge step", rates: []int64{30, 0, 0, 30, 0, 0, 122}, want: 61, minutes: 2, burst: true},
		{name: "a huge step has ended", rates: []int64{30, 0, 0, 30, 0, 0, 122, 0, 0}, want: 10, minutes: 9},
		{name: "a step that continues", rates: []int64{30, 0, 0, 30, 0, 0, 30, 30}, want: 30, minutes: 2},
		{name: "a step is late", rates: []int64{30, 0, 0, 30, 0, 0, 30, 0, 0, 0, 0, 0, 0}, want: 10, minutes: 13},
		{name: "a step is late for its longest cycle", rates: []int64{40, 0, 0, 0, 30, 0, 0, 30, 0, 0, 0, 0, 0, 0, 0}, want: 10, minutes: 15},
		{name: "a step is overdue", rates: []int64{30, 0, 0, 30, 0, 0, 30, 0, 0, 0, 0, 0, 0, 0}, want: 0, minutes: 2},
	} {
		var want Opt[Growth]
		if c.minutes > 0 {
			want = Known(Growth{Size: c.want, InUse: c.want, Over: time.Duration(c.minutes) * time.Minute, Burst: c.burst})
		}
		if got := GrowthOf(sizesWithRates(c.rates...)); got != want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, want)
		}
	}
}

// The file size stays constant, and a negative rate represents a compaction. A typical cycle rises
// by 20 bytes per second on average, with a net growth of 2.
func TestGrowthInUseAveragesOverCompactions(t *testing.T) {
	t.Parallel()
	afterThreeCompactions := func(rates ...int64) []int64 {
		return append([]int64{30, -24, 30, 30, -54, 30, 30, -54}, rates...)
	}
	for _, c := range []struct {
		name  string
		rates []int64
		want  float64
	}{
		{name: "shrinking", rates: []int64{-4, -6}, want: -5},
		{name: "two compactions", rates: []int64{30, -24, 30, 30, -54, 30, 30}, want: 30},
		{name: "three compactions", rates: afterThreeCompactions(30, 30), want: 2},
		{name: "the median tooth", rates: []int64{30, -24, 30, 30, -33, 30, 30, -57, 30, 30, -48, 30}, want: 4},
		{name: "only the last four teeth", rates: []int64{30, -24, 30, -12, 30, -28, 30, -26, 30, -24, 30, -22, 30}, want: 2},
		{name: "compactions that take two minutes", rates: []int64{60, -30, -24, 60, -30, -24, 60, -30, -24, 60}, want: 2},
		{name: "small falls are no compactions", rates: []int64{40, -10, 40, -10, 40, -10, 40, 20}, want: 30},
		{name: "twice the usual climb", rates: afterThreeCompactions(40, 40), want: 2},
		{name: "a flood", rates: afterThreeCompactions(41, 41), want: 41},
		{name: "a compaction is late", rates: afterThreeCompactions(30, 30, 30, 30, 30, 30), want: 2},
		{name: "a compaction is overdue", rates: afterThreeCompactions(30, 30, 30, 30, 30, 30, 30), want: 30},
	} {
		points := sizesWithRates(c.rates...)
		for i := range points {
			points[i].Size = 2e6
		}
		if got, want := GrowthOf(points), Known(Growth{InUse: c.want, Over: 2 * time.Minute}); got != want {
			t.Errorf("%s: got %+v, want %+v", c.name, got, want)
		}
	}
}

func TestGrowthEstimateHandlesOutOfOrderPoints(t *testing.T) {
	t.Parallel()
	points := sizesWithRates(5, 5, 100)
	points[3].At = points[2].At
	if got, want := GrowthOf(points), Known(Growth{Size: 5, InUse: 5, Over: 2 * time.Minute}); got != want {
		t.Errorf("with two points at one time: got %+v, want %+v", got, want)
	}

	points[3].At = points[0].At
	if got := GrowthOf(points); got.OK {
		t.Errorf("with the clock set back to the start: got %+v, want unknown", got)
	}
}

func TestSecondsToQuota(t *testing.T) {
	t.Parallel()
	never := math.Inf(1)
	for _, c := range []struct {
		name   string
		size   int64
		quota  float64
		growth Growth
		want   float64
	}{
		{name: "growing", size: 400, quota: 1000, growth: Growth{Size: 4, InUse: 50}, want: 150},
		{name: "one byte left", size: 999, quota: 1000, growth: Growth{Size: 0.5}, want: 2},
		{name: "only free pages are filled", size: 400, quota: 1000, growth: Growth{InUse: 50}, want: never},
		{name: "shrinking", size: 400, quota: 1000, growth: Growth{Size: -4}, want: never},
		{name: "no quota", size: 400, quota: math.Inf(1), growth: Growth{Size: 4}, want: never},
		{name: "at the quota", size: 1000, quota: 1000, want: 0},
		{name: "above the quota", size: 1200, quota: 1000, want: 0},
		{name: "above the quota and growing", size: 1200, quota: 1000, growth: Growth{Size: 4}, want: 0},
	} {
		if got := SecondsToQuota(c.size, c.quota, c.growth); got != c.want {
			t.Errorf("%s: got %v, want %v", c.name, got, c.want)
		}
	}
}

func TestDataStopsGrowingSoonAfterBurst(t *testing.T) {
	for idle, growing := range map[int]bool{0: true, 10: true, 20: false, 50: false} {
		var points []SizePoint
		for second := 0; second <= 120; second += 10 {
			size := int64(1e6)
			if second >= 120-idle {
				size = 7e6
			}
			points = append(points, SizePoint{At: time.Unix(int64(second), 0), Size: size, InUse: size})
		}

		growth, _ := GrowthOf(points).Get()
		if rate := OngoingDataGrowth(growth, points[len(points)-1]); (rate > 0) != growing {
			t.Errorf("%d s after the burst, the data grows by %.0f bytes per second", idle, rate)
		}
	}
}

func TestDataKeepsGrowingBetweenPeriodicWrites(t *testing.T) {
	t.Parallel()
	for _, interval := range []int64{1, 5, 10, 15, 20, 30, 60, 300} {
		for _, period := range []int64{1, 10, 25, 30, 40, 45, 60} {
			var points []SizePoint
			for second := int64(0); second <= 600; second += interval {
				latest := SizePoint{At: time.Unix(second, 0), Size: 1e9, InUse: second/period*1e6 + second}
				points = append(points, latest)

				growth, known := GrowthOf(points).Get()
				if known && second >= 120 && OngoingDataGrowth(growth, latest) <= 0 {
					t.Errorf("with a write every %d s and a sample every %d s, the growth ends after %d s", period, interval, second)
					break
				}
			}
		}
	}
}
