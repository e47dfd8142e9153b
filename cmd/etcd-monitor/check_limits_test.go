package main

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
)

func TestCheckConfigReportsLimitsRoundedToBuckets(t *testing.T) {
	const want = "prometheus.native_limits.wal_fsync_p99_seconds_critical: 300ms acts like 512ms"
	file := filepath.Join(t.TempDir(), "etcd-monitor.yml")
	write(t, file, "prometheus: {native_limits: {wal_fsync_p99_seconds_critical: 300ms}}")

	code, stdout, stderr := runCommand(t, "check", "config", file)
	if code != cli.ExitOK || !strings.Contains(stdout, want) {
		t.Errorf("exit code %d, want 0 and %q\n%s%s", code, want, stdout, stderr)
	}
}
