package store

import (
	"strings"
	"testing"
)

func TestEscapeCellNeutralisesFormulas(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]string{
		"":              "",
		"m0 - a=b; c":   "m0 - a=b; c",
		"-1":            "'-1",
		"'quoted'":      "''quoted'",
		"a;=1+1;b":      "a;'=1+1;b",
		"a\n@SUM(A1)":   "a\n'@SUM(A1)",
		"\t=1":          "'\t'=1",
		"a\t\r\n\r;'-1": "a\t'\r\n'\r;''-1",
		"＝1+1":          "'＝1+1",
	} {
		if got := EscapeCell(text); got != want {
			t.Errorf("%q becomes %q, want %q", text, got, want)
		}
	}
}

func FuzzCell(f *testing.F) {
	f.Add("'a;'=1\r\t'+")
	f.Fuzz(func(t *testing.T, text string) {
		text = strings.ToValidUTF8(text, "?")
		cell := EscapeCell(text)
		if got := UnescapeCell(cell); got != text {
			t.Errorf("%q comes back from %q as %q", text, cell, got)
		}
		for _, part := range strings.FieldsFunc(cell, func(r rune) bool { return strings.ContainsRune(separators, r) }) {
			if strings.ContainsRune("=+-@＝＋－＠", []rune(part)[0]) {
				t.Errorf("%q: %q would be a formula", cell, part)
			}
		}
	})
}
