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
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// Errors for a cluster or member that does not exist.
var (
	ErrUnknownCluster = errors.New("no such cluster is configured")
	ErrUnknownMember  = errors.New("the cluster has no such member")
)

var errStopped = errors.New("monitoring has been stopped")

// Options of a Fleet.
type Options struct {
	Logger  *slog.Logger
	Sink    Sink          // nil if not needed
	Events  *store.Events // receives the events; may be nil
	Keeper  store.Keeper  // receives each history point; may be nil
	Records store.Keeper  // receives the backups that are found; may be nil
	Archive store.Archive // has the history of earlier processes; may be nil

	Vantages map[string]cluster.Vantage // by cluster; by default, cluster.Anywhere

	// LocalTimeout and LinearizableTimeout override the deadlines of calls to
	// etcd; 0 means 2 s and 5 s.
	LocalTimeout, LinearizableTimeout time.Duration
}

// Sink receives the samples of the latency probes. Clusters and members are
// identified by their labels. It is called concurrently.
type Sink interface {
	Observe(cluster, member, op string, took time.Duration)
	TimeOut(cluster, member, op string, waited time.Duration)
	Fail(cluster, member, op string, reason cluster.Reason)
	// Forget is called when a member is gone, ForgetCluster when a cluster is no
	// longer configured.
	Forget(cluster, member string)
	ForgetCluster(cluster string)
}

// Settings can change while a Fleet runs. Intervals must be positive.
type Settings struct {
	Clusters []config.Cluster // names are unique
	Schedule Schedule
	History  config.History // zero means the defaults: 1000 points and 100 changes
}

// Schedule sets what is queried in the background, and how often, in addition to
// requests by callers.
type Schedule struct {
	HealthInterval  time.Duration // maximum time without a round; rounds requested by callers count
	MetricsInterval time.Duration // between history points and between digests; probes are spread over it
	HashInterval    time.Duration // between comparisons of hashes; 0 means never
	Probe           Probe
	KeyPrefixes     []string // changes to keys with these prefixes become events
	Digest          bool     // read the members' own metrics
	PeerPorts       bool     // connect to the peer ports even if no member is in trouble
}

// Probe sets how latency is sampled.
type Probe struct {
	Enabled bool
	Samples int    // of each kind per member and MetricsInterval; 0 means that it depends on the size of the fleet
	Write   bool   // also probe writes, to one key
	Key     string // the key that the write probe writes
	// ConfiguredOnly skips members that have no configured endpoint.
	ConfiguredOnly bool
}

// Fleet is the set of live clusters. Apply adds and removes them. A removed
// cluster is closed when its last user is done. A Fleet is safe for concurrent
// use.
type Fleet struct {
	opts    Options
	slots   chan struct{} // limits concurrent fetches of members' metrics
	refills chan struct{} // the same for history from the archive
	size    size          // members of all clusters together
	pauses  background.Pauses
	base    context.Context // of all background work
	cancel  context.CancelFunc
	ready   atomic.Bool
	work    sync.WaitGroup // monitors that are closing, and first rounds

	handshakes *rate.Limiter // of all clusters together

	applying sync.Mutex // held by Apply, so that only one runs at a time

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
		o.Sink = noSink{}
	}
	ctx, cancel := context.WithCancel(context.Background())
	return &Fleet{
		opts: o, slots: make(chan struct{}, maxFetches), refills: make(chan struct{}, maxRefills),
		base: ctx, cancel: cancel, handshakes: etcd.NewHandshakeLimiter(),
	}
}

// noSink discards all samples.
type noSink struct{}

func (noSink) Observe(_, _, _ string, _ time.Duration) {}
func (noSink) TimeOut(_, _, _ string, _ time.Duration) {}
func (noSink) Fail(_, _, _ string, _ cluster.Reason)   {}
func (noSink) Forget(_, _ string)                      {}
func (noSink) ForgetCluster(string)                    {}

// Start begins the background work, also for clusters that are added later.
// Without it, clusters are queried only on request.
func (f *Fleet) Start() {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.started || f.stopped {
		return
	}
	f.started = true
	f.work.Go(func() { f.pauses.Watch(f.base) })
	for range maxRefills { // history is loaded after the first rounds, whose handshakes need the CPU
		f.refills <- struct{}{}
	}
	f.startFirstRounds(f.monitors, func() {
		f.ready.Store(true)
		for range maxRefills {
			<-f.refills
		}
	})
	for _, m := range f.monitors {
		m.start(f.schedule)
	}
}

