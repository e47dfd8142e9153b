package fleet

import (
	"context"
	"crypto/rand"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// monitor holds the connections, state and background work for one cluster.
type monitor struct {
	name             string
	log              *slog.Logger
	observer         *observe.Observer
	metrics          *membermetrics.Reader // reads the members' /metrics; see metricsReader
	store            *store.Memory
	discovery        *discovery      // nil if the endpoints are configured
	opts             Options         // the Fleet's options
	baseCtx          context.Context // for work that may outlive a caller
	historyLoadSlots chan struct{}   // limits concurrent history loads from the archive
	size             *fleetSize      // shared by all monitors
	startOffset      time.Duration   // see fleetSize.nextStartOffset

	clusterNames func() []string // the names of all clusters

	labels       memberLabels
	quorum       quorumCache
	readings     metricWindows
	links        peerLinks
	cadence      scrapeCadence
	cache        viewCache
	findings     findingTracker
	firstLoad    firstLoad
	mark         storedMark
	recall       recallState
	blindSpotLog blindSpotLogger
	stalls       *stallTracker
	causes       causeTracker
	terms        termTracker
	throttling   throttlingTracker
	pauses       *background.Pauses // pauses of this process; shared by all monitors

	availability availabilityTracker

	leases leaseTracker
	idle   idleTracker

	refs sync.WaitGroup // counts the callers and background tasks that are using the monitor

	// stop cancels the background work. The stop and ended fields are guarded by Fleet.mu, and are
	// nil until the monitor is started.
	stop  context.CancelFunc
	ended chan struct{} // closed when the background work has finished

	// admitted points to a channel that is closed when the cluster's first round may begin. The
	// pointer is nil from then on.
	admitted atomic.Pointer[chan struct{}]
	retired  atomic.Bool // a reload or shutdown has removed this monitor

	hash    atomic.Pointer[HashReport] // nil until the first comparison
	backups atomic.Pointer[Backups]    // nil until the first check, and if no backups are configured

	// backupCache is nil while a check is using it, so that a hung check shares nothing with a later one.
	backupCache atomic.Pointer[backupCache]

	ownRequests         ownRequestCounter // only refreshDigests uses it
	kubernetesCheckedAt time.Time         // only refreshDigests uses it
	// kubernetesDue forces a new check of whether Kubernetes uses the cluster. It is set when the
	// cluster's data may have been replaced.
	kubernetesDue atomic.Bool

	historyLoaded bool // only loadHistory uses it

	// sampleMu is read-locked to record a probe result and write-locked to change the member labels.
	// Without it, a result recorded just after its member was removed would recreate time series that
	// nothing deletes.
	sampleMu sync.RWMutex

	// recordMu is held while a round is being recorded. It guards the fields below.
	recordMu    sync.Mutex
	journal     journal
	savedMemory savedMemory
	memberCount int // this cluster's contribution to the fleet size

	mu        sync.Mutex     // guards the fields below
	cfg       config.Cluster // thresholds and quota may change at run time
	schedule  Schedule
	keyCounts cluster.KeyHistory

	kubernetes cluster.Opt[bool] // see View.Kubernetes
}

func (f *Fleet) newMonitor(cfg config.Cluster, history config.History) (*monitor, error) {
	o := f.opts
	m := &monitor{
		name: cfg.Name, cfg: cfg, log: o.Logger.With("cluster", cfg.Name), startOffset: f.size.nextStartOffset(),
		opts: o, baseCtx: f.baseCtx, historyLoadSlots: f.historyLoadSlots, size: &f.size, clusterNames: f.Names,
		store:  store.New(store.Options{Points: history.Points, Changes: history.Changes}),
		stalls: newStallTracker(), pauses: &f.pauses,
		quorum: quorumCache{wake: make(chan struct{}, 1)}, availability: availabilityTracker{id: rand.Text()[:8], wake: make(chan struct{}, 1)},
	}

	m.recall.begin(o.Archive != nil && o.Records != nil)

	options := observe.Options{
		Cluster: cfg, Logger: o.Logger, Vantage: o.Vantages[cfg.Name], OnRound: m.record, Handshakes: f.handshakes,
		LocalTimeout: o.LocalTimeout, LinearizableTimeout: o.LinearizableTimeout,
		HeardByPeers: m.links.heard, UnheardByLeader: m.links.unheardByLeader,
	}
	if o.UsePeerLinks {
		options.PeerLinks = m.links.peers
	}
	observer, err := observe.New(options)
	if err != nil {
		return nil, err
	}
	m.observer, m.discovery = observer, newDiscovery(cfg, observer.SetEndpoints, m.publish)
	m.metrics = membermetrics.New(membermetrics.Options{
		Cluster: cfg.Name, Logger: o.Logger, DialTimeout: cfg.DialTimeout, Network: cfg.Network, Scheduler: f.scheduler,
	})
	return m, nil
}

func (m *monitor) close() {
	m.metrics.Close()
	m.observer.Close()
	m.closeJournal()
	m.recordMu.Lock()
	defer m.recordMu.Unlock()
	m.setMemberCount(0)
}

// setMemberCount updates this cluster's contribution to the fleet size. The caller must hold
// recordMu.
func (m *monitor) setMemberCount(members int) {
	m.size.add(members - m.memberCount)
	m.memberCount = members
}

// metricsReader returns the member metrics reader, after updating it with the current members.
func (m *monitor) metricsReader() *membermetrics.Reader {
	cfg, _ := m.settings()
	m.metrics.FollowMembers(cfg, m.observer)
	return m.metrics
}

// apply updates the monitor's settings in place after a reload.
func (m *monitor) apply(cfg config.Cluster, s Settings) {
	if m.discovery == nil {
		if err := m.observer.SetEndpoints(cfg.Endpoints); err != nil {
			m.log.Error("failed to update endpoints", "err", err) // cannot happen with canonical URLs
		}
	}
	if before, _ := m.settings(); endpointSetting(&before) != endpointSetting(&cfg) {
		m.observer.DropMemory()
	}
	m.store.Resize(s.History.Points, s.History.Changes)
	m.metrics.DiscardDigests(!s.Schedule.Digest || cfg.NoMemberMetrics)

	defer m.invalidateView()
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cfg, m.schedule = cfg, s.Schedule
}

// settings returns the current settings.
func (m *monitor) settings() (config.Cluster, Schedule) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.cfg, m.schedule
}

