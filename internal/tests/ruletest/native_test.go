package ruletest

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const nativeRules = "etcd-native.rules.yml"

// releases are the etcd releases that the native rules support.
var releases = []string{"3.4", "3.5", "3.6", "3.7"}

// since36 are the releases with metrics that were new in 3.6.
var since36 = releases[2:]

// exposed returns the metrics of a release with their labels, from real
// members.
func exposed(t *testing.T, release string) map[string][]string {
	t.Helper()
	all := map[string][]string{}
	for line := range strings.Lines(read(t, testdata+"exposition/etcd-"+release+".txt")) {
		words := strings.Fields(line)
		if words[0] == "#" {
			if !strings.HasPrefix(words[2], release+".") {
				t.Errorf("testdata/exposition/etcd-%s.txt is of etcd %s", release, words[2])
			}
			continue
		}
		name, kind, labels := words[0], words[1], words[2:]
		all[name] = labels
		if kind == "histogram" {
			all[name+"_bucket"] = append([]string{"le"}, labels...)
			all[name+"_sum"], all[name+"_count"] = labels, labels
		}
	}
	return all
}

// TestEtcdReleasesExposeExpectedMetrics checks which metrics exist in which release, as the rules
// expect. Another test compares the expositions with real members.
func TestEtcdReleasesExposeExpectedMetrics(t *testing.T) {
	for name, want := range map[string][]string{
		// No metric has the label cluster, so the rules fall back to the job.
		"etcd_server_id":         releases,
		"etcd_server_has_leader": releases,
		"etcd_server_is_leader":  releases,
		"etcd_server_is_learner": releases,
		// In all releases, this shows which members belong to the cluster.
		"etcd_network_peer_round_trip_time_seconds_count": releases,
		"etcd_network_known_peers":                        since36,
		// The metric for alarms is late and unreliable.
		"etcd_debugging_server_alarms": since36,
		// These were renamed in 3.4. The old names were removed later.
		"etcd_mvcc_db_total_size_in_bytes":           releases,
		"etcd_debugging_mvcc_db_total_size_in_bytes": {"3.4"},
		"etcd_mvcc_put_total":                        releases,
		"etcd_debugging_mvcc_put_total":              {"3.4"},
		"etcd_mvcc_range_total":                      releases,
		"etcd_debugging_mvcc_range_total":            {"3.4", "3.5"},
		// Request latency: with --metrics=extensive, and always since 3.7.
		"grpc_server_handling_seconds_bucket":         releases,
		"etcd_server_request_duration_seconds_bucket": {"3.7"},
		"etcd_server_apply_duration_seconds_bucket":   {"3.5", "3.6", "3.7"},
		"etcd_disk_wal_write_duration_seconds_bucket": {"3.5", "3.6", "3.7"},
		// Depends on the Go version that etcd was built with, not only on its
		// release.
		"go_sched_gomaxprocs_threads": since36,
		// Other bundles have rules on these metrics of the etcd 2 API.
		"etcd_http_received_total":                  nil,
		"etcd_http_successful_duration_seconds":     nil,
		"etcd_debugging_mvcc_slow_watcher_total":    releases,
		"etcd_network_snapshot_send_failures":       releases,
		"etcd_debugging_server_lease_expired_total": releases,
	} {
		var got []string
		for _, release := range releases {
			all := exposed(t, release)
			if labels, ok := all[name]; ok {
				got = append(got, release)
				if slices.Contains(labels, "cluster") {
					t.Errorf("etcd %s gives %s a label cluster", release, name)
				}
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s is exported by %v, not by %v", name, got, want)
		}
	}
}

var (
	nativeMetric   = regexp.MustCompile(`\b(?:etcd|grpc_server|process|go)_[a-z0-9_]+\b`)
	nativeRecorded = regexp.MustCompile(`\betcd_server:[a-z0-9_:]+`)
	byRelease      = map[string][]string{ // metrics that not all releases have
		"etcd_debugging_server_alarms":                since36,
		"go_sched_gomaxprocs_threads":                 since36,
		"etcd_server_request_duration_seconds":        {"3.7"},
		"etcd_server_request_duration_seconds_bucket": {"3.7"},
	}
)

// Every metric in the native rules is exported by the releases that the rules
// support.
func TestNativeRulesUseOnlyExistingMetrics(t *testing.T) {
	all := rulesOf(t, nativeRules)
	recorded := map[string]bool{}
	for _, r := range all {
		recorded[r.Record] = true
	}
	used := map[string]bool{}
	for _, r := range all {
		expr := inQuotes.ReplaceAllString(r.Expr, "")
		for _, name := range nativeRecorded.FindAllString(expr+"\n"+r.Annotations["description"], -1) {
			used[name] = true
			if !recorded[name] {
				t.Errorf("%s%s: nothing records %s", r.Alert, r.Record, name)
			}
		}
		for _, name := range nativeMetric.FindAllString(nativeRecorded.ReplaceAllString(expr, ""), -1) {
			if strings.HasPrefix(name, "etcd_monitor") { // An exporter may overrule an alert.
				continue
			}
			want, ok := byRelease[name]
			if !ok {
				want = releases
			}
			for _, release := range want {
				if _, ok := exposed(t, release)[name]; !ok {
					t.Errorf("%s%s: etcd %s exports no %s", r.Alert, r.Record, release, name)
				}
			}
			used[name] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byRelease)) {
		if !used[name] {
			t.Errorf("no rule names %s", name)
		}
	}
	for _, r := range all {
		// The record on whether latency is measured is for dashboards and
		// people.
		if r.Record != "" && !used[r.Record] && r.Record != "etcd_server:request_duration_measured" {
			t.Errorf("nothing uses the record %s", r.Record)
		}
	}
}
