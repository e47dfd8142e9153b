package hosttest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// bootSystemd gets a directory with files, and the name of a control group, in which the machine's own begin.
const bootSystemd = `groups=/sys/fs/cgroup; [ ! -d $groups/unified ] || groups=$groups/unified
mkdir "$groups/$1" && echo $$ >"$groups/$1/cgroup.procs" &&
exec unshare --mount --net --pid --uts --ipc --cgroup --fork --kill-child ../deploytest/testdata/systemd.sh "$0"`

var booted atomic.Int32

// WithSystemd is New with a real systemd, in a copy of this machine's file system.
func WithSystemd(t testing.TB, monitor, etcd string) *Machine {
	t.Helper()
	suite.Starts(t, "a machine with systemd")
	if _, err := exec.LookPath("/lib/systemd/systemd"); err != nil || os.Geteuid() != 0 {
		t.Skip("*** NOT TESTED: this needs root and systemd ***")
	}

	files := t.TempDir()
	for name, program := range map[string]string{"etcd-monitor": monitor, "etcd": etcd} {
		etcdtest.OK(t, suite.Command(t, "install", "-D", program, filepath.Join(files, "usr/local/sbin", name)).Run())
	}

	group := fmt.Sprintf("etcd-monitor-host-%d-%d", os.Getpid(), booted.Add(1))
	cmd := suite.Command(t, "sh", "-c", bootSystemd, files, group)
	etcdtest.OK(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Wait() // The context of the test has ended it.
		etcdtest.Eventually(t, time.Minute, "the control groups are empty and can be removed", func() bool {
			return exec.Command("find", "/sys/fs/cgroup", "-ignore_readdir_race", "-depth", "-type", "d",
				"(", "-name", group, "-o", "-path", "*/"+group+"/*", ")", "-exec", "rmdir", "{}", "+").Run() == nil
		})
	})

	// Nothing may be run there before it has its own root directory.
	m := &Machine{t: t}
	etcdtest.Eventually(t, 2*time.Minute, "systemd has started", func() bool {
		first, _ := os.ReadFile(fmt.Sprintf("/proc/%d/task/%[1]d/children", cmd.Process.Pid))
		m.pid = strings.TrimSpace(string(first))
		if name, _ := os.ReadFile("/proc/" + m.pid + "/comm"); m.pid == "" || string(name) != "systemd\n" {
			return false
		}
		_, code := m.Try("systemctl is-active basic.target")
		return code == 0
	})

	m.Run(`rm -rf /etc/kubernetes /var/lib/etcd /lib/systemd/system/etcd*; mkdir -m 700 /run/private
		printf 'root:x:0:0::/root:/bin/sh\netcd:x:990:990::/:/bin/sh\n' >/etc/passwd; printf 'root:x:0:\netcd:x:990:\ntls:x:4242:\n' >/etc/group
		echo nameserver 127.0.0.1 >/etc/resolv.conf; hostname node-a; ip address add ` + Address + `/32 dev lo`)
	return m
}

// Connect joins machines in a network of their own, whose switch is in the first. It returns their addresses.
func Connect(machines ...*Machine) (addresses []string) {
	hub := machines[0]
	hub.t.Helper()
	hub.Run("ip link add name eth0 type bridge")

	for i, m := range machines {
		if m != hub {
			// Only the test's own PID namespace shows both machines.
			port := fmt.Sprint("port", i)
			link := suite.Command(m.t, "nsenter", "--target="+hub.pid, "--net",
				"ip", "link", "add", "name", port, "up", "master", "eth0", "type", "veth", "peer", "name", "eth0", "netns", m.pid)
			if out, err := link.CombinedOutput(); err != nil {
				m.t.Fatalf("connect the machines: %v: %s", err, out)
			}
		}

		addresses = append(addresses, fmt.Sprint("198.51.100.", 10+i))
		m.Run("ip address add " + addresses[i] + "/24 dev eth0; ip link set eth0 up")
	}
	return addresses
}
