package ruletest

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/alerting/testfile"
)

// trend returns the last value of a curve, and by how much it goes on changing. ok is false if the series has ended.
func (c curve) trend() (last, slope float64, ok bool) {
	k := len(c.values) - 1
	last = c.values[k]
	if !c.continues || !isSample(last) {
		return 0, 0, false
	}
	return last, c.at(time.Duration(k+1)*c.step) - last, true
}

// fromTheStart writes a curve that has always been as it is at its end.
func fromTheStart(c curve) string {
	last, slope, ok := c.trend()
	if !ok {
		return ""
	}
	if c.counter && slope > 0 {
		last = 0
	}
	return evenRun(last, slope)
}

// afterAPause is like fromTheStart, but leaves time for the quiet case of an alert that has no `for`.
func afterAPause(c curve) string {
	if fromTheStart(c) == "" {
		return ""
	}
	return fmt.Sprintf("_x%d %s", max(1, time.Minute/c.step), fromTheStart(c))
}

// recurring is like fromTheStart, but a counter of rare events goes on counting them.
func recurring(c curve) string {
	if last, slope, ok := c.trend(); ok && c.counter && slope == 0 && last > c.values[0] {
		return evenRun(0, 1)
	}
	return fromTheStart(c)
}

// resampled returns the curve with another step.
func (c curve) resampled(step time.Duration) curve {
	if step == c.step {
		return c
	}
	var values []float64
	for at := time.Duration(0); at <= time.Duration(len(c.values)-1)*c.step; at += step {
		values = append(values, c.at(at))
	}
	c.values, c.step = values, step
	return c
}

// withHistory writes a whole curve, which then continues as it did last.
func withHistory(c curve) string {
	_, trend, continues := c.trend()
	values := c.values
	end := len(values) - 1
	for continues && end > 0 && isSample(values[end-1]) && isClose(c.rise(end-1), trend) {
		end--
	}
	if continues {
		values = values[:end]
	}

	var runs []string
	for from := 0; from < len(values); {
		to := from + 1
		switch values[from] {
		case gone:
			runs = append(runs, "stale")
		case nothing:
			for to < len(values) && values[to] == nothing {
				to++
			}
			runs = append(runs, fmt.Sprintf("_x%d", to-from))
		default:
			for to < len(values) && isSample(values[to]) && isClose(c.rise(to-1), c.rise(from)) {
				to++
			}
			if to-from < 3 {
				to = from + 1
				runs = append(runs, testfile.FormatNumber(values[from]))
			} else {
				runs = append(runs, evenRun(values[from], c.rise(from))+strconv.Itoa(to-from-1))
			}
		}
		from = to
	}
	if continues {
		runs = append(runs, evenRun(c.values[end], trend))
	}
	return strings.Join(runs, " ")
}

func isSample(value float64) bool { return value != gone && value != nothing }

func isClose(a, b float64) bool { return math.Abs(a-b) <= 1e-9*math.Abs(b) }

// evenRun writes a run of values, without its length.
func evenRun(start, slope float64) string {
	if slope == 0 {
		return testfile.FormatNumber(start) + "x"
	}
	return strings.Replace(testfile.FormatNumber(start)+"+"+testfile.FormatNumber(slope)+"x", "+-", "-", 1)
}
