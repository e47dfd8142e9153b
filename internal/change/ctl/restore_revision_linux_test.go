package ctl

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// These match a plain command and the data of a step, which JSON output quotes once more.
var (
	restoresBackup = regexp.MustCompile(`etcdutl snapshot restore |"do\\?":\\?"prepare`)
	raisesRevision = regexp.MustCompile(`--bump-revision|--mark-compacted|"(bump|raise_to)\\?":`)
)

func TestEveryRestoreRaisesTheRevisionUnlessDeclined(t *testing.T) {
	suite.Integration(t)
	t.Chdir(savedBackup(t))

	for _, command := range []string{"snapshot restore a.db", "repair quorum --snapshot=a.db"} {
		for _, output := range []string{"", "-w json", "--out=" + t.TempDir() + "/plan"} {
			line := "--platform=systemd " + command + " --endpoints=127.0.0.1:1 --user=ann:hunter2 "
			plan, said := planOf(t, line+output)
			if !raisesRevision.MatchString(plan) || strings.Contains(plan+said, "hunter2") {
				t.Fatalf("%s:\n%s", line+output, said)
			}

			line += "--kubernetes=no " + strings.Replace(output, "/plan", "/other", 1)
			if plan, said = planOf(t, line); !restoresBackup.MatchString(plan) || raisesRevision.MatchString(plan+said) {
				t.Errorf("%s:\n%s", line, said)
			}
		}
	}
}

// planOf returns the commands of a plan, including its scripts, and everything that ctl has printed.
func planOf(t *testing.T, line string) (plan, said string) {
	t.Helper()
	code, plan, errs := runLine(t.Context(), line)
	if code != cli.ExitOK {
		t.Fatalf("%s: exit code %d: %s", line, code, errs)
	}
	said = errs + plan

	if dir := regexp.MustCompile(`--out=(\S+)`).FindStringSubmatch(line); dir != nil {
		scripts, err := filepath.Glob(dir[1] + "/*.sh")
		etcdtest.OK(t, err)
		for _, script := range scripts {
			content, err := os.ReadFile(script)
			etcdtest.OK(t, err)
			plan += string(content)
		}
	}
	return plan, said
}

// A host that drops packets is like a listener that accepts a connection and says nothing.
func TestSilentTargetDoesNotHoldUpAPlan(t *testing.T) {
	suite.Integration(t)
	t.Chdir(savedBackup(t))
	silent, err := freeport.Listen()
	etcdtest.OK(t, err)
	defer silent.Close()

	// The plan must not wait for the timeout of the connection, which is longer than any test may run.
	_, said := planOf(t, "--platform=systemd snapshot restore a.db --dial-timeout=24h --endpoints="+silent.Addr().String())
	if !strings.Contains(said, "Not compared with the cluster") {
		t.Error(said)
	}
}
