package config

import (
	"fmt"
	"strings"
	"testing"

	yaml2 "go.yaml.in/yaml/v2"
)

func TestCheckMisleadingChars(t *testing.T) {
	for text, want := range map[string]string{
		"a:\n  b: c\n":       "<nil>",
		"a: [b\n":            "<nil>", // the caller's parser describes it
		"a: \u201cb\u201d\n": "line 1, column 4: the value is in curly quotes: write ' or \", or put the text in \"quotes\" if the character is intentional",
	} {
		if got := fmt.Sprint(CheckMisleadingChars([]byte(text))); got != want {
			t.Errorf("%q: %s, want %s", text, got, want)
		}
	}
}

func TestParserErrorsShowNoSecret(t *testing.T) {
	for _, value := range []string{"*hunter2", "!!int hunter2", "!hunter2^ x", "\"hunter2", "@hunter2", "hunter2: a: b", "hunter2\x01", "{{hunter2}: a}", "hunter2"} {
		text := []byte("password: " + value + "\n")

		var shown string
		if _, err := ParseYAMLDocuments(text, 1); err != nil {
			_, _, shown = DescribeYAMLError(text, err)
		}
		for _, into := range []any{new(map[string]int), new(any)} {
			if err := yaml2.UnmarshalStrict(text, into); err != nil {
				shown += RedactYAMLError(err.Error())
			}
		}

		if shown == "" || strings.Contains(shown, "hunter") {
			t.Errorf("%q: %q", value, shown)
		}
	}
}