// Stop ends all work and closes all connections. It waits for that, and for
// callers that are still using a cluster. A Fleet cannot be restarted.
func (f *Fleet) Stop() {
	f.mu.Lock()
	monitors := f.monitors
	f.monitors, f.stopped = nil, true
	f.mu.Unlock()
	f.cancel()
	for _, m := range monitors {
		f.retire(m)
	}
	f.work.Wait()
}

// Ready reports whether every cluster has been queried once since Start.
func (f *Fleet) Ready() bool { return f.ready.Load() }

// Names returns the names of the configured clusters, in their order.
func (f *Fleet) Names() []string {
	return fromAll(f, func(m *monitor) string { return m.name })
}

// Configs returns the current configuration of each cluster. If its endpoints are
// discovered, they are filled in.
func (f *Fleet) Configs() []config.Cluster {
	return fromAll(f, (*monitor).config)
}

// ConfiguredLabels returns the labels of a cluster, and nil for an unknown one. They must not be modified.
func (f *Fleet) ConfiguredLabels(name string) map[string]string {
	m, release := f.named(name)
	defer release()
	if m == nil {
		return nil
	}
	cfg, _ := m.settings()
	return cfg.Labels
}

// Views returns all clusters, each from a round that starts after the call. The
// clusters are queried concurrently. When ctx ends, Views returns what is known
// by then.
func (f *Fleet) Views(ctx context.Context) []View {
	monitors, release := f.acquire()
	defer release()
	views := make([]View, len(monitors))
	paced(ctx, len(monitors), func(i int) { views[i] = monitors[i].view(monitors[i].observe(ctx)) })
	return views
}

// View is like Views, for one cluster. Its only error is ErrUnknownCluster.
func (f *Fleet) View(ctx context.Context, name string) (View, error) {
	v, err := from(f, name, func(m *monitor) View { return m.view(m.observe(ctx)) })
	v.LabelNames = f.labelNames()
	return v, err
}

// from returns what one cluster answers. Its only error is ErrUnknownCluster.
func from[T any](f *Fleet, name string, ask func(*monitor) T) (answer T, err error) {
	m, release := f.named(name)
	defer release()
	if m == nil {
		return answer, ErrUnknownCluster
	}
	return ask(m), nil
}

// fromAll returns what each cluster answers, one after the other.
func fromAll[T any](f *Fleet, ask func(*monitor) T) []T {
	monitors, release := f.acquire()
	defer release()
	answers := make([]T, len(monitors))
	for i, m := range monitors {
		answers[i] = ask(m)
	}
	return answers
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

// AwaitBreak returns when a connection to a member of the cluster breaks, or when
// ctx ends.
func (f *Fleet) AwaitBreak(ctx context.Context, name string) {
	m, release := f.named(name)
	defer release()
	if m == nil {
		<-ctx.Done()
		return
	}
	m.observer.AwaitBreak(ctx)
}

// SoFar returns the View of a cluster from the answers so far of a running round,
// or false if no round is running. It makes no calls to etcd.
func (f *Fleet) SoFar(name string) (View, bool) {
	m, release := f.named(name)
	defer release()
	if m == nil {
		return View{}, false
	}
	return m.soFar()
}

// CompareHashes compares the members' data now, and later Views show the result.
// Each member reads its whole database for this. An error other than
// ErrUnknownCluster names the members that are missing from the comparison.
func (f *Fleet) CompareHashes(ctx context.Context, name string) error {
	m, release := f.named(name)
	defer release()
	if m == nil {
		return ErrUnknownCluster
	}
	m.observe(ctx)
	return m.compareHashes(ctx)
}

// Latest returns all clusters as of their last rounds, unless those are outdated. It makes no calls to etcd.
func (f *Fleet) Latest() []View {
	return fromAll(f, func(m *monitor) View { return m.view(m.latest()) })
}

// MemberMetrics opens the metrics that a member itself exposes, in the text
// format. The caller closes the reader. An error other than ErrUnknownCluster and
// ErrUnknownMember says why the metrics could not be read.
func (f *Fleet) MemberMetrics(ctx context.Context, name string, member cluster.ID) (io.ReadCloser, error) {
	m, release := f.named(name)
	defer release()
	if m == nil {
		return nil, ErrUnknownCluster
	}
	if _, ok := m.labels.of(member); !ok {
		return nil, ErrUnknownMember
	}
	body, err := m.follow().Open(ctx, member)
	if err != nil {
		return nil, err
	}
	m.users.Add(1)
	return &metricsBody{ReadCloser: body, release: sync.OnceFunc(m.users.Done)}, nil
}

// metricsBody keeps a monitor open until its reader is closed.
type metricsBody struct {
	io.ReadCloser
	release func()
}

// Close implements io.Closer.
func (h *metricsBody) Close() error {
	defer h.release()
	return h.ReadCloser.Close()
}

// acquire returns the current monitors. They stay usable until release is called.
func (f *Fleet) acquire() (monitors []*monitor, release func()) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	monitors = f.monitors
	for _, m := range monitors {
		m.users.Add(1)
	}
	return monitors, func() {
		for _, m := range monitors {
			m.users.Done()
		}
	}
}

