package shellwords

import (
	"strings"
	"testing"
)

func TestSplit(t *testing.T) {
	for line, want := range map[string]string{
		`put a b`: "put|a|b", `  put	"a b" 'c "d"' `: `put|a b|c "d"`, `put a '' # comment`: "put|a|", `a#b`: "a#b", `# x`: "", "": "",
		`"a\"b" c\ d "\n" '\n'`: `a"b|c d|\n|\n`, "\"\\$x \\`\\\\\" \\$": "$x `\\|$", "del \xff\"\xfe\"": "del|\xff\xfe", `a"b c"d`: "ab cd",
		"put a 'b\nc\r\n'\r\nput d": "put|a|b\nc\r\n", "put \"a\nb\" \\\n c": "put|a\nb|c", "\nput a": "", "# 'x\nput a": "",
		`put $'a\n\'\303\274\E\\' $a`: "put|a\n'ü\x1b\\|$a", `$'\q'`: "error", `$'a`: "error",
		`put "a`: "error", `put 'a`: "error", `put a\`: "error",
	} {
		words, _, err := Split(line)
		got := strings.Join(words, "|")
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("%s: %s, want %s", line, got, want)
		}
	}
}

func FuzzSplit(f *testing.F) {
	f.Add(`put "a b" 'c' \d # e`)
	f.Fuzz(func(t *testing.T, word string) {
		if strings.Contains(word, "'") {
			return
		}
		words, _, err := Split("'" + word + "' x")
		if err != nil || len(words) != 2 || words[0] != word {
			t.Errorf("%q: %q, %v", word, words, err)
		}
	})
}
