package store

import "strings"

const (
	// separators are the characters that some programs treat as the end of a cell. In many locales,
	// spreadsheets split CSV rows at semicolons or tabs and then ignore the quotes.
	separators = ";\t\r\n"
	// formulaChars contains the characters that start a spreadsheet formula, including their full-width forms, the
	// characters that a spreadsheet skips before them, and the apostrophe that marks a cell as text.
	formulaChars = "=+-@＝＋－＠\t\r'"
)

// EscapeCell escapes s for a CSV cell so that no spreadsheet interprets it as a formula. It inserts an apostrophe
// wherever a formula could start. This is needed because names and messages are remote input.
func EscapeCell(s string) string {
	var b strings.Builder
	begins := true
	for _, r := range s {
		if begins && strings.ContainsRune(formulaChars, r) {
			b.WriteByte('\'')
		}
		b.WriteRune(r)
		begins = strings.ContainsRune(separators, r)
	}
	return b.String()
}

// UnescapeCell reverses the escaping done by [EscapeCell].
func UnescapeCell(cell string) string {
	var b strings.Builder
	begins := true
	for _, r := range cell {
		if begins && r == '\'' {
			begins = false
			continue
		}
		b.WriteRune(r)
		begins = strings.ContainsRune(separators, r)
	}
	return b.String()
}
