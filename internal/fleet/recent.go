package fleet

// This file serves the API and the status page, which accept a slightly stale View in exchange for
// a fast response. Scrapes always need a new round and do not use this code.

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

const (
	// pollInterval is how often Recent checks whether it can stop waiting for a new round and return older or
	// partial results instead.
	pollInterval = 50 * time.Millisecond
	// maxUnhealthyAge is how long a View that shows no quorum may be reused, measured from the start of its
	// round. Such a round takes five seconds or more, so the latest finished one may have started ten seconds
	// ago.
	maxUnhealthyAge = 12 * time.Second
	// maxHealthyAge is how long a View that shows a quorum may be reused. It also limits how long a polling
	// caller waits for a new round. The value keeps results less than 2s old, even with response caching.
	maxHealthyAge = 1500 * time.Millisecond
	// maxQuorumWait is how long an occasional caller waits for a round to prove that the quorum is lost. The
	// wait for the reads starts again if a scheduled round begins meanwhile, because only the newest round is shown.
	maxQuorumWait = 2*cluster.MinReadWait + time.Second
	// A caller is occasional if the last round began more than occasionalAfter ago.
	occasionalAfter = 2 * maxHealthyAge
	// UnresponsiveAfter is how long a request may be pending before the View of an unfinished round shows the
	// member as not responding. A healthy member responds in milliseconds.
	UnresponsiveAfter = time.Second
)

// viewCache shares Views among callers that accept a slightly older one.
type viewCache struct {
	mu sync.Mutex // guards the fields below
	// view is the cached View, or nil if the cache has been invalidated.
	view *View
	// round is closed when the round that callers are waiting for finishes. It is nil if no such
	// round is running.
	round chan struct{}
	// partial is the cached View of an unfinished round, or nil if no round was running.
	partial   *View
	partialAt time.Time // when partial was made
}

// Recent returns a View of each cluster from a round that started at most maxAge ago. If there is
// no such round, all callers share a new one.
//
// If the new round is slow, Recent may return a View up to 12 s old, provided that the View shows
// no quorum or the new round's partial results confirm it. Otherwise it returns the partial
// results, after at most 1.5 s or when ctx ends. If the last round is not recent, it waits up to 5 s to
// learn whether there is a quorum. Verdict.Start shows when the returned round began.
func (f *Fleet) Recent(ctx context.Context, maxAge time.Duration) []View {
	monitors, release := f.acquire()
	defer release()
	views := make([]View, len(monitors))
	var wg sync.WaitGroup
	for i, m := range monitors {
		if v, ok := m.freshView(maxAge); ok {
			views[i] = v
			continue
		}
		wg.Go(func() { views[i] = m.recentView(ctx, maxAge) })
	}
	wg.Wait()
	return views
}

// RecentView is like Recent, for one cluster. Its only error is
// ErrUnknownCluster.
func (f *Fleet) RecentView(ctx context.Context, name string, maxAge time.Duration) (View, error) {
	return withMonitor(f, name, func(m *monitor) View { return m.recentView(ctx, maxAge) })
}

func (m *monitor) recentView(ctx context.Context, maxAge time.Duration) View {
	if v, ok := m.freshView(maxAge); ok {
		return v
	}

	// A caller that polls gets the news as it arrives. An occasional one starts a new round each time, so it
	// would never see a lost quorum unless it waited for the reads.
	last, _ := m.store.Latest()
	occasional := time.Since(last.Start) > occasionalAfter

	ctx, cancel := context.WithTimeout(ctx, maxQuorumWait)
	defer cancel()
	v := m.promptView(ctx)
	for occasional && v.Verdict.QuorumUnknown == cluster.UnknownDeadlineTooShort {
		if !background.Sleep(ctx, pollInterval) {
			break
		}
		v = m.promptView(ctx)
	}
	return v
}

// promptView returns the best View that is available within maxHealthyAge.
func (m *monitor) promptView(ctx context.Context) View {
	ctx, cancel := context.WithTimeout(ctx, maxHealthyAge)
	defer cancel()
	requestedAt := time.Now()
	polls := time.NewTicker(pollInterval)
	defer polls.Stop()

	for shared := true; ; {
		select {
		case <-m.sharedRound():
			if v := m.latestView(); v.recentEnough(requestedAt) {
				return v
			}
			if !shared {
				return m.fallbackView(requestedAt)
			}
			shared = false // We may have joined an old round, so try once more with a new one.
		case <-polls.C:
			old := m.latestView()
			if old.recentEnough(requestedAt) {
				return old
			}

			partial, ok := m.partialView()
			if ok && requestedAt.Sub(old.Verdict.Start) < maxUnhealthyAge && partial.confirms(&old) {
				return old
			}
			if ok && partial.Conclusive() {
				return partial
			}
		case <-ctx.Done():
			if partial, ok := m.partialView(); ok {
				return partial
			}
			return m.fallbackView(requestedAt)
		}
	}
}