// named returns the monitor of one cluster, or nil if there is none.
func (f *Fleet) named(name string) (*monitor, func()) {
	f.mu.RLock()
	defer f.mu.RUnlock()
	for _, m := range f.monitors {
		if m.name == name {
			m.users.Add(1)
			return m, m.users.Done
		}
	}
	return nil, func() {}
}

// Apply replaces the clusters by those in the settings, all or nothing:
// everything that can fail comes first, then a single swap. An unchanged cluster
// keeps running. One that differs only in thresholds, labels or some of its
// endpoints is updated in place. It is not an error if a cluster does not answer.
func (f *Fleet) Apply(s Settings) error {
	f.applying.Lock()
	defer f.applying.Unlock()
	f.mu.RLock()
	old := map[string]*monitor{}
	for _, m := range f.monitors {
		old[m.name] = m
	}
	f.mu.RUnlock()

	var next, fresh []*monitor
	var errs []error
	for _, c := range s.Clusters {
		if m := old[c.Name]; m != nil {
			if now, _ := m.settings(); sameCluster(now, c) {
				next = append(next, m)
				continue
			}
		}
		m, err := f.newMonitor(c, s.History)
		if err != nil {
			errs = append(errs, fmt.Errorf("cluster %s: %w", c.Name, err))
			continue
		}
		m.inheritMark(old[c.Name])
		next, fresh = append(next, m), append(fresh, m)
	}

	if len(errs) == 0 {
		if swapped := f.swap(next, fresh, s); !swapped {
			errs = append(errs, errStopped)
		}
	}
	if len(errs) > 0 {
		for _, m := range fresh {
			m.close()
		}
	}
	return errors.Join(errs...)
}

// sameCluster reports whether two configurations belong to the same cluster, so
// that it can be updated in place. They may differ in descriptive settings and in
// some of the endpoints. If all endpoints differ, it may be another cluster, and
// the history would not be its own.
func sameCluster(a, b config.Cluster) bool {
	if slices.ContainsFunc(b.Endpoints, func(e string) bool { return slices.Contains(a.Endpoints, e) }) {
		a.Endpoints, b.Endpoints = nil, nil
	}
	a.Thresholds, b.Thresholds, a.QuotaBytes, b.QuotaBytes = nil, nil, 0, 0
	a.Labels, b.Labels = nil, nil
	a.Operations, b.Operations = config.Operations{}, config.Operations{}
	a.Backups, b.Backups = config.Backups{}, config.Backups{}
	return reflect.DeepEqual(a, b)
}

// swap installs next as the monitors, of which some are fresh, unless the fleet is stopped.
func (f *Fleet) swap(next, fresh []*monitor, s Settings) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stopped {
		return false
	}

	kept := map[*monitor]bool{}
	for i, m := range next {
		kept[m] = true
		m.apply(s.Clusters[i], s)
	}

	otherSchedule := !reflect.DeepEqual(f.schedule, s.Schedule)
	for _, m := range f.monitors {
		if !kept[m] {
			f.retire(m)
		}
	}
	f.monitors, f.schedule = next, s.Schedule

	if !f.started {
		return true
	}
	f.startFirstRounds(fresh, func() {})
	for _, m := range next {
		if m.stop == nil || otherSchedule {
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
		m.users.Wait()
		m.close()

		now, release := f.named(m.name)
		defer release()
		if now == nil {
			f.opts.Sink.ForgetCluster(m.name)
			return
		}

		// Another cluster now has this name. It keeps the series of members that
		// have the same label there.
		current := slices.Collect(maps.Values(now.labels.all()))
		for _, label := range m.labels.all() {
			if !slices.Contains(current, label) {
				f.opts.Sink.Forget(m.name, label)
			}
		}
	})
}
