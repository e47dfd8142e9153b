package benchmark

import (
	"cmp"
	"fmt"
	"math"
	"strconv"
)

// formatNumber rounds to three significant digits, or to a whole number from 100 upwards. It never
// uses an exponent, and never rounds a small value to 0.
func formatNumber(v float64) string {
	if math.Abs(v) >= 100 {
		return strconv.FormatFloat(v, 'f', 0, 64)
	}

	rounded, _ := strconv.ParseFloat(fmt.Sprintf("%.3g", v), 64) // a formatted float always parses
	return strconv.FormatFloat(rounded, 'f', -1, 64)
}

func formatPercent(percent float64) string { return formatNumber(percent) + " %" }

// formatSetting formats a value that the user chose. Numbers are not rounded, so that an invalid
// or changed setting is recognisable.
func formatSetting(v any) string {
	if number, ok := v.(float64); ok {
		return fmt.Sprintf("%.15g", number) // %v would print a million as 1e+06
	}
	return fmt.Sprint(cmp.Or(v, "none"))
}
