package textfile

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Visible returns text for people to read: characters that control a terminal or change the
// direction of a line are written out, as in JSON: \u202e. Otherwise, a name with one of them
// could hide or reorder the text around it. Spaces, tabs and line breaks stay, and so do names
// in scripts that are read from right to left.
func Visible(text string) string {
	if !strings.ContainsFunc(text, hidden) {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		switch _, size := utf8.DecodeRuneInString(text[i:]); {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, text[i])
		case hidden(r) && r != utf8.RuneError:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// hidden reports characters that Visible may have to write out: U+FFFD also stands for what is
// not UTF-8.
func hidden(r rune) bool {
	return unicode.IsControl(r) && r != '\n' && r != '\t' || unicode.Is(unicode.Bidi_Control, r) || r == '\u2028' || r == '\u2029' || r == utf8.RuneError
}

// VisibleWriter passes on text as Visible returns it. It is safe for concurrent use.
type VisibleWriter struct {
	To io.Writer

	mu   sync.Mutex // guards rest, and the order of writes
	rest []byte     // the beginning of a character
}

// Write implements io.Writer.
func (v *VisibleWriter) Write(p []byte) (int, error) {
	v.mu.Lock()
	defer v.mu.Unlock()

	text := append(v.rest, p...)
	end := len(text)
	for i := 1; i < utf8.UTFMax && i <= len(text); i++ {
		if at := len(text) - i; utf8.RuneStart(text[at]) {
			if !utf8.FullRune(text[at:]) {
				end = at
			}
			break
		}
	}

	v.rest = append([]byte(nil), text[end:]...)
	if _, err := io.WriteString(v.To, Visible(string(text[:end]))); err != nil {
		return 0, err
	}
	return len(p), nil
}
