package display

import (
	"strings"
	"unicode/utf8"
)

// Truncate returns text if it has at most limit bytes. Otherwise it returns the whole characters that fit,
// followed by mark, in a copy that does not keep the long text in memory.
func Truncate[T string | []byte](text T, limit int, mark string) string {
	if len(text) <= limit {
		return string(text)
	}

	for end := limit; end >= 0 && end > limit-utf8.UTFMax; end-- {
		if utf8.RuneStart(text[end]) {
			limit = end
			break
		}
	}
	return strings.Clone(string(text[:limit])) + mark
}
