package fleet

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
)

const (
	// observeLimit bounds a round of our own. It matches the time that a scrape has with
	// Prometheus' default timeout. It takes five seconds to notice that a quorum is lost.
	observeLimit = 9 * time.Second
	// overdueLimit bounds scheduled rounds while the quorum is overdue, and is
	// also the interval between them. It is long enough for a failed read to
	// count, and shorter than substituteAge, so that there is always an answer
	// that can stand in.
	overdueLimit = 4 * time.Second
	// pointAgeDivisor divides the interval. A history point shows a round that is at most one
	// such part old, so that points are evenly spaced whoever asks for rounds.
	pointAgeDivisor = 2
	// maxFetches is how many members' metrics are fetched concurrently for
	// digests.
	maxFetches = 8
	// maxRefills is how many clusters load their history concurrently. Each takes megabytes
	// meanwhile, and ten queries if it is in a Prometheus.
	maxRefills = 2
)

// start begins the background work. Work on an earlier schedule ends first. The caller holds Fleet.mu.
func (m *monitor) start(w Schedule) {
	if m.stop != nil {
		m.stop()
	}
	ctx, stop := context.WithCancel(m.base)
	before, ended := m.ended, make(chan struct{})
	m.stop, m.ended = stop, ended
	m.users.Go(func() {
		defer close(ended)
		if before != nil {
			<-before
		}
		m.run(ctx, w)
	})
}

// run monitors the cluster until ctx ends. It starts a round at its turn, whenever there was
// none for HealthInterval, and for the history point of every MetricsInterval. As
// often, it takes latency samples and reads the digests. If configured, it also
// compares hashes, looks up endpoints, and checks backups.
func (m *monitor) run(ctx context.Context, w Schedule) {
	first := time.Now().Add(m.turn % w.MetricsInterval)
	var wg sync.WaitGroup
	wg.Go(func() { m.discovery.run(ctx) })
	m.monitorBackups(ctx, &wg)

	m.awaitAdmission(ctx)
	turn := max(time.Until(first), 0)
	if w.Probe.Enabled {
		o := probeOptions(w, m.size)
		o.Delay = turn
		o.Hold = m.holdWrites(first.Add(2 * w.MetricsInterval))
		m.observer.Probe(ctx, &wg, o, m)
	}
	if cfg, _ := m.settings(); w.Digest && !cfg.NoMemberMetrics {
		background.Repeat(ctx, &wg, turn, func() time.Duration { return m.digest(ctx, w.MetricsInterval) })
	}

	background.Repeat(ctx, &wg, firstConnectionCheck(m.turn), func() time.Duration { return m.observer.CheckNewConnections(ctx) })

	wg.Go(func() { m.resumeMark(ctx) })
	wg.Go(func() { m.refill(ctx, w.MetricsInterval) })
	if w.HashInterval > 0 {
		background.Repeat(ctx, &wg, w.HashInterval, func() time.Duration { return m.checkHashes(ctx, w.HashInterval) })
	}
	wg.Go(func() { m.monitorStalls(ctx, w) })
	wg.Go(func() { m.watchKeys(ctx, w.KeyPrefixes) })

	m.tick(ctx, w, turn)
	wg.Wait()
}

// firstConnectionCheck returns when a cluster's new connections are first checked. That can wait, because
// the persistent ones are new themselves. Clusters are much further apart than with their other work:
// on a busy machine, a burst of TLS handshakes would delay the probes once a minute.
func firstConnectionCheck(turn time.Duration) time.Duration {
	const stretch, spread = 49, observe.NewConnectionInterval * 5 / 6
	return observe.NewConnectionInterval - turn*stretch%spread
}

// probeOptions returns the options for one cluster in a fleet of that size.
func probeOptions(w Schedule, fleet *size) observe.ProbeOptions {
	o := observe.ProbeOptions{
		Interval: w.MetricsInterval, Samples: w.Probe.Samples, Write: w.Probe.Write, Key: w.Probe.Key,
		ConfiguredOnly: w.Probe.ConfiguredOnly,
	}
	if o.Samples == 0 {
		o.Samples, o.Thinned = defaultSamples, fleet.thinned
	}
	return o
}

