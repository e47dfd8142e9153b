package main

import (
	"os"
	"strings"
	"testing"
)

func TestBundledRulesAreGenerated(t *testing.T) {
	files, err := generate("../../rules")
	if err != nil || len(files) != 3 {
		t.Fatalf("%d files: %v", len(files), err)
	}

	for path, want := range files {
		if got, err := os.ReadFile(path); err != nil || string(got) != want {
			t.Errorf("%s differs from its source (%v): edit it in rules/source, and run make generate", path, err)
		}
	}
}

const someParts = `# A comment.
twice(X):
  $X
  or $X
pair(A, B):
  @twice($A) / $B
one():
  1
again():
  @again()
unbound():
  $Y
`

func TestExpand(t *testing.T) {
	all, err := parseParts(someParts)
	if err != nil {
		t.Fatal(err)
	}

	for text, want := range map[string]string{
		"  @twice(a)":                          "  a\n  or a",
		`@pair(a{b=",)",c="\""}, f(x, "$1"))`:  "a{b=\",)\",c=\"\\\"\"}\nor a{b=\",)\",c=\"\\\"\"} / f(x, \"$1\")",
		"@twice(@twice(@one()))":               "1\nor 1\nor 1\nor 1",
		"a @ start() and {{ $labels.member }}": "a @ start() and {{ $labels.member }}",

		"\n@none(a)":   "2: @none: there is no such part",
		"@twice(a, b)": "1: @twice: it takes 1 arguments, not 2",
		"@twice(f(a)":  "1: @twice: its parenthesis is not closed",
		"@again()":     "1: @again: 1: @again: it uses itself",
		"@unbound()":   "1: @unbound: it has no parameter $Y",
	} {
		got, err := all.expand(text)
		if err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q gives %q, want %q", text, got, want)
		}
	}
}

func FuzzExpand(f *testing.F) {
	f.Add(someParts, "@pair(a, @one())")
	f.Fuzz(func(t *testing.T, definitions, text string) {
		all, err := parseParts(definitions)
		if err != nil || len(definitions)+len(text) > 200 { // Nested parts multiply the length.
			return
		}
		if got, err := all.expand(text); !strings.Contains(text, "@") && (err != nil || got != text) {
			t.Errorf("a text without parts becomes %q, %v", got, err)
		}
	})
}
