package platform

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/steptest"
)

func TestJSONCommandsCanBeChainedWithUnusualPaths(t *testing.T) {
	const standIn = `#!/bin/sh
[ $# = 3 ] && printf "%s %s '%s'\n" "$@" && [ -z "$FAILS" ]`
	bin := t.TempDir()
	if err := os.WriteFile(bin+"/etcd-monitor", []byte(standIn), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))

	for _, name := range []string{"it's \"$a\" # b", "a\n7\tb\n", `[a]*\{}`, "\x1b'\n"} {
		site := Site{Name: Talos, DataDir: "/" + name}
		commands := append(asJSON(t, OwnRecovery(site, guards)), asJSON(t, step.Entry{Step: new(site.Step(step.Verify))})...)
		chain := strings.Join(append(commands, "cat"), " && ")
		if strings.Contains(chain, "\n") {
			t.Fatalf("this is not one line: %s", chain)
		}

		for _, shell := range []string{"sh", "bash"} {
			for fails, want := range map[string]int{"": 4, "1": 1} {
				cmd := exec.CommandContext(t.Context(), shell, "-c", chain)
				cmd.Env, cmd.Stdin = append(cmd.Environ(), "FAILS="+fails), strings.NewReader("answer")
				out, err := cmd.CombinedOutput()

				ran, hasEnded := steptest.In(t, string(out)), err == nil && strings.HasSuffix(string(out), "answer")
				if len(ran) != want || ran[want-1].Site.DataDir != site.DataDir || hasEnded != (fails == "") {
					t.Errorf("%q in %s: %v\n%s", name, shell, err, out)
				}
			}
		}
	}
}

func TestRetryLoopPrintsOnlyLastError(t *testing.T) {
	for attempts, want := range map[string]string{"3": "", "99": "The wait has timed out. error 60\n"} {
		const standIns = `n=1; sleep() { n=$((n + 1)); }; try() { echo "error $n" >&2; [ $n = $1 ]; }; `
		out, err := exec.CommandContext(t.Context(), "sh", "-ec", standIns+RetryLoop("try "+attempts)).CombinedOutput()
		if string(out) != want || (err == nil) != (want == "") {
			t.Errorf("%s attempts: %v\n%s", attempts, err, out)
		}
	}
}
