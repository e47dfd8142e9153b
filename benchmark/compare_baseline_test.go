package benchmark

import (
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/golden"
)

// compareWithBaseline names the runs of the baseline "run 1" and so on.
func compareWithBaseline(t *testing.T, baseline []Report, after Report) (Comparison, string) {
	t.Helper()
	var named []Result
	for i, r := range baseline {
		named = append(named, Result{Report: r, Name: fmt.Sprint("run ", i+1)})
	}
	c, err := Compare(named, Result{Report: after, Name: "new"}, 0.05)
	etcdtest.OK(t, err)
	return c, checkedText(t, c)
}

func testAccuracyWithFiveRuns(t *testing.T) {
	const (
		comparisons  = 200
		addedLatency = 1 - 1/1.3 // the loss of speed that adds 30 %
	)

	for _, test := range []struct {
		name                        string
		run                         simulatedRun
		maxFalse, minFine, minFound float64
	}{
		// With 1.8 % of false alarms, 19 in 20 series of twenty comparisons have at most one.
		{name: "fixed rate", run: simulatedRun{seconds: 20, rate: 150}, maxFalse: 0.018, minFine: 0.3, minFound: 0.95},
		{name: "full speed", run: simulatedRun{seconds: 20}, maxFalse: 0.018, minFine: 0.3, minFound: 0.95},
		// A single run is no baseline for these, and 30 % drown in their noise. They must not pass.
		{name: "runs differ by 10 %", run: simulatedRun{seconds: 20, rate: 150, drift: 0.1}, maxFalse: 0.05},
		{name: "runs differ by 10 % at full speed", run: simulatedRun{seconds: 20, drift: 0.1}, maxFalse: 0.05},
	} {
		rng := rand.New(rand.NewPCG(2, 0))
		slower := test.run
		slower.loss = addedLatency

		counts := map[string]float64{}
		for range comparisons {
			var baseline []Report
			for range 5 {
				baseline = append(baseline, test.run.report(rng))
			}
			equal, slow := test.run.report(rng), slower.report(rng)

			count := func(name string, baseline []Report, after Report) {
				c, _ := compareWithBaseline(t, baseline, after)
				counts[name+" "+verdictName(c.Regressed(), c.Inconclusive())]++
			}
			count("pair", baseline[:1], equal)
			count("equal", baseline, equal)
			count("slow", baseline, slow)
			count("outlier", append(baseline[:4:4], slower.report(rng)), slow)
		}

		t.Logf("%s, of %d: %v", test.name, comparisons, counts)
		rate := func(name string) float64 { return counts[name] / comparisons }
		if rate("equal worse") > test.maxFalse || rate("equal not_worse") < test.minFine {
			t.Errorf("%s: too few equal runs pass", test.name)
		}
		if rate("slow worse") < test.minFound || rate("slow not_worse") > 0.01 {
			t.Errorf("%s: too many slow runs pass", test.name)
		}
		if rate("outlier worse") < 0.8*test.minFound || rate("outlier not_worse") > 0.01 {
			t.Errorf("%s: an outlier hides too many slow runs", test.name)
		}
	}
}

// slowerBy returns steady runs whose latencies are multiplied by the factors.
func slowerBy(factors ...float64) (runs []Report) {
	for _, factor := range factors {
		r := steadyReport()
		r.Latency = Distribution{P50: new(0.002 * factor), P99: new(0.005 * factor)}
		for i := range r.Series {
			r.Series[i].P50, r.Series[i].P99 = r.Latency.P50, r.Latency.P99
		}
		runs = append(runs, r)
	}
	return runs
}

