package display

import (
	"strings"
	"text/tabwriter"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

// Aligned aligns the tab-separated columns in text. A line without tabs ends a table.
func Aligned(text string) string {
	var padded, trimmed strings.Builder
	table := tabwriter.NewWriter(&padded, 0, 0, 2, ' ', 0)
	_, _ = table.Write([]byte(text)) // A strings.Builder does not fail.
	_ = table.Flush()

	for line := range strings.Lines(padded.String()) {
		trimmed.WriteString(strings.TrimRight(line, " \n") + "\n") // An empty last cell leaves blanks.
	}
	return trimmed.String()
}

// cellSanitiser replaces the characters that would end a cell or row with spaces.
var cellSanitiser = strings.NewReplacer("\t", " ", "\n", " ", "\v", " ", "\f", " ")

// Table returns one line for each row, with aligned columns.
func Table(rows [][]string) []string {
	if len(rows) == 0 {
		return nil
	}

	lines := lists.Map(rows, func(row []string) string { return strings.Join(lists.Map(row, cellSanitiser.Replace), "\t") })
	return strings.Split(strings.TrimSuffix(Aligned(strings.Join(lines, "\n")+"\n"), "\n"), "\n")
}
