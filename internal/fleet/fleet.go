package fleet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Errors for a cluster or member that does not exist.
var (
	ErrUnknownCluster = errors.New("no such cluster is configured")
	ErrUnknownMember  = errors.New("the cluster has no such member")
)

var errStopped = errors.New("monitoring has been stopped")

// Options configures a Fleet.
type Options struct {
	Logger *slog.Logger
	// Sink, if set, receives the latency samples.
	Sink Sink
	// Events, if set, receives the clusters' events.
	Events *store.Events
	// Keeper, if set, receives each data point of the clusters' history.
	Keeper store.Keeper
	// Records, if set, receives discovered backups, revision high-water marks, and what is remembered of the clusters.
	Records store.Keeper
	// Archive, if set, provides the history stored by previous runs.
	Archive store.Archive
	// Host is the name of this host if other hosts may share the store. Each keeps its own memory of a cluster,
	// because what one can reach, another may not.
	Host string

	// Vantages describes where etcd-monitor runs relative to each cluster, keyed by cluster name. The
	// default is cluster.FromAnywhere.
	Vantages map[string]cluster.Vantage
	// UsePeerLinks makes a member that has never responded count as down if a peer's metrics show it as
	// disconnected. The exporter leaves it unset, so that its alerts do not depend on the members' metrics.
	UsePeerLinks bool

	// Throttled, if set, returns how long a CPU limit has throttled this process since the previous call.
	Throttled func() (length time.Duration, known bool)

	// LocalTimeout limits RPCs that a member can serve by itself, and defaults to 2s.
	// LinearizableTimeout limits RPCs that need a quorum, and defaults to 5s.
	LocalTimeout, LinearizableTimeout time.Duration
}

// Sink receives the samples of the latency probes. Clusters and members are
// identified by their labels. It is called concurrently.
type Sink interface {
	// Record is called for each probe. The failure is empty if it was answered. An answer that took longer
	// than the limit is slow.
	Record(cluster, member, op string, took, limit time.Duration, failure cluster.Reason)
	// Forget is called when a member is removed or renamed. ForgetCluster is called when a cluster is
	// removed from the configuration.
	Forget(cluster, member string)
	ForgetCluster(cluster string)
}

// Settings holds the configuration that can be changed while a Fleet is running. All intervals must
// be positive unless noted otherwise.
type Settings struct {
	Clusters []config.Cluster // names are unique
	Schedule Schedule
	// History limits the in-memory history. The default is 1000 data points and 100 changes.
	History config.History
}

// Schedule configures the background checks and their intervals.
type Schedule struct {
	// HealthInterval is the maximum time between two rounds of health requests. A round triggered by
	// a caller, such as a scrape, postpones the next scheduled one.
	HealthInterval time.Duration
	// MetricsInterval is how often history is recorded, and how often the members' metrics are fetched
	// at most. Latency probes are spread evenly over this interval.
	MetricsInterval time.Duration
	// HashInterval is how often the members' hashes are compared. Zero disables the comparison.
	HashInterval time.Duration
	Probe        Probe
	KeyPrefixes  []string // changes to keys with these prefixes become events
	Digest       bool     // read the members' own metrics
	PeerPorts    bool     // check the peer ports even if all members are healthy
}

// Probe sets how latency is sampled.
type Probe struct {
	Enabled bool
	// Samples is the number of probes of each type sent to a member per MetricsInterval. If it is 0,
	// the number is chosen according to the size of the fleet.
	Samples int
	Write   bool   // enables the write probe
	Key     string // the key that the write probe writes
	// ConfiguredOnly skips members that have no configured endpoint.
	ConfiguredOnly bool
}