// digest reads the members' own metrics, unless a caller has just fetched them
// through us. Clusters take turns within the interval. digest returns the time until
// it is due again.
func (m *monitor) digest(ctx context.Context, interval time.Duration) time.Duration {
	began := time.Now()
	read := make(chan struct{})
	m.users.Go(func() {
		defer close(read)
		m.follow().RefreshIdle(ctx, interval*9/10, m.slots)
	})

	// A member that hangs may take longer than the interval. The others' metrics then show why.
	select {
	case <-read:
	case <-time.After(interval):
	}

	digests := m.metrics.Members()
	own := perMember(m.observer.Dialer().Calls(), len(digests))
	for _, d := range digests {
		m.readings.record(d.Member, d.Digest, own)
	}
	m.countKeys()
	due := m.kubernetesDue.Load() || time.Since(m.askedKubernetes) >= kubernetesRefresh
	if len(digests) > 0 && due {
		m.askKubernetes(ctx)
	}
	m.readings.retain(m.labels.all())
	m.metricsWereRead()
	if len(digests) == 0 {
		return time.Until(began.Add(min(interval, time.Second))) // no member has answered yet
	}
	return time.Until(began.Add(interval))
}

// point takes a point of history, and starts the checks that are rarely due.
func (m *monitor) point(ctx context.Context, interval time.Duration) {
	m.observeUnlessRecent(ctx, interval/pointAgeDivisor)
	disks, _ := m.readings.since(time.Now().Add(-2 * interval))
	if p, ok := m.store.Point(disks); ok && m.opts.Keeper != nil {
		m.opts.Keeper.Point(m.name, m.labels.all(), interval, p)
	}

	latest, _ := m.store.Latest()
	view := m.view(latest) // notices since when there are problems
	m.recheck(ctx, &view)
}

// tick makes the scheduled rounds and takes the points, the first of each after turn.
func (m *monitor) tick(ctx context.Context, w Schedule, turn time.Duration) {
	first := time.Now().Add(turn)
	point := time.NewTimer(turn)
	defer point.Stop()
	health := time.NewTimer(min(turn, w.HealthInterval))
	defer health.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-point.C:
			point.Reset(w.MetricsInterval - time.Since(first)%w.MetricsInterval)
			m.point(ctx, w.MetricsInterval)
		case <-health.C:
			health.Reset(m.observeUnlessRecent(ctx, w.HealthInterval))
		case <-m.quorum.wake:
			if m.quorum.overdue() {
				health.Reset(0)
			}
		}
	}
}

// observeUnlessRecent starts a round, unless the last one is recent enough. It
// returns the time until the next one is due.
func (m *monitor) observeUnlessRecent(ctx context.Context, interval time.Duration) time.Duration {
	limit := observeLimit
	if m.quorum.overdue() {
		limit = overdueLimit
	} else if v, ok := m.store.Latest(); ok {
		if left := interval - time.Since(v.Start); left > 0 {
			return left
		}
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	m.observe(ctx)
	if m.quorum.overdue() {
		return min(interval, overdueLimit-time.Since(began))
	}
	return interval
}

// checkHashes compares the members' data, and returns the time until that is due again. With
// large databases it takes a while, and nothing else waits for it.
func (m *monitor) checkHashes(ctx context.Context, interval time.Duration) time.Duration {
	began := time.Now()
	switch err := m.compareHashes(ctx); {
	case err == nil, ctx.Err() != nil:
	case errors.Is(err, observe.ErrCompacted):
		m.log.Debug("skipping hash comparison", "err", err) // the result of the last comparison is more useful
	default:
		m.log.Warn("hash comparison is incomplete", "err", err)
	}
	return time.Until(began.Add(interval))
}

// compareHashes stores the result even if some members are missing from it.
func (m *monitor) compareHashes(ctx context.Context) error {
	v, ok := m.store.Latest()
	if !ok {
		return nil
	}
	done := m.stalls.hash()
	hashes, err := m.observer.Hashes(ctx, v)
	done()
	if ctx.Err() != nil || errors.Is(err, observe.ErrCompacted) {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hash = &HashReport{At: time.Now(), Hashes: hashes, Mismatch: cluster.Diverged(hashes)}
	return err
}
