package config

import (
	"fmt"
	"testing"
)

// Other YAML files get the same explanations.
func TestCheckMisleadingChars(t *testing.T) {
	for text, want := range map[string]string{
		"a:\n  b: c\n":       "<nil>",
		"a: [b\n":            "<nil>", // the caller's parser describes it
		"a:\n\tb: c\n":       "line 2, column 1: the line is indented with a tab, but YAML allows only spaces",
		"a: \u201cb\u201d\n": "line 1, column 4: \u201c (U+201C) is a curly quote: write ' or \", or put the text in \"quotes\" if the character is intentional",
	} {
		if got := fmt.Sprint(CheckMisleadingChars([]byte(text))); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}
