package ruletest

import (
	"math"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/prometheus/common/model"
)

var (
	intervals = regexp.MustCompile(`(?m)^    interval: (\S+)$`)
	evalTimes = regexp.MustCompile(`eval_time: ([0-9a-z]+)`)
	valuesOf  = regexp.MustCompile(`values: '([^'{]*)'`)
	run       = regexp.MustCompile(`^(-?[0-9.]+(?:e[0-9]+)?)(?:([+-][0-9.]+(?:e[0-9]+)?))?x([0-9]+)$`)
)

// lossy loses one scrape in six, as a busy exporter does. It leaves out those at which
// something changes, since the alerts would then come a scrape later, and those at which
// the test looks at values.
func lossy(text string) (out string, changed int) {
	tests := strings.Split(text, "\n  - name:")
	for i, test := range tests {
		m := intervals.FindStringSubmatch(test)
		if m == nil || m[1] != "15s" && m[1] != "30s" { // two lost minutes are not one lost scrape
			continue
		}
		lines := strings.SplitAfter(test, "\n")
		series := map[int][]float64{} // by line
		for n, line := range lines {
			if v := valuesOf.FindStringSubmatch(line); v != nil && strings.Contains(line, `instance="`) {
				series[n] = expand(v[1])
			}
		}
		interval, _ := time.ParseDuration(m[1])
		looks := map[int]bool{}
		for _, at := range evalTimes.FindAllStringSubmatch(test, -1) {
			d, err := model.ParseDuration(at[1])
			if err != nil {
				panic("rules/tests: " + err.Error())
			}
			looks[int(time.Duration(d)/interval)] = true
		}
		lost := losable(series, looks)
		for n, values := range series {
			changed++
			lines[n] = valuesOf.ReplaceAllLiteralString(lines[n], "values: '"+without(values, lost, strings.Contains(lines[n], "'up{"))+"'")
		}
		tests[i] = strings.Join(lines, "")
	}
	return strings.Join(tests, "\n  - name:"), changed
}

// gone is a stale marker, and nothing an absent sample, among the values of a series.
var gone, nothing = math.Inf(1), math.Inf(-1)

// expand returns the values that promtool reads.
func expand(notation string) []float64 {
	var all []float64
	for token := range strings.FieldsSeq(notation) {
		if n, ok := strings.CutPrefix(token, "_x"); ok {
			times, _ := strconv.Atoi(n)
			for range times {
				all = append(all, nothing)
			}
			continue
		}
		switch m := run.FindStringSubmatch(token); {
		case token == "_":
			all = append(all, nothing)
		case token == "stale":
			all = append(all, gone)
		case m == nil:
			v, err := strconv.ParseFloat(token, 64)
			if err != nil {
				panic("rules/tests: " + err.Error())
			}
			all = append(all, v)
		default:
			v, _ := strconv.ParseFloat(m[1], 64)
			step, _ := strconv.ParseFloat(m[2], 64)
			times, _ := strconv.Atoi(m[3])
			for i := range times + 1 {
				all = append(all, v+float64(i)*step)
			}
		}
	}
	return all
}

// losable returns the scrapes that can be lost without a change being seen later.
func losable(series map[int][]float64, looks map[int]bool) map[int]bool {
	longest := 0
	for _, values := range series {
		longest = max(longest, len(values))
	}
	lost := map[int]bool{}
	for k, last := 2, 0; k < longest-1; k++ {
		steady := k >= last+6 && !looks[k]
		for _, v := range series {
			if k+1 < len(v) && (v[k] == gone || v[k-1] == gone || v[k+1]-v[k] != v[k]-v[k-1] && !(v[k-1] == nothing && v[k+1] == nothing)) {
				steady = false
			}
		}
		if steady {
			lost[k], last = true, k
		}
	}
	return lost
}

// without writes the values down again, without the lost ones. Prometheus itself notes
// for them that the target was not up.
func without(values []float64, lost map[int]bool, up bool) string {
	var b strings.Builder
	for k, v := range values {
		switch {
		case lost[k] && up && v != nothing:
			b.WriteString("0 ")
		case v == nothing:
			b.WriteString("_ ")
		case v == gone, lost[k]:
			b.WriteString("stale ")
		default:
			b.WriteString(strconv.FormatFloat(v, 'f', -1, 64) + " ")
		}
	}
	return strings.TrimSpace(b.String())
}
