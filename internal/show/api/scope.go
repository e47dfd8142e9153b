package api

import (
	"context"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/benchmark"
	"github.com/etcd-monitor/etcd-monitor/benchmark/jobs"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/httpserver"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/alert"
	"github.com/etcd-monitor/etcd-monitor/internal/show/api/page"
)

// maxScopes is the maximum number of distinct sets of visible clusters for which a handler is cached.
const maxScopes = 64

// scopeCacheTime can be long, because a handler does not become outdated.
const scopeCacheTime = 24 * time.Hour

// withCallerScope returns a handler that determines the caller's permissions and serves the API restricted to the
// clusters that the caller may see.
func (a *api) withCallerScope(whole http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, outer *http.Request) {
		may := newRights(a.Access(), httpserver.CallerOf(outer.Context()))
		ctx := context.WithValue(outer.Context(), rightsKey{}, may)
		r := outer.WithContext(httpserver.StreamWhile(ctx, a.stillAuthorized(may)))
		defer func() { outer.Pattern = r.Pattern }() // lets the request log show the matched route
		if may.canReadAll {
			whole.ServeHTTP(w, r)
			return
		}
		a.scopedHandler(may).ServeHTTP(w, r)
	})
}

// visibleClusters returns the names of the clusters that a caller's bindings let them see.
func (a *api) visibleClusters(may *rights) (names []string) {
	for _, c := range a.Fleet.Configs() {
		if may.hasRole(c.Name, c.Labels, config.Viewer) {
			names = append(names, c.Name)
		}
	}
	return names
}

// scopedHandler returns the api for a caller who may not see every cluster. It serves all routes, but its data
// sources contain only the visible clusters, so no route can reveal another cluster or needs its own check. Only
// gaps in the event IDs and a shared backup location reveal that other clusters exist, and the ID of one that
// responds at a visible cluster's endpoints, which is needed to diagnose a wrong endpoint.
func (a *api) scopedHandler(may *rights) http.Handler {
	names := a.visibleClusters(may)
	key := strings.Join(names, "\n")
	if h, ok := a.scopes.Get(key, time.Now()); ok {
		return h
	}

	visible := clusterSet{}
	for _, name := range names {
		visible[name] = true
	}
	h := a.restrictedTo(visible).newMux()
	a.scopes.Put(key, h, time.Now().Add(scopeCacheTime))
	return h
}

// restrictedTo returns a copy of the api that sees only the visible clusters. The copy shares the original's
// rate and concurrency limits.
func (a *api) restrictedTo(visible clusterSet) *api {
	o := a.Options
	o.Fleet = scopedFleet{a.Fleet, visible}
	o.Events, o.Alerts = scopedEvents{a.Events, visible}, scopedAlerts{a.Alerts, visible}
	o.Benchmarks, o.Operations = scopedBenchmarks{a.Benchmarks, visible}, scopedOperations{a.Operations, visible}
	if a.Alertmanager != nil {
		o.Alertmanager = scopedAlertmanager{a.Alertmanager, visible}
	}
	if a.Archive != nil {
		o.Archive = scopedArchive{a.Archive, visible}
	}
	o.DefaultCluster = func() string {
		name := a.DefaultCluster()
		if names := o.Fleet.Names(); !visible[name] && len(names) > 0 {
			return names[0]
		}
		return name
	}
	return a.withOptions(o)
}

// clusterSet is the set of clusters that a caller may see.
type clusterSet map[string]bool

// scoped is a data source limited to the visible clusters.
type scoped[Source any] struct {
	all     Source
	visible clusterSet
}

// filterVisible returns a new list of the elements whose cluster is visible.
func filterVisible[T any](visible clusterSet, list []T, name func(*T) string) []T {
	var kept []T
	for i := range list {
		if visible[name(&list[i])] {
			kept = append(kept, list[i])
		}
	}
	return kept
}

// ifVisible calls get if the named cluster is visible, and returns fleet.ErrUnknownCluster otherwise.
func ifVisible[T any](visible clusterSet, name string, get func() (T, error)) (T, error) {
	if !visible[name] {
		var none T
		return none, fleet.ErrUnknownCluster
	}
	return get()
}

func clusterOfView(v *fleet.View) string { return v.Verdict.Cluster }

// scopedFleet is a Fleet limited to the visible clusters. It deliberately does not embed Fleet, so that a new
// method cannot be added without a filter.
type scopedFleet scoped[Fleet]

func (f scopedFleet) Ready() bool { return f.all.Ready() }

func (f scopedFleet) Names() []string {
	return filterVisible(f.visible, f.all.Names(), func(s *string) string { return *s })
}

func (f scopedFleet) Configs() []config.Cluster {
	return filterVisible(f.visible, f.all.Configs(), func(c *config.Cluster) string { return c.Name })
}

func (f scopedFleet) Views(ctx context.Context) []fleet.View {
	return lists.Map(filterVisible(f.visible, f.all.Views(ctx), clusterOfView), f.redacted)
}

func (f scopedFleet) Latest() []fleet.View {
	return lists.Map(filterVisible(f.visible, f.all.Latest(), clusterOfView), f.redacted)
}

func (f scopedFleet) Recent(ctx context.Context, maxAge time.Duration) []fleet.View {
	return lists.Map(filterVisible(f.visible, f.all.Recent(ctx, maxAge), clusterOfView), f.redacted)
}

func (f scopedFleet) View(ctx context.Context, name string) (fleet.View, error) {
	v, err := ifVisible(f.visible, name, func() (fleet.View, error) { return f.all.View(ctx, name) })
	return f.redacted(v), err
}