// partialView returns a View of the running round's responses so far, or false if no round is
// running. The result is cached briefly.
func (m *monitor) partialView() (View, bool) {
	m.cache.mu.Lock()
	defer m.cache.mu.Unlock()
	if time.Since(m.cache.partialAt) >= pollInterval/2 {
		m.cache.partialAt, m.cache.partial = time.Now(), nil
		if r, ok := m.observer.PartialRound(); ok {
			m.cache.partial = new(m.view(r.Verdict))
		}
	}
	if m.cache.partial == nil {
		return View{}, false
	}
	return *m.cache.partial, true
}

// recentEnough reports whether the View is fresh enough for a request made at the given time. A
// View that shows a working cluster expires quickly. A View that shows an outage is reused for
// longer, because confirming the outage again takes seconds.
func (v *View) recentEnough(requestedAt time.Time) bool {
	limit := maxUnhealthyAge
	if cluster.IsTrue(v.Verdict.HasQuorum) || v.Health.State == cluster.Healthy {
		limit = maxHealthyAge
	}
	return requestedAt.Sub(v.Verdict.Start) <= limit
}

// confirms reports whether the partial View v agrees with an older View: v has a quorum, and every
// member that was up is still up.
func (v *View) confirms(old *View) bool {
	up := map[cluster.ID]bool{}
	for m := range v.Verdict.EachMember {
		up[m.ID] = cluster.IsTrue(m.Up)
	}
	return cluster.IsTrue(v.Verdict.HasQuorum) && !slices.ContainsFunc(old.Verdict.Members, func(m cluster.Member) bool {
		return cluster.IsTrue(m.Up) && !up[m.ID]
	})
}

// Conclusive reports whether the View of an unfinished round is complete enough to display. Every member must
// have responded or had a second to do so. In addition, no finding may have unknown severity, unless a member
// refuses connections. We show that failure at once, because we might otherwise have to wait for an election
// to learn whether the quorum survived.
func (v *View) Conclusive() bool {
	refused := false
	for _, f := range v.Verdict.Failed {
		if f.Failure.Reason == cluster.ReasonTimeout && f.Failure.After < UnresponsiveAfter {
			return false // The member may just be far away.
		}
		refused = refused || f.Failure.Reason == cluster.ReasonRefused
	}
	return refused || !slices.ContainsFunc(v.Health.Findings, func(f check.Finding) bool { return f.Severity == cluster.SeverityUnknown })
}

// freshView returns the newest View, if its round started at most maxAge ago.
func (m *monitor) freshView(maxAge time.Duration) (View, bool) {
	if v, ok := m.store.Latest(); !ok || time.Since(v.Start) > maxAge {
		return View{}, false
	}
	return m.latestView(), true
}

// latestView returns a View of the latest round. It is built once and shared.
func (m *monitor) latestView() View {
	m.cache.mu.Lock()
	defer m.cache.mu.Unlock()
	latest, ok := m.store.Latest()
	if v := m.cache.view; v == nil || !v.Verdict.Start.Equal(latest.Start) {
		m.cache.view = new(m.view(latest))
	}
	v := *m.cache.view
	if ok {
		v.SnapshotAge = time.Since(latest.Start)
	}
	return v
}

// sharedRound starts a round for the callers of Recent, unless one is already running. It returns a
// channel that is closed when the round finishes. The caller must hold a reference to the monitor
// (see refs).
func (m *monitor) sharedRound() <-chan struct{} {
	m.cache.mu.Lock()
	defer m.cache.mu.Unlock()
	if m.cache.round != nil {
		return m.cache.round
	}
	done := make(chan struct{})
	m.cache.round = done
	m.refs.Go(func() {
		m.observeNow(m.baseCtx)
		m.cache.mu.Lock()
		defer m.cache.mu.Unlock()
		m.cache.round = nil
		close(done)
	})
	return done
}

// invalidateView discards the cached View, so that the next caller builds a new one.
func (m *monitor) invalidateView() {
	m.cache.mu.Lock()
	defer m.cache.mu.Unlock()
	m.cache.view = nil
}
