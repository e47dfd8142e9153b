package textfile

import (
	"encoding/json"
	"strings"
	"testing"
)

// What Visible returns is the same text in JSON, and has nothing that is invisible.
func TestVisibleEscapesControlCharacters(t *testing.T) {
	for text, want := range map[string]string{
		"plain\ttext\n": "plain\ttext\n", "שרת-1 خادم": "שרת-1 خادم", "👩\u200d💻 \u00a0é": "👩\u200d💻 \u00a0é",
		"safe\u202egnp.exe": `safe\u202egnp.exe`, "\u061c\u200e\u200f\u202a\u2066\u2069": `\u061c\u200e\u200f\u202a\u2066\u2069`,
		"\x1b[31mred\r\x00\x7f\u009b\u2028": `\u001b[31mred\u000d\u0000\u007f\u009b\u2028`, "bad \xff\xe2\x80": `bad \xff\xe2\x80`, "was bad: \ufffd": "was bad: \ufffd",
	} {
		got := Visible(text)
		if got != want {
			t.Errorf("%q is %q, want %q", text, got, want)
		}
		var read string
		if err := json.Unmarshal([]byte(`"`+strings.NewReplacer("\n", `\n`, "\t", `\t`).Replace(got)+`"`), &read); !strings.Contains(got, `\x`) && read != text {
			t.Errorf("%q is %q in JSON, %v", got, read, err)
		}
		var b strings.Builder
		for w, i := (&VisibleWriter{To: &b}), 0; i < len(text); i++ { // characters arrive in parts
			if n, err := w.Write([]byte(text[i : i+1])); n != 1 || err != nil {
				t.Fatal(n, err)
			}
		}
		if got := b.String(); got != want && !strings.HasPrefix(text, "bad") { // which ends in the middle of one
			t.Errorf("written byte by byte: %q, want %q", got, want)
		}
	}
}
