package fleet

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
)

const (
	// roundTimeout limits the rounds that the fleet starts itself. It matches the time available to a
	// scrape with Prometheus' default timeout, and exceeds the five seconds needed to detect a lost
	// quorum.
	roundTimeout = 9 * time.Second
	// quorumPollInterval is how often the quorum is polled in the background while scrape timeouts
	// are too short to determine it. It is also the timeout of each poll. It exceeds
	// cluster.MinReadWait, so a poll can detect a lost quorum. It is below maxQuorumAge, so a cached
	// result is always available.
	quorumPollInterval = 4 * time.Second
	// A history point may reuse a round that is at most MetricsInterval/pointAgeDivisor old. This
	// keeps the points evenly spaced regardless of when scrapes arrive.
	pointAgeDivisor = 2
	// stragglerDelay is how long after the start of a scheduled fetch the stall check examines the metrics that
	// have arrived, if others are still missing.
	stragglerDelay = 250 * time.Millisecond
	// maxHistoryLoads is the number of clusters that may load their history concurrently. Each load
	// uses megabytes of memory, and ten queries if the history is in Prometheus.
	maxHistoryLoads = 2
)

// start begins the background work, after stopping any work on the previous schedule. The caller
// must hold Fleet.mu.
func (m *monitor) start(sched Schedule) {
	if m.stop != nil {
		m.stop()
	}
	ctx, stop := context.WithCancel(m.baseCtx)
	before, ended := m.ended, make(chan struct{})
	m.stop, m.ended = stop, ended
	m.refs.Go(func() {
		defer close(ended)
		if before != nil {
			<-before
		}
		m.run(ctx, sched)
	})
}

// run monitors the cluster until ctx ends. After the cluster's start offset, it runs a round at
// least every HealthInterval. Every MetricsInterval, it records a history point and samples latency.
// It fetches the members' metrics at most that often. If configured, it also compares hashes, discovers
// endpoints and checks backups.
func (m *monitor) run(ctx context.Context, sched Schedule) {
	first := time.Now().Add(m.startOffset % sched.MetricsInterval)
	var wg sync.WaitGroup
	wg.Go(func() { m.discovery.run(ctx) })
	m.monitorBackups(ctx, &wg, m.checkBackups)

	m.awaitAdmission(ctx)
	startOffset := max(time.Until(first), 0)
	if sched.Probe.Enabled {
		o := probeOptions(sched, m.size)
		o.Delay, o.OnRead = startOffset, m.availability.expectRead
		o.SkipWrite = m.writeProbeGuard(first.Add(2 * sched.MetricsInterval))
		m.observer.Probe(ctx, &wg, o, m.recordProbe)
	}
	if cfg, _ := m.settings(); sched.Digest && !cfg.NoMemberMetrics {
		m.scheduleDigests(ctx, &wg, startOffset, sched.MetricsInterval)
	}

	background.Repeat(ctx, &wg, firstConnectionCheck(m.startOffset), func() time.Duration { return m.observer.CheckNewConnections(ctx) })

	wg.Go(func() { m.retryLoadStored(ctx) })
	wg.Go(func() { m.loadHistory(ctx, sched.MetricsInterval) })
	if sched.HashInterval > 0 {
		background.Repeat(ctx, &wg, sched.HashInterval, func() time.Duration { return m.checkHashes(ctx, sched.HashInterval) })
	}
	wg.Go(func() { m.monitorStalls(ctx, sched) })
	wg.Go(func() { m.watchAvailability(ctx, probeOptions(sched, m.size)) })
	wg.Go(func() { m.watchKeys(ctx, sched.KeyPrefixes) })

	m.runSchedule(ctx, sched, startOffset)
	wg.Wait()
}

// firstConnectionCheck returns how long to wait before first checking whether the members accept new
// connections. The check is not urgent, because the persistent connections were only just opened. The
// clusters' checks are spread over most of a minute, because a burst of TLS handshakes would delay the probes
// on a busy machine.
func firstConnectionCheck(startOffset time.Duration) time.Duration {
	const stretch, spread = 49, observe.NewConnectionInterval * 5 / 6
	return observe.NewConnectionInterval - startOffset*stretch%spread
}

// probeOptions returns a cluster's latency probe options. By default, the probe rate depends on the
// size of the fleet.
func probeOptions(sched Schedule, fleet *fleetSize) observe.ProbeOptions {
	o := observe.ProbeOptions{
		Interval: sched.MetricsInterval, Samples: sched.Probe.Samples, Write: sched.Probe.Write, Key: sched.Probe.Key,
		ConfiguredOnly: sched.Probe.ConfiguredOnly,
	}
	if o.Samples == 0 {
		o.Samples, o.IntervalFactor = defaultSamples, fleet.probeIntervalFactor
	}
	return o
}

// scheduleDigests refreshes the members' metrics until ctx ends. cadence.go explains the timing.
func (m *monitor) scheduleDigests(ctx context.Context, wg *sync.WaitGroup, first, interval time.Duration) {
	var previous time.Time
	untilDue := func() time.Duration { return time.Until(m.cadence.nextFetch(previous, interval, m.startOffset)) }

	background.Repeat(ctx, wg, first, func() time.Duration {
		// A scrape may have postponed the fetch since the timer was set.
		if !previous.IsZero() && untilDue() > 0 {
			return untilDue()
		}

		began := time.Now()
		if found := m.refreshDigests(ctx, interval); !found {
			return min(interval/10, time.Second)
		}
		previous = began
		return untilDue()
	})
}

