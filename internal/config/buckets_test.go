package config

import (
	"slices"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

func TestLimitsThatDoNotApplyAsWrittenGetNotes(t *testing.T) {
	native := func(limits string) string { return "prometheus: {native_limits: {" + limits + "}}" }
	latency := func(ms string) string { return "monitoring: {thresholds: {max_latency_ms: " + ms + "}}\n" }
	exporter := func(limits string) string { return "monitoring: {thresholds: {" + limits + "}}" }
	const clusters = `
clusters:
- {name: a, endpoints: ["127.0.0.1:1"]}
- {name: b, endpoints: ["127.0.0.1:2"]}
- {name: c, endpoints: ["127.0.0.1:3"], thresholds: {backend_commit_p99_seconds: 60ms}}`

	for text, want := range map[string][]string{
		"{}":           nil,
		latency("300"): nil,
		exporter("backend_commit_p99_seconds: 300ms") + clusters: {
			"monitoring.thresholds.backend_commit_p99_seconds: 300ms acts like 512ms",
			"clusters[2].thresholds.backend_commit_p99_seconds: 60ms acts like 64ms",
		},

		exporter("wal_fsync_p99_seconds_warning: 10ms"):  {"10ms acts like 16ms"},
		exporter("wal_fsync_p99_seconds_warning: 0.5ms"): {"is below 1ms"},
		exporter("wal_fsync_p99_seconds_critical: 500"):  {"is above 4.096s"},
		exporter("backend_commit_p99_seconds: 25ms"):     {"32ms (a histogram bucket boundary) in EtcdBackendCommitSlow"},
		exporter("db_quota_ratio_warning: 0.9"):          nil,
		exporter("db_quota_ratio_warning: 0.93"):         {"0.93 acts like 0.9 "},
		exporter("min_disk_space_percent: 15"):           {"15 acts like 20 "},
		exporter("min_disk_space_percent: 20"):           nil,
		exporter("max_error_rate: 0.01"):                 nil,
		exporter("max_error_rate: 0.1"):                  {"still pages at 0.0144"},
		exporter("min_available_nodes: 1"):               {"still fires"},

		native("wal_fsync_p99_seconds_critical: 500ms"): nil,
		native("wal_fsync_p99_seconds_critical: 300ms"): {"wal_fsync_p99_seconds_critical: 300ms acts like 512ms"},
		native("wal_fsync_p99_seconds_warning: 10ms"):   {"unless the mean"},
		native("backend_commit_p99_seconds: 128ms"):     nil,
		native("backend_commit_p99_seconds: 129ms"):     {"acts like 256ms"},
		native("peer_round_trip_p99_seconds: 50ms"):     {"acts like 51.2ms"},
		native("peer_round_trip_p99_seconds: 51.2ms"):   nil,
		native("peer_round_trip_p99_seconds: 2s"):       {"is above 1.6384s"},
		native("peer_round_trip_p99_seconds: 1.6384s"):  nil,
		native("request_p99_seconds: 3s"):               {"acts like 4.096s", "acts like 2.5s"},
		native("request_p99_seconds: 500ms"):            {"acts like 512ms"},
		native("request_p99_seconds: 1.024s"):           {"acts like 1s (a histogram bucket boundary) in EtcdServerGRPCRequestsSlow if"},
		native("request_p99_seconds: 2.048s"):           {"acts like 1s (a histogram bucket boundary) in EtcdServerGRPCRequestsSlow if"},
		native("request_p99_seconds: 4.096s"):           {"acts like 2.5s (a histogram bucket boundary) in EtcdServerGRPCRequestsSlow if"},
		native("watchers: 3"):                           nil,
	} {
		f, _, err := loadText(text)
		if err != nil {
			t.Fatal(err)
		}

		got := lists.MapNonNil(LimitNotes(f), Warning.String)
		if !slices.EqualFunc(got, want, strings.Contains) {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}
