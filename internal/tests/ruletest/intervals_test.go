package ruletest

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"math"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/common/model"
	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// tick is the shortest scrape interval, and the resolution of the tests that are generated here.
const tick = 5 * time.Second

// longestInterval is the longest scrape interval that the rules support.
const longestInterval = 2 * time.Minute

var scrapeIntervals = []time.Duration{tick, 15 * time.Second, 30 * time.Second, time.Minute, 90 * time.Second, longestInterval}

// The hardest corner of the matrix, without the alerts whose tests last for hours.
func TestAlertsFireAtLongestScrapeInterval(t *testing.T) {
	suite.Rules(t)
	t.Parallel()
	everyAlertFires(t, longestInterval, asExponential, time.Hour)
}

func TestSoakAlertsWorkForAllIntervalsAndHistogramTypes(t *testing.T) {
	suite.Soak(t, "takes minutes")
	for _, every := range scrapeIntervals {
		t.Run(every.String()+"/elections", func(t *testing.T) {
			t.Parallel()
			elections(t, every)
		})
		for _, s := range []storage{asClassic, asConverted, asExponential, asBoth} {
			t.Run(every.String()+"/"+s.name, func(t *testing.T) {
				t.Parallel()
				everyAlertFires(t, every, s, math.MaxInt64)
				quietDaysAreQuiet(t, every, s)
			})
		}
	}
}

// everyAlertFires scrapes the faults of rules/tests at another interval. Each fault stays as
// it is when its alert fires, and the alert may come later. Some faults are too short to be seen
// at all, so one of those for each rule is enough. Rules whose shortest fault lasts longer than
// limit are left out.
func everyAlertFires(t *testing.T, every time.Duration, s storage, limit time.Duration) {
	t.Helper()
	const patience = 15 * time.Minute

	rules, all := bundled(t), faultsOfTests(t)
	for _, r := range slices.Concat(rules[exporterRules], rules[nativeRules], rules[apiServerRules], rules[volumeRules]) {
		if r.Alert == "" || r.Alert == "EtcdMonitorWatchdog" {
			continue
		}

		faults := slices.DeleteFunc(slices.Clone(all[r.Alert]), func(f fault) bool { return !carries(f.labels, r) })
		if len(faults) > 0 && faults[0].at > limit {
			continue
		}

		out, fired := "no test in rules/tests shows it firing", false
		for _, f := range faults {
			end := model.Duration(f.at + patience)
			text, histograms := s.store(f.head + nextTest + rescraped(f.inputs, every, f.at, time.Duration(end)))
			if histograms == 0 && s != asExponential { // the other storages would repeat the same test
				fired = true
				break
			}
			text += fmt.Sprintf("    promql_expr_test:\n      - {eval_time: %s, expr: 'group(count_over_time(ALERTS%s[%s]))', exp_samples: [{value: 1}]}\n", end, f.labels, end)

			var err error
			out, err = runPromtool(t, "test", "rules", withRules(t, rules, f.file, text)[0])
			if fired = err == nil; fired {
				break
			}
		}
		if !fired {
			t.Errorf("%s, %s, never fires with a scrape every %s and histograms stored as %s:\n%s", r.Alert, r.Labels["severity"], every, s.name, out)
		}
	}
}

// quietDaysAreQuiet scrapes the days without a fault at another interval.
func quietDaysAreQuiet(t *testing.T, every time.Duration, s storage) {
	t.Helper()
	const length = 40 * time.Minute
	for _, file := range unitTests(t, "*_quiet.yml") {
		tests := strings.Split(read(t, file), nextTest)
		for i := 1; i < len(tests); i++ {
			tests[i] = rescraped(tests[i], every, length, length)
		}
		text, _ := s.store(strings.Join(tests, nextTest))
		if 2*every > 3*time.Minute {
			// An outage of a little more than one interval can hit two scrapes, and then looks like
			// one of two intervals, which is longer than the three minutes that a reboot may take.
			text = strings.ReplaceAll(text, `severity!="none"`, `severity!="none",kind!="member_down"`)
		}
		promtool(t, append([]string{"test", "rules"}, withRules(t, bundled(t), filepath.Base(file), text)...)...)
	}
}

// fault is a test in rules/tests in which an alert fires.
type fault struct {
	file, head, inputs string
	labels             string // of the alert, in braces
	at                 time.Duration
}

var expectations = regexp.MustCompile(`(?m)^    (?:promql_expr_test|alert_rule_test):`)

