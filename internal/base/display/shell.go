package display

import (
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// ShellQuote quotes a string for a shell. Names and URLs in printed commands are
// untrusted input from members.
func ShellQuote(s string) string {
	plain := func(r rune) bool {
		return r >= 'a' && r <= 'z' || r >= 'A' && r <= 'Z' || r >= '0' && r <= '9' || strings.ContainsRune("-_./:,@%+=", r)
	}
	if s != "" && !strings.ContainsFunc(s, func(r rune) bool { return !plain(r) }) {
		return s
	}
	if textfile.Visible(s) != s {
		return "$'" + escapeControls(strings.NewReplacer(`\`, `\\`, "'", `\'`).Replace(s)) + "'"
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// escapeControls is like [textfile.Visible], but escapes characters beyond ASCII byte by byte. bash expands their
// \u form only in a UTF-8 locale.
func escapeControls(s string) string {
	var escaped strings.Builder
	for character := range strings.SplitSeq(s, "") {
		if visible := textfile.Visible(character); len(character) == 1 || visible == character {
			escaped.WriteString(visible)
			continue
		}
		for _, b := range []byte(character) {
			fmt.Fprintf(&escaped, `\x%02x`, b)
		}
	}
	return escaped.String()
}

// VisibleLines splits untrusted text into its non-empty lines, with control characters escaped. Each line is safe
// in a shell comment.
func VisibleLines(text string) []string {
	return strings.FieldsFunc(textfile.Visible(text), func(r rune) bool { return r == '\n' || r == '\r' })
}
