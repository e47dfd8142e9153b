package fleet

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// durations is a histogram with two bounds, in which fast observations take 1 ms and slow ones 300 ms.
func durations(name string, fast, slow int, labels ...string) cluster.DigestHistogram {
	return cluster.DigestHistogram{
		Name: name, Labels: labels, Count: uint64(fast + slow), Sum: 0.001*float64(fast) + 0.3*float64(slow),
		Buckets: []cluster.DigestBucket{{Upper: 0.001, Count: uint64(fast)}, {Upper: 0.256, Count: uint64(fast)}, {Upper: 0.512, Count: uint64(fast + slow)}},
	}
}

// Everything is slow from the tenth minute to the twentieth. The WAL is nearly idle.
func TestFloorsForgetASlowSpellWithinFiveMinutes(t *testing.T) {
	t.Parallel()
	for _, every := range []int{1, 10, 60} {
		var window FloorWindow
		for second := 0; second <= 1800; second += every {
			slow := min(max(second-600, 0), 600)
			var floors cluster.Floors
			window, floors = window.Advance(cluster.Digest{At: time.Unix(int64(second), 0), Histograms: []cluster.DigestHistogram{
				durations(cluster.DigestBackendCommit, second-slow, slow), durations(cluster.DigestPeerRoundTrip, second-slow, slow, "b"),
				durations(cluster.DigestWALFsync, 0, second/120),
			}})

			commit, isMeasured := floors.BackendCommit.Get()
			trip := lists.First(floors.RoundTrips, func(f cluster.RoundTripFloor) bool { return f.Peer == "b" }).Seconds
			switch {
			case len(window) > 6, isMeasured != (second > 0), floors.WALFsync.OK:
				t.Fatalf("every %d s, at %d s: %d digests, %+v", every, second, len(window), floors)
			case second <= 600 || second >= 1500:
				if commit > 0.001 || trip != 0 {
					t.Fatalf("every %d s, at %d s: %+v, want fast", every, second, floors)
				}
			case 900 <= second && second <= 1200:
				if commit < 0.29 || commit > 0.3 || trip != 0.256 {
					t.Fatalf("every %d s, at %d s: %+v, want slow", every, second, floors)
				}
			}
		}
	}
}

func TestFloorsNeedNoFrequentDigests(t *testing.T) {
	t.Parallel()
	var window FloorWindow
	for i := range 4 {
		var floors cluster.Floors
		commits := durations(cluster.DigestBackendCommit, 0, 600*i)
		window, floors = window.Advance(cluster.Digest{At: time.Unix(int64(600*i), 0), Histograms: []cluster.DigestHistogram{commits}})
		if floors.BackendCommit.OK != (i > 0) {
			t.Errorf("digest %d: %+v", i, floors)
		}
	}
}
