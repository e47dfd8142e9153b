package fleet

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// If a member exposes too many series of one metric, later metrics are still kept, and the
// truncation is reported as a blind spot.
func TestDigestTruncationKeepsOtherMetrics(t *testing.T) {
	const (
		roundTrips = `etcd_network_peer_round_trip_time_seconds_count{To="%v"} 1` + "\n"
		rest       = `etcd_disk_wal_fsync_duration_seconds_count 1
grpc_server_handled_total{grpc_code="OK",grpc_method="Put",grpc_service="etcdserverpb.KV"} 1
grpc_server_handled_total{grpc_code="Unavailable",grpc_method="Put",grpc_service="etcdserverpb.KV"} 1
process_resident_memory_bytes 1
`
	)
	many := func(format string) string {
		var b strings.Builder
		for i := range 500 {
			fmt.Fprintf(&b, format, i)
		}
		return b.String()
	}
	long := strings.Repeat("x", 100_000)

	for name, tc := range map[string]struct {
		crowd               string
		blind, rateIsUnsure bool
	}{
		"former peers":       {crowd: many(roundTrips)},
		"buckets":            {crowd: many(`etcd_disk_backend_commit_duration_seconds_bucket{le="%d"} 1` + "\n"), blind: true},
		"errors of clients":  {crowd: many(`grpc_server_handled_total{grpc_code="Canceled",grpc_method="%d"} 1` + "\n"), blind: true, rateIsUnsure: true},
		"a long unused line": {crowd: `unused{a="` + long + `"} 1` + "\n"},
		"a long line":        {crowd: `etcd_server_client_requests_total{client_api_version="` + long + `"} 1` + "\n", blind: true, rateIsUnsure: true},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				members, f := fake.New(t, 2), New(Options{})
				defer f.Stop()
				s := settings(t, map[string]*fake.Cluster{"c": members})
				s.Schedule.Digest = true
				etcdtest.OK(t, f.Apply(s))
				peer := f.Views(t.Context())[0].Verdict.Members[1].ID
				members.SetMetricsText(tc.crowd + fmt.Sprintf(roundTrips, peer) + rest)

				f.Start()
				time.Sleep(3 * time.Second)
				view := f.Views(t.Context())[0]
				d := view.Digests[0].Digest

				puts := slices.DeleteFunc(slices.Clone(d.Values), func(v cluster.DigestValue) bool { return !slices.Contains(v.Labels, "Put") })
				if memory := d.Value(cluster.DigestResidentMemory); !memory.OK || len(puts) != 2 || len(d.Histograms) != 2 {
					t.Errorf("memory %v, %d of 2 counters of puts, %d of 2 histograms", memory, len(puts), len(d.Histograms))
				}
				blind := slices.ContainsFunc(view.BlindSpots, func(b cluster.BlindSpot) bool { return b.Reason == "truncated" })
				if blind != tc.blind || d.Truncated != tc.blind {
					t.Errorf("truncated %v, blind spots %v", d.Truncated, view.BlindSpots)
				}
				if requests := readingOf(d, monitorRequests{}).requests; requests.OK == tc.rateIsUnsure {
					t.Errorf("requests %v", requests)
				}
			})
		})
	}
}
