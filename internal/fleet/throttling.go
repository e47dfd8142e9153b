package fleet

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

const (
	// throttlingGrace is how long throttling is ignored after the start, which exceeds even a sensible limit.
	throttlingGrace = 30 * time.Second
	// A probe that takes longer than slowProbe is slow, whatever the latency threshold. Linux throttles for up to
	// 100 ms at a time, which distorts the percentiles well before it reaches the default threshold.
	slowProbe = 50 * time.Millisecond
	// Fewer slow probes than this share do not affect the p99. Even a sensible limit causes some.
	minSlowShare = 0.01
	// Slow probes are kept for the window of the latency alerts. With a long metrics interval, they are kept
	// for as many intervals as that window has by default, because there would be too few otherwise.
	slowProbeWindow, slowProbeIntervals = 5 * time.Minute, 30
	// Throttling has ended after this much time and this many intervals without it. Scrapes cause much of it,
	// and they may be a minute apart.
	throttlingEndsAfter, throttlingEndsAfterIntervals = 70 * time.Second, 2
)

// watchThrottling reads the throttling of this process once per metrics interval, and passes it to all clusters.
func (f *Fleet) watchThrottling() {
	if f.opts.Throttled == nil {
		return
	}

	background.Repeat(f.baseCtx, &f.work, throttlingGrace, func() time.Duration {
		f.mu.RLock()
		interval := cmp.Or(f.schedule.MetricsInterval, throttlingGrace) // There is no schedule before the first Apply.
		f.mu.RUnlock()

		reading := throttlingReading{at: time.Now(), interval: interval}
		reading.throttled, reading.known = f.opts.Throttled()

		monitors, release := f.acquire()
		defer release()
		for _, m := range monitors {
			cfg, _ := m.settings()
			seconds := check.Limit(cfg.Thresholds.Effective(0, false), config.ThresholdMaxLatency)
			threshold := time.Duration(seconds * float64(time.Second))
			m.throttling.endInterval(reading, min(threshold, slowProbe))
		}
		return interval
	})
}

// throttlingReading is how long this process was throttled in one metrics interval.
type throttlingReading struct {
	at                  time.Time // the end of the interval
	interval, throttled time.Duration
	known               bool
}

// throttlingTracker matches a cluster's slow probes with the throttling of this process. The zero value
// ignores all probes until the first reading.
type throttlingTracker struct {
	mu            sync.Mutex    // guards the fields below
	threshold     time.Duration // a probe that takes longer is slow; 0 if none is
	previous      throttlingReading
	lastThrottled time.Time

	current map[probeSeries]check.SlowProbes // since the previous reading
	recent  []check.SlowProbes               // oldest first
	found   []check.Finding

	probes  int          // all probes since the previous reading
	counted []probeCount // all probes of the recent intervals, oldest first
}

// probeCount is the number of probes in the metrics interval that ended at a time.
type probeCount struct {
	at     time.Time
	probes int
}

type probeSeries struct{ member, op string }

// recordProbe counts the probes of a request that was answered or timed out.
func (t *throttlingTracker) recordProbe(member string, r observe.ProbeResult) {
	t.mu.Lock()
	defer t.mu.Unlock()
	isSlow := func(latency time.Duration) bool { return t.threshold > 0 && latency > t.threshold }
	measured := r.Failure == "" || r.Failure == cluster.ReasonTimeout
	if !measured {
		return
	}

	t.probes += len(r.Latencies)
	if !slices.ContainsFunc(r.Latencies, isSlow) {
		return
	}

	series := probeSeries{member: member, op: r.Op}
	slow, longest := t.current[series], slices.Max(r.Latencies)
	slow.Took += longest
	slow.Count += lists.Count(r.Latencies, isSlow)

	// When the process resumes, the reading may come before the probe that the same pause has delayed.
	if early := t.previous.at.Sub(r.Ended.Add(-longest)); early > 0 {
		slow.Throttled = max(slow.Throttled, min(early, t.previous.throttled))
	}
	t.current[series] = slow
}

// endInterval judges the slow probes so far, and sets the latency threshold for the next ones.
func (t *throttlingTracker) endInterval(r throttlingReading, threshold time.Duration) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for series, slow := range t.current {
		slow.At, slow.Member = r.at, series.member
		slow.Throttled += r.throttled
		t.recent = append(t.recent, slow)
	}
	t.counted = append(t.counted, probeCount{at: r.at, probes: t.probes})
	t.previous, t.threshold, t.current, t.probes = r, threshold, map[probeSeries]check.SlowProbes{}, 0

	window := max(slowProbeWindow, slowProbeIntervals*r.interval)
	t.recent = slices.DeleteFunc(t.recent, func(p check.SlowProbes) bool { return r.at.Sub(p.At) >= window })
	t.counted = slices.DeleteFunc(t.counted, func(c probeCount) bool { return r.at.Sub(c.at) >= window })

	if r.throttled > 0 {
		t.lastThrottled = r.at
	}
	ended := r.at.Sub(t.lastThrottled) >= max(throttlingEndsAfter, throttlingEndsAfterIntervals*r.interval)
	if ended || !r.known {
		t.recent = nil
	}

	t.found = nil
	if t.slowShare() >= minSlowShare {
		t.found = check.ThrottlingFindings(t.recent)
	}
}

// slowShare returns the share of the recent probes that were slow. The caller must hold mu.
func (t *throttlingTracker) slowShare() float64 {
	slow := lists.Sum(t.recent, func(p check.SlowProbes) int { return p.Count })
	all := lists.Sum(t.counted, func(c probeCount) int { return c.probes })
	return float64(slow) / float64(max(all, 1))
}

// addFindings returns the health with the finding on throttling, if there is one.
func (t *throttlingTracker) addFindings(h check.Health) check.Health {
	t.mu.Lock()
	found := t.found
	t.mu.Unlock()

	if len(found) == 0 {
		return h
	}
	return h.With(found...)
}
