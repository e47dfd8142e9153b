package textfile

import (
	"bytes"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// InvalidUTF8 finds the first byte that is not valid UTF-8. Line and column start at
// 1; line is 0 if there is none.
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

// Unprintable finds the first character that parsers of YAML reject without naming its place: a
// control character, or a byte that is not valid UTF-8. Line and column start at 1; the message is
// "" if there is none.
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

// Quoted reports whether a value is in quotes that were meant for a shell: docker's
// --env-file, among others, passes them on as a part of the value.
func Quoted(value string) bool {
	n := len(value)
	return n > 1 && (value[0] == '"' || value[0] == '\'') && strings.IndexByte(value[1:], value[0]) == n-2
}

// Word processors replace quotes and hyphens by these characters.
const (
	curly  = "“”„‟‘’‚‛"
	dashes = "‐‑‒–—―−"
)

// invisible reports whether r looks like a space, or like nothing, but is not a space
// for a parser.
func invisible(r rune) bool {
	return r > unicode.MaxASCII && (unicode.IsSpace(r) || unicode.Is(unicode.Cf, r))
}

// describe names a character and its remedy; "" if it is nothing special.
func describe(r rune) string {
	switch {
	case strings.ContainsRune(curly, r):
		return fmt.Sprintf("%c (%U) is a curly quote: write ' or \"", r, r)
	case strings.ContainsRune(dashes, r):
		return fmt.Sprintf("%c (%U) is a long dash: write -", r, r)
	case unicode.Is(unicode.Cf, r):
		return fmt.Sprintf("%U is invisible: delete it", r)
	case invisible(r):
		return fmt.Sprintf("%U looks like a space but is a different character: replace it with a normal space", r)
	}
	return ""
}

// Misprint finds in a word the character that probably makes it mean something else
// than its author believes: quotes that are none, a dash instead of a hyphen before
// an item of a list, spaces that are none. Inside a text, all of them are allowed.
// The offset is in characters; the message is "" if there is none.
func Misprint(word string) (offset int, message string) {
	chars := []rune(word)
	if len(chars) == 0 {
		return 0, ""
	}

	first, last := chars[0], chars[len(chars)-1]
	switch {
	case strings.ContainsRune(curly, first) && len(chars) > 1 && strings.ContainsRune(curly+`'"`, last):
		return 0, describe(first)
	case strings.ContainsRune(dashes, first) && len(chars) > 1 && unicode.IsSpace(chars[1]):
		return 0, describe(first)
	case invisible(first):
		return 0, describe(first)
	case invisible(last):
		return len(chars) - 1, describe(last)
	}

	for i, r := range chars[1:] {
		if chars[i] == ':' && invisible(r) {
			return i + 1, describe(r)
		}
	}
	return 0, ""
}

// MisprintedCommand finds in lines of commands, quoted as for a shell, the first word that
// begins with a curly quote or a long dash outside of quotes: it would be split at its
// spaces, or a flag would be taken for a name. Line and column start at 1; the message is ""
// if there is none.
func MisprintedCommand(text string) (line, column int, message string) {
	line = 1
	var quote, before rune = 0, ' '
	comment := false

	for _, r := range text {
		column++
		begins := quote == 0 && !comment && unicode.IsSpace(before)
		switch {
		case before == '\\' && quote != '\'':
			r = 'x' // escaped
		case begins && strings.ContainsRune(curly+dashes, r):
			return line, column, describe(r)
		case begins && r == '#':
			comment = true
		case quote == 0 && !comment && (r == '"' || r == '\''):
			quote = r
		case r == quote:
			quote = 0
		}

		before = r
		if r == '\n' {
			line, column, comment = line+1, 0, false
		}
	}
	return 0, 0, ""
}

// Explain names the character that probably made a parser fail at that line, which
// starts at 1; "" if there is none. A parser often notices one line later.
func Explain(text []byte, line int) string {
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
			if what := describe(r); what != "" && (n == line || invisible(r)) {
				return fmt.Sprintf("line %d, column %d: %s", n, i+1, what)
			}
		}
	}
	return ""
}
