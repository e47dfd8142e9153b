package benchmark

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// Search describes how to search for the highest rate that meets the targets.
type Search struct {
	From, Most float64       // starting rate and maximum rate, in operations per second
	Step       time.Duration // how long each rate is tried
}

// minOpsForP99 is the number of operations needed for a 99th percentile.
const minOpsForP99 = 100

// minAchievedFraction is the fraction of the offered rate that a search step must achieve. It is
// below 1 because the measured duration includes the wait for the last responses.
const minAchievedFraction = 0.95

// searchPrecision ends a search once the lowest failing rate is within this fraction of the highest
// passing rate.
const searchPrecision = 0.1

// FindRate searches for the highest rate at which the benchmark meets its SLO and stays within the
// allowed error rate. It returns the report for that rate, or for the starting rate if no rate
// passed. Report.Search lists all the rates that were tried.
func FindRate(ctx context.Context, c Config, s Search) (Report, error) {
	report, err := s.run(ctx, c)
	return report.Conclude(ctx, err), err
}

func (s Search) run(ctx context.Context, c Config) (Report, error) {
	slo := c.SLO
	switch {
	case slo.P99Seconds == 0 && !slo.AskErrorRate:
		return Report{}, errors.New("a rate search needs an SLO for the p99 latency or the error rate")
	case !(s.From > 0 && s.Most >= s.From), s.Step < time.Second:
		return Report{}, fmt.Errorf("the starting rate (%s) must be above 0 and must not exceed the maximum rate (%s), and each step (%v) must last at least 1s",
			formatSetting(s.From), formatSetting(s.Most), s.Step)
	case s.Most > maxRate:
		return Report{}, fmt.Errorf("the maximum rate (--find-most) must not exceed %d", int(maxRate))
	case s.From*s.Step.Seconds() < minOpsForP99:
		return Report{}, fmt.Errorf("the first step (%s operations per second for %v) is too small: measuring a p99 needs %d operations; "+
			"increase the starting rate or the step duration", formatSetting(s.From), s.Step, minOpsForP99)
	}

	c.Ops, c.Duration, c.first = 0, s.Step, firstStatuses{}
	// Clear the throughput targets. Otherwise, every step below the target rate would miss the SLO.
	c.SLO.ReadThroughput, c.SLO.WriteThroughput = 0, 0

	// A workload that creates its keys must find none of them, so each of its steps is a separate run.
	if !c.needsKeys() {
		return s.tryRates(func(rate float64) (Report, error) {
			c.Rate = rate
			return Run(ctx, c)
		})
	}

	// The steps of the other workloads share one run, so that its keys are written only once.
	c.Rate = s.From
	e, selfCheck := selectEngine(c)
	return execute(ctx, c, e, selfCheck, func(r *run) (Report, error) {
		return s.tryRates(func(rate float64) (Report, error) {
			r.c.Rate = rate
			report, err := r.measure()
			return report.Conclude(ctx, err), err
		})
	})
}

// tryRates doubles the rate until a step fails, and then bisects. measureAt runs one step.
func (s Search) tryRates(measureAt func(rate float64) (Report, error)) (Report, error) {
	var steps []SearchStep
	var best Report
	highestPassing, lowestFailing, rate := 0.0, 0.0, s.From // lowestFailing is 0 until a rate fails

	for lowestFailing == 0 && highestPassing < s.Most || highestPassing > 0 && lowestFailing > highestPassing*(1+searchPrecision) {
		r, err := measureAt(rate)
		best.Growth = r.Growth // It includes the earlier steps.
		if err != nil {
			if best.Schema == "" {
				best = r // The partial report says what the step left behind.
			}
			return best, fmt.Errorf("%w\nthe search stopped at %s operations per second", err, formatNumber(rate))
		}

		achieved := r.keptUp() || r.Schedule.Achieved >= minAchievedFraction*rate
		met := r.Outcome == OutcomePassed && achieved
		steps = append(steps, SearchStep{Rate: rate, Throughput: r.Throughput, P99: r.Latency.P99, ErrorRate: r.Operations.ErrorRate(), Met: met})
		if met || best.Schema == "" {
			best = r
		}
		best.Search = steps

		if met {
			highestPassing = rate
		} else {
			lowestFailing = rate
		}
		rate = (highestPassing + lowestFailing) / 2
		if lowestFailing == 0 {
			rate = min(highestPassing*2, s.Most)
		}
	}
	return best, nil
}
