package benchmark

// This file compares two versions that were measured in turn. Noise then hits both alike, and is as likely to favour
// the one as the other in any pair of runs. So it needs no model: a figure is worse if it is worse in more pairs than
// the toss of a coin explains. This is the sign test.

import (
	"fmt"
	"math"
	"reflect"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

const (
	// minPairs is the smallest number of pairs whose agreement counts. Five agree by chance once in 32 times.
	minPairs = 5
	// maxChance is how likely noise may be to make one figure worse, given enough pairs.
	maxChance = 0.01
)

// minFigure is the latency of the fastest operation. Other programs delay most operations of a run, but hardly all.
var minFigure = figureSpec{name: "min", resolution: math.Inf(1)}

// CompareInTurn compares runs of a baseline and of a new version that were measured alternately. The allowed argument
// is the tolerated regression, as a fraction such as 0.05.
func CompareInTurn(baseline, after []Result, allowed float64) (Comparison, error) {
	pairs, err := pairByTime(baseline, after)
	if err != nil {
		return Comparison{}, err
	}

	c := Comparison{allowed: allowed, inTurn: true, Figures: figuresOfPairs(pairs, allowed)}
	if c.Difference, err = firstDifferences(pairs); err != nil {
		return Comparison{}, err
	}

	// Random load falls on the new run in about half of the pairs. Only a load that follows it is an excuse.
	c.excuseByLoad(pairs, len(pairs)-maxDissent(len(pairs)))

	for _, p := range pairs {
		c.baseline = append(c.baseline, p.before.Name)
		for _, change := range environmentChanges(p.before.Report, p.after.Report) {
			c.environment = lists.AppendNew(c.environment, change)
		}

		for _, run := range []Result{p.before, p.after} {
			for _, problem := range reliabilityProblems(run.Report) {
				c.warnings = append(c.warnings, run.Name+": "+problem)
				c.unreliable = true
			}
		}
	}

	aborted := func(r Result) bool { return endedByFailure(r.Report) }
	c.aborted = slices.ContainsFunc(after, aborted) && !slices.ContainsFunc(baseline, aborted)
	return c, nil
}

// pairByTime pairs the first run of each side, then the second, and so on. Either side may begin a pair.
func pairByTime(baseline, after []Result) ([]pair, error) {
	if len(baseline) != len(after) || len(after) < minPairs {
		return nil, fmt.Errorf("there are %d and %d results, but both sides need the same number, and at least %d",
			len(baseline), len(after), minPairs)
	}

	byStart := func(a, b Result) int { return a.Started.Compare(b.Started) }
	baseline = slices.SortedStableFunc(slices.Values(baseline), byStart)
	after = slices.SortedStableFunc(slices.Values(after), byStart)

	var pairs []pair
	var previous Result // the run of the previous pair that started last
	for i := range after {
		if reflect.DeepEqual(baseline[i].Report, after[i].Report) {
			return nil, fmt.Errorf("%s and %s are the same result", baseline[i].Name, after[i].Name)
		}

		runs := []Result{baseline[i], after[i]}
		if first := slices.MinFunc(runs, byStart); i > 0 && !first.Started.After(previous.Started) {
			return nil, fmt.Errorf("the runs were not measured in turn: %s started no later than %s, which belongs to the pair before",
				first.Name, previous.Name)
		}

		previous = slices.MaxFunc(runs, byStart)
		pairs = append(pairs, pair{before: baseline[i], after: after[i]})
	}
	return pairs, nil
}

// firstDifferences describes the first run whose settings differ from those of the first new run. The runs of one
// side come from one command, so the others would repeat it.
func firstDifferences(pairs []pair) ([]string, error) {
	var first []string
	for _, p := range pairs {
		for _, run := range []Result{p.before, p.after} {
			differences, err := differencesBetween(run, pairs[0].after)
			if err != nil {
				return nil, err
			}
			if len(first) == 0 {
				first = differences
			}
		}
	}
	return first, nil
}

func figuresOfPairs(pairs []pair, allowed float64) []FigureChange {
	shown := func(name string, value func(Report) *float64) FigureChange {
		f, _ := medianChange(name, pairs, value)
		return f
	}
	judged := func(figure figureSpec, value func(Report) *float64) FigureChange {
		f, changes := medianChange(figure.name, pairs, value)
		if len(changes) < minPairs {
			f.undecided = true
			return f
		}

		ignored := maxDissent(len(changes))
		f.Low, f.High = changes[ignored], changes[len(changes)-1-ignored]
		return figure.decide(f, allowed)
	}

	// The fastest operation matters to nobody by itself. It only decides if noise hides the median.
	median := judged(medianFigure, func(r Report) *float64 { return r.Latency.P50 })
	minOf := func(r Report) *float64 { return r.Latency.Min }
	fastest := shown(minFigure.name, minOf)
	if median.undecided {
		fastest = judged(minFigure, minOf)
	}

	return []FigureChange{
		judged(throughputFigure, func(r Report) *float64 { return new(r.correctedThroughput()) }),
		fastest,
		median,
		shown("p95", func(r Report) *float64 { return r.Latency.P95 }),
		judged(p99Figure, func(r Report) *float64 { return r.Latency.P99 }),
		shown("p99.9", func(r Report) *float64 { return r.Latency.P999 }),
		shown("max", func(r Report) *float64 { return r.Latency.Max }),
		compareErrorsInTurn(pairs, allowed),
		compareMishaps(pairs, func(a, b Report) FigureChange {
			f, _ := compareStalls(a, b, allowed)
			return f
		}),
	}
}

// medianChange returns the medians of a figure's values and of its changes, over the pairs that have it. It also
// returns those changes, in ascending order.
func medianChange(name string, pairs []pair, value func(Report) *float64) (FigureChange, []float64) {
	var before, after, changes []float64
	for _, p := range pairs {
		if f := newFigureChange(name, value(p.before.Report), value(p.after.Report)); !math.IsNaN(f.Change) {
			before, after, changes = append(before, f.Before), append(after, f.After), append(changes, f.Change)
		}
	}
	if len(changes) == 0 {
		return newFigureChange(name, nil, nil), nil
	}

	slices.Sort(changes)
	f := newFigureChange(name, new(medianOf(before)), new(medianOf(after)))
	f.Change = medianOf(changes)
	return f, changes
}

// compareErrorsInTurn needs no vote if only the new version refused operations, because noise does not cause that.
func compareErrorsInTurn(pairs []pair, allowed float64) FigureChange {
	f := compareMishaps(pairs, func(before, after Report) FigureChange { return compareErrors(before, after, allowed) })

	refusedBefore := slices.ContainsFunc(pairs, func(p pair) bool { return p.before.hasRefusals() })
	refusedAfter := slices.ContainsFunc(pairs, func(p pair) bool { return p.after.hasRefusals() })
	if f.undecided && refusedAfter && !refusedBefore {
		f.Worse, f.undecided = true, false
	}
	return f
}

// compareMishaps judges a figure such as the stalls, which most runs do not have. A regression may show in only a
// few pairs, so those in which neither side is worse have no vote. The values that it returns are means.
func compareMishaps(pairs []pair, compare func(before, after Report) FigureChange) FigureChange {
	changes := lists.Map(pairs, func(p pair) FigureChange { return compare(p.before.Report, p.after.Report) })
	worse := lists.Count(changes, func(f FigureChange) bool { return f.Worse })
	better := lists.Count(pairs, func(p pair) bool { return compare(p.after.Report, p.before.Report).Worse })

	before := mean(lists.Map(changes, func(f FigureChange) float64 { return f.Before }))
	after := mean(lists.Map(changes, func(f FigureChange) float64 { return f.After }))
	f := newFigureChange(changes[0].Name, &before, &after)

	f.judged = !math.IsNaN(before + after)
	f.Worse = worse+better >= minPairs && better <= maxDissent(worse+better)
	f.undecided = !f.Worse && worse > better
	return f
}

// maxDissent returns how many of n pairs may contradict the others, without chance explaining the agreement of the rest.
func maxDissent(n int) int {
	// These are the terms of the binomial distribution. They are logarithms, because 2 to the power of -n can underflow.
	term := -float64(n) * math.Ln2
	chance := math.Exp(term)

	for dissent := 0; ; dissent++ {
		term += math.Log(float64(n-dissent) / float64(dissent+1))
		if chance += math.Exp(term); chance > maxChance {
			return dissent
		}
	}
}
