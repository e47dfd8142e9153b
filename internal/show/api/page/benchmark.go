package page

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
)

type benchmarkRow struct {
	jobs.Run

	Clock, Rate, P50, P99, Errors, Bottleneck string
	Running                                   bool
}

// maxShownBenchmarks is the maximum number of benchmark runs that the page lists.
const maxShownBenchmarks = 10

func benchmarkRows(runs []jobs.Run, now time.Time) (rows []benchmarkRow) {
	for _, run := range runs[:min(len(runs), maxShownBenchmarks)] {
		row := benchmarkRow{Run: run, Clock: formatTime(run.Started, now), Running: run.State == "running", Rate: unknown, P50: unknown, P99: unknown, Errors: unknown}
		if p := run.Progress; p != nil && p.Throughput > 0 {
			row.Rate = formatCount(float64(int64(p.Throughput)))
		}
		if run.Progress != nil {
			row.State = describeProgress(run.Progress)
		}
		if r := run.Report; r != nil {
			row.P50, row.P99 = formatOptional(r.Latency.P50, display.Seconds), formatOptional(r.Latency.P99, display.Seconds)
			row.Errors, row.Bottleneck = percent(r.Operations.ErrorRate()), r.Bottleneck.What
			if r.Outcome.Successful() && r.Reason != "" {
				row.State += ": " + r.Reason
			}
			if r.Throughput > 0 {
				row.Rate = formatCount(float64(int64(r.Throughput)))
			}
		}
		if run.Error != "" {
			row.State += ": " + run.Error
		}
		if run.Error != "" && run.Outcome != benchmark.OutcomeTooManyErrors {
			row.Errors = unknown
		}

		rows = append(rows, row)
	}
	return rows
}

// describeProgress describes a running benchmark. Each phase estimates only its own end, so only the measurement
// has a countdown.
func describeProgress(p *jobs.Progress) string {
	switch {
	case p.Phase == "clean up":
		return "running, cleaning up"
	case p.Phase != "measure":
		return "running, preparing"
	case p.Left != nil && *p.Left > 0:
		return "running, " + display.Duration(time.Duration(*p.Left*float64(time.Second))) + " left"
	}
	return "running"
}
