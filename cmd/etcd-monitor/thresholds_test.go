//go:build unix

package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// writtenThresholds has a setting for each threshold, in the order of config.ThresholdNames.
var writtenThresholds = []struct {
	setting string
	want    float64
}{
	{setting: "max_latency_ms: 300", want: 0.3},
	{setting: "max_database_size_mb: 2048", want: 2 << 30},
	{setting: "min_available_nodes: 3", want: 3},
	{setting: "max_leader_changes_per_hour: 6", want: 6},
	{setting: "max_error_rate: 0.01", want: 0.01},
	{setting: "min_disk_space_percent: 0", want: 0},
	{setting: "max_pending_proposals: 20", want: 20},
	{setting: "db_quota_ratio_warning: 0.7", want: 0.7},
	{setting: "db_quota_ratio_critical: .85", want: 0.85},
	{setting: "wal_fsync_p99_seconds_warning: 16ms", want: 0.016},
	{setting: "wal_fsync_p99_seconds_critical: 1", want: 1},
	{setting: "backend_commit_p99_seconds: 0.025", want: 0.025},
	{setting: "watchers: 50000", want: 50000},
	{setting: "leases: 1e+06", want: 1e6},
	{setting: "memory_bytes: 4GiB", want: 4 << 30},
	{setting: "certificate_warning_seconds: 30d", want: 30 * 86400},
	{setting: "certificate_critical_seconds: 604800", want: 7 * 86400},
	{setting: "snapshot_max_age_seconds: 1h30m", want: 5400},
	{setting: "keys_fall_ratio: 0.25", want: 0.25},
	{setting: "keys_fall_min: 1000", want: 1000},
}

func TestEveryThresholdIsExportedAtStartAndAfterReload(t *testing.T) {
	suite.Integration(t)
	var settings []string
	for _, row := range writtenThresholds {
		settings = append(settings, row.setting)
	}
	thresholds := "thresholds: {" + strings.Join(settings, ", ") + "}"
	exported := func(cluster string) (lines []string) {
		for i, name := range config.ThresholdNames() {
			lines = append(lines, fmt.Sprintf("etcd_monitor_threshold{cluster=%q,name=%q} %g\n", cluster, name, writtenThresholds[i].want))
		}
		return lines
	}
	const layout = "monitoring: {%s}\nclusters: [{name: east, endpoints: ['127.0.0.1:1'], %s}, {name: west, endpoints: ['127.0.0.1:1']}]"
	const note = `.thresholds.backend_commit_p99_seconds note="25ms acts like 32ms`

	file := filepath.Join(t.TempDir(), "monitor.yml")
	write(t, file, fmt.Sprintf(layout, "", thresholds))
	p := program(t, "--config.file="+file, "--web.listen-address=127.0.0.1:0")
	_, metrics := get(t, p.url+"/metrics")
	contains(t, metrics, exported("east"), exported("west"))

	write(t, file, fmt.Sprintf(layout, thresholds, "")+"\nprometheus: {native_limits: {watchers: 500}}")
	p.signal(syscall.SIGHUP)
	await(t, "the new configuration", func() bool { return strings.Contains(p.log.String(), "configuration loaded") })
	_, metrics = get(t, p.url+"/metrics")
	contains(t, metrics, append(exported("east"), exported("west")...), nil)
	contains(t, p.log.String(), []string{"clusters[0]" + note, "monitoring" + note, "once the rules are rendered again"}, nil)
}