func TestCompareWithSeveralRuns(t *testing.T) {
	const worse, fine, noisy = "result: WORSE", "result: not worse", "too noisy to tell"
	quiet := slowerBy(0.98, 0.99, 1.01, 1.02)
	with := func(change func(*Report)) []Report {
		odd := slowerBy(1.31)[0]
		change(&odd)
		return append(slices.Clone(quiet), odd)
	}
	interrupt := func(r *Report) { r.Interrupted, r.Series, r.Tenths, r.Duration = true, r.Series[:1], nil, 1 }

	for name, test := range map[string]struct {
		baseline []Report
		factor   float64
		want     []string
	}{
		"unchanged":          {quiet, 1, []string{fine, "baseline: run 1, run 2, run 3, run 4\n"}},
		"slower":             {quiet, 1.3, []string{worse}},
		"two runs":           {quiet[:2], 1.3, []string{worse}},
		"two distant runs":   {slowerBy(1, 2), 1.3, []string{noisy}},
		"within the noise":   {slowerBy(0.8, 0.9, 1, 1.1, 1.2), 1.3, []string{noisy}},
		"amid the noise":     {slowerBy(0.8, 0.9, 1.01, 1.1, 1.2), 1, []string{noisy}},
		"beyond the noise":   {slowerBy(0.8, 0.9, 1, 1.1, 1.2), 3, []string{worse}},
		"a slow outlier":     {slowerBy(1, 9, 1.01, 1.02, 0.99), 1.3, []string{worse, "run 2: its p50 is an outlier"}},
		"a fast outlier":     {slowerBy(0.5, 1.01, 1.02, 0.99), 1, []string{fine, "run 1: its p50 is an outlier"}},
		"an interrupted run": {with(interrupt), 1.3, []string{worse, "run 5 is no valid baseline: incomplete"}},
		"an aborted run":     {with(func(r *Report) { r.Stopped = "no quorum" }), 1, []string{fine, "run 5 is no valid baseline: incomplete: no quorum"}},
		"a run with errors":  {with(func(r *Report) { r.Operations.Failed = 9000 }), 1.3, []string{worse, "run 5 is no valid baseline"}},
		"the new run itself": {slowerBy(1, 1.3), 1.3, []string{worse, "run 2 is no valid baseline: it is the new result itself"}},
		"only the new run":   {slowerBy(1), 1, []string{fine, "it is the new result itself"}},
		"nothing usable":     {append(slowerBy(1.3), with(func(r *Report) { r.Interrupted = true })[4]), 1.3, []string{noisy}},
		"a newer run":        {with(func(r *Report) { r.Started = r.Started.AddDate(1, 0, 0) }), 1, []string{"run 5 is newer than new"}},
		"copies":             {slowerBy(1, 1, 1, 1, 1.4), 1.3, []string{noisy, "run 2 is no valid baseline: it repeats"}},
		"other settings":     {with(func(r *Report) { r.Settings.Rate = 5 }), 1, []string{"different rate: 5, then none (run 5, then new)"}},
	} {
		_, text := compareWithBaseline(t, test.baseline, slowerBy(test.factor)[0])
		for _, want := range test.want {
			if !strings.Contains(text, want) {
				t.Errorf("%s: want %q:\n%s", name, want, text)
			}
		}
	}
}

func TestNamesAreNoSettings(t *testing.T) {
	runs := slowerBy(1, 1.01)
	runs[0].Identity = Identity{Scenario: "before", Labels: map[string]string{"commit": "a"}}
	runs[1].Identity = Identity{Scenario: "after", Labels: map[string]string{"commit": "b"}}
	runs[0].Cluster, runs[1].Cluster = "stock", "tuned"

	if c, text := mustCompare(t, runs[0], runs[1]); len(c.Difference) > 0 {
		t.Errorf("the command would refuse the runs:\n%s", text)
	}
}

func TestComparisonJSONKeepsItsShape(t *testing.T) {
	after := slowerBy(1.5)[0]
	after.Latency.P99, after.Operations = nil, Operations{}
	c, _ := compareWithBaseline(t, slowerBy(1, 1.01, 0.99), after)

	var out strings.Builder
	etcdtest.OK(t, c.WriteJSON(&out))
	// The last digits of a range depend on the processor.
	ranges := regexp.MustCompile(`("(low|high)": )[-\d][^,\n]*`)
	golden.Check(t, "testdata/comparison.txt", ranges.ReplaceAllString(out.String(), "${1}NUMBER"))
}