// config returns the current configuration, with the endpoints that were discovered.
func (m *monitor) config() config.Cluster {
	cfg, _ := m.settings()
	if m.discovery != nil {
		cfg.Endpoints = m.discovery.lastEndpoints()
	}
	return cfg
}

// observe waits for a round that starts after the call and returns its verdict. If ctx ends first,
// the verdict is based on the responses so far. The verdict's Start is zero if the cluster is still
// queued for its first round or its rounds are stuck.
func (m *monitor) observe(ctx context.Context) cluster.Verdict { return m.observeRound(ctx).Verdict }

// observeNow runs a new round and returns its verdict.
func (m *monitor) observeNow(ctx context.Context) cluster.Verdict {
	ctx, cancel := context.WithTimeout(ctx, roundTimeout)
	defer cancel()
	return m.observe(ctx)
}

// observeRound is like observe, but also returns the responses.
func (m *monitor) observeRound(ctx context.Context) observe.Round {
	m.noteScrape(ctx)
	if !m.awaitAdmission(ctx) {
		return observe.Round{Verdict: cluster.Verdict{QuorumUnknown: cluster.UnknownDeadlineTooShort}}
	}
	m.discovery.await(ctx)
	m.awaitStored(ctx)

	// The database is worth a short wait only if we would otherwise report that nothing responds.
	hadMemory := m.recall.isLoaded()
	first := m.observer.Observe(ctx)
	if hadMemory || first.Verdict.Up || !m.awaitRecall(ctx) {
		return first
	}
	if second := m.observer.Observe(ctx); ctx.Err() == nil || second.Verdict.Up {
		return second
	}
	return first
}

// record processes a finished round, whether it came from the schedule or from a
// caller.
func (m *monitor) record(r observe.Round) {
	v := r.Verdict
	m.recordMu.Lock()
	defer m.recordMu.Unlock()

	before, _ := m.store.Latest()
	changes := m.store.Record(v)
	m.quorum.record(v)

	m.relabel(v)
	m.setMemberCount(len(m.labels.all()))
	m.stalls.record(&v)
	m.terms.record(&v)
	m.readings.recordQuorum(&v)
	m.recordReads(&v)
	m.discardOutdatedHashes(changes, r.NewFindings)

	if findings := revisionEvents(&v, r.NewFindings); m.recall.covers(&v) {
		m.addToJournal(queuedRound{verdict: v, answers: r.Answers, progress: m.recordAvailability(&v), findings: findings})
	} else {
		m.publish(findings...)
	}
	m.persistMark()
	_, schedule := m.settings()
	m.observer.CheckPeerPorts(&v, schedule.PeerPorts)
	if !v.Start.Before(before.Start) {
		m.causes.recordOutages(&v)
		m.idle.record(backupOwner(v, backup.Owner{}))
	}
}

