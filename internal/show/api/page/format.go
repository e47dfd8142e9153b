package page

import (
	"fmt"
	"math"
	"strings"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// unknown is shown where a value could not be measured.
const unknown = "–"

// formatLatency formats a latency: in milliseconds below one second.
func formatLatency(d time.Duration) string {
	switch ms := float64(d) / float64(time.Millisecond); {
	case ms >= 1000:
		return fmt.Sprintf("%.1f s", ms/1000)
	case ms >= 10:
		return fmt.Sprintf("%.0f ms", ms)
	case ms >= 0.1:
		return fmt.Sprintf("%.1f ms", ms)
	}
	return "< 0.1 ms"
}

// formatSeconds is formatLatency for a value in seconds that may be unknown.
func formatSeconds(s cluster.Opt[float64]) string {
	seconds, known := s.Get()
	if !known {
		return unknown
	}
	return formatLatency(time.Duration(seconds * float64(time.Second)))
}

// formatDuration formats a duration with the precision that people use in speech.
func formatDuration(d time.Duration) string {
	d = max(d, 0)
	switch days := int(d.Hours() / 24); {
	case days >= 2:
		return fmt.Sprintf("%d days", days)
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d h", int(d.Hours()))
	case d >= time.Hour:
		return fmt.Sprintf("%d h %d min", int(d.Hours()), int(d.Minutes())%60)
	case d >= time.Minute:
		return fmt.Sprintf("%d min", int(d.Minutes()))
	}
	return fmt.Sprintf("%d s", int(d.Seconds()))
}

// formatTime formats a time of day in UTC, with the date unless it is today.
func formatTime(t, now time.Time) string {
	t, now = t.UTC(), now.UTC()
	if t.Format(time.DateOnly) == now.Format(time.DateOnly) {
		return t.Format("15:04:05")
	}
	return t.Format("2 Jan 15:04")
}

// formatForecast formats the time of a forecast; the further ahead, the less precise.
func formatForecast(t, now time.Time) string {
	t, now = t.UTC(), now.UTC()
	switch left := t.Sub(now); {
	case left < 24*time.Hour:
		return t.Format("2 January at 15:04")
	case left < 300*24*time.Hour:
		return t.Format("2 January")
	}
	return t.Format("January 2006")
}

func percent(ratio float64) string {
	if ratio > 0 && ratio < 0.01 {
		return "< 1 %"
	}
	return fmt.Sprintf("%d %%", cluster.Percent(ratio))
}

// formatCount formats a number with separated thousands.
func formatCount(n float64) string {
	if n != math.Trunc(n) || math.Abs(n) >= 1e15 {
		return fmt.Sprintf("%.4g", n)
	}
	return strings.ReplaceAll(humanize.Comma(int64(n)), ",", "\u202f") // a narrow space that does not break
}

func formatNumber[T int | int64 | uint64](o cluster.Opt[T]) string {
	n, known := o.Get()
	if !known {
		return unknown
	}
	return formatCount(float64(n))
}

// joinWords joins words with commas and "and".
func joinWords(words []string) string { return english.WordSeries(words, "and") }

// failureTexts say why a request to a member failed.
var failureTexts = map[cluster.Reason]string{
	cluster.ReasonDNS:                   "host name does not resolve",
	cluster.ReasonRefused:               "connection refused",
	cluster.ReasonUnreachable:           "unreachable",
	cluster.ReasonTimeout:               "no answer",
	cluster.ReasonTLSUnknownCA:          "certificate signed by an unknown authority",
	cluster.ReasonTLSNameMismatch:       "certificate is for another host name",
	cluster.ReasonTLSExpired:            "certificate expired",
	cluster.ReasonTLSClientCertRejected: "our client certificate was rejected",
	cluster.ReasonTLS:                   "TLS handshake failed",
	cluster.ReasonAuth:                  "our login was rejected",
	cluster.ReasonDenied:                "permission denied",
	cluster.ReasonNoLeader:              "no leader",
	cluster.ReasonNoSpace:               "database quota exceeded",
	cluster.ReasonInvalid:               "invalid response",
	cluster.ReasonTooLarge:              "response too large",
	cluster.ReasonUnimplemented:         "not an etcd server",
	cluster.ReasonWrongMember:           "another member responds at this address",
	cluster.ReasonOther:                 "request failed",
}
