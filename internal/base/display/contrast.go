package display

import (
	"math"
	"strconv"
)

// FormatDistinct formats two numbers so that their difference is visible. If the usual format renders them
// identically, it prints both with as many decimals as needed, followed by unit.
func FormatDistinct(a, b float64, usual func(float64) string, unit string) (textA, textB string) {
	const maxDecimals = 20

	// With fewer than four significant digits, rounding could exaggerate the difference.
	magnitude := math.Floor(math.Log10(max(a, b)))
	fewest := max(1, 3-int(magnitude))

	textA, textB = usual(a), usual(b)
	for decimals := fewest; textA == textB && a != b && decimals <= maxDecimals; decimals++ {
		textA = strconv.FormatFloat(a, 'f', decimals, 64) + unit
		textB = strconv.FormatFloat(b, 'f', decimals, 64) + unit
	}
	return textA, textB
}
