package textfile

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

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

// FindLookalike describes a character of an unquoted value that a parser would silently take as part of it:
// curly quotes around it, or an invisible character at either end, with which "prod" is another cluster. It
// returns "" if there is none. The message does not show the value, which may be a secret.
func FindLookalike(value string) string {
	first, size := utf8.DecodeRuneInString(value)
	last, _ := utf8.DecodeLastRuneInString(value[size:])

	switch {
	case strings.ContainsRune(curlyQuotes, first) && strings.ContainsRune(curlyQuotes+`'"`, last):
		return `the value is in curly quotes: write ' or "`
	case isInvisible(first), isInvisible(last):
		return "the value begins or ends with a no-break space or an invisible character: delete it"
	}
	return ""
}

func isInvisible(r rune) bool {
	return r > unicode.MaxASCII && (unicode.IsSpace(r) || unicode.Is(unicode.Cf, r))
}

// FindLookalikeInCommands scans shell-quoted command lines for the first unquoted word that begins with a curly
// quote or a long dash. An argument in curly quotes would be split at its spaces, and "del /a –prefix" would
// delete every key from /a to "–prefix". Line and column start at 1. The message is "" if there is no such word.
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
		case begins && strings.ContainsRune(curlyQuotes, r):
			return line, column, fmt.Sprintf(`%c is a curly quote: write ' or "`, r)
		case begins && strings.ContainsRune(dashes, r):
			return line, column, fmt.Sprintf("%c is a long dash: write -", r)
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
