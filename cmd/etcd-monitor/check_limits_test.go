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

func TestCommandsNameLimitsThatDoNotReachTheRules(t *testing.T) {
	file := filepath.Join(t.TempDir(), "etcd-monitor.yml")
	write(t, file, "monitoring: {thresholds: {db_quota_ratio_warning: 0.7}}\nprometheus: {native_limits: {backend_commit_p99_seconds: 25ms}}")

	for want, args := range map[string][]string{
		"set prometheus.native_limits.db_quota_ratio_warning too": {"render", "rules", "native", "--config.file=" + file},
		"its default moves to that value":                         {"render", "rules", "native", "--native-limit.db-quota-ratio-warning=0.99"},
		"25ms acts like 32ms":                                     {"render", "prometheusrule", "native", "--config.file=" + file},
		"no alert that has a limit can fire":                      {"check", "config", file, "--no-collector.thresholds"},
	} {
		code, stdout, stderr := runCommand(t, args...)
		if code != cli.ExitOK || !strings.Contains(stdout+stderr, want) {
			t.Errorf("%q: exit code %d, want 0 and %q\n%s", args, code, want, stderr)
		}
	}
}
