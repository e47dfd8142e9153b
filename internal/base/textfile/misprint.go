package textfile

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// InvalidUTF8 returns the 1-based position of the first byte that is not valid UTF-8, or 0, 0 if the text is valid.
func InvalidUTF8(text []byte) (line, column int) {
	line, column = 1, 1
	for len(text) > 0 {
		r, n := utf8.DecodeRune(text)
		switch {
		case r == utf8.RuneError && n == 1:
			return line, column
		case r == '\n':
			line, column = line+1, 1
		default:
			column++
		}
		text = text[n:]
	}
	return 0, 0
}

// Unprintable finds the first control character or invalid UTF-8 byte, which YAML parsers reject without
// giving a position. Line and column start at 1. The message is "" if there is no such character.
func Unprintable(text []byte) (line, column int, message string) {
	if line, column = InvalidUTF8(text); line > 0 {
		return line, column, "invalid UTF-8: save the file as UTF-8"
	}

	line = 1
	for _, r := range string(text) {
		column++
		switch {
		case r == '\n':
			line, column = line+1, 0
		case r == '\t', r == '\r', r == '\u0085':
		case unicode.IsControl(r), r == '\ufffe', r == '\uffff':
			return line, column, fmt.Sprintf("control characters are not allowed: delete %U", r)
		}
	}
	return 0, 0, ""
}

// Quoted reports whether value is enclosed in quotes that were meant for a shell. Some tools, such as docker
// --env-file, pass the quotes on as part of the value.
func Quoted(value string) bool {
	n := len(value)
	return n > 1 && (value[0] == '"' || value[0] == '\'') && strings.IndexByte(value[1:], value[0]) == n-2
}

// Word processors substitute these characters for ASCII quotes and hyphens.
const (
	curlyQuotes = "“”„‟‘’‚‛"
	dashes      = "‐‑‒–—―−"
)

// isInvisible reports whether r is a non-ASCII space or an invisible formatting character, which parsers do not
// treat as white space.
func isInvisible(r rune) bool {
	return r > unicode.MaxASCII && (unicode.IsSpace(r) || unicode.Is(unicode.Cf, r))
}

// describeLookalike explains what is wrong with a lookalike or invisible character and how to fix it. It returns ""
// for any other character.
func describeLookalike(r rune) string {
	switch {
	case strings.ContainsRune(curlyQuotes, r):
		return fmt.Sprintf("%c (%U) is a curly quote: write ' or \"", r, r)
	case strings.ContainsRune(dashes, r):
		return fmt.Sprintf("%c (%U) is a long dash: write -", r, r)
	case unicode.Is(unicode.Cf, r):
		return fmt.Sprintf("%U is invisible: delete it", r)
	case isInvisible(r):
		return fmt.Sprintf("%U looks like a space but is a different character: replace it with a normal space", r)
	}
	return ""
}

// FindLookalike finds a lookalike character that probably changes the meaning of word by accident: curly quotes
// around it, a long dash in place of a list item's hyphen, or a non-ASCII space or invisible character at
// either end or after a colon. These characters are allowed elsewhere in the word. The offset is in runes.
// The message is "" if nothing is found.
func FindLookalike(word string) (offset int, message string) {
	chars := []rune(word)
	if len(chars) == 0 {
		return 0, ""
	}

	first, last := chars[0], chars[len(chars)-1]
	switch {
	case strings.ContainsRune(curlyQuotes, first) && len(chars) > 1 && strings.ContainsRune(curlyQuotes+`'"`, last):
		return 0, describeLookalike(first)
	case strings.ContainsRune(dashes, first) && len(chars) > 1 && unicode.IsSpace(chars[1]):
		return 0, describeLookalike(first)
	case isInvisible(first):
		return 0, describeLookalike(first)
	case isInvisible(last):
		return len(chars) - 1, describeLookalike(last)
	}

	for i, r := range chars[1:] {
		if chars[i] == ':' && isInvisible(r) {
			return i + 1, describeLookalike(r)
		}
	}
	return 0, ""
}

// FindLookalikeInCommands scans shell-quoted command lines for the first unquoted word that begins with a curly
// quote or a long dash. An argument in curly quotes would be split at its spaces, and a flag with a long dash
// would be taken for a name. Line and column start at 1. The message is "" if there is no such word.
func FindLookalikeInCommands(text string) (line, column int, message string) {
	line = 1
	var quote, before rune = 0, ' '
	comment := false

	for _, r := range text {
		column++
		endsLine := r == '\n'
		begins := quote == 0 && !comment && unicode.IsSpace(before)
		switch {
		case before == '\\' && quote != '\'':
			r = 'x' // Treat a backslash-escaped character as an ordinary letter.
		case begins && strings.ContainsRune(curlyQuotes+dashes, r):
			return line, column, describeLookalike(r)
		case begins && r == '#':
			comment = true
		case quote == 0 && !comment && (r == '"' || r == '\''):
			quote = r
		case r == quote:
			quote = 0
		}

		before = r
		if endsLine {
			line, column, comment = line+1, 0, false
		}
	}
	return 0, 0, ""
}

// ExplainParseError describes the character that probably caused a parse error at the given 1-based line, or returns ""
// if it finds none. It also checks the previous line, because parsers often report an error one line late.
func ExplainParseError(text []byte, line int) string {
	lines := bytes.SplitN(text, []byte("\n"), line+1)
	if line < 1 || line > len(lines) {
		return ""
	}
	for n := line; n > max(line-2, 0); n-- {
		text, _, _ := strings.Cut(string(lines[n-1]), "#")
		indent := text[:len(text)-len(strings.TrimLeft(text, " \t"))]
		if i := strings.IndexByte(indent, '\t'); i >= 0 && n == line {
			return fmt.Sprintf("line %d, column %d: the line is indented with a tab, but YAML allows only spaces", n, i+1)
		}
		for i, r := range []rune(text) {
			if what := describeLookalike(r); what != "" && (n == line || isInvisible(r)) {
				return fmt.Sprintf("line %d, column %d: %s", n, i+1, what)
			}
		}
	}
	return ""
}
