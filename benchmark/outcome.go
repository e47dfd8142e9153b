package benchmark

import (
	"context"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

// Outcome describes how a run ended. It determines the exit code, and appears in the report and the
// pushed metrics.
type Outcome string

// The outcomes of a run.
const (
	OutcomePassed        Outcome = "passed"
	OutcomeMissed        Outcome = "missed"       // an objective was missed
	OutcomeInconclusive  Outcome = "inconclusive" // too few operations to judge an objective
	OutcomeTooManyErrors Outcome = "too_many_errors"
	OutcomeFailed        Outcome = "failed" // the run did not start, or ended with an error
	OutcomeInterrupted   Outcome = "interrupted"
)

// Successful reports whether the benchmark itself worked, whether or not it met its objectives.
func (o Outcome) Successful() bool {
	return o == OutcomePassed || o == OutcomeMissed || o == OutcomeInconclusive
}

// incomplete reports whether the run ended early, so that any results are partial.
func (o Outcome) incomplete() bool { return o == OutcomeFailed || o == OutcomeInterrupted }

// Conclude returns a copy of the report with Outcome and Reason set. It takes the run's context and
// the error that ended the run, if any. Run and FindRate already call it.
func (r Report) Conclude(ctx context.Context, failure error) Report {
	r.Outcome, r.Reason = r.decide(ctx, failure)
	if r.Outcome.Successful() {
		return r
	}

	// A failed run meets no objective, however fast its successful operations were.
	r.SLOs = slices.Clone(r.SLOs)
	for i := range r.SLOs {
		r.SLOs[i].Met = false
	}
	return r
}

func (r Report) decide(ctx context.Context, failure error) (outcome Outcome, reason string) {
	definitelyMissed := func(s SLOResult) bool { return s.Asked && !s.Met && !r.tooFewSamples(s) }
	noRatePassed := len(r.Search) > 0 && !slices.ContainsFunc(r.Search, func(s SearchStep) bool { return s.Met })

	switch {
	case failure != nil && ctx.Err() != nil:
		return OutcomeInterrupted, failure.Error()
	case failure != nil:
		return OutcomeFailed, failure.Error()
	case r.TooManyErrors():
		format := func(percent float64) string { return formatNumber(percent) + "%" }
		failed, allowed := display.FormatDistinct(100*r.Operations.ErrorRate(), 100*r.MaxErrors, format, "%")
		return OutcomeTooManyErrors, failed + " of the operations failed or were never sent, more than the allowed " + allowed
	case slices.ContainsFunc(r.SLOs, definitelyMissed):
		return OutcomeMissed, "an SLO was missed"
	case r.Missed():
		return OutcomeInconclusive, "there were too few operations to judge an SLO"
	case noRatePassed:
		return OutcomeMissed, "no rate passed: the run did not keep up with the starting rate of " + formatValue("throughput", r.Search[0].Rate)
	}
	return OutcomePassed, ""
}
