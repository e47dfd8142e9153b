package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestCommandsFailCleanlyIfOutputDiskIsFull: no command succeeds or panics if its output cannot be written.
func TestCommandsFailCleanlyIfOutputDiskIsFull(t *testing.T) {
	suite.Integration(t)
	full, err := os.OpenFile("/dev/full", os.O_WRONLY, 0)
	etcdtest.OK(t, err)
	defer func() { _ = full.Close() }()

	dir := t.TempDir()
	file, backup := filepath.Join(dir, "monitor.yml"), filepath.Join(dir, "a.db")
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	write(t, file, "etcd: {endpoints: ['"+c.Member(0).ClientURL()+"']}\n")
	ctl := "ctl --config.file=" + file + " "

	lines := []string{
		"help", "help render rules", "--help", "--version", "version", "--completion-bash", "ctl", "ctl member", "ctl version",
		"check config " + file, "check config --print " + file, "check rules ../../rules/etcd-monitor.rules.yml", "token ci",
		"render rules", "render prometheusrule", "render tests", "render templates", "render runbook EtcdQuorumLost", "render dashboards --out=" + dir,
		"diagnose --duration=2s --config.file=" + file, "benchmark write --ops=10 --quiet --config.file=" + file,
		ctl + "put k v", ctl + "get k", ctl + "watch k --rev=1", ctl + "member list", ctl + "cas k v w", ctl + "compaction --dry-run", ctl + "unlock",
		ctl + "snapshot save " + backup, "ctl snapshot status " + backup, "ctl snapshot check " + backup, "ctl census " + backup,
		"ctl snapshot diff " + backup + " " + backup,
	}
	app, _ := newApp(full, full)
	for _, command := range app.Model().FlattenedCommands() {
		lines = append(lines, command.FullCommand+" --help")
	}
	for _, name := range ownCommandsOfCtl() {
		lines = append(lines, "ctl "+name+" --help")
	}

	for _, line := range lines {
		var errs bytes.Buffer
		code := runContext(t.Context(), strings.Fields(line), full, &errs)
		if code == cli.ExitOK || code == cli.ExitUsage || strings.Count(errs.String(), "no space left on device") != 1 {
			t.Errorf("%s: exit code %d: %s", line, code, errs.String())
		}
	}
}
