//go:build unix

package display

import (
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// Real shells judge: whichever command fails, none after it has an effect, and the shell ends with an error.
func TestInOrder(t *testing.T) {
	commands := []string{
		"echo a",
		"# Only in words.",
		"false || echo b",
		"true; echo c",
		"if true; then echo d; fi",
		`[ '{' = "(" ] || echo e`,
		`[ -z "$(echo '"(')" ] || echo f`,
		`[ \{ = 'it'\''s' ] || echo g`,
		All("false || true", "(true; echo h)"),
	}
	failing := Require("false", "It's $wrong!")

	for _, shell := range [][]string{{"sh"}, {"bash", "-eu"}, {"bash", "--norc", "--noediting", "-i"}} {
		run := func(commands []string) (stdout, stderr string, err error) {
			var messages strings.Builder
			cmd := exec.CommandContext(t.Context(), shell[0], shell[1:]...)
			cmd.Env, cmd.Stderr = []string{"HOME=" + t.TempDir()}, &messages
			cmd.Stdin = strings.NewReader(strings.Join(InOrder(InOrder(commands...)...), "\n\n") + "\n")
			cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // An interactive shell would take the terminal.
			out, err := cmd.Output()
			return strings.Join(strings.Fields(string(out)), ""), messages.String(), err
		}

		if got, _, err := run(commands); got != "abcdefgh" || err != nil {
			t.Errorf("%s prints %q: %v", shell, got, err)
		}
		for i := range commands {
			want, _, _ := run(commands[:i])
			got, message, err := run(slices.Insert(slices.Clone(commands), i, failing))
			if got != want || err == nil || !strings.Contains(message, "It's $wrong!") {
				t.Errorf("%s prints %q after a failure before %s, want %q: %v: %s", shell, got, commands[i], want, err, message)
			}
		}
	}
}
