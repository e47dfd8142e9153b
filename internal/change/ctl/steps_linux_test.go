package ctl

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// A failed step removes its partial copy and stops the later steps, but not the operator's shell.
func TestPastedStepsStopAtFirstFailure(t *testing.T) {
	const name, unprintable = "it's $HOME!!\nSTEP\n`b`", "\x1b'; echo c"
	record := func(text string) string { return platform.Call("printf", "%s,", text) + " >> log" }
	text := formatSteps("a\nexit", shellComment("A member's (data); exit"), platform.Site{}, []display.Step{
		display.Do("It's first.", record(name)),
		display.Do("Only in words.", "# Stop etcd."),
		display.Do("Another name.", record(unprintable)),
		display.Do("It fails.", platform.RemoveOnFailure("half", "touch half", display.Require("! true", "No."), record("after the guard"))...),
		display.Do("It is skipped.", record("later")),
		display.Do("This too.", record("last")),
	})

	for shell, flags := range map[string]string{"bash": "--norc --noediting -i", "dash": "-i", "zsh": "-f -i"} {
		t.Run(shell, func(t *testing.T) {
			if _, err := exec.LookPath(shell); err != nil {
				t.Skipf("*** NOT TESTED: %s is not installed ***", shell)
			}

			cmd := exec.CommandContext(t.Context(), shell, strings.Fields(flags)...)
			cmd.Dir = t.TempDir()
			cmd.Env = []string{"HOME=" + cmd.Dir, "PATH=" + os.Getenv("PATH")}
			cmd.Stdin = strings.NewReader(text + "echo $? * >> log\n")
			cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // An interactive shell would take the terminal.
			out, err := cmd.CombinedOutput()
			etcdtest.OK(t, err)

			got, err := os.ReadFile(filepath.Join(cmd.Dir, "log"))
			if want := name + "," + unprintable + ",1 log\n"; string(got) != want {
				t.Errorf("got %q, want %q: %v\n%s", got, want, err, out)
			}
		})
	}
}