// Fleet is the set of live clusters. Apply adds and removes them. A removed
// cluster is closed when its last user is done. A Fleet is safe for concurrent
// use.
type Fleet struct {
	opts             Options
	scheduler        *membermetrics.Scheduler // limits the requests for members' metrics
	historyLoadSlots chan struct{}            // limits concurrent history loads from the archive
	size             fleetSize                // members of all clusters together
	pauses           background.Pauses
	baseCtx          context.Context // the parent context of all background work
	cancel           context.CancelFunc
	ready            atomic.Bool
	work             sync.WaitGroup // tracks background goroutines, such as first rounds and closing monitors

	handshakes *rate.Limiter // limits TLS handshakes across all clusters

	applyMu sync.Mutex // held by Apply, so that only one runs at a time

	mu       sync.RWMutex // guards the fields below
	monitors []*monitor
	schedule Schedule
	started  bool
	stopped  bool
}

// New returns a Fleet without clusters.
func New(o Options) *Fleet {
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	if o.Sink == nil {
		o.Sink = nopSink{}
	}
	ctx, cancel := context.WithCancel(context.Background())
	return &Fleet{
		opts: o, scheduler: membermetrics.NewScheduler(), historyLoadSlots: make(chan struct{}, maxHistoryLoads),
		baseCtx: ctx, cancel: cancel, handshakes: etcd.NewHandshakeLimiter(),
	}
}

// nopSink discards all samples.
type nopSink struct{}

func (nopSink) Record(_, _, _ string, _, _ time.Duration, _ cluster.Reason) {}
func (nopSink) Forget(_, _ string)                                          {}
func (nopSink) ForgetCluster(string)                                        {}

// Start begins background monitoring of all clusters, including those added later. Until Start is
// called, clusters are queried only on demand.
func (f *Fleet) Start() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.started || f.stopped {
		return
	}
	f.started = true
	f.work.Go(func() { f.pauses.Watch(f.baseCtx) })
	f.watchThrottling()
	// Block history loads until the first rounds are done, because their TLS handshakes need the CPU.
	for range maxHistoryLoads {
		f.historyLoadSlots <- struct{}{}
	}
	f.startFirstRounds(f.monitors, func() {
		f.ready.Store(true)
		for range maxHistoryLoads {
			<-f.historyLoadSlots
		}
	})
	for _, m := range f.monitors {
		m.start(f.schedule)
	}
}

// Stop cancels all background work and closes all connections. It blocks until the work and any
// calls in progress have finished. A Fleet cannot be restarted.
func (f *Fleet) Stop() {
	f.mu.Lock()
	monitors, keepsRecord := f.monitors, f.started && f.opts.Records != nil
	f.monitors, f.stopped = nil, true
	f.mu.Unlock()

	if keepsRecord {
		ctx, cancel := context.WithTimeout(f.baseCtx, lastRoundTimeout)
		background.Each(monitors, func(m *monitor) { m.finishRecord(ctx) })
		cancel()
	}

	f.cancel()
	for _, m := range monitors {
		f.retire(m)
	}
	f.work.Wait()
}

// Ready reports whether every cluster has been queried once since Start.
func (f *Fleet) Ready() bool { return f.ready.Load() }

// Names returns the cluster names in configuration order.
func (f *Fleet) Names() []string {
	return mapMonitors(f, func(m *monitor) string { return m.name })
}

// Configs returns the current configuration of each cluster. If its endpoints are
// discovered, they are filled in.
func (f *Fleet) Configs() []config.Cluster {
	return mapMonitors(f, (*monitor).config)
}

// ConfiguredLabels returns a cluster's configured labels, or nil if the cluster does not exist. The
// caller must not modify the map.
func (f *Fleet) ConfiguredLabels(name string) map[string]string {
	m, release := f.acquireByName(name)
	defer release()
	if m == nil {
		return nil
	}
	cfg, _ := m.settings()
	return cfg.Labels
}

// Views queries all clusters concurrently and returns a View of each. The results come from
// requests sent after Views was called. If ctx ends first, Views returns the partial results.
func (f *Fleet) Views(ctx context.Context) []View {
	monitors, release := f.acquire()
	defer release()
	views := make([]View, len(monitors))
	runPaced(ctx, len(monitors), func(i int) { views[i] = monitors[i].view(monitors[i].observeWithPeerLinks(ctx)) })
	return views
}

