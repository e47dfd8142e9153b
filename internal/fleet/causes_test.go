package fleet

import (
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

// oneMember feeds causes with the intervals of a single member, ten seconds each.
type oneMember struct {
	causes      causeTracker
	now         time.Time
	cpu, hashed float64 // its counters
	silent      bool    // its metrics cannot be read
}

// interval simulates one interval with the given read latency and returns the resulting cause.
func (m *oneMember) interval(took time.Duration, reasons ...check.Finding) *cause.Verdict {
	for range 10 {
		m.now = m.now.Add(time.Second)
		m.causes.recordProbe(1, observe.OpReadSerializable, probeResult{ended: m.now, took: time.Millisecond})
		m.causes.recordProbe(1, observe.OpReadLinearizable, probeResult{ended: m.now, took: time.Millisecond})
	}
	m.causes.recordProbe(1, observe.OpReadLinearizable, probeResult{ended: m.now.Add(-time.Second), took: took})

	m.cpu++
	digest := cluster.Digest{At: m.now, Values: []cluster.DigestValue{{Name: cluster.DigestCPU, Value: m.cpu}, {Name: cluster.DigestHashSeconds, Value: m.hashed}}}
	if m.silent {
		digest = cluster.Digest{}
	}
	m.causes.measure(map[cluster.ID]string{1: "a"}, map[cluster.ID]cluster.Digest{1: digest}, time.Time{}, m.now)

	return m.causes.explain(&View{
		Verdict:    cluster.Verdict{Members: []cluster.Member{{ID: 1, Label: "a", Started: true}}},
		Health:     check.Health{Findings: reasons},
		Thresholds: []config.Threshold{{Name: config.ThresholdMaxLatency, Value: 0.1}},
	}, false, m.now)
}

func TestCauseIsRetainedAfterIncident(t *testing.T) {
	m := oneMember{now: time.Now()}
	for range 10 {
		if got := m.interval(time.Millisecond); got != nil {
			t.Fatalf("a quick cluster has the cause %+v", got)
		}
	}

	m.hashed += 3
	began := m.now
	for got := m.interval(3 * time.Second); m.now.Sub(began) <= causeRetention; got = m.interval(time.Millisecond) {
		if got == nil || got.Findings[0].Kind != cause.Maintenance || got.At.Sub(began) > 3*causeWindow {
			t.Fatalf("after %v, the cause is %+v", m.now.Sub(began), got)
		}
	}

	for range 6 {
		m.interval(time.Millisecond)
	}
	if got := m.interval(time.Millisecond); got != nil {
		t.Errorf("after %v, the cause is still %+v", m.now.Sub(began), got)
	}
}

// A member that has a leader again is not called cut off, although the cause is kept.
func TestIsolationFindingEndsWhenMemberRejoins(t *testing.T) {
	var c causeTracker
	c.activityOf(3).measured.Load = cluster.Known(cause.Load{FsyncBusy: cluster.Known(0.0)})
	now := time.Now()
	for _, isolated := range []bool{true, true, false} {
		now = now.Add(time.Second)
		v := &View{Verdict: cluster.Verdict{Leader: cluster.Claim{Leader: 1}, Members: []cluster.Member{
			{ID: 1, Label: "a", Started: true},
			{ID: 2, Label: "b", Started: true},
			{ID: 3, Label: "c", Started: true, Partition: cluster.Known(isolated), HasLeader: cluster.Known(!isolated)},
		}}}

		f := check.CauseFindings(c.explain(v, false, now), now)[0]
		if f.ID != check.SlowNetwork || f.Ended.IsZero() != isolated {
			t.Errorf("isolated: %t, but the finding is %+v", isolated, f)
		}
	}
}

// If the health checks find the cluster slow, a cause is always reported, even if it is "unknown".
func TestSlowReadsFindingAlwaysGetsACause(t *testing.T) {
	m := oneMember{now: time.Now()}
	m.interval(time.Millisecond)

	got := m.interval(time.Millisecond, check.Finding{ID: check.ReadsSlow, Text: "Reads are slow."})
	if got == nil || got.Named() || got.Symptom != "Reads are slow." {
		t.Errorf("got %+v", got)
	}
	if got := m.interval(time.Millisecond, check.Finding{ID: check.CertificateExpiring}); got != nil {
		t.Errorf("a certificate has the cause %+v", got)
	}
}

func TestRestartDoesNotTriggerCauseAnalysis(t *testing.T) {
	m := oneMember{now: time.Now(), cpu: 100}
	m.interval(time.Millisecond)
	m.interval(time.Millisecond)

	m.cpu = 0
	if got := m.interval(3 * time.Second); got != nil {
		t.Errorf("got %+v", got)
	}
}

// After a gap of any length in a member's metrics, its counters must not be compared with an empty
// baseline.
func TestCPULoadStaysCorrectAfterMetricsGap(t *testing.T) {
	for silence := range 20 {
		m := oneMember{now: time.Now()}
		for i := range 10 + silence + 10 {
			m.silent = i >= 10 && i < 10+silence
			m.interval(time.Millisecond)

			if load, known := m.causes.byMember[1].measured.Load.Get(); known && load.CPU != cluster.Known(0.1) {
				t.Fatalf("interval %d, with %d silent ones: it uses %v cores", i, silence, load.CPU)
			}
		}
	}
}

// passOutage passes a round without a quorum to the tracker, and then one with a quorum.
func (m *oneMember) passOutage() {
	for _, hasQuorum := range []bool{false, true} {
		m.causes.recordOutages(&cluster.Verdict{Start: m.now, HasQuorum: cluster.Known(hasQuorum)})
	}
}

func TestOutageExcusesOnlyUnexplainedSlownessAroundIt(t *testing.T) {
	recovered := func() *oneMember {
		m := &oneMember{now: time.Now()}
		m.interval(time.Millisecond)
		m.passOutage()
		return m
	}

	m := recovered()
	if got := m.interval(3 * time.Second); got != nil {
		t.Errorf("a read that waited for the quorum has the cause %+v", got)
	}
	if got := m.interval(3*time.Second, check.Finding{ID: check.ReadsSlow}); got == nil {
		t.Error("reads that the health checks find slow have no cause")
	}
	for range 3 {
		m.interval(3 * time.Second)
	}
	if got := m.interval(3 * time.Second); got == nil {
		t.Error("slowness that lasts for a minute after the outage has no cause")
	}

	for range 6 {
		m.interval(time.Millisecond)
	}
	m.passOutage()
	if got := m.interval(time.Millisecond); got == nil {
		t.Error("an outage excuses the slowness of a minute before")
	}

	m = recovered()
	m.hashed += 3
	if got := m.interval(3 * time.Second); got == nil || got.Findings[0].Kind != cause.Maintenance {
		t.Errorf("the measured cause of an outage has become %+v", got)
	}
}
