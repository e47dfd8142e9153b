package fleet

import (
	"context"
	"log/slog"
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

// monitor monitors one cluster.
type monitor struct {
	name      string
	log       *slog.Logger
	observer  *observe.Observer
	metrics   *membermetrics.Reader // reads the members' own metrics; see follow
	store     *store.Memory
	discovery *discovery      // nil if the endpoints are configured
	opts      Options         // of the fleet
	base      context.Context // for work that may outlive a caller
	slots     chan struct{}   // limits concurrent fetches of members' metrics
	refills   chan struct{}   // the same for history from the archive
	size      *size           // of the whole fleet
	turn      time.Duration   // see size.turn

	configured func() []string // the names of all clusters

	labels   labels
	quorum   lastQuorum
	readings readings
	recent   recent
	problems problems
	mark     storedMark
	blind    blindLog
	stalls   *stalls
	causes   causes
	terms    terms
	pauses   *background.Pauses // of the whole fleet

	keyCounts keyCounts

	users sync.WaitGroup // callers that are using the monitor, and its background work

	stop  context.CancelFunc // ends the background work; nil before start. Fleet.mu guards it and ended.
	ended chan struct{}      // closed when that work has ended

	queued  atomic.Pointer[chan struct{}] // closed when the first round may begin; nil from then on
	retired atomic.Bool                   // no longer configured

	finder      backup.Finder // only monitorBackups uses it
	objectStore objectStore   // only monitorBackups uses it

	askedKubernetes time.Time   // only digest uses it
	kubernetesDue   atomic.Bool // the cluster may have other data since then

	refilled bool // the history of earlier processes was loaded; only run uses it

	// sampling is held for reading while a probe's result is recorded, and for writing while labels
	// change. A result that followed the removal of its member would create series that never end.
	sampling sync.RWMutex

	recording sync.Mutex // held while a round is recorded; guards the fields below
	lastState lastState
	counted   int // members of this cluster that are included in size

	mu       sync.Mutex     // guards the fields below
	cfg      config.Cluster // thresholds and quota may change at run time
	schedule Schedule
	hash     *HashReport // nil until the first comparison
	backups  *Backups    // nil if none are configured, and before the first check

	kubernetes cluster.Opt[bool] // as in View
}

func (f *Fleet) newMonitor(cfg config.Cluster, keep config.History) (*monitor, error) {
	o := f.opts
	m := &monitor{
		name: cfg.Name, cfg: cfg, log: o.Logger.With("cluster", cfg.Name), turn: f.size.turn(),
		opts: o, base: f.base, slots: f.slots, refills: f.refills, size: &f.size, configured: f.Names,
		store:  store.New(store.Options{Points: keep.Points, Changes: keep.Changes}),
		stalls: newStalls(), pauses: &f.pauses,
		quorum: lastQuorum{wake: make(chan struct{}, 1)},
	}
	observer, err := observe.New(observe.Options{
		Cluster: cfg, Logger: o.Logger, Vantage: o.Vantages[cfg.Name], OnRound: m.record, Handshakes: f.handshakes,
		LocalTimeout: o.LocalTimeout, LinearizableTimeout: o.LinearizableTimeout,
	})
	if err != nil {
		return nil, err
	}
	m.observer, m.discovery = observer, newDiscovery(cfg, observer.SetEndpoints, m.publish)
	m.metrics = membermetrics.New(membermetrics.Options{
		Cluster: cfg.Name, Logger: o.Logger, DialTimeout: cfg.DialTimeout, Network: cfg.Network,
	})
	return m, nil
}

func (m *monitor) close() {
	m.metrics.Close()
	m.observer.Close()
	m.recording.Lock()
	defer m.recording.Unlock()
	m.count(0)
}

// count sets the number of members that the cluster has. The caller holds
// recording.
func (m *monitor) count(members int) {
	m.size.add(members - m.counted)
	m.counted = members
}

// follow updates the reader of the members' own metrics with the current members,
// and returns it.
func (m *monitor) follow() *membermetrics.Reader {
	cfg, _ := m.settings()
	m.metrics.FollowMembers(cfg, m.observer)
	return m.metrics
}

// apply applies new settings of the same cluster.
func (m *monitor) apply(cfg config.Cluster, s Settings) {
	if m.discovery == nil {
		if err := m.observer.SetEndpoints(cfg.Endpoints); err != nil {
			m.log.Error("failed to update endpoints", "err", err) // cannot happen with canonical URLs
		}
	}
	m.store.Resize(s.History.Points, s.History.Changes)
	defer m.forgetView()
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
		cfg.Endpoints = m.discovery.last()
	}
	return cfg
}

