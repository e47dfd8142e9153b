package page

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
)

const (
	// refreshInterval is how often a cluster is observed while a page shows it. If a
	// connection to the cluster breaks, it is observed at once.
	refreshInterval = 2 * time.Second
	// maxRoundWait is how long a page waits for a round before it shows the members
	// that have not responded as failed. The round continues without the page. It may have
	// begun 1.25 s late, and its reads must have had the time to fail.
	maxRoundWait = cluster.MinReadWait + 1500*time.Millisecond
	// partialViewDelay is how long a page waits for an observation round before it shows the results that are
	// already certain. A refused connection is detected immediately, but the round needs two more seconds to
	// determine the effect on the quorum.
	partialViewDelay = 250 * time.Millisecond
)

// liveViews keeps open pages up to date. It runs one observation round every 2 s for each displayed cluster,
// regardless of how many pages are open. If no page is open, it does nothing.
type liveViews struct {
	fleet Fleet

	mu            sync.Mutex // guards what follows
	subscriptions map[string]*subscription
	changed       chan struct{} // closed and replaced with each new View
}

// subscription is the refresh state of one cluster, shared by all pages that display it.
type subscription struct {
	subscriberCount int
	view            *fleet.View // nil before the first round, and after the cluster is removed
	stop            context.CancelFunc
	done            chan struct{}
}

func newLiveViews(f Fleet) *liveViews {
	return &liveViews{fleet: f, subscriptions: map[string]*subscription{}, changed: make(chan struct{})}
}

// subscribe observes the clusters with these names until unsubscribe is called. Unknown names
// are ignored.
func (l *liveViews) subscribe(names []string) (unsubscribe func()) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for i, name := range names {
		w := l.subscriptions[name]
		if w == nil {
			ctx, stop := context.WithCancel(context.Background())
			w = &subscription{stop: stop, done: make(chan struct{})}
			l.subscriptions[name] = w
			// Stagger the start times so that the clusters are not all observed at once. The goroutine ends
			// when the last page unsubscribes, and unsubscribe waits for it.
			go l.refreshLoop(ctx, name, w, refreshInterval*time.Duration(i)/time.Duration(len(names)))
		}
		w.subscriberCount++
	}
	return func() { l.unsubscribe(names) }
}

func (l *liveViews) unsubscribe(names []string) {
	var ended []*subscription
	l.mu.Lock()
	for _, name := range names {
		w := l.subscriptions[name]
		w.subscriberCount--
		if w.subscriberCount == 0 {
			delete(l.subscriptions, name)
			w.stop()
			ended = append(ended, w)
		}
	}
	l.mu.Unlock()
	for _, w := range ended {
		<-w.done
	}
}

// refreshLoop fetches a new View every 2 s until ctx is done. start is the delay before the first fetch.
func (l *liveViews) refreshLoop(ctx context.Context, name string, w *subscription, start time.Duration) {
	defer close(w.done)
	for wait := start; background.Sleep(ctx, wait) && ctx.Err() == nil; {
		began := time.Now()
		l.refresh(ctx, name, w)
		pause, cancel := context.WithDeadline(ctx, began.Add(refreshInterval))
		l.fleet.AwaitDisconnect(pause, name)
		cancel()
		wait = time.Until(began.Add(partialViewDelay)) // prevents back-to-back rounds if a member is flapping
	}
}

// refresh runs one observation round and publishes its result, or the partial result once maxRoundWait has
// expired. If the round takes longer than partialViewDelay, a conclusive partial result with news is
// published early.
func (l *liveViews) refresh(ctx context.Context, name string, w *subscription) {
	// Cancel with a timer instead of a deadline, because a deadline would also apply to the round, which
	// other callers share.
	roundCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer time.AfterFunc(maxRoundWait, cancel).Stop()

	result := make(chan *fleet.View, 1)
	go func() { // The loop below waits for this goroutine's result.
		view, err := l.fleet.View(roundCtx, name)
		if err != nil { // the cluster is no longer configured
			result <- nil
			return
		}
		result <- &view
	}()

	waiting := time.NewTicker(partialViewDelay)
	defer waiting.Stop()
	for {
		select {
		case <-waiting.C:
			if view, ok := l.fleet.PartialView(name); ok && view.Conclusive() && hasNews(&view.Verdict, w.view) {
				l.publish(w, &view)
			}
		case view := <-result:
			if ctx.Err() == nil {
				l.publish(w, view)
			}
			return
		}
	}
}

// hasNews reports whether an unfinished round contradicts what is shown about a member. Otherwise it only knows
// less, and the page would alternate between the two. Without a View, the page shows the last finished round.
func hasNews(partial *cluster.Verdict, shown *fleet.View) bool {
	if shown == nil {
		return partial.VotersConfirmed.OK
	}
	return slices.ContainsFunc(partial.Members, func(m cluster.Member) bool {
		old := shown.Verdict.Member(m.ID)
		return old == nil || m.Up.OK && m.Up != old.Up || m.Confirmed.OK && m.Confirmed != old.Confirmed
	})
}

// publish stores a subscription's new View and wakes the waiting pages. A nil View means that the cluster has
// been removed.
func (l *liveViews) publish(w *subscription, view *fleet.View) {
	l.mu.Lock()
	defer l.mu.Unlock()
	w.view = view
	close(l.changed)
	l.changed = make(chan struct{})
}

// views returns the newest Views of these clusters, if there are any, and a channel
// that is closed when there is a newer one.
func (l *liveViews) views(names []string) ([]fleet.View, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	var views []fleet.View
	for _, name := range names {
		if w := l.subscriptions[name]; w != nil && w.view != nil {
			views = append(views, *w.view)
		}
	}
	return views, l.changed
}

// viewForNewPage returns a View for a page that is being opened. It waits up to partialViewDelay for a new View, and then
// falls back to the result of the last round.
func (l *liveViews) viewForNewPage(ctx context.Context, name string) (fleet.View, error) {
	names := []string{name}
	defer l.subscribe(names)()
	ctx, cancel := context.WithTimeout(ctx, partialViewDelay)
	defer cancel()
	for {
		views, changed := l.views(names)
		if len(views) > 0 {
			return views[0], nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return l.newestView(name)
		}
	}
}

// newestView returns the View that a cluster's open pages show, or else that of its last round.
func (l *liveViews) newestView(name string) (fleet.View, error) {
	names := []string{name}
	shown, _ := l.views(names)
	if views := l.fillFromLatest(names, shown); len(views) > 0 {
		return views[0], nil
	}
	return fleet.View{}, errNoCluster // the cluster has just been removed
}

// fillFromLatest returns a View for each named cluster, taken from views if present and otherwise from the
// cluster's last round.
func (l *liveViews) fillFromLatest(names []string, views []fleet.View) []fleet.View {
	if len(views) == len(names) {
		return views
	}

	byName := map[string]fleet.View{}
	for _, v := range slices.Concat(l.fleet.Latest(), views) {
		byName[v.Verdict.Cluster] = v
	}
	var all []fleet.View
	for _, name := range names {
		if v, ok := byName[name]; ok {
			all = append(all, v)
		}
	}
	return all
}
