package benchmark

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// The corpus has a directory for each half, host and pace, and a file for each staged fault. The limits of the
// comparison were chosen on the tuning half. The manual gives the rates on the reporting half.
const (
	corpusDir     = "testdata/runs"
	tuningHalf    = "tuning"
	reportingHalf = "reporting"
)

// equalRuns are the baselines. One brief pause is no regression.
var equalRuns = []string{"unchanged-1", "unchanged-2", "pause"}

// recordedPair is two real runs with the same settings.
type recordedPair struct {
	name          string
	staged        string // the second run's fault, or "equal"
	before, after Report
}

func recordedPairs(t *testing.T, half string) (pairs []recordedPair) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(corpusDir, half, "*", "*.json"))
	etcdtest.OK(t, err)

	for _, file := range files {
		run := strings.TrimSuffix(filepath.Base(file), ".json")
		staged := run
		if slices.Contains(equalRuns, run) {
			staged = "equal"
		}

		for _, baseline := range equalRuns {
			if baseline != run {
				before := readRecordedRun(t, filepath.Join(filepath.Dir(file), baseline+".json"))
				pairs = append(pairs, recordedPair{name: file + " after " + baseline, staged: staged, before: before, after: readRecordedRun(t, file)})
			}
		}
	}

	if len(pairs) == 0 {
		t.Fatalf("no runs in %s", half)
	}
	return pairs
}

func readRecordedRun(t *testing.T, file string) Report {
	t.Helper()
	text, err := os.ReadFile(file)
	etcdtest.OK(t, err)
	r, err := ReadReport(strings.NewReader(string(text)))
	etcdtest.OK(t, err)
	return r
}

// The machine's speed drifted between the runs. Most of the equal pairs that are rejected differ as much as a
// staged loss does, and the staged losses that pass follow a baseline that was as slow, or ran on a busier host.
func TestCompareAccuracyOnRecordedRuns(t *testing.T) {
	for half, want := range map[string]map[string]int{
		tuningHalf:    {"equal": 4, "slow-tail": 12, "less-throughput": 10, "errors": 12},
		reportingHalf: {"equal": 3, "slow-tail": 11, "less-throughput": 11, "errors": 12},
	} {
		rejected, total := map[string]int{}, map[string]int{}
		for _, p := range recordedPairs(t, half) {
			c, text := mustCompare(t, p.before, p.after)
			total[p.staged]++
			if c.Regressed() {
				rejected[p.staged]++
			}
			if c.Regressed() == (p.staged == "equal") {
				t.Logf("%s gets the wrong verdict:\n%s", p.name, text)
			}
		}

		for staged := range total {
			if rejected[staged] != want[staged] {
				t.Errorf("%s, %s: %d of %d pairs are rejected, want %d", half, staged, rejected[staged], total[staged], want[staged])
			}
		}
	}
}

// scaled returns the run with higher latencies and fewer operations in the given seconds.
func scaled(r Report, from, to int, tail, operations float64) Report {
	r.Series = slices.Clone(r.Series)
	for i := from; i < to; i++ {
		p := &r.Series[i]
		r.Throughput -= float64(p.Ops) * (1 - operations) / r.Duration
		p.Ops = int64(float64(p.Ops) * operations)
		p.Max *= tail
		if p.P99 != nil {
			p.P99 = new(*p.P99 * tail)
		}
	}
	return r
}

// Both runs of these pairs come from the same recording, so the machine's drift between runs plays no part.
func TestBaselineOutlierDoesNotHideRegression(t *testing.T) {
	files, err := filepath.Glob(filepath.Join(corpusDir, "*", "*", "unchanged-*.json"))
	if err != nil || len(files) == 0 {
		t.Fatalf("no runs: %v", err)
	}

	for _, file := range files {
		run := readRecordedRun(t, file)
		seconds, tail := len(run.Series), 2.0
		if pausedByItself := *run.Latency.P99 > 0.1; pausedByItself {
			tail = 3 // One more pause shifts the median of such a baseline.
		}
		losses := map[string]Report{"a slower tail": scaled(run, 0, seconds, tail, 1), "a fifth less throughput": scaled(run, 0, seconds, 1, 0.8)}

		for second := range seconds {
			for _, factor := range []float64{0.1, 30} {
				baseline := scaled(run, second, second+1, factor, min(1, 10/factor))
				for name, after := range losses {
					if c, text := mustCompare(t, baseline, after); !c.Regressed() {
						t.Errorf("%s: %s passes if second %d of the baseline takes %g times as long:\n%s", file, name, second, factor, text)
					}
				}
			}
		}
	}
}

func TestBaselineStallDoesNotHideRegression(t *testing.T) {
	baseline := scaled(steadyReport(), 10, 11, 300, 1) // a stall of three seconds
	for name, after := range map[string]Report{
		"slow period":   scaled(steadyReport(), 30, 35, 8, 1),
		"longer stalls": steadyReportWithStalls(3, 20, 30, 40),
	} {
		if c, text := mustCompare(t, baseline, after); !c.Regressed() {
			t.Errorf("%s passes:\n%s", name, text)
		}
	}
}

// steadyReportWithStalls has stalls that delay too few operations to change a percentile.
func steadyReportWithStalls(length float64, seconds ...int) Report {
	r := steadyReport()
	for _, second := range seconds {
		r.Series[second].Max = length
	}
	return r
}
