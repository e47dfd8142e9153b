package promcheck

import (
	"slices"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/rules"
)

func TestSeriesListsOnlyMetricsOfTheGivenSet(t *testing.T) {
	t.Parallel()
	const fsync = "etcd_disk_wal_fsync_duration_seconds"
	for set, c := range map[string]struct{ has, lacks []string }{
		rules.Exporter: {
			has:   []string{"up", "ALERTS", memberInfo, "etcd_monitor_benchmark_last_run_timestamp_seconds"},
			lacks: []string{"etcd_server_id", "etcd_apiserver:scraped"},
		},
		rules.Native: {
			has:   []string{"up", "etcd_server_id", "etcd_server:keys_fell", fsync, fsync + "_bucket"},
			lacks: []string{memberInfo, "etcd_apiserver:scraped"},
		},
		rules.APIServer: {has: []string{"etcd_apiserver:scraped"}, lacks: []string{memberInfo, fsync}},
	} {
		names, err := Series(set)
		if err != nil || !slices.IsSorted(names) {
			t.Fatalf("%s: %v, %v", set, names, err)
		}
		for _, name := range slices.Concat(c.has, c.lacks) {
			if want := slices.Contains(c.has, name); slices.Contains(names, name) != want {
				t.Errorf("%s: has %s is not %t", set, name, want)
			}
		}
	}

	if _, err := Series("other"); err == nil {
		t.Error("an unknown set is no error")
	}
}
