package ctl

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// A failed step stops the later steps, but not the operator's shell.
func TestPastedStepsStopAtFirstFailure(t *testing.T) {
	const name, unprintable = "it's $HOME!!\nSTEP\n`b`", "\x1b'; echo c"
	record := func(text string) string { return `sh -c 'printf %s, "$0" >> log' ` + display.ShellQuote(text) }
	runs := func(text string, commands ...string) step.Entry {
		return step.Entry{Text: text, Step: &step.Step{Do: step.Run, Commands: commands}}
	}
	text := printedPlan{lost: "a\nexit", steps: []step.Entry{
		runs("It's first.", record(name)),
		{Text: "Only in words.", Before: "Stop etcd."},
		runs("Another name.", record(unprintable)),
		runs("It fails.", "false", record("after the failure")),
		runs("It is skipped.", record("later")),
		runs("This too.", record("last")),
	}}.asCommands(shellComment("A member's (data); exit"))

	bin := t.TempDir()
	self, err := os.Executable()
	etcdtest.OK(t, err)
	etcdtest.OK(t, os.Symlink(self, bin+"/etcd-monitor"))

	for shell, flags := range map[string]string{"bash": "--norc --noediting -i", "dash": "-i", "zsh": "-f -i"} {
		t.Run(shell, func(t *testing.T) {
			if _, err := exec.LookPath(shell); err != nil {
				t.Skipf("*** NOT TESTED: %s is not installed ***", shell)
			}

			cmd := exec.CommandContext(t.Context(), shell, strings.Fields(flags)...)
			cmd.Dir = t.TempDir()
			cmd.Env = []string{"HOME=" + cmd.Dir, "PATH=" + bin + ":" + os.Getenv("PATH")}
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

func TestLastStepLogsInOnlyOnPlannedHosts(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 2, Auth: etcdtest.Auth{RootPassword: "pw"}})
	given, other := c.Member(0), c.Member(1)
	t.Setenv("ETCDCTL_PASSWORD", "pw")

	logins := func() float64 {
		n, err := other.Metric(t.Context(), "grpc_server_started_total", map[string]string{"grpc_method": "Authenticate"})
		etcdtest.OK(t, err)
		return n
	}
	for peerURL, isPlanned := range map[string]bool{other.PeerURL(): true, "http://localhost:2380": false} {
		call := step.Step{
			Do: step.Verify, Ctl: "etcd-monitor ctl --user=root --endpoints=" + given.ClientURL(),
			Expected: step.Expected{Members: []step.Member{{Name: other.Name(), PeerURLs: []string{peerURL}}}},
		}.Call()
		wantCode := exitNotDone // The other member's data cannot be compared.
		if isPlanned {
			wantCode = 0
		}

		before := logins()
		code, out, errs := runArgs(t, "step", call[strings.Index(call, "{"):len(call)-1])
		if code != wantCode || !strings.Contains(out, given.ClientURL()) || strings.Contains(errs, "not all members respond") ||
			strings.Contains(out, other.ClientURL()) != isPlanned || (logins() > before) != isPlanned {
			t.Errorf("%s: exit code %d, %v logins:\n%s%s", peerURL, code, logins()-before, out, errs)
		}
	}
}
