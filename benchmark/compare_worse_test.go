package benchmark

import (
	"cmp"
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// slicedRun is a run that is given by its slices, so that one part can change while the others stay.
type slicedRun struct {
	width    float64 // seconds
	fullPace bool    // slower slices have fewer operations
	slowdown []float64
	failing  []float64 // the share of operations
	hostBusy float64   // all of it is etcd's
}

func (s slicedRun) withNoise(rng *rand.Rand, count int, noise float64) slicedRun {
	s.slowdown, s.failing = make([]float64, count), make([]float64, count)
	for i := range s.slowdown {
		s.slowdown[i] = math.Exp(noise * rng.NormFloat64())
	}
	return s
}

// worsen slows some part of the run, or makes operations fail there. The host may get busier with it.
func (s *slicedRun) worsen(rng *rand.Rand) {
	length := 1 + rng.IntN(1+rng.IntN(len(s.slowdown)))
	from := rng.IntN(len(s.slowdown) - length + 1)
	factor := 1 + 0.3*math.Exp(2*rng.NormFloat64())
	fails := rng.IntN(4) == 0

	for i := from; i < from+length; i++ {
		if fails {
			s.failing[i] = min(1, s.failing[i]+(factor-1)/10)
		} else {
			s.slowdown[i] *= factor
		}
	}
	s.hostBusy = max(s.hostBusy, rng.Float64())
}

func (s slicedRun) point(i int) Point {
	const usualOps = 2000
	factor := s.slowdown[i]
	p := Point{At: float64(i) * s.width, Seconds: s.width, Errors: int64(usualOps * s.failing[i])}
	p.Ops = usualOps - p.Errors
	if s.fullPace {
		p.Ops = int64(float64(p.Ops) / factor)
	}

	if p.Ops > 0 {
		p.Max = 0.01 * factor
	}
	if p.Ops >= 10 {
		p.P50 = new(0.005 * factor)
	}
	if p.Ops >= 100 {
		p.P99 = new(0.008 * factor)
	}
	return p
}

func (s slicedRun) report() Report {
	r := Report{Type: Write, Duration: s.width * float64(len(s.slowdown)), MaxErrors: 0.01}
	r.Server.Client = ClientReport{Cores: 2, HostBusy: &s.hostBusy, SameHost: true}
	r.Server.Members = []MemberReport{{CPUCores: new(2 * s.hostBusy)}}
	for i := range s.slowdown {
		p := s.point(i)
		r.Series = append(r.Series, p)
		r.Operations.Succeeded += p.Ops
		r.Operations.Failed += p.Errors
	}
	r.Tenths = r.Series
	r.Throughput = float64(r.Operations.Succeeded) / r.Duration

	// The percentiles of the run are those of the slices in which they fall.
	counted := int64(0)
	for _, p := range slices.SortedFunc(slices.Values(r.Series), func(a, b Point) int { return cmp.Compare(a.Max, b.Max) }) {
		if counted < r.Operations.Succeeded/2 {
			r.Latency.P50 = p.P50
		}
		if counted < r.Operations.Succeeded*99/100 {
			r.Latency.P99 = p.P99
		}
		r.Latency.Max = &p.Max
		counted += p.Ops
	}
	return r
}

func TestSlowingARegressedRunNeverMakesItPass(t *testing.T) {
	rng := suite.Random(t)
	checked := 0
	for range 600 {
		shape := slicedRun{width: []float64{0.1, 1}[rng.IntN(2)], fullPace: rng.IntN(2) == 0}
		count, noise := 10+rng.IntN(80), 0.1*rng.Float64()
		before, after := shape.withNoise(rng, count, noise).report(), shape.withNoise(rng, count, noise)

		rejection := ""
		for range 8 {
			after.worsen(rng)
			c, text := mustCompare(t, before, after.report())
			if rejection != "" && !c.Regressed() {
				t.Fatalf("a run is rejected:\n%s\nbut one that is worse still passes:\n%s", rejection, text)
			}
			if c.Regressed() {
				rejection = text
				checked++
			}
		}
	}

	if checked < 1000 {
		t.Errorf("only %d runs were rejected", checked)
	}
}

func TestCompareToleratesOneBriefPause(t *testing.T) {
	rng := suite.Random(t)
	for _, fullPace := range []bool{false, true} {
		for second := range 20 {
			run := slicedRun{width: 1, fullPace: fullPace}.withNoise(rng, 20, 0)
			before := run.report()
			run.slowdown[second] = 50

			if c, text := mustCompare(t, before, run.report()); c.Regressed() {
				t.Errorf("half a second of latency in second %d:\n%s", second, text)
			}
		}
	}
}

// If one member stalls, the others keep every slice busy. Beyond the timeout, no latency shows the stall.
func TestCompareDetectsStallBeyondTimeout(t *testing.T) {
	answered, timedOut := steadyReport(), steadyReport()
	answered.Series[30].Max = 4.9
	timedOut.Settings.Timeout = 5
	timedOut.Series[30].Errors, timedOut.Operations.Failed = 30, 30
	timedOut.Errors = []ErrorReport{{Code: "DeadlineExceeded", Count: 30}}

	for _, after := range []Report{answered, timedOut} {
		if c, text := mustCompare(t, steadyReport(), after); !c.Regressed() {
			t.Errorf("a stall of five seconds passes:\n%s", text)
		}
	}
}

// With a fixed number of operations, a slower run outlasts the ten seconds for which a report has tenths.
func TestCompareDetectsSlowdownAfterTenSeconds(t *testing.T) {
	rng := suite.Random(t)
	before := slicedRun{width: 0.1}.withNoise(rng, 98, 0).report()
	after := slicedRun{width: 0.1}.withNoise(rng, 100, 0).report()
	for range 10 {
		after.Series = append(after.Series, Point{At: after.Duration, Seconds: 1, Ops: 10_000, P50: new(0.01), P99: new(0.016), Max: 0.02})
		after.Duration++
	}

	if c, text := mustCompare(t, before, after); !c.Regressed() {
		t.Errorf("a slow second half passes:\n%s", text)
	}
}
