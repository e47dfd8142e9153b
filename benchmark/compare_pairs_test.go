package benchmark

import (
	"encoding/json"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// simulatedRun describes a run against a server whose latency has a heavy tail, wanders
// by 5 % over seconds and differs by 2 % between runs. The server also pauses about
// every five seconds, for 10 ms or, rarely, for many times as long.
type simulatedRun struct {
	seconds float64
	rate    float64 // 0 is full speed, with one client
	loss    float64 // fraction of the speed that is lost throughout
	stalls  int     // together they take a tenth of the run
	drift   float64 // variation between runs, in addition to the usual
}

type simulatedPause struct{ from, seconds float64 }

func (s simulatedRun) pauses(rng *rand.Rand) []simulatedPause {
	var pauses []simulatedPause
	for at := 5 * rng.ExpFloat64(); at < s.seconds; at += 5 * rng.ExpFloat64() {
		pauses = append(pauses, simulatedPause{from: at, seconds: 0.01 * math.Exp(rng.ExpFloat64()/1.5)})
	}
	for i := range s.stalls {
		part := s.seconds / float64(s.stalls)
		pauses = append(pauses, simulatedPause{from: part * (float64(i) + 0.9*rng.Float64()), seconds: part / 10})
	}
	return pauses
}

// latencies returns the latencies by the tenth of a second in which the operations ended.
func (s simulatedRun) latencies(rng *rand.Rand) [][]float64 {
	tenths := make([][]float64, int(10*s.seconds))
	typical := make([]float64, len(tenths))
	drift := math.Hypot(0.02, s.drift) * rng.NormFloat64()
	wander := rng.NormFloat64()
	for i := range typical {
		const memory = 0.93 // a correlation of 0.5 after a second
		wander = memory*wander + math.Sqrt(1-memory*memory)*rng.NormFloat64()
		typical[i] = 0.004 * math.Exp(drift+0.05*wander) / (1 - s.loss)
	}

	pauses := s.pauses(rng)
	for due := 0.0; due < s.seconds; {
		end := due + typical[int(10*due)]*math.Exp(rng.ExpFloat64()/3)
		for _, p := range pauses {
			if due < p.from+p.seconds && end > p.from {
				end += p.from + p.seconds - max(due, p.from)
			}
		}
		i := min(int(10*end), len(tenths)-1)
		tenths[i] = append(tenths[i], end-due)

		if s.rate > 0 {
			due += 1 / s.rate
		} else {
			due = end
		}
	}
	return tenths
}

func (s simulatedRun) report(rng *rand.Rand) Report {
	tenths := s.latencies(rng)
	point := func(from, count int) Point {
		all := slices.Concat(tenths[from : from+count]...)
		slices.Sort(all)
		n := len(all)
		p := Point{At: float64(from) / 10, Seconds: float64(count) / 10, Ops: int64(n)}
		if n > 0 {
			p.Max = all[n-1]
		}
		if n >= 10 {
			p.P50 = new(all[n/2])
		}
		if n >= 100 {
			p.P99 = new(all[n*99/100-1])
		}
		return p
	}

	whole := point(0, len(tenths))
	r := Report{
		Type: Write, Duration: s.seconds, MaxErrors: 0.01,
		Operations: Operations{Succeeded: whole.Ops}, Throughput: float64(whole.Ops) / s.seconds,
		Latency: Distribution{Count: whole.Ops, P50: whole.P50, P99: whole.P99, Max: &whole.Max},
	}
	for i := range int(s.seconds) {
		r.Series = append(r.Series, point(10*i, 10))
	}
	for i := range min(100, len(tenths)) {
		r.Tenths = append(r.Tenths, point(i, 1))
	}
	return r
}

// TestCompareAccuracyOnSimulatedRuns counts the answers for pairs of simulated runs. Run it with -v to see the rates.
func TestCompareAccuracyOnSimulatedRuns(t *testing.T) {
	suite.Rules(t)

	t.Run("five runs", testAccuracyWithFiveRuns)

	const pairs = 200
	for name, run := range map[string]simulatedRun{
		"20 s at a fixed rate": {seconds: 20, rate: 150},
		"20 s at a low rate":   {seconds: 20, rate: 30},
		"20 s at full speed":   {seconds: 20},
		"3 s at a fixed rate":  {seconds: 3, rate: 300},
		"3 s at full speed":    {seconds: 3},
	} {
		t.Run(name, func(t *testing.T) {
			// The seed never changes, because a rate can miss its limit by chance.
			rng := rand.New(rand.NewPCG(1, 0))
			var earlier []Report
			for range pairs {
				earlier = append(earlier, run.report(rng))
			}

			// In a short run, an ordinary pause can be as long as the stall, so more pairs stay undecided.
			found := 0.9
			if run.seconds < 10 {
				found = 0.8
			}

			for _, test := range []struct {
				name               string
				loss               float64
				stalls             int
				minWorse, maxWorse float64
				minFine, maxFine   float64
			}{
				{name: "equal", maxWorse: 0.05, minFine: 0.3, maxFine: 1},
				{name: "one stall", stalls: 1, minWorse: found, maxWorse: 1, maxFine: 0.03},
				{name: "three stalls", stalls: 3, minWorse: found, maxWorse: 1, maxFine: 0.03},
				{name: "loss of a fifth", loss: 0.2, minWorse: found, maxWorse: 1, maxFine: 0.03},
			} {
				run.loss, run.stalls = test.loss, test.stalls
				var worse, fine float64
				for _, before := range earlier {
					c, text := mustCompare(t, before, run.report(rng))
					if c.Regressed() {
						worse++
					}
					if strings.Contains(text, "result: not worse") {
						fine++
					}
				}
				worse /= pairs
				fine /= pairs

				t.Logf("%s: %.1f %% worse, %.1f %% not worse", test.name, 100*worse, 100*fine)
				if worse < test.minWorse || worse > test.maxWorse {
					t.Errorf("%s: want a fraction of %g to %g to be worse", test.name, test.minWorse, test.maxWorse)
				}
				if fine < test.minFine || fine > test.maxFine {
					t.Errorf("%s: want a fraction of %g to %g to be not worse", test.name, test.minFine, test.maxFine)
				}
			}
		})
	}
}

func compareTwo(before, after Report, allowed float64) (Comparison, error) {
	return Compare([]Result{{Report: before, Name: "first run"}}, Result{Report: after, Name: "second run"}, allowed)
}

func mustCompare(t *testing.T, before, after Report) (Comparison, string) {
	t.Helper()
	c, err := compareTwo(before, after, 0.05)
	etcdtest.OK(t, err)
	return c, checkedText(t, c)
}

// checkedText returns the text of a comparison, after checking what holds for all of them.
func checkedText(t *testing.T, c Comparison) string {
	t.Helper()
	var out strings.Builder
	etcdtest.OK(t, c.WriteText(&out))
	text := out.String()

	if slices.ContainsFunc(c.Figures, func(f FigureChange) bool { return f.Low < -1 || f.Change < -1 }) {
		t.Errorf("a change is below -100 %%:\n%s", text)
	}
	if strings.Contains(text, "NaN") || strings.Contains(text, "Inf") {
		t.Errorf("a value is not a number:\n%s", text)
	}

	out.Reset()
	etcdtest.OK(t, c.WriteJSON(&out))
	var decoded ComparisonJSON
	etcdtest.OK(t, json.Unmarshal([]byte(out.String()), &decoded))
	words := map[string]string{"worse": "result: WORSE", "not_worse": "result: not worse", "inconclusive": "too noisy to tell"}
	if want, known := words[decoded.Verdict]; !known || !strings.Contains(text, want) {
		t.Errorf("the JSON has the verdict %q:\n%s", decoded.Verdict, text)
	}
	return text
}
