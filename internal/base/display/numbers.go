package display

import (
	"fmt"
	"math"
	"time"

	"github.com/dustin/go-humanize"
	"github.com/dustin/go-humanize/english"
)

// Seconds formats how long a request, a sync or an operation took.
func Seconds(s float64) string {
	switch {
	case s >= 120:
		return Duration(time.Duration(min(s, math.MaxInt32) * float64(time.Second)))
	case s >= 0.9995:
		return fmt.Sprintf("%.1f s", s)
	case s >= 0.00995:
		return fmt.Sprintf("%.0f ms", 1000*s)
	case s >= 0.0001:
		return fmt.Sprintf("%.1f ms", 1000*s)
	}
	return "< 0.1 ms"
}

// PreciseSeconds formats a benchmark duration with three significant digits. A value that would round to 1000
// uses the next larger unit, to avoid exponent notation.
func PreciseSeconds(s float64) string {
	switch {
	case s < 1e-6:
		return fmt.Sprintf("%.0f ns", math.Floor(s*1e9))
	case s*1e6 < 999.5:
		return fmt.Sprintf("%.3g µs", s*1e6)
	case s*1e3 < 999.5:
		return fmt.Sprintf("%.3g ms", s*1e3)
	case s < 999.5:
		return fmt.Sprintf("%.3g s", s)
	}
	return fmt.Sprintf("%.0f s", s)
}

// Duration formats an age or a period in whole seconds, minutes, hours or days, rounded down.
func Duration(d time.Duration) string {
	switch {
	case d >= 48*time.Hour:
		return fmt.Sprintf("%d days", d/(24*time.Hour))
	case d >= 2*time.Hour:
		return fmt.Sprintf("%d hours", d/time.Hour)
	case d >= 2*time.Minute:
		return fmt.Sprintf("%d minutes", d/time.Minute)
	}
	return Count(int(max(d, 0)/time.Second), "second")
}

// Count formats a number of things, such as "1 member" or "1,200 lines".
func Count[N int | int64](n N, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return humanize.Comma(int64(n)) + " " + noun
}

// Bytes formats a size in a suitable unit. humanize.IBytes drops the decimal from 10 upwards, so a database of
// 10.4 GiB would exceed its limit of 10 GiB with "10 GiB".
func Bytes(n float64) string {
	switch {
	case n >= 1<<30:
		return fmt.Sprintf("%.1f GiB", n/(1<<30))
	case n >= 1<<20:
		return fmt.Sprintf("%.1f MiB", n/(1<<20))
	}
	return fmt.Sprintf("%.0f KiB", n/(1<<10))
}

// Size is like [Bytes], but exact below 1 KiB, as the size of a key needs to be.
func Size(n int64) string {
	if n < 1<<10 {
		return fmt.Sprintf("%d B", n)
	}
	return Bytes(float64(n))
}

// Percent converts a fraction to a rounded percentage. A fraction below 1 is never rounded up to 100.
func Percent(fraction float64) int {
	p := int(math.Round(100 * fraction))
	if fraction < 1 {
		p = min(p, 99)
	}
	return p
}

// List joins words as in a sentence: "a, b and c".
func List(words []string) string { return english.WordSeries(words, "and") }
