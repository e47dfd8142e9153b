package store

import "strings"

const (
	// separators end a cell in some program: spreadsheets split the rows of a CSV file at
	// semicolons or tabs in many languages, and then ignore its quotes.
	separators = ";\t\r\n"
	// special has the characters with which a spreadsheet begins a formula, also in the
	// width of East Asian scripts; those that it skips before them; and the mark of text.
	special = "=+-@＝＋－＠\t\r'"
)

// Cell returns a text for a cell of a CSV file, in which no spreadsheet finds a formula: each
// part that could begin one gets an apostrophe. Names and messages are remote input.
func Cell(s string) string {
	var b strings.Builder
	begins := true
	for _, r := range s {
		if begins && strings.ContainsRune(special, r) {
			b.WriteByte('\'')
		}
		b.WriteRune(r)
		begins = strings.ContainsRune(separators, r)
	}
	return b.String()
}

// TextOf returns the text of a Cell.
func TextOf(cell string) string {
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
