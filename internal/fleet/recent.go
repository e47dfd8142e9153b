package fleet

// This file serves the API and the status page, which accept a slightly older View in exchange for
// a quick answer. A scrape never does, and does not come through here.

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
)

const (
	// pollInterval is how long a caller of Recent waits for a new round if there is
	// an older one that is acceptable. After that it checks the answers so far at
	// this interval.
	pollInterval = 50 * time.Millisecond
	// maxUnhealthyAge is the maximum age of such an older round, counted from its start.
	// Without a quorum a round takes five seconds or more, so the newest finished
	// one may have started twice that long ago.
	maxUnhealthyAge = 12 * time.Second
	// maxHealthyAge is the same if the round found a quorum, and how long a caller waits
	// for a newer one. With the time that responses are cached, it is below 2 s.
	maxHealthyAge = 1500 * time.Millisecond
	// Silence is how long a member may leave a request unanswered before that is
	// shown, although the round still waits. A healthy member takes milliseconds.
	Silence = time.Second
)

// recent shares Views among callers that accept a slightly older one.
type recent struct {
	mu        sync.Mutex    // guards the fields below
	view      *View         // the last View made for them; nil if it is outdated
	round     chan struct{} // closed when the round that is running for them ends; nil if there is none
	partial   *View         // of the answers so far; nil if there was no running round
	partialAt time.Time     // when partial was made
}

// Recent returns all clusters from rounds that started at most maxAge ago. If
// there is no such round, all callers share a new one. If that takes long, they get
// an older View that cannot mislead: one without a quorum whose round started at
// most 12 s ago, or one whose quorum the answers so far confirm. Otherwise, and
// when ctx ends, they get the answers so far, after at most 1.5 s. Verdict.Start
// has the time of the round.
func (f *Fleet) Recent(ctx context.Context, maxAge time.Duration) []View {
	monitors, release := f.acquire()
	defer release()
	views := make([]View, len(monitors))
	var late sync.WaitGroup
	for i, m := range monitors {
		if v, ok := m.fresh(maxAge); ok {
			views[i] = v
			continue
		}
		late.Go(func() { views[i] = m.recentView(ctx, maxAge) })
	}
	late.Wait()
	return views
}

// RecentView is like Recent, for one cluster. Its only error is
// ErrUnknownCluster.
func (f *Fleet) RecentView(ctx context.Context, name string, maxAge time.Duration) (View, error) {
	return from(f, name, func(m *monitor) View { return m.recentView(ctx, maxAge) })
}

func (m *monitor) recentView(ctx context.Context, maxAge time.Duration) View {
	if v, ok := m.fresh(maxAge); ok {
		return v
	}

	ctx, cancel := context.WithTimeout(ctx, maxHealthyAge)
	defer cancel()
	asked := time.Now()
	polls := time.NewTicker(pollInterval)
	defer polls.Stop()

	for shared := true; ; {
		select {
		case <-m.newRound():
			if v := m.newest(); v.recentEnough(asked) {
				return v
			}
			if !shared {
				return m.lastResort(asked)
			}
			shared = false // that round was running already; the next one is new
		case <-polls.C:
			old := m.newest()
			if old.recentEnough(asked) {
				return old
			}

			now, ok := m.soFar()
			if ok && asked.Sub(old.Verdict.Start) < maxUnhealthyAge && now.confirms(&old) {
				return old
			}
			if ok && now.Conclusive() {
				return now
			}
		case <-ctx.Done():
			if now, ok := m.soFar(); ok {
				return now
			}
			return m.lastResort(asked)
		}
	}
}

// soFar returns a View of the answers so far of a running round, or false if there
// is none. Callers share it for a moment.
func (m *monitor) soFar() (View, bool) {
	m.recent.mu.Lock()
	defer m.recent.mu.Unlock()
	if time.Since(m.recent.partialAt) >= pollInterval/2 {
		m.recent.partialAt, m.recent.partial = time.Now(), nil
		if r, ok := m.observer.SoFar(); ok {
			m.recent.partial = new(m.view(r.Verdict))
		}
	}
	if m.recent.partial == nil {
		return View{}, false
	}
	return *m.recent.partial, true
}

// recentEnough reports whether the View, though not the newest possible, cannot mislead
// a caller that asked at that time. That a cluster works must be recent; that it
// does not is repeated for longer, because finding out again takes seconds.
func (v *View) recentEnough(asked time.Time) bool {
	limit := maxUnhealthyAge
	if cluster.IsTrue(v.Verdict.HasQuorum) || v.Health.State == cluster.Healthy {
		limit = maxHealthyAge
	}
	return asked.Sub(v.Verdict.Start) <= limit
}

// confirms reports whether v, the answers so far of a round, has a quorum and every
// member that was up in an older View.
func (v *View) confirms(old *View) bool {
	up := map[cluster.ID]bool{}
	for i := range v.Verdict.Members {
		up[v.Verdict.Members[i].ID] = cluster.IsTrue(v.Verdict.Members[i].Up)
	}
	return cluster.IsTrue(v.Verdict.HasQuorum) && !slices.ContainsFunc(old.Verdict.Members, func(m cluster.Member) bool {
		return cluster.IsTrue(m.Up) && !up[m.ID]
	})
}

// Conclusive reports whether the View of a round in progress has something to show: every
// member has answered, or has been silent for a second, and either nothing is unknown or a
// member is gone. What a lost member means for the quorum may be known only after an election.
func (v *View) Conclusive() bool {
	gone := false
	for _, f := range v.Verdict.Failed {
		if f.Failure.Reason == cluster.ReasonTimeout && f.Failure.After < Silence {
			return false // distant members take their time
		}
		gone = gone || f.Failure.Reason == cluster.ReasonRefused
	}
	return gone || !slices.ContainsFunc(v.Health.Findings, func(r check.Finding) bool { return r.Severity == cluster.SeverityUnknown })
}

// fresh returns the newest View, if its round started at most maxAge ago.
func (m *monitor) fresh(maxAge time.Duration) (View, bool) {
	if v, ok := m.store.Latest(); !ok || time.Since(v.Start) > maxAge {
		return View{}, false
	}
	return m.newest(), true
}

// newest returns a View of the latest round. It is built once and shared.
func (m *monitor) newest() View {
	m.recent.mu.Lock()
	defer m.recent.mu.Unlock()
	latest, ok := m.store.Latest()
	if v := m.recent.view; v == nil || !v.Verdict.Start.Equal(latest.Start) {
		m.recent.view = new(m.view(latest))
	}
	v := *m.recent.view
	if ok {
		v.SnapshotAge = time.Since(latest.Start)
	}
	return v
}

// newRound starts a round for all callers that want a recent View, unless one is
// running. The caller must be a registered user of the monitor. The round
// registers itself too, until it ends.
func (m *monitor) newRound() <-chan struct{} {
	m.recent.mu.Lock()
	defer m.recent.mu.Unlock()
	if m.recent.round != nil {
		return m.recent.round
	}
	done := make(chan struct{})
	m.recent.round = done
	m.users.Go(func() {
		ctx, cancel := context.WithTimeout(m.base, observeLimit)
		defer cancel()
		m.observe(ctx)
		m.recent.mu.Lock()
		defer m.recent.mu.Unlock()
		m.recent.round = nil
		close(done)
	})
	return done
}

// forgetView makes the next caller build a new View, because settings have
// changed.
func (m *monitor) forgetView() {
	m.recent.mu.Lock()
	defer m.recent.mu.Unlock()
	m.recent.view = nil
}
