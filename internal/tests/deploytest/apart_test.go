package deploytest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
	"github.com/etcd-monitor/etcd-monitor/tools/local"
)

// cgroupOf returns the name of a control group for the processes of a test.
func cgroupOf(t *testing.T) string { return fmt.Sprintf("etcd-monitor-%s-%d", t.Name(), os.Getpid()) }

// enterCgroup runs a command in a new control group, so that a script can begin a namespace there.
const enterCgroup = `groups=/sys/fs/cgroup; [ ! -d $groups/unified ] || groups=$groups/unified
mkdir "$groups/$0" && echo $$ >"$groups/$0/cgroup.procs" && exec "$@"`

// apart runs a script of testdata until the test ends, in namespaces of its own: it has its own
// processes, network and mounts. It returns the command that runs others there. Without the user
// root or one of the programs, the test is skipped.
func apart(t *testing.T, programs []string, script string, args ...string) []string {
	t.Helper()
	for _, name := range append(programs, "unshare", "nsenter") {
		if _, err := exec.LookPath(name); err != nil {
			t.Skipf("*** NOT TESTED: %v ***", err)
		}
	}
	flags := []string{"--mount", "--net", "--pid", "--uts", "--ipc", "--fork", "--kill-child"}
	if out, err := suite.Command(t, "unshare", append(flags, "true")...).CombinedOutput(); err != nil {
		t.Skipf("*** NOT TESTED: only root may create namespaces: %v: %s ***", err, out)
	}
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	etcdtest.OK(t, err)
	process, err := local.Start(script, "sh", slices.Concat([]string{"-c", enterCgroup, cgroupOf(t), "unshare"}, flags, []string{testdata + script}, args), log)
	etcdtest.OK(t, err)
	t.Cleanup(func() {
		process.Stop()
		_ = log.Close()
		etcdtest.Eventually(t, startLimit, "the control groups are empty and can be removed", func() bool {
			return exec.Command("find", "/sys/fs/cgroup", "-depth", "-type", "d", "-path", "*/"+cgroupOf(t)+"*", "-exec", "rmdir", "{}", "+").Run() == nil
		})
		if text := read(t, log.Name()); t.Failed() {
			t.Logf("%s: %s", script, text[max(0, len(text)-4000):])
		}
	})
	first, here := "", processesOf(t, "self")
	etcdtest.Eventually(t, startLimit, "namespaces have a first process", func() bool {
		text, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", process.PID()))
		first = strings.TrimSpace(string(text))
		return err == nil && first != "" && !slices.Contains([]string{"", here}, processesOf(t, first)) // the shell has children, too
	})
	return []string{"nsenter", "--target=" + first, "--mount", "--net", "--pid"}
}

// processesOf returns the namespace of a process ID, or "" if there is no such process.
func processesOf(t *testing.T, pid string) string {
	t.Helper()
	name, err := os.Readlink("/proc/" + pid + "/ns/pid")
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	return name
}
