package display

import (
	"os/exec"
	"testing"
)

func TestQuotedWordsSurviveAnASCIILocale(t *testing.T) {
	for _, word := range []string{"a\u202eb", "é\u0085'", "\x1b\xffa\\u202e"} {
		shell := exec.CommandContext(t.Context(), "bash", "-c", "printf %s "+ShellQuote(word))
		shell.Env = []string{"LC_ALL=C"}
		if got, err := shell.Output(); err != nil || string(got) != word {
			t.Errorf("%q became %q: %v", word, got, err)
		}
	}
}