// faultsOfTests returns the faults by alert, the shortest first.
func faultsOfTests(t *testing.T) map[string][]fault {
	t.Helper()
	all := map[string][]fault{}
	for _, file := range unitTests(t, "*.yml") {
		tests := strings.Split(read(t, file), nextTest)
		for _, test := range tests[1:] {
			at := expectations.FindStringIndex(test)
			if at == nil || strings.Contains(test[:at[0]], "{{schema") { // rescraped reads only numbers
				continue
			}
			var u unitTest
			if err := yaml.Unmarshal([]byte(test[at[0]:]), &u); err != nil {
				t.Fatalf("%s: %v", file, err)
			}

			for _, q := range u.PromQL {
				for _, s := range q.Samples {
					if m := named.FindStringSubmatch(s.Labels); m != nil && strings.Contains(s.Labels, `alertstate="firing"`) {
						all[m[1]] = append(all[m[1]], fault{filepath.Base(file), tests[0], test[:at[0]], strings.TrimPrefix(s.Labels, "ALERTS"), duration(q.At)})
					}
				}
			}
		}
	}

	for _, faults := range all {
		slices.SortStableFunc(faults, func(a, b fault) int { return cmp.Compare(a.at, b.at) })
	}
	return all
}

func duration(text string) time.Duration {
	d, err := model.ParseDuration(text)
	if err != nil {
		panic("rules/tests: " + err.Error())
	}
	return time.Duration(d)
}

// rareEvents matches the counters whose steps the rules count, so that they must move by whole numbers.
var rareEvents = regexp.MustCompile(`leader_changes|stalls_total`)

var instanceLabel = regexp.MustCompile(`\binstance="[^"]*"`)

// rescraped returns a test whose targets are scraped at another interval, each at its own
// moment. From steady until end, the series go on as they did last.
func rescraped(test string, every, steady, end time.Duration) string {
	step := duration(intervals.FindStringSubmatch(test)[1])

	var out strings.Builder
	for line := range strings.Lines(intervals.ReplaceAllString(test, "    interval: "+tick.String())) {
		m := inputSeries.FindStringSubmatch(line)
		if m == nil {
			out.WriteString(line)
			continue
		}

		c := curve{values: expand(m[3]), step: step, counter: partOf.MatchString(m[1]) || strings.HasSuffix(m[1], "_total")}
		if known := int(steady/step) + 1; len(c.values) >= known {
			c.values, c.continues = c.values[:known], true
		}
		ticks := int64(crc32.ChecksumIEEE([]byte(instanceLabel.FindString(m[2])))) % int64(every/tick)
		moment := time.Duration(ticks) * tick
		value := c.at
		if rareEvents.MatchString(m[1]) {
			value = func(at time.Duration) float64 { return math.Floor(c.at(at)) }
		}
		out.WriteString(input(m[1], m[2], scrapes(every, moment, end, value)))
	}
	return out.String()
}

// scrapes returns the values of a series that is scraped at a moment, and at each interval before
// and after it.
func scrapes(every, moment, end time.Duration, value func(time.Duration) float64) string {
	var values []string
	if first := moment % every / tick; first > 0 {
		values = append(values, fmt.Sprintf("_x%d", first))
	}
	for at := moment % every; at <= end; at += every {
		values = append(values, without([]float64{value(at)}, nil, false))
		if every > tick {
			values = append(values, fmt.Sprintf("_x%d", every/tick-1))
		}
	}
	return strings.Join(values, " ")
}

// curve is a series of a test as a function of time.
type curve struct {
	values             []float64
	step               time.Duration
	counter, continues bool
}

// at returns what a scrape would find. Counters, and gauges that change evenly, also move between
// two values. All others jump.
func (c curve) at(t time.Duration) float64 {
	k, last := int(t/c.step), len(c.values)-1
	if k > last && !c.continues {
		return gone
	}
	k = min(k, last)
	if v := c.values[k]; v == gone || v == nothing {
		return gone
	}

	from := min(k, last-1)
	slope := c.rise(from)
	even := slope == c.rise(from-1) || slope == c.rise(from+1)
	if c.counter && slope < 0 || !c.counter && !even {
		slope = 0
	}
	return c.values[k] + slope*float64(t-time.Duration(k)*c.step)/float64(c.step)
}

// rise returns the change from a value to the next, or 0 if one of them is missing.
func (c curve) rise(k int) float64 {
	if k < 0 || k+1 >= len(c.values) || slices.ContainsFunc(c.values[k:k+2], func(v float64) bool { return v == gone || v == nothing }) {
		return 0
	}
	return c.values[k+1] - c.values[k]
}