// observe waits for a round that starts after the call. If ctx ends first, it
// returns a verdict on the answers so far. Start is zero if it is not the cluster's turn yet,
// or if its rounds are stuck.
func (m *monitor) observe(ctx context.Context) cluster.Verdict {
	if !m.awaitAdmission(ctx) {
		return cluster.Verdict{QuorumUnknown: cluster.UnknownDeadlineTooShort}
	}
	m.discovery.await(ctx)
	m.awaitMark(ctx)
	return m.observer.Observe(ctx).Verdict
}

// record processes a finished round, whether it came from the schedule or from a
// caller.
func (m *monitor) record(r observe.Round) {
	v := r.Verdict
	m.recording.Lock()
	defer m.recording.Unlock()

	t := transition{after: v, answers: r.Answers, endpoints: len(m.config().Endpoints), lastState: m.lastState}
	t.before, _ = m.store.Latest()
	t.changes = m.store.Record(v)
	t.quorum = m.quorum.record(v)

	m.relabel(v)
	m.count(len(m.labels.all()))
	m.stalls.record(&v)
	m.terms.record(&v)
	m.recordReads(&v)

	m.publish(t.events()...)
	m.publish(revisionEvents(&v, r.Found)...)
	m.keepMark()
	_, schedule := m.settings()
	m.observer.TryPeerPorts(&v, schedule.PeerPorts)
	if !t.late() {
		m.lastState = m.lastState.next(v)
	}
}

// view combines a verdict with everything else that is known of the cluster.
func (m *monitor) view(v cluster.Verdict) View {
	now := time.Now()
	v.Cluster = m.name
	v = m.quorum.complete(v)

	m.mu.Lock()
	cfg, schedule, kubernetes, hash, backups := m.cfg, m.schedule, m.kubernetes, m.hash, m.backups
	m.mu.Unlock()

	labels, sum := m.labels.all(), m.store.Summary(now)
	recent := now.Add(-2 * schedule.MetricsInterval) // for values that are read every interval
	view := View{
		Verdict: v, Track: sum.Track, Growth: sum.Growth, Rejected: sum.Rejected, Quotas: m.metrics.Quotas(v.Members, cfg.QuotaBytes),
		Digests: m.digests(recent, labels), Kubernetes: kubernetes, Hash: hash.among(labels),
		Rounds: m.observer.Rounds(), RPCs: m.observer.Dialer().Calls(),
		Thresholds: cfg.Thresholds.Effective(v.Voters.Get()),
		Labels:     cfg.Labels, Discovery: m.discovery.report(), Backups: backups,
		BackupsPending: backups == nil && cfg.Backups.Watched && cfg.Backups.Place != "",
	}
	view.Disks, view.Usage = m.readings.since(recent)
	view.FewSyncs, view.Stalls = m.readings.fewSyncs(recent), m.stalls.all()
	view.anyGrowth = sum.AnyGrowth
	view.KeysLost = m.keyCounts.lost(now, now.Sub(recent))
	if !v.Start.IsZero() {
		view.SnapshotAge = now.Sub(v.Start)
	}

	view.Mark = m.observer.Mark().At(now)
	view.Endpoints = map[cluster.ID]string{}
	for _, e := range m.observer.Members() {
		view.Endpoints[e.Member] = e.URL
	}
	view.Config = m.config()
	view.Configured, view.PeerPorts = view.Config.Endpoints, m.observer.PeerPorts(&v)
	view.NewConnections = m.observer.NewConnections(&v)
	view.Certificates = relevant(m.observer.Certificates(), now)
	for _, adv := range m.observer.Advertised() {
		if label, ok := labels[adv.Member]; ok {
			view.Advertised = append(view.Advertised, Advertised{Member: label, URL: adv.URL, Reachable: adv.Reachable})
		}
	}

	// The figures of a member that is down would be old ones.
	for i := range v.Members {
		if id := v.Members[i].ID; cluster.IsFalse(v.Members[i].Up) {
			delete(view.Disks, id)
			delete(view.FewSyncs, id)
			delete(view.Usage, id)
		}
	}

	view.BlindSpots = m.blindSpots(&view, cfg, schedule)
	view.addLatencies(sum.Latency, labels)
	view.lastReads = m.causes.lastReads(&view)

	view.Health = check.Assess(view.Evidence(now))
	view.Cause = m.causes.explain(&view, cluster.IsTrue(m.terms.changed(now.Add(-causePeriod), v.Term)), now)
	if view.Cause != nil {
		view.Health = view.Health.With(check.CauseFindings(view.Cause, now)...)
	}

	if finished, _ := m.store.Latest(); finished.Start.Equal(v.Start) {
		m.problems.end(view.Health.Findings, v.Start)
		m.blind.update(m.log, view.BlindSpots)
	}
	m.problems.date(view.Health.Findings, now)
	return view
}

// digests returns the members' own metrics. Those read before since are left out.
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
