package fleet

import (
	"cmp"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// throttlingPhase is a period with steady throttling and latency.
type throttlingPhase struct {
	length    time.Duration
	throttled time.Duration // in each interval
	unknown   bool
	slowEvery int64         // one in so many reads is slow; 0 for none
	slowRead  time.Duration // 300 ms by default
	want      bool          // the finding is reported at its end
}

func TestThrottlingFindingStartsAndEnds(t *testing.T) {
	throttled := throttlingPhase{length: 95 * time.Second, throttled: time.Second, slowEvery: 15, want: true}
	for name, phases := range map[string][]throttlingPhase{
		"the limit is removed":  {throttled, {length: 50 * time.Second, want: true}, {length: 20 * time.Second}},
		"the limit is raised":   {throttled, {length: 5 * time.Minute, throttled: time.Millisecond}},
		"the files disappear":   {throttled, {length: 10 * time.Second, unknown: true, slowEvery: 15}},
		"etcd becomes slow too": {throttled, {length: 30 * time.Second, throttled: time.Second, slowEvery: 1}},
		"only at the start":     {{length: 55 * time.Second, throttled: time.Second, slowEvery: 15}, {length: 20 * time.Second}},
		"below the threshold":   {{length: 95 * time.Second, throttled: time.Second, slowEvery: 15, slowRead: 80 * time.Millisecond, want: true}},
		"too rare for the p99":  {{length: 5 * time.Minute, throttled: time.Second, slowEvery: 150}},
		"only etcd is slow":     {{length: 95 * time.Second, slowEvery: 15}},
		"at different times":    {{length: 65 * time.Second, throttled: time.Second}, {length: 50 * time.Second, slowEvery: 15}},
	} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) { playThrottling(t, phases) })
		})
	}
}

// playThrottling monitors a cluster that goes through the phases, and one that is always fast.
func playThrottling(t *testing.T, phases []throttlingPhase) {
	t.Helper()
	var phase atomic.Pointer[throttlingPhase]
	var reads, readings atomic.Int64
	phase.Store(&phases[0])

	slow := fake.New(t, 1)
	slow.Server(0).SetScript(fake.Script{Range: func(*pb.RangeRequest, *pb.RangeResponse) {
		if every := phase.Load().slowEvery; every > 0 && reads.Add(1)%every == 0 {
			time.Sleep(cmp.Or(phase.Load().slowRead, 300*time.Millisecond))
		}
	}})

	f := New(Options{Throttled: func() (time.Duration, bool) {
		readings.Add(1)
		return phase.Load().throttled, !phase.Load().unknown
	}})
	t.Cleanup(f.Stop)
	s := settings(t, map[string]*fake.Cluster{"slow": slow, "fast": fake.New(t, 1)})
	s.Schedule.MetricsInterval = 10 * time.Second
	etcdtest.OK(t, f.Apply(s))
	f.Start()

	began := time.Now()
	for i, p := range phases {
		phase.Store(&p)
		time.Sleep(p.length)

		for _, v := range f.Latest() {
			found := slices.ContainsFunc(v.Health.Findings, func(f check.Finding) bool { return f.ID == check.MonitorThrottled })
			if want := p.want && v.Verdict.Cluster == "slow"; found != want {
				t.Errorf("phase %d, cluster %s: found: %t, want %t", i, v.Verdict.Cluster, found, want)
			}
		}
	}

	if intervals := int64(time.Since(began) / s.Schedule.MetricsInterval); readings.Load() > intervals {
		t.Errorf("%d readings in %d intervals", readings.Load(), intervals)
	}
}

// The interval is also so long that five minutes would hold too few slow probes.
func TestThrottlingExplainsProbeInNextInterval(t *testing.T) {
	const interval, pause, threshold = 2 * time.Minute, 200 * time.Millisecond, 100 * time.Millisecond
	var tracker throttlingTracker

	now := time.Now()
	for range 3 {
		tracker.endInterval(throttlingReading{at: now, interval: interval, throttled: pause, known: true}, threshold)
		tracker.recordProbe("a", observe.ProbeResult{Ended: now.Add(time.Millisecond), Latencies: []time.Duration{pause}})
		tracker.endInterval(throttlingReading{at: now.Add(interval), interval: interval, known: true}, threshold)
		now = now.Add(2 * interval)
	}

	if len(tracker.found) != 1 {
		t.Errorf("found %+v", tracker.found)
	}
}