func (f scopedFleet) AwaitDisconnect(ctx context.Context, name string) {
	if !f.visible[name] {
		<-ctx.Done()
		return
	}
	f.all.AwaitDisconnect(ctx, name)
}

func (f scopedFleet) PartialView(name string) (fleet.View, bool) {
	if !f.visible[name] {
		return fleet.View{}, false
	}
	v, ok := f.all.PartialView(name)
	return f.redacted(v), ok
}

func (f scopedFleet) RecentView(ctx context.Context, name string, maxAge time.Duration) (fleet.View, error) {
	v, err := ifVisible(f.visible, name, func() (fleet.View, error) { return f.all.RecentView(ctx, name, maxAge) })
	return f.redacted(v), err
}

func (f scopedFleet) History(name string, since time.Time) ([]store.Point, error) {
	return ifVisible(f.visible, name, func() ([]store.Point, error) { return f.all.History(name, since) })
}

func (f scopedFleet) Periods(name string) ([]cluster.Period, error) {
	return ifVisible(f.visible, name, func() ([]cluster.Period, error) { return f.all.Periods(name) })
}

func (f scopedFleet) Changes(name string) ([]cluster.Change, error) {
	return ifVisible(f.visible, name, func() ([]cluster.Change, error) { return f.all.Changes(name) })
}

func (f scopedFleet) Labels(name string) (map[cluster.ID]string, error) {
	return ifVisible(f.visible, name, func() (map[cluster.ID]string, error) { return f.all.Labels(name) })
}

func (f scopedFleet) MemberMetrics(ctx context.Context, name string, member cluster.ID) (io.ReadCloser, error) {
	return ifVisible(f.visible, name, func() (io.ReadCloser, error) { return f.all.MemberMetrics(ctx, name, member) })
}

// scopedEvents limits events to the visible clusters. It also hides events about etcd-monitor itself, because
// they include cluster names and counts.
type scopedEvents scoped[page.Events]

func (e scopedEvents) Last() uint64 { return e.all.Last() }

func (e scopedEvents) List(f store.EventFilter) ([]store.Event, <-chan struct{}) {
	limit := f.Limit
	f.Limit = 0
	list, more := e.all.List(f)
	list = filterVisible(e.visible, list, func(e *store.Event) string { return e.Cluster })
	if limit > 0 && len(list) > limit {
		list = list[len(list)-limit:]
	}
	return list, more
}

type scopedAlerts scoped[Alerts]

func clusterOfAlert(a *alert.Alert) string { return a.Cluster }

func (s scopedAlerts) ServeHTTP(w http.ResponseWriter, r *http.Request) { s.all.ServeHTTP(w, r) }

func (s scopedAlerts) HasReceived() bool { return s.all.HasReceived() }

func (s scopedAlerts) Firing() []alert.Alert {
	return filterVisible(s.visible, s.all.Firing(), clusterOfAlert)
}

func (s scopedAlerts) Changes() []alert.Alert {
	return filterVisible(s.visible, s.all.Changes(), clusterOfAlert)
}

type scopedAlertmanager scoped[page.Alertmanager]

func (s scopedAlertmanager) Alerts() ([]alert.Active, error) {
	list, err := s.all.Alerts()
	return filterVisible(s.visible, list, func(a *alert.Active) string { return clusterOfAlert(&a.Alert) }), err
}

// Silences returns only the silences that are restricted to one visible cluster, because any other silence
// may apply to a hidden cluster.
func (s scopedAlertmanager) Silences() ([]alert.Silence, error) {
	list, err := s.all.Silences()
	return filterVisible(s.visible, list, (*alert.Silence).Cluster), err
}

type scopedBenchmarks scoped[Benchmarks]

func (b scopedBenchmarks) Defaults() benchmark.Config { return b.all.Defaults() }

func (b scopedBenchmarks) Start(name, by string, c benchmark.Config) (jobs.Run, error) {
	return ifVisible(b.visible, name, func() (jobs.Run, error) { return b.all.Start(name, by, c) })
}

func (b scopedBenchmarks) Runs() []jobs.Run {
	return filterVisible(b.visible, b.all.Runs(), func(r *jobs.Run) string { return r.Cluster })
}

func (b scopedBenchmarks) has(id string) bool {
	return slices.ContainsFunc(b.Runs(), func(r jobs.Run) bool { return r.ID == id })
}

func (b scopedBenchmarks) Cancel(id string) bool {
	return b.has(id) && b.all.Cancel(id)
}

func (b scopedBenchmarks) Ended(id string) <-chan struct{} {
	if !b.has(id) {
		return nil
	}
	return b.all.Ended(id)
}

type scopedOperations scoped[Operations]

func (o scopedOperations) Plan(ctx context.Context, c config.Cluster, by string, what ops.Operation) (ops.Job, error) {
	return ifVisible(o.visible, c.Name, func() (ops.Job, error) { return o.all.Plan(ctx, c, by, what) })
}

func (o scopedOperations) StartThen(c config.Cluster, id, by string, onDone func(error)) (ops.Job, error) {
	if !o.visible[c.Name] {
		return ops.Job{}, ops.ErrNoJob
	}
	return o.all.StartThen(c, id, by, onDone)
}

func (o scopedOperations) List() []ops.Job {
	return filterVisible(o.visible, o.all.List(), func(j *ops.Job) string { return j.Cluster })
}

func (o scopedOperations) Cancel(id string) bool {
	isVisible := slices.ContainsFunc(o.List(), func(j ops.Job) bool { return j.ID == id })
	return isVisible && o.all.Cancel(id)
}