// refreshDigests fetches and processes the members' metrics. It returns false if no member has responded yet.
func (m *monitor) refreshDigests(ctx context.Context, interval time.Duration) bool {
	stragglers := time.AfterFunc(stragglerDelay, m.triggerStallCheck)
	defer stragglers.Stop()

	want := membermetrics.Want{MaxAge: m.cadence.reusableAge(time.Now(), interval), Priority: membermetrics.Routine}
	done := make(chan struct{})
	m.refs.Go(func() {
		defer close(done)
		m.metricsReader().Refresh(ctx, want)
	})

	// Do not wait longer than the interval for a hanging member. The other members' metrics may
	// explain why it hangs.
	select {
	case <-done:
	case <-time.After(interval):
	}

	digests := m.metrics.Members()
	fromMonitor := m.ownRequests.update(m.observer.Dialer().Calls(), len(digests))
	fetchInterval := m.cadence.fetchInterval(time.Now(), interval)
	for _, d := range digests {
		m.readings.record(d.Member, d.Digest, fromMonitor, fetchInterval)
	}
	if len(digests) > 0 {
		m.links.record(m.metrics.Digests(), fetchInterval)
	}
	m.checkKeyCount()
	m.countLeases(ctx)
	due := m.kubernetesDue.Load() || time.Since(m.kubernetesCheckedAt) >= kubernetesRefresh
	if len(digests) > 0 && due {
		m.detectKubernetes(ctx)
	}
	m.readings.retain(m.labels.all())
	m.triggerStallCheck()
	return len(digests) > 0
}

// recordHistoryPoint records a history point and starts any infrequent checks that are due.
func (m *monitor) recordHistoryPoint(ctx context.Context, interval time.Duration) {
	m.observeUnlessRecent(ctx, interval/pointAgeDivisor)
	disks, _ := m.readings.since(m.digestCutoff(time.Now(), interval))
	if p, ok := m.store.Point(disks); ok && m.opts.Keeper != nil {
		m.opts.Keeper.Point(m.name, m.labels.all(), interval, p)
	}

	latest, _ := m.store.Latest()
	view := m.view(latest) // Building a View also records when each finding first appeared.
	m.recheck(ctx, &view)
}

// runSchedule runs the scheduled rounds and records history points until ctx ends. It starts after
// startOffset.
func (m *monitor) runSchedule(ctx context.Context, sched Schedule, startOffset time.Duration) {
	first := time.Now().Add(startOffset)
	point := time.NewTimer(startOffset)
	defer point.Stop()
	health := time.NewTimer(min(startOffset, sched.HealthInterval))
	defer health.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-point.C:
			point.Reset(sched.MetricsInterval - time.Since(first)%sched.MetricsInterval)
			m.recordHistoryPoint(ctx, sched.MetricsInterval)
		case <-health.C:
			health.Reset(m.observeUnlessRecent(ctx, sched.HealthInterval))
		case <-m.quorum.wake:
			if m.quorum.needsPolling() {
				health.Reset(0)
			}
		}
	}
}

// observeUnlessRecent starts a round, unless the last one is recent enough. It
// returns the time until the next one is due.
func (m *monitor) observeUnlessRecent(ctx context.Context, interval time.Duration) time.Duration {
	limit := roundTimeout
	if m.quorum.needsPolling() {
		limit = quorumPollInterval
	} else if v, ok := m.store.Latest(); ok {
		if left := interval - time.Since(v.Start); left > 0 {
			return left
		}
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	m.observe(ctx)
	if m.quorum.needsPolling() {
		return min(interval, quorumPollInterval-time.Since(began))
	}
	return interval
}

// checkHashes compares the members' hashes and returns the time until the next comparison. This is
// slow for large databases, but does not block other work.
func (m *monitor) checkHashes(ctx context.Context, interval time.Duration) time.Duration {
	began := time.Now()
	switch err := m.compareHashes(ctx); {
	case err == nil, ctx.Err() != nil:
	case errors.Is(err, observe.ErrCompacted):
		m.log.Debug("skipping hash comparison", "err", err) // The previous result is kept.
	default:
		m.log.Warn("hash comparison is incomplete", "err", err)
	}
	return time.Until(began.Add(interval))
}

// compareHashes fetches and compares the members' hashes. It stores the result even if some members
// failed.
func (m *monitor) compareHashes(ctx context.Context) error {
	v, ok := m.store.Latest()
	if !ok {
		return nil
	}
	done := m.stalls.beginHashing()
	hashes, err := m.observer.Hashes(ctx, v)
	done()
	if ctx.Err() != nil || errors.Is(err, observe.ErrCompacted) {
		return err
	}
	m.hash.Store(&HashReport{At: time.Now(), Hashes: hashes, Mismatch: cluster.Diverged(hashes)})
	return err
}
