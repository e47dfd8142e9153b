package benchmark

import (
	"errors"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

func TestLatencySLOIsNotMetIfManyOperationsFail(t *testing.T) {
	for name, c := range map[string]struct {
		report  Report
		failure error
		outcome Outcome
		verdict string
	}{
		"1 % failed":     {report: Report{Operations: Operations{Failed: 10}, MaxErrors: 0.01}, outcome: OutcomePassed, verdict: "PASS"},
		"more failed":    {report: Report{Operations: Operations{Failed: 11}, MaxErrors: 0.01}, outcome: OutcomeTooManyErrors, verdict: "FAIL"},
		"none may fail":  {report: Report{Operations: Operations{Failed: 1}}, outcome: OutcomeTooManyErrors, verdict: "FAIL"},
		"all may fail":   {report: Report{Operations: Operations{Failed: 11}, MaxErrors: 1}, outcome: OutcomeMissed, verdict: "FAIL"},
		"never sent":     {report: Report{Operations: Operations{NeverSent: 11}, MaxErrors: 1}, outcome: OutcomeMissed, verdict: "FAIL"},
		"missing events": {report: Report{Deliveries: &Deliveries{Received: 990, Missing: 11}}, outcome: OutcomeMissed, verdict: "FAIL"},
		"ended early":    {failure: errors.New("no quorum"), outcome: OutcomeFailed, verdict: "UNKNOWN"},
	} {
		t.Run(name, func(t *testing.T) {
			r := c.report
			r.Operations.Succeeded = 990
			r.Latency = Distribution{Count: 990, P99: new(0.001)}
			r.SLOs = SLO{P99Seconds: 1}.evaluate(r, SLO{})

			r = r.Conclude(t.Context(), c.failure)
			if r.Outcome != c.outcome || r.SLOs[0].Met != (c.outcome == OutcomePassed) {
				t.Errorf("%s: %+v", r.Outcome, r.SLOs)
			}
			assertPrints(t, r, "SLO p99_latency: "+c.verdict, "outcome: "+string(c.outcome))
		})
	}
}

func TestFixedRateRunOmitsDefaultThroughputSLO(t *testing.T) {
	r := Report{Schedule: &Schedule{Offered: 50}, Kinds: []KindReport{{Read: true, Throughput: 25}, {Throughput: 25}}}
	r.SLOs = SLO{WriteThroughput: 20}.evaluate(r, HighThroughputSLO())

	var text strings.Builder
	etcdtest.OK(t, r.WriteText(&text))
	if strings.Contains(text.String(), "read_throughput") {
		t.Error(text.String())
	}
	assertPrints(t, r, "write_throughput: PASS", "SLO p99_latency")
}

func TestRunWithoutSLOPrintsCompletedNotPassed(t *testing.T) {
	r := Report{Operations: Operations{Succeeded: 1000}, Latency: Distribution{Count: 1000, P99: new(3.0)}}
	r.SLOs = SLO{}.evaluate(r, HighThroughputSLO())
	r = r.Conclude(t.Context(), nil)

	var text, asJSON strings.Builder
	etcdtest.OK(t, errors.Join(r.WriteText(&text), r.WriteJSON(&asJSON)))
	if strings.Contains(text.String(), "passed") || !strings.Contains(asJSON.String(), `"outcome": "passed"`) {
		t.Errorf("%s\n%s", &text, &asJSON)
	}
	assertPrints(t, r, "outcome: completed")
}