// view combines a verdict with everything else that is known of the cluster.
func (m *monitor) view(v cluster.Verdict) View {
	now := time.Now()
	v.Cluster = m.name
	v = m.quorum.fillIn(v)

	m.mu.Lock()
	cfg, schedule, kubernetes := m.cfg, m.schedule, m.kubernetes
	cutoff := m.digestCutoff(now, schedule.MetricsInterval)
	keysLost := m.keyCounts.Lost(now, now.Sub(cutoff))
	m.mu.Unlock()

	labels, sum, backups := m.labels.all(), m.store.Summary(now), m.backups.Load()
	view := View{
		Verdict: v, Track: sum.Track, Growth: sum.Growth, Rejected: sum.Rejected, Quotas: m.metrics.Quotas(v.Members, cfg.QuotaBytes),
		Digests: m.digests(cutoff, labels), Kubernetes: kubernetes, Hash: m.hash.Load().restrictedTo(labels),
		Rounds: m.observer.Rounds(), RPCs: m.observer.Dialer().Calls(),
		Thresholds: cfg.Thresholds.Effective(v.Voters.Get()),
		Labels:     cfg.Labels, Discovery: m.discovery.report(), Backups: backups,
		BackupsPending: backups == nil && cfg.Backups.Watched && cfg.Backups.Place != "",
	}
	view.Disks, view.Usage = m.readings.since(cutoff)
	view.FewSyncs, view.Stalls = m.readings.fewSyncs(cutoff), m.stalls.all()
	view.anyGrowth, view.Defragmenting = sum.AnyGrowth, m.defragmenting(cutoff)
	view.KeysLost, view.Leases, view.Availability = keysLost, m.leases.since(cutoff), m.availability.totals()
	if !v.Start.IsZero() {
		view.SnapshotAge = now.Sub(v.Start)
	}

	view.Mark = m.observer.Mark().At(now)
	view.Endpoints = m.observer.RecalledEndpoints()
	for _, e := range m.observer.Members() {
		view.Endpoints[e.Member] = e.URL
	}
	view.Config = m.config()
	view.Configured, view.PeerPorts = view.Config.Endpoints, m.observer.PeerPorts(&v)
	view.NewConnections = m.observer.NewConnections(&v)
	view.Certificates = relevantCertificates(m.observer.Certificates(), now)
	for _, adv := range m.observer.Advertised() {
		if label, ok := labels[adv.Member]; ok {
			view.Advertised = append(view.Advertised, Advertised{Member: label, URL: adv.URL, Reachable: adv.Reachable})
		}
	}

	// Drop the figures of members that are down, because they are stale.
	for member := range v.EachMember {
		if cluster.IsFalse(member.Up) {
			delete(view.Disks, member.ID)
			delete(view.FewSyncs, member.ID)
			delete(view.Usage, member.ID)
		}
	}

	view.BlindSpots = m.blindSpots(&view, cfg, schedule)
	view.addLatencies(sum.Latency, labels)
	view.lastReads, view.Restarts = m.causes.lastReads(&view), m.causes.restarts(now)

	view.Health = check.Assess(view.Evidence(now))
	view.Cause = m.causes.explain(&view, cluster.IsTrue(m.terms.changed(now.Add(-causeWindow), v.Term)), now)
	if view.Cause != nil {
		view.Health = view.Health.With(check.CauseFindings(view.Cause, now)...)
	}
	view.Health = m.throttling.addFindings(view.Health)

	if finished, _ := m.store.Latest(); finished.Start.Equal(v.Start) {
		m.findings.forgetResolved(view.Health.Findings, v.Start)
		m.blindSpotLog.update(m.log, view.BlindSpots)
	}
	m.journal.faults().setSince(view.Health.Findings, &v)
	m.findings.setSince(view.Health.Findings, now, schedule.MetricsInterval)
	return view
}

// defragmenting returns the members whose metrics since the given time show a defragmentation. Unlike digests, it
// includes a member without a label, as when it is the only endpoint and has been blocked from the start.
func (m *monitor) defragmenting(since time.Time) []cluster.ID {
	digests := m.metrics.Digests()
	maps.DeleteFunc(digests, func(_ cluster.ID, d cluster.Digest) bool { return !d.At.After(since) })
	return cluster.Defragmenting(digests)
}

// digests returns each member's latest metrics and fetch error. Metrics fetched before the given
// time are omitted.
func (m *monitor) digests(since time.Time, labels map[cluster.ID]string) []Digest {
	var out []Digest
	for _, d := range m.metrics.Members() {
		label, ok := labels[d.Member]
		if !ok && d.Member != 0 {
			continue // a member that was removed
		}
		c := Digest{Member: label, Endpoint: d.URL}
		if d.Failure != nil {
			c.Failure = d.Failure.Reason
		}
		if ok && d.Digest.At.After(since) {
			c.Digest = d.Digest
		}
		out = append(out, c)
	}
	return out
}
