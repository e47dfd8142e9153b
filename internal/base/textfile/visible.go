package textfile

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// Visible makes text safe to display by escaping terminal control and bidirectional control characters as in
// JSON, for example \u202e. Otherwise a name containing one could hide or reorder the text around it. Spaces,
// tabs, newlines and right-to-left scripts are left unchanged.
func Visible(text string) string {
	if !strings.ContainsFunc(text, needsEscape) {
		return text
	}
	var b strings.Builder
	for i, r := range text {
		switch _, size := utf8.DecodeRuneInString(text[i:]); {
		case r == utf8.RuneError && size == 1:
			fmt.Fprintf(&b, `\x%02x`, text[i])
		case needsEscape(r) && r != utf8.RuneError:
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// needsEscape reports whether Visible may have to escape r. It includes U+FFFD, because invalid UTF-8 decodes to
// that rune.
func needsEscape(r rune) bool {
	return unicode.IsControl(r) && r != '\n' && r != '\t' || unicode.Is(unicode.Bidi_Control, r) || r == '\u2028' || r == '\u2029' || r == utf8.RuneError
}

// VisibleWriter escapes its input with [Visible] and writes it to To. It is safe for concurrent use.
type VisibleWriter struct {
	To io.Writer

	mu          sync.Mutex // guards partialRune and the order of writes
	partialRune []byte     // incomplete UTF-8 sequence from the previous write
}

// Write implements io.Writer.
func (v *VisibleWriter) Write(p []byte) (int, error) {
	v.mu.Lock()
	defer v.mu.Unlock()

	text := append(v.partialRune, p...)
	end := len(text)
	for i := 1; i < utf8.UTFMax && i <= len(text); i++ {
		if at := len(text) - i; utf8.RuneStart(text[at]) {
			if !utf8.FullRune(text[at:]) {
				end = at
			}
			break
		}
	}

	v.partialRune = append([]byte(nil), text[end:]...)
	if _, err := io.WriteString(v.To, Visible(string(text[:end]))); err != nil {
		return 0, err
	}
	return len(p), nil
}
