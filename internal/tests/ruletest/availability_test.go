package ruletest

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const availabilityRecord = "etcd_monitor:availability:ratio"

// All times are in seconds. The figure is taken over the run, which follows the exporters' start.
const runStart, runLength, runEnd = 300, 1200, runStart + runLength

// period is a time in which a cluster has a state, or seems to have it.
type period struct {
	from, to int
	state    string
}

// notRunning is the state of an exporter that cannot be scraped.
const notRunning = ""

// witness is an exporter. The first of its periods that covers a second decides, and otherwise the cluster is available.
type witness struct {
	identity string
	periods  []period
}

func (w witness) stateAt(second int) string {
	for _, p := range w.periods {
		if p.from <= second && second < p.to {
			return p.state
		}
	}
	return "available"
}

func seeing(outages []period, own ...period) witness {
	return witness{identity: "a", periods: slices.Concat(own, outages)}
}

// series returns what Prometheus stores if it scrapes the exporter at a random phase.
func (w witness) series(r *rand.Rand, labels string, scrape int) string {
	states := []string{"available", "no_quorum", "unreachable", "nospace", "corrupt", "unobserved"}
	seconds, values := map[string]int{}, map[string][]string{}
	phase, counted := r.IntN(scrape), 0

	for now := range runEnd + 1 {
		state := w.stateAt(now)
		if state == notRunning {
			seconds, counted = map[string]int{}, now+1
		}

		// During an outage, the counters are up to five seconds behind.
		if state == "available" || (now+phase)%7 == 0 || now-counted > 5 {
			for ; counted < now; counted++ {
				seconds[w.stateAt(counted)]++
			}
		}

		seconds["identity"] = 1
		for _, name := range append(states, "identity") {
			switch {
			case now%scrape != phase:
				values[name] = append(values[name], "_")
			case state == notRunning:
				values[name] = append(values[name], "stale")
			default:
				values[name] = append(values[name], fmt.Sprint(seconds[name]))
			}
		}
	}

	lines := input("etcd_monitor_cluster_identity", fmt.Sprintf("%s,subject=%q", labels, w.identity), strings.Join(values["identity"], " "))
	for _, state := range states {
		lines += input("etcd_monitor_cluster_availability_seconds_total", fmt.Sprintf("%s,status=%q", labels, state), strings.Join(values[state], " "))
	}
	return lines
}

// randomOutages returns four outages of 10 s to 2 min. They leave the end of the run free, because the series lags.
func randomOutages(r *rand.Rand) (outages []period, availability float64) {
	const slot = 210
	availability = 1
	for i, state := range []string{"no_quorum", "unreachable", "nospace", "no_quorum"} {
		length := 10 + r.IntN(111)
		from := runStart + i*slot + r.IntN(slot-length)
		outages = append(outages, period{from: from, to: from + length, state: state})
		availability -= float64(length) / runLength
	}
	return outages, availability
}

// somePeriod returns a period of up to five minutes that begins in the first half of the run.
func somePeriod(r *rand.Rand, state string) period {
	from := runStart + r.IntN(runLength/2)
	return period{from: from, to: from + 10 + r.IntN(290), state: state}
}

// restartDuring returns a restart that begins during an outage.
func restartDuring(r *rand.Rand, outage period) period {
	from := outage.from + r.IntN(outage.to-outage.from)
	return period{from: from, to: from + 5 + r.IntN(60), state: notRunning}
}

// witnessSetups are the exporters of one name, given the outages of its cluster.
var witnessSetups = map[string]func(r *rand.Rand, outages []period) []witness{
	"one exporter":  func(_ *rand.Rand, o []period) []witness { return []witness{seeing(o)} },
	"two exporters": func(_ *rand.Rand, o []period) []witness { return []witness{seeing(o), seeing(o)} },
	"one restarted": func(r *rand.Rand, o []period) []witness {
		return []witness{seeing(o), seeing(o, restartDuring(r, o[0]), somePeriod(r, notRunning))}
	},
	"one replaced": func(r *rand.Rand, o []period) []witness {
		gap := restartDuring(r, o[1])
		return []witness{seeing(o), seeing(o, period{from: gap.from, to: runEnd + 1}), seeing(o, period{to: gap.to})}
	},
	"one cut off": func(r *rand.Rand, o []period) []witness {
		return []witness{seeing(o), seeing(o, somePeriod(r, "unreachable"), somePeriod(r, "no_quorum"))}
	},
	"one refused": func(r *rand.Rand, o []period) []witness {
		return []witness{seeing(o), seeing(o, somePeriod(r, "unobserved"))}
	},
	"a healthy namesake": func(_ *rand.Rand, o []period) []witness { return []witness{seeing(o), {identity: "b"}} },
}

func witnessSeries(r *rand.Rand, cluster, scrape int, witnesses []witness) (lines string) {
	for i, w := range witnesses {
		lines += w.series(r, fmt.Sprintf(`cluster="%d",job="monitor",instance="%d"`, cluster, i), scrape)
	}
	return lines
}

