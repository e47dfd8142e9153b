package config

import (
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v4"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

func TestLimitsThatDoNotApplyAsWrittenGetNotes(t *testing.T) {
	native := func(limits string) string { return "prometheus: {native_limits: {" + limits + "}}" }
	latency := func(ms string) string { return "monitoring: {thresholds: {max_latency_ms: " + ms + "}}\n" }
	exporter := func(limits string) string { return "monitoring: {thresholds: {" + limits + "}}" }
	const clusters = `clusters:
- {name: a, endpoints: ["127.0.0.1:1"]}
- {name: b, endpoints: ["127.0.0.1:2"]}
- {name: c, endpoints: ["127.0.0.1:3"], thresholds: {max_latency_ms: 60}}`

	for text, want := range map[string][]string{
		"{}":            nil,
		latency("250"):  nil,
		latency("5"):    nil,
		latency("200"):  nil,
		latency("9000"): {"9s acts like 5s"},
		latency("4000"): {"4s acts like 5s"},
		latency("300") + clusters: {
			"monitoring.thresholds.max_latency_ms: 300ms acts like 500ms",
			"clusters[2].thresholds.max_latency_ms: 60ms acts like 100ms",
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

func TestSLOBucketBoundsMatchRules(t *testing.T) {
	text, err := os.ReadFile("../../rules/etcd-monitor.rules.yml")
	if err != nil {
		t.Fatal(err)
	}
	type rule struct {
		Record string
		Labels map[string]string
	}
	var file struct{ Groups []struct{ Rules []rule } }
	if err := yaml.Unmarshal(text, &file); err != nil {
		t.Fatal(err)
	}

	var bounds []float64
	for _, group := range file.Groups {
		for _, r := range group.Rules {
			if r.Record != "etcd_monitor:latency_bound" {
				continue
			}
			bound, err := strconv.ParseFloat(r.Labels["le"], 64)
			if err != nil {
				t.Fatal(err)
			}
			bounds = append(bounds, bound)
		}
	}

	if got := slices.Compact(bounds); !slices.Equal(got, probeBucketBounds) {
		t.Errorf("the rules have the bounds %v, want %v", got, probeBucketBounds)
	}
}
