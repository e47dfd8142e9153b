package benchmark

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// inTurn returns n pairs of runs, which change can alter. Each takes a minute, and the baseline's comes first.
func inTurn(n int, change func(i int, before, after *Report)) (baseline, after []Result) {
	for i := range n {
		runs := slowerBy(1, 1)
		for side := range runs {
			runs[side].Latency.Min = new(0.001)
			runs[side].Started = time.Unix(0, 0).Add(time.Duration(2*i+side) * time.Minute)
		}
		change(i, &runs[0], &runs[1])

		baseline = append(baseline, Result{Report: runs[0], Name: fmt.Sprint("old/", i)})
		after = append(after, Result{Report: runs[1], Name: fmt.Sprint("new/", i)})
	}
	return baseline, after
}

// delay multiplies the lowest latency of a run by one factor, and its percentiles by another.
func delay(r *Report, fastest, others float64) {
	l := &r.Latency
	l.Min, l.P50, l.P99 = new(*l.Min*fastest), new(*l.P50*others), new(*l.P99*others)
}

func TestCompareInTurn(t *testing.T) {
	const worse, fine, noisy = "result: WORSE", "result: not worse", "result: too noisy to tell"
	type change = func(i int, before, after *Report)

	inNew := func(pairs int, alter func(*Report)) change {
		return func(i int, _, after *Report) {
			if i < pairs {
				alter(after)
			}
		}
	}
	slower := func(factor float64) func(*Report) { return func(r *Report) { delay(r, factor, factor) } }
	stall := func(r *Report) { r.Series[9].Max = 9 }
	withNoisyMedian := func(fastest float64) change {
		return func(i int, _, after *Report) { delay(after, fastest, []float64{0.5, 2}[i%2]) }
	}

	for name, test := range map[string]struct {
		pairs  int // 20 by default
		change change
		want   string
	}{
		"unchanged":              {change: inNew(0, nil), want: fine},
		"within the limit":       {change: inNew(20, slower(1.04)), want: fine},
		"beyond the limit":       {change: inNew(20, slower(1.06)), want: worse},
		"faster":                 {change: inNew(20, slower(0.5)), want: fine},
		"slower in 16 of 20":     {change: inNew(16, slower(1.3)), want: worse},
		"slower in 15 of 20":     {change: inNew(15, slower(1.3)), want: noisy},
		"slower in 5 of 5":       {pairs: 5, change: inNew(5, slower(1.3)), want: worse},
		"slower in 4 of 5":       {pairs: 5, change: inNew(4, slower(1.3)), want: noisy},
		"far slower in one pair": {change: inNew(1, slower(100)), want: fine},
		"a slower tail":          {change: inNew(20, func(r *Report) { r.Latency.P99 = new(0.01) }), want: worse},
		"less throughput":        {change: inNew(20, func(r *Report) { r.Throughput *= 0.9 }), want: worse},
		"more throughput":        {change: inNew(20, func(r *Report) { r.Throughput *= 2 }), want: fine},
		"no p99":                 {change: inNew(16, func(r *Report) { r.Latency.P99 = nil }), want: noisy},

		"a noisy median":                      {change: withNoisyMedian(1), want: noisy},
		"a noisy median and a higher minimum": {change: withNoisyMedian(1.3), want: worse},
		"only a higher minimum":               {change: inNew(20, func(r *Report) { delay(r, 1.3, 1) }), want: fine},

		"a few stalls":    {change: inNew(4, stall), want: noisy},
		"frequent stalls": {change: inNew(5, stall), want: worse},
		"stalls on both sides": {
			change: func(i int, before, after *Report) { stall([]*Report{before, after}[i%2]) }, want: fine,
		},
		"refusals once": {change: inNew(1, failing("ResourceExhausted")), want: worse},
		"refusals on both sides": {
			change: func(i int, before, after *Report) { failing("ResourceExhausted")([]*Report{after, after, before}[i%3]) }, want: noisy,
		},
		"timeouts once":     {change: inNew(1, failing("DeadlineExceeded")), want: noisy + ": a run is incomplete or had many errors"},
		"frequent timeouts": {change: inNew(5, failing("DeadlineExceeded")), want: worse},
		"an abort":          {change: inNew(1, func(r *Report) { r.Stopped = "no quorum" }), want: worse},
		"an interrupt":      {change: inNew(1, func(r *Report) { r.Interrupted = true }), want: noisy},
		"other settings":    {change: inNew(20, func(r *Report) { r.Settings.Rate = 5 }), want: "different rate: none, then 5 (old/0, then new/0)"},

		"load that changes sides": {
			change: func(i int, before, after *Report) {
				slower(2)(after)
				busy := float64(min(1, i%3))
				*before, *after = onHost(*before, 2, hostLoad{others: 1 - busy}), onHost(*after, 2, hostLoad{others: busy})
			},
			want: worse,
		},
		"load that follows the new version": {
			change: func(_ int, before, after *Report) {
				slower(2)(after)
				*before, *after = onHost(*before, 2, hostLoad{}), onHost(*after, 2, hostLoad{others: 1})
			},
			want: noisy + ": other programs",
		},
	} {
		pairs := 20
		if test.pairs > 0 {
			pairs = test.pairs
		}
		baseline, after := inTurn(pairs, test.change)
		c, err := CompareInTurn(baseline, after, 0.05)
		etcdtest.OK(t, err)

		if text := checkedText(t, c); !strings.Contains(text, test.want) {
			t.Errorf("%s: want %q:\n%s", name, test.want, text)
		}
	}
}

