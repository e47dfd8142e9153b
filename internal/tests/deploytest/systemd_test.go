package deploytest

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestSystemdUnitsRunExporterAndBackup installs the units as their comments and docs/installation.md say, with a key that
// only root can read, and runs them under a systemd of its own.
func TestSystemdUnitsRunExporterAndBackup(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	root := t.TempDir()
	place := func(from, to string) {
		t.Helper()
		text, err := os.ReadFile(absolute(t, from))
		etcdtest.OK(t, err)
		to = filepath.Join(root, to)
		etcdtest.OK(t, os.MkdirAll(filepath.Dir(to), 0o755))
		etcdtest.OK(t, os.WriteFile(to, text, 0o755))
	}
	write := func(name, text string) {
		t.Helper()
		file := filepath.Join(t.TempDir(), "file")
		etcdtest.OK(t, os.WriteFile(file, []byte(text), 0o600))
		place(file, name)
	}
	monitor, err := binary()
	etcdtest.OK(t, err)
	place(monitor, "usr/local/bin/etcd-monitor")
	place(etcdtest.Binary(t, "3.6"), "usr/local/bin/etcd")
	ca, err := etcdtest.NewCA(t.TempDir(), "ca")
	etcdtest.OK(t, err)
	pair, err := ca.Issue(etcdtest.Cert{Name: "all", Hosts: []string{"localhost", "127.0.0.1"}, NotAfter: nextYear()})
	etcdtest.OK(t, err)
	place(ca.File, "etc/etcd-monitor/ca.pem")
	place(pair.CertFile, "etc/etcd-monitor/client.pem")
	place(pair.KeyFile, "etc/etcd-monitor/client-key.pem")
	etcdtest.OK(t, os.Chmod(filepath.Join(root, "etc/etcd-monitor/client-key.pem"), 0o600))
	for _, name := range []string{"etcd-monitor.service", "etcd-backup.service", "etcd-backup.timer", "etcd-monitor-defrag.service", "etcd-monitor-defrag.timer"} {
		place("systemd/"+name, "etc/systemd/system/"+name)
	}
	const login = "--endpoints=https://127.0.0.1:2379 --cacert=/etc/etcd-monitor/ca.pem --cert=/etc/etcd-monitor/client.pem"
	write("etc/default/etcd-monitor", `ARGS="`+login+` --storage.path=/var/lib/etcd-monitor/history.db"`)
	write("etc/default/etcd-backup", `ARGS="`+login+` --key=/etc/etcd-monitor/client-key.pem"`)
	write("etc/default/etcd-monitor-defrag", `ARGS="`+login+` --key=/etc/etcd-monitor/client-key.pem"`+"\nDEFRAG_FLAGS=--allow-outage --min-gain=0")
	// The lines to add, from the comment in the unit.
	var override []string
	for line := range strings.Lines(string(read(t, "systemd/etcd-monitor.service"))) {
		if text, indented := strings.CutPrefix(line, "#   "); indented && !strings.HasPrefix(text, "systemctl") {
			override = append(override, text)
		}
	}
	write("etc/systemd/system/etcd-monitor.service.d/override.conf", strings.Join(override, ""))
	run := boot(t, root)
	run("systemd-run", "--unit=etcd", "--service-type=notify", "etcd", "--data-dir=/var/lib/etcd", "--client-cert-auth", "--trusted-ca-file=/etc/etcd-monitor/ca.pem",
		"--cert-file=/etc/etcd-monitor/client.pem", "--key-file=/etc/etcd-monitor/client-key.pem",
		"--listen-client-urls=https://127.0.0.1:2379", "--advertise-client-urls=https://127.0.0.1:2379")
	run("systemctl", "enable", "--now", "etcd-monitor", "etcd-backup.timer")
	etcdtest.Eventually(t, startLimit, "the exporter sees a quorum", func() bool {
		return strings.Contains(run("journalctl", "--unit=etcd-monitor"), "quorum=true")
	})
	run("test", "-s", "/var/lib/etcd-monitor/history.db")
	run("systemctl", "reload", "etcd-monitor")
	run("systemctl", "start", "etcd-backup")
	if log := run("journalctl", "--unit=etcd-backup"); !strings.Contains(log, "Tested by restoring it: ") {
		t.Errorf("the backup: %s", log)
	}
	run("systemctl", "enable", "--now", "etcd-monitor-defrag.timer")
	run("systemctl", "start", "etcd-monitor-defrag")
	etcdtest.Eventually(t, startLimit, "the log of the defragmentation", func() bool {
		return strings.Contains(run("journalctl", "--unit=etcd-monitor-defrag"), "defragment: done in")
	})
	run("systemctl", "is-active", "etcd-monitor", "etcd-backup.timer")
}

// boot starts systemd in a copy of this machine with the files below root, and returns a function that
// runs a command there. Without one of the programs, the test is skipped.
func boot(t *testing.T, root string, programs ...string) func(command ...string) string {
	t.Helper()
	enter := apart(t, append(programs, "/lib/systemd/systemd"), "systemd.sh", root)
	run := func(command ...string) string {
		t.Helper()
		command = slices.Concat(enter, command)
		out, err := suite.Command(t, command[0], command[1:]...).CombinedOutput()
		if err != nil {
			t.Fatalf("%s: %v: %s", command, err, out)
		}
		return string(out)
	}
	etcdtest.Eventually(t, startLimit, "systemd has started", func() bool {
		return suite.Command(t, enter[0], append(enter[1:], "systemctl", "is-active", "basic.target")...).Run() == nil
	})
	return run
}

func TestBackupUnitKeepsCopiesOutOfMemory(t *testing.T) {
	if !strings.Contains(string(read(t, "systemd/etcd-backup.service")), "\nEnvironment=TMPDIR=/var/tmp\n") {
		t.Error("a backup to an object store is tested in /tmp, which may be a tmpfs")
	}
}
