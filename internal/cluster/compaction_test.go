package cluster

import (
	"testing"
	"time"
)

func TestStoppedCompactionIsDetected(t *testing.T) {
	const minute, day = 60.0, 24 * 3600.0
	now := time.Unix(100*24*3600, 0)
	// member builds a digest from the uptime, the time since the last compaction (0 for none) and the
	// number of Compact requests.
	member := func(runs, ago, requests float64) Digest {
		last := float64(now.Unix()) - ago
		if ago == 0 {
			last = 0
		}
		return Digest{Values: []DigestValue{
			{Name: "grpc_requests_total", Labels: []string{"etcdserverpb.KV", "Compact", "OK"}, Value: requests},
			{Name: "grpc_requests_total", Labels: []string{"etcdserverpb.KV", "Compact", "OutOfRange"}, Value: 1e6},
			{Name: "last_compaction_timestamp_seconds", Value: last},
			{Name: "start_time_seconds", Value: float64(now.Unix()) - runs},
		}}
	}
	for _, c := range []struct {
		name     string
		digests  []Digest
		interval time.Duration
		stopped  bool
	}{
		{"every five minutes, by two API servers", []Digest{member(day, minute, 144), member(day, minute, 144), member(day, minute, 0)}, 5 * time.Minute, false},
		{"stopped", []Digest{member(day, 21*minute, 144), member(day, 21*minute, 140)}, 5 * time.Minute, true},
		{"one member was restarted since", []Digest{member(day, 21*minute, 284), member(minute, 0, 0)}, 5 * time.Minute, true},
		{"every hour", []Digest{member(10*day, 59*minute, 240)}, time.Hour, false},
		{"every hour, stopped", []Digest{member(10*day, 4*60*minute, 236)}, time.Hour, true},
		{"every half an hour, once since a restart", []Digest{member(31*minute, 29*minute, 1)}, 2 * time.Minute, false},
		{"once since a restart, stopped", []Digest{member(3*60*minute, 121*minute, 1)}, 59 * time.Minute, true},
		{"etcd compacts itself", []Digest{member(day, 59*minute, 0)}, 0, false},
		{"all members were restarted", []Digest{member(119*minute, 0, 0), member(minute, 0, 0)}, 0, false},
		{"not compacted since the start", []Digest{member(121*minute, 0, 0), member(minute, 0, 0)}, 0, true},
	} {
		got := CompactionOf(c.digests)
		if !got.OK || got.V.Interval.Round(time.Minute) != c.interval || got.V.Stopped(now) != c.stopped {
			t.Errorf("%s: %+v, stopped %v", c.name, got, got.V.Stopped(now))
		}
	}
	if got := CompactionOf([]Digest{{Values: []DigestValue{{Name: "start_time_seconds", Value: 1}}}}); got.OK {
		t.Errorf("etcd 3.4: %+v", got)
	}
}
