package display

import (
	"slices"
	"strings"
	"testing"
	"time"
)

func TestFormatDurationsCountsAndSizes(t *testing.T) {
	for _, c := range [][2]string{
		{Seconds(0), "< 0.1 ms"},
		{Seconds(0.0042), "4.2 ms"},
		{Seconds(0.00999), "10 ms"},
		{Seconds(0.9996), "1.0 s"},
		{Seconds(300), "5 minutes"},
		{Seconds(1e300), "24855 days"},
		{PreciseSeconds(0.00099996), "1 ms"},
		{PreciseSeconds(0.01234), "12.3 ms"},
		{Duration(-time.Hour), "0 seconds"},
		{Duration(time.Second), "1 second"},
		{Duration(119 * time.Minute), "119 minutes"},
		{Duration(47 * time.Hour), "47 hours"},
		{Count(1200, "line"), "1,200 lines"},
		{Bytes(3 << 19), "1.5 MiB"},
		{List([]string{"a", "b", "c"}), "a, b and c"},
	} {
		if c[0] != c[1] {
			t.Errorf("%q, want %q", c[0], c[1])
		}
	}
}

func TestTableReplacesTabsAndNewlinesInCells(t *testing.T) {
	got := Table([][]string{{"name", "size", ""}, {"ä\tb\nc", "1", ""}})
	if want := []string{"name   size", "ä b c  1"}; !slices.Equal(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestReportColoursDoNotChangeText(t *testing.T) {
	r := Report{Title: "main is unhealthy.", Sections: []Section{
		{Title: "empty", Table: [][]string{{"only a header"}}},
		{Title: "why", Table: [][]string{{"x", "y", "z"}, {"a", "healthy", "b"}}, Items: []Item{{Word: "critical", Text: "An unknown \x1b[2J name."}}},
	}}

	plain, painted := r.Text(false), r.Text(true)
	stripped := strings.NewReplacer("\x1b[0m", "", "\x1b[32m", "", "\x1b[1;31m", "").Replace(painted)
	if stripped != plain || strings.Count(painted, "\x1b[0m") != 3 || strings.Contains(plain, "\x1b") || strings.Contains(plain, "EMPTY") {
		t.Errorf("%q and %q", plain, painted)
	}
}