// The machine slows down a thousandfold, so any other pairing would hide the regression.
func TestRunsArePairedByTime(t *testing.T) {
	baseline, after := inTurn(10, func(i int, before, after *Report) {
		drift := math.Pow(2, float64(i))
		delay(before, drift, drift)
		delay(after, 1.3*drift, 1.3*drift)
		if i%2 == 1 {
			before.Started, after.Started = after.Started, before.Started
		}
	})
	slices.Reverse(after)

	c, err := CompareInTurn(baseline, after, 0.05)
	etcdtest.OK(t, err)
	if text := checkedText(t, c); !strings.Contains(text, "+30.0 % to +30.0 %") {
		t.Error(text)
	}
}

func TestCompareInTurnRefusesOtherRuns(t *testing.T) {
	baseline, after := inTurn(6, func(int, *Report, *Report) {})
	_, nextDay := inTurn(6, func(_ int, _, after *Report) { after.Started = after.Started.AddDate(0, 0, 1) })
	_, reads := inTurn(6, func(_ int, _, after *Report) { after.Type = Read })

	for want, sides := range map[string][2][]Result{
		"there are 6 and 5 results":                               {baseline, after[:5]},
		"there are 4 and 4 results":                               {baseline[:4], after[:4]},
		"there are 0 and 0 results":                               {},
		"old/0 and old/0 are the same result":                     {baseline, baseline},
		"not measured in turn: old/1 started no later than new/0": {baseline, nextDay},
		"not measured in turn: old/0 started no later than new/0": {slices.Repeat(baseline[:1], 6), slices.Repeat(after[:1], 6)},
		"a write benchmark cannot be compared with a read":        {baseline, reads},
	} {
		if _, err := CompareInTurn(sides[0], sides[1], 0.05); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("want %q: %v", want, err)
		}
	}
}

// The expected values are those of a table of the binomial distribution, except that five and six pairs must all agree.
func TestMaxDissent(t *testing.T) {
	for n, want := range map[int]int{5: 0, 7: 0, 10: 0, 11: 1, 14: 2, 20: 4, 30: 8, 100: 37, 2000: 947} {
		if got := maxDissent(n); got != want {
			t.Errorf("%d pairs: %d, want %d", n, got, want)
		}
	}
}

// The guarantee must hold for any noise, so each figure gets its own, with a heavy tail.
func TestNoiseRarelyMakesRunsInTurnWorse(t *testing.T) {
	const comparisons = 300
	rng := rand.New(rand.NewPCG(3, 0))
	noise := func(size float64) float64 { return math.Exp(size * rng.ExpFloat64()) }

	falseAlarms := 0
	for range comparisons {
		baseline, after := inTurn(20, func(_ int, before, after *Report) {
			for _, r := range []*Report{before, after} {
				delay(r, noise(0.2), noise(1))
				r.Latency.P99, r.Throughput = new(*r.Latency.P99*noise(2)), r.Throughput/noise(0.5)
			}
		})
		c, err := CompareInTurn(baseline, after, 0.05)
		etcdtest.OK(t, err)
		if c.Regressed() {
			falseAlarms++
		}
	}

	if falseAlarms > comparisons/40 {
		t.Errorf("%d false alarms in %d comparisons", falseAlarms, comparisons)
	}
}