// View is like Views, for one cluster. Its only error is ErrUnknownCluster.
func (f *Fleet) View(ctx context.Context, name string) (View, error) {
	v, err := withMonitor(f, name, func(m *monitor) View { return m.view(m.observeWithPeerLinks(ctx)) })
	v.LabelNames = f.labelNames()
	return v, err
}

// withMonitor calls fn with the named cluster's monitor and returns the result. Its only error is
// ErrUnknownCluster.
func withMonitor[T any](f *Fleet, name string, fn func(*monitor) T) (result T, err error) {
	m, release := f.acquireByName(name)
	defer release()
	if m == nil {
		return result, ErrUnknownCluster
	}
	return fn(m), nil
}

// mapMonitors calls fn for each monitor in order and returns the results.
func mapMonitors[T any](f *Fleet, fn func(*monitor) T) []T {
	monitors, release := f.acquire()
	defer release()
	return lists.MapNonNil(monitors, fn)
}

// labelNames returns the names of the labels that the configuration adds to any
// cluster.
func (f *Fleet) labelNames() []string {
	names := map[string]bool{}
	monitors, release := f.acquire()
	defer release()
	for _, m := range monitors {
		cfg, _ := m.settings()
		for name := range cfg.Labels {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// AwaitDisconnect returns when a connection to a member of the cluster breaks, or when
// ctx ends.
func (f *Fleet) AwaitDisconnect(ctx context.Context, name string) {
	m, release := f.acquireByName(name)
	defer release()
	if m == nil {
		<-ctx.Done()
		return
	}
	m.observer.AwaitDisconnect(ctx)
}

// PartialView returns a View built from the responses that the running round has received so far. It
// returns false if no round is running. It makes no calls to etcd.
func (f *Fleet) PartialView(name string) (View, bool) {
	m, release := f.acquireByName(name)
	defer release()
	if m == nil {
		return View{}, false
	}
	return m.partialView()
}

// CompareHashes compares the hashes of the members' data, which makes each member read its whole
// database. The result appears in subsequent Views. If some members could not be compared, the
// error names them. If the cluster does not exist, the error is ErrUnknownCluster.
func (f *Fleet) CompareHashes(ctx context.Context, name string) error {
	m, release := f.acquireByName(name)
	defer release()
	if m == nil {
		return ErrUnknownCluster
	}
	m.observe(ctx)
	return m.compareHashes(ctx)
}

// Latest returns a View of each cluster's last round, without calling etcd. If that round is too
// old, the View reports that monitoring is stuck.
func (f *Fleet) Latest() []View {
	return mapMonitors(f, func(m *monitor) View { return m.view(m.latestVerdict()) })
}

// MemberMetrics opens the metrics that a member itself exposes, in the text
// format. The caller closes the reader. An error other than ErrUnknownCluster and
// ErrUnknownMember says why the metrics could not be read.
func (f *Fleet) MemberMetrics(ctx context.Context, name string, member cluster.ID) (io.ReadCloser, error) {
	m, release := f.acquireByName(name)
	defer release()
	if m == nil {
		return nil, ErrUnknownCluster
	}
	if _, ok := m.labels.get(member); !ok {
		return nil, ErrUnknownMember
	}
	body, err := m.metricsReader().Open(ctx, member)
	if err != nil {
		return nil, err
	}
	m.refs.Add(1)
	return etcd.OnClose(body, m.refs.Done), nil
}

// acquire returns the current monitors. They stay usable until release is called.
func (f *Fleet) acquire() (monitors []*monitor, release func()) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	monitors = f.monitors
	for _, m := range monitors {
		m.refs.Add(1)
	}
	return monitors, func() {
		for _, m := range monitors {
			m.refs.Done()
		}
	}
}

// acquireByName returns the named cluster's monitor, or nil if there is none, and a function that
// releases it.
func (f *Fleet) acquireByName(name string) (*monitor, func()) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, m := range f.monitors {
		if m.name == name {
			m.refs.Add(1)
			return m, m.refs.Done
		}
	}
	return nil, func() {}
}

// Apply atomically replaces the monitored clusters with those in s. If it returns an error, nothing has
// changed. If only settings such as a cluster's thresholds, labels or some of its endpoints have changed, its
// monitor is updated in place and keeps running. An unreachable cluster is not an error.
func (f *Fleet) Apply(s Settings) error {
	f.applyMu.Lock()
	defer f.applyMu.Unlock()
	f.mu.RLock()
	old := map[string]*monitor{}
	for _, m := range f.monitors {
		old[m.name] = m
	}
	f.mu.RUnlock()

	var next, added []*monitor
	var errs []error
	for _, c := range s.Clusters {
		if m := old[c.Name]; m != nil {
			if current, _ := m.settings(); sameCluster(current, c) {
				next = append(next, m)
				continue
			}
		}
		m, err := f.newMonitor(c, s.History)
		if err != nil {
			errs = append(errs, fmt.Errorf("cluster %s: %w", c.Name, err))
			continue
		}
		m.inherit(old[c.Name])
		next, added = append(next, m), append(added, m)
	}

	if len(errs) == 0 {
		if swapped := f.swap(next, added, s); !swapped {
			errs = append(errs, errStopped)
		}
	}
	if len(errs) > 0 {
		for _, m := range added {
			m.retired.Store(true)
			m.close()
		}
	}
	return errors.Join(errs...)
}

// sameCluster reports whether two configurations describe the same cluster, so that its monitor can
// be updated in place. They may differ in settings that do not affect the connection, and in some
// endpoints. If they share no endpoint, b may be a different cluster and must not inherit the
// history.
func sameCluster(a, b config.Cluster) bool {
	if slices.ContainsFunc(b.Endpoints, func(e string) bool { return slices.Contains(a.Endpoints, e) }) {
		a.Endpoints, b.Endpoints = nil, nil
	}
	a.Thresholds, b.Thresholds, a.QuotaBytes, b.QuotaBytes = nil, nil, 0, 0
	a.Labels, b.Labels = nil, nil
	a.Operations, b.Operations = config.Operations{}, config.Operations{}
	a.Backups, b.Backups = config.Backups{}, config.Backups{}
	a.ScheduledDefrag, a.Defragment = b.ScheduledDefrag, b.Defragment
	return reflect.DeepEqual(a, b)
}

// swap sets f.monitors to next. The caller also passes the newly created monitors in added. The result is
// false if the fleet has been stopped.
func (f *Fleet) swap(next, added []*monitor, s Settings) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stopped {
		return false
	}

	for i, m := range next {
		m.apply(s.Clusters[i], s)
	}

	scheduleChanged := !reflect.DeepEqual(f.schedule, s.Schedule)
	for _, m := range f.monitors {
		if !slices.Contains(next, m) {
			f.retire(m)
		}
	}
	f.monitors, f.schedule = next, s.Schedule

	if !f.started {
		return true
	}
	f.startFirstRounds(added, func() {})
	for _, m := range next {
		if m.stop == nil || scheduleChanged {
			m.start(s.Schedule)
		}
	}
	return true
}

// retire ends the background work of a monitor, and closes it once its last user is done.
func (f *Fleet) retire(m *monitor) {
	m.retired.Store(true)
	if m.stop != nil {
		m.stop()
	}

	f.work.Go(func() {
		m.refs.Wait()
		m.close()

		successor, release := f.acquireByName(m.name)
		defer release()
		if successor == nil {
			f.opts.Sink.ForgetCluster(m.name)
			return
		}

		// A new monitor has taken over this cluster name. Keep the series of the members that it
		// monitors, and delete the rest.
		current := slices.Collect(maps.Values(successor.labels.all()))
		for _, label := range m.labels.all() {
			if !slices.Contains(current, label) {
				f.opts.Sink.Forget(m.name, label)
			}
		}
	})
}
