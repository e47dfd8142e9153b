package main

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/s3test"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// Backups in an object store are saved, pruned and checked, and then downloaded for a restore.
func TestCtlSnapshotCommandsWorkWithObjectStore(t *testing.T) {
	suite.Integration(t)
	server := s3test.Start(t, "etcd")
	c := etcdtest.New(t, etcdtest.Options{Members: 1})
	dir := t.TempDir()
	file := filepath.Join(dir, "monitor.yml")
	etcdtest.OK(t, os.WriteFile(file, []byte("etcd: {name: east, endpoints: ['"+c.Member(0).ClientURL()+"'], backups: 's3://etcd/all/east'}"), 0o600))
	t.Chdir(dir)
	run := func(code int, want string, args ...string) result {
		t.Helper()
		got := runAs(t, os.Environ(), "", append([]string{"etcd-monitor", "ctl", "--config.file=" + file}, args...)...)
		if got.code != code || !strings.Contains(got.out+got.errs, want) {
			t.Errorf("%s: exit code %d, want %d with %q\n%+v", args, got.code, code, want, got)
		}
		return got
	}
	first := run(0, "Tested by restoring it", "snapshot", "save", "--keep=1")
	address := regexp.MustCompile(`s3://etcd/all/east/east-\S+\.db`).FindString(first.out)
	run(0, "removed "+address, "snapshot", "save", "--keep=1", "s3://etcd/all/east/")
	run(0, "Snapshot saved at s3://etcd/my.db", "snapshot", "save", "--no-proof", "s3://etcd/my.db")
	run(2, "--keep requires FILE to be a directory", "snapshot", "save", "--keep=1", "s3://etcd/my.db")
	run(0, "s3://etcd/my.db can be restored", "snapshot", "check", "s3://etcd/my.db")
	run(1, "there is no backup none.db", "snapshot", "check", "s3://etcd/none.db")
	run(0, `"backup":{"file":"my.db"`, "snapshot", "restore", "s3://etcd/my.db")
	run(1, "my.db already exists", "snapshot", "restore", "s3://etcd/my.db")
	run(1, "bucket does not exist", "snapshot", "save", "s3://nowhere/x.db")
	if entries, err := os.ReadDir(filepath.Join(server.Dir, "etcd/all/east")); err != nil || len(entries) != 2 {
		t.Errorf("want a backup and its record: %v, %v", entries, err)
	}
	t.Setenv("AWS_SECRET_ACCESS_KEY", "other")
	run(1, "secret access key is wrong", "snapshot", "save")
}

func TestSnapshotSaveStaysInsideTheBackupDirectory(t *testing.T) {
	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, "clusters: [{name: ../east, endpoints: ['"+notEtcd(t)+"']}]\nbackup: {directory: backups}")

	code, _, stderr := runCommand(t, "ctl", "--config.file="+file, "snapshot", "save", "--keep=1")
	if code != 2 || !strings.Contains(stderr, "FILE is required") {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}
