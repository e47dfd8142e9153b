package app

import (
	"os"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// TestClockJumpsAreNotReportedAsFaults sets the clock of this machine forward and back by minutes, as happens to a
// virtual machine that was suspended. That concerns the members as well as the exporter. It must
// not look like a fault.
func TestClockJumpsAreNotReportedAsFaults(t *testing.T) {
	if os.Getenv("ETCD_MONITOR_STEP_CLOCK") == "" {
		t.Skip("sets the clock of this machine: run it with ETCD_MONITOR_STEP_CLOCK=1")
	}
	e := etcdtest.New(t, etcdtest.Options{})
	s := start(t, e.Endpoints(), func(o *Options) { o.Watch.Probe.Enabled, o.Watch.Digest = true, true })
	leader, err := e.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	follower := (leader + 1) % 3
	began := time.Now()
	step := func(by time.Duration) {
		t.Helper()
		now := unix.NsecToTimespec(began.Add(time.Since(began) + by).UnixNano())
		etcdtest.OK(t, unix.ClockSettime(unix.CLOCK_REALTIME, &now))
	}
	defer step(0)
	etcdtest.Eventually(t, 30*time.Second, "latency percentiles", func() bool { return len(latencies(s)) > 0 })
	_, events, _ := s.get("/api/v1/events")
	for _, by := range []time.Duration{0, 5 * time.Minute, 0, -5 * time.Minute, time.Hour, 0} {
		// A call that is in flight must not seem to have taken minutes.
		etcdtest.OK(t, e.Member(follower).Freeze())
		var inFlight sync.WaitGroup
		inFlight.Go(func() { s.scrape("4") })
		time.Sleep(300 * time.Millisecond)
		step(by)
		etcdtest.OK(t, e.Member(follower).Thaw())
		inFlight.Wait()
		for range 12 {
			got := s.scrape("4")
			got.want(t, "after a step to "+by.String(), map[string]any{
				"cluster_has_quorum": 1, "cluster_failure_tolerance": 1, "cluster_voters_confirmed": 3, "cluster_leader_changes_total": 0,
				"cluster_split_brain{reason=cluster_id}": 0, "cluster_split_brain{reason=leaders}": 0,
				"member_up{member=m0}": 1, "member_up{member=m1}": 1, "member_up{member=m2}": 1,
				"member_partition_suspected{member=m0}": 0, "scrape_collector_success{collector=probes}": 1,
			})
			for name, v := range got {
				if strings.HasPrefix(name, "etcd_monitor_") && v < 0 {
					t.Errorf("after a step to %v: %s is %v", by, name, v)
				}
			}
			for name, v := range latencies(s) {
				if v < 0 || v > 5 {
					t.Errorf("after a step to %v: %s is %v s", by, name, v)
				}
			}
			time.Sleep(time.Second)
		}
	}
	if _, now, _ := s.get("/api/v1/events"); now != events {
		t.Errorf("events: %s", now)
	}
}

// latencies returns the percentiles and the sums of all measured durations, in seconds.
func latencies(s *scraped) map[string]float64 {
	s.t.Helper()
	_, text, _ := s.get("/metrics")
	found := map[string]float64{}
	for line := range strings.Lines(text) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "} ")
		if !strings.HasPrefix(name, "etcd_monitor_") || !strings.Contains(name, "quantile=") && !strings.Contains(name, "_seconds_sum{") {
			continue
		}
		v, err := strconv.ParseFloat(value, 64)
		etcdtest.OK(s.t, err)
		found[name] = v
	}
	return found
}