// judgeAtEndOfRun has promtool evaluate the rules, and expects no result from any of the queries at the end of the run.
func judgeAtEndOfRun(t *testing.T, rules []rule, evaluation, inputs string, queries ...string) {
	t.Helper()
	text := fmt.Sprintf("rule_files: [../rules.yml]\nevaluation_interval: %s\ntests:%s %q\n    interval: 1s\n", evaluation, nextTest, t.Name()) +
		"    input_series:\n" + inputs + "    promql_expr_test:\n"
	for _, query := range queries {
		text += expectation(fmt.Sprint(runEnd, "s"), query)
	}
	promtool(t, "test", "rules", withRules(t, map[string][]rule{"rules.yml": rules}, "test.yml", text)[0])
}

var overRun = fmt.Sprintf("%s[%ds]", availabilityRecord, runLength)

var availabilityBatches = flag.Int("availability-batches", 1, "how many batches of five runs judge the recorded availability in each setup")

// promtool limits the samples of a query, and so the number of clusters in a test.
const runsPerBatch = 5

func TestRecordedAvailabilityIsCloseToTheTruth(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	for _, c := range []struct {
		scrape     int
		evaluation string
		two        float64 // the largest error with two exporters of the cluster, in percentage points
	}{
		{scrape: 15, evaluation: "10s", two: 1},
		{scrape: 15, evaluation: "1m", two: 1},
		{scrape: 30, evaluation: "10s", two: 1},
		{scrape: 60, evaluation: "10s", two: 1},
		{scrape: 120, evaluation: "10s", two: 7}, // The scrapes are too far apart to tell a real outage from a cut-off exporter.
	} {
		for name, setup := range witnessSetups {
			t.Run(fmt.Sprintf("%ds/%s/%s", c.scrape, c.evaluation, name), func(t *testing.T) {
				t.Parallel()
				limit := c.two
				if name == "one exporter" || name == "a healthy namesake" {
					limit = 1
				}
				points := "100 * (avg_over_time(" + overRun + ") - truth)"

				r := rand.New(rand.NewPCG(1, uint64(c.scrape)))
				for range *availabilityBatches {
					var inputs string
					for run := range runsPerBatch {
						outages, truth := randomOutages(r)
						inputs += witnessSeries(r, run, c.scrape, setup(r, outages)) +
							input("truth", fmt.Sprintf(`cluster="%d"`, run), fmt.Sprintf("_x%d %g", runEnd, truth))
					}
					judgeAtEndOfRun(t, rulesOf(t, exporterRules), c.evaluation, inputs, fmt.Sprintf("%s and abs(%[1]s) > %g", points, limit), "truth unless "+points)
				}
			})
		}
	}
}

func TestRecordedAvailabilityNeitherInventsNorHides(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	during := func(from, to int, state string) period {
		return period{from: runStart + from, to: runStart + to, state: state}
	}
	blip := []period{during(400, 410, "no_quorum")}

	// Each of these has a result if the series is wrong.
	var (
		notPerfect = fmt.Sprintf("min_over_time(%s) != 1 or count_over_time(%[1]s) < %d or absent(%s)", overRun, runLength/10, availabilityRecord)
		hidden     = "absent(avg_over_time(" + overRun + ") < 0.999)"
		outlives   = fmt.Sprintf("count_over_time(%s[%ds]) or absent_over_time(%s)", availabilityRecord, runLength-600-130, overRun)
		exists     = "count_over_time(" + overRun + ")"
	)

	for name, c := range map[string]struct {
		witnesses []witness
		wrong     string
	}{
		"one is cut off":       {witnesses: []witness{seeing(nil), seeing(nil, during(100, 700, "unreachable"))}, wrong: notPerfect},
		"cut off in turn":      {witnesses: []witness{seeing(nil, during(100, 300, "unreachable")), seeing(nil, during(600, 900, "no_quorum"))}, wrong: notPerfect},
		"one replaces another": {witnesses: []witness{seeing(nil, during(600, 9999, notRunning)), seeing(nil, during(-runStart, 300, notRunning))}, wrong: notPerfect},
		"a short outage":       {witnesses: []witness{seeing(blip)}, wrong: hidden},
		"one missed it":        {witnesses: []witness{seeing(blip), seeing(blip, during(395, 415, notRunning))}, wrong: hidden},
		"one started after it": {witnesses: []witness{seeing(blip), seeing(blip, during(-runStart, 411, notRunning))}, wrong: hidden},
		"the exporter dies":    {witnesses: []witness{seeing(nil, during(600, 9999, notRunning))}, wrong: outlives},
		"its login expires":    {witnesses: []witness{seeing(nil, during(480, 9999, "unobserved"))}, wrong: outlives},
		"it never observes":    {witnesses: []witness{seeing(nil, during(-runStart, 9999, "unobserved"))}, wrong: exists},
	} {
		for _, scrape := range []int{15, 120} {
			t.Run(fmt.Sprintf("%s/%ds", name, scrape), func(t *testing.T) {
				t.Parallel()
				r := rand.New(rand.NewPCG(2, uint64(scrape)))
				judgeAtEndOfRun(t, rulesOf(t, exporterRules), "10s", witnessSeries(r, 0, scrape, c.witnesses), c.wrong)
			})
		}
	}
}
