package page

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// unknown is shown where a value could not be measured.
const unknown = "–"

// formatSeconds formats a latency that may be unknown.
func formatSeconds(s cluster.Opt[float64]) string { return cluster.Map(s, display.Seconds).Or(unknown) }

// formatTime formats a time of day in UTC, with the date unless it is today.
func formatTime(t, now time.Time) string {
	t, now = t.UTC(), now.UTC()
	if t.Format(time.DateOnly) == now.Format(time.DateOnly) {
		return t.Format("15:04:05")
	}
	return t.Format("2 Jan 15:04")
}

// formatForecast formats a forecast time and its preposition, with less precision the further ahead it is.
func formatForecast(t, now time.Time) string {
	t, now = t.UTC(), now.UTC()
	switch left := t.Sub(now); {
	case left < 24*time.Hour:
		return t.Format("on 2 January at 15:04")
	case left < 300*24*time.Hour:
		return t.Format("on 2 January")
	}
	return t.Format("in January 2006")
}

func percent(ratio float64) string {
	if ratio > 0 && ratio < 0.01 {
		return "< 1 %"
	}
	return fmt.Sprintf("%d %%", display.Percent(ratio))
}

// formatCount formats a number with thousands separators.
func formatCount(n float64) string {
	if n != math.Trunc(n) || math.Abs(n) >= 1e15 {
		return fmt.Sprintf("%.4g", n)
	}
	return strings.ReplaceAll(humanize.Comma(int64(n)), ",", "\u202f") // narrow no-break space
}

func formatNumber[T int | int64 | uint64](o cluster.Opt[T]) string {
	return cluster.Map(o, func(n T) string { return formatCount(float64(n)) }).Or(unknown)
}

// formatOptional formats a number that is nil if it is unknown.
func formatOptional(v *float64, format func(float64) string) string {
	if v == nil {
		return unknown
	}
	return format(*v)
}
