// Package hosttest gives a test an isolated machine on which it can install, misconfigure and start a real etcd. The
// machine has its own processes, network, /etc, /root, /run, /var/lib and /var/log. The tests in this package compare
// what etcd-monitor reports about a host with how etcd actually behaves there.
//
// TestSoakDiagnoseSingleHostFaults injects one fault at a time into a working host, for etcd 3.4 to 3.7 and each of
// three ways to configure it. Every finding must be consistent with the fault. TestDiagnoseFindsSingleHostFaults tries each fault on
// just one combination. TestValidConfigStylesCauseNoFindings writes one working setup in many ways, none of which may
// produce a finding. TestSoakEtcdRejectsSettingsReportedAsFatal starts etcd with each value that the checks report as
// fatal. Run the tests as root on Linux:
//
//	ETCDTEST_TIER=integration go test ./internal/tests/hosttest
//	ETCD_MONITOR_SOAK=1 go test ./internal/tests/hosttest -run TestSoak -timeout 0
//
// To use a different etcd 3.4 binary, set ETCD_MONITOR_ETCD_34 to its path.
package hosttest

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/buildtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Address is a machine's only IP address besides loopback. The machine has no route to any other address.
const Address = "192.0.2.10"

// bootScript is the script that sets up a machine. Its arguments are the paths of the etcd-monitor and etcd
// binaries. The machine has no systemd, so a fake journalctl prints the Journal file.
const bootScript = `set -eu
mount -t tmpfs -o mode=755 none /run
mkdir -m 700 /run/private
mkdir /run/etc /run/work
mount -t overlay overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/work /etc
for dir in /var/lib /var/log /usr/local/sbin; do mount -t tmpfs -o mode=755 none $dir; done
touch /usr/local/sbin/etcd-monitor /usr/local/sbin/etcd
mount --bind "$1" /usr/local/sbin/etcd-monitor
mount --bind "$2" /usr/local/sbin/etcd
mount -t tmpfs -o mode=700 none /root

mkdir /run/bin /run/bin-work
printf '#!/bin/sh\ncat ` + Journal + ` 2>/dev/null || true\n' >/run/bin/journalctl
chmod +x /run/bin/journalctl
mount -t overlay overlay -o lowerdir=/usr/bin,upperdir=/run/bin,workdir=/run/bin-work /usr/bin
for dir in /lib/systemd/system /etc/systemd/system /etc/kubernetes; do [ ! -d $dir ] || mount -t tmpfs -o mode=755 none $dir; done

echo nameserver 127.0.0.1 >/etc/resolv.conf
printf 'root:x:0:0::/root:/bin/sh\netcd:x:990:990::/:/bin/sh\nkube:x:991:991::/:/bin/sh\nbob:x:1001:1001::/:/bin/sh\n' >/etc/passwd
printf 'root:x:0:\netcd:x:990:\nkube:x:991:\nbob:x:1001:\n' >/etc/group
echo 'passwd: files' >/etc/nsswitch.conf
hostname node-a
ip link set lo up
ip address add ` + Address + `/32 dev lo
echo ready
read -r until_the_test_ends`

// Journal is the file that stands in for the journal of every unit.
const Journal = "/var/log/journal.txt"

// Machine is an isolated host built from Linux namespaces. It is destroyed when the test ends.
type Machine struct {
	// DefaultThresholds keeps the default latency thresholds, which are otherwise raised. Only a test that
	// calls suite.Alone may set it.
	DefaultThresholds bool

	t   testing.TB
	pid string // PID of the machine's init process
}

// New starts a machine with the given binaries installed as etcd-monitor and etcd. It skips the test unless
// it is running as root on Linux.
func New(t testing.TB, monitor, etcd string) *Machine {
	t.Helper()
	suite.Starts(t, "a machine of its own")
	for _, program := range []string{"unshare", "nsenter", "setpriv", "ip", "bash"} {
		if _, err := exec.LookPath(program); err != nil || runtime.GOOS != "linux" || os.Geteuid() != 0 {
			t.Skipf("*** NOT TESTED: a machine of its own needs Linux, root and %s ***", program)
		}
	}

	var said strings.Builder
	cmd := suite.Command(t, "unshare", "--mount", "--pid", "--net", "--uts", "--fork", "--kill-child", "--mount-proc", "bash", "-c", bootScript, "boot", monitor, etcd)
	cmd.Stderr = &said
	out, err := cmd.StdoutPipe()
	etcdtest.OK(t, err)
	_, err = cmd.StdinPipe() // The pipe closes even if the test is killed, which shuts the machine down.
	etcdtest.OK(t, err)
	etcdtest.OK(t, cmd.Start())
	if line, _ := bufio.NewReader(out).ReadString('\n'); line != "ready\n" {
		t.Skipf("*** NOT TESTED: this machine does not let root make another: %v: %s ***", cmd.Wait(), &said)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // The test's context has already killed the process.

	first, err := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", cmd.Process.Pid))
	etcdtest.OK(t, err)
	return &Machine{t: t, pid: strings.TrimSpace(string(first))}
}

// Etcd returns the etcd of a minor version. The newest is the one that this module requires.
func Etcd(t testing.TB, minor string) string {
	if minor == "3.7" {
		return buildtest.Program(t, "go.etcd.io/etcd/server/v3")
	}
	return etcdtest.Binary(t, minor)
}

// relaxedThresholds holds environment variables that raise the latency thresholds. Without them, CPU load from other
// tests could slow the members enough to change a verdict.
var relaxedThresholds = []string{
	"ETCD_MONITOR_MAX_LATENCY_MS=60000", "ETCD_MONITOR_THRESHOLD_BACKEND_COMMIT_P99_SECONDS=1m",
	"ETCD_MONITOR_THRESHOLD_WAL_FSYNC_P99_SECONDS_WARNING=30s", "ETCD_MONITOR_THRESHOLD_WAL_FSYNC_P99_SECONDS_CRITICAL=1m",
}

// Try runs a script as root, and returns what it prints and its exit code.
func (m *Machine) Try(script string) (output string, code int) {
	m.t.Helper()
	cmd := suite.Command(m.t, "nsenter", "--target="+m.pid, "--mount", "--pid", "--net", "--uts", "--cgroup", "bash", "-euc", script)
	cmd.Env = []string{"PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin", "HOME=/root", "LC_ALL=C"}
	if !m.DefaultThresholds {
		cmd.Env = append(cmd.Env, relaxedThresholds...)
	}

	out, err := cmd.CombinedOutput()
	if cmd.ProcessState == nil {
		m.t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// Run runs a script that must succeed.
func (m *Machine) Run(script string) string {
	m.t.Helper()
	output, code := m.Try(script)
	if code != 0 {
		m.t.Fatalf("%s: exit code %d: %s", script, code, output)
	}
	return output
}

// Path translates a path inside the machine into a path that the test process can open.
func (m *Machine) Path(file string) string { return "/proc/" + m.pid + "/root" + file }

// Write creates or replaces a world-readable file on the machine, creating parent directories as needed.
func (m *Machine) Write(file, text string) {
	m.t.Helper()
	etcdtest.OK(m.t, os.MkdirAll(filepath.Dir(m.Path(file)), 0o755))
	etcdtest.OK(m.t, os.WriteFile(m.Path(file), []byte(text), 0o644))
}

// Read returns the contents of a file on the machine.
func (m *Machine) Read(file string) string {
	m.t.Helper()
	text, err := os.ReadFile(m.Path(file))
	etcdtest.OK(m.t, err)
	return string(text)
}
