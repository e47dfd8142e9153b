package membermetrics

// This file turns the wishes of all callers into one request at a time for each source.

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// A Want says which metrics a caller needs, and how soon. The zero value asks for new metrics of all targets at once.
type Want struct {
	MaxAge   time.Duration // of metrics that need not be read again
	Priority Priority
	// SkipSilentBefore leaves out the targets that have answered no request since before this time.
	SkipSilentBefore time.Time
	// Awaited has the members to wait for; nil for all. The others are read in the background, unless
	// OnlyAwaited is set.
	Awaited     []cluster.ID
	OnlyAwaited bool
}

// Refresh reads the metrics that are wanted, and waits for them. The requests are cancelled with ctx.
func (r *Reader) Refresh(ctx context.Context, w Want) {
	var awaited sync.WaitGroup

	r.mu.Lock()
	for _, s := range r.sources {
		fresh := time.Since(s.wanted) < w.MaxAge
		isSilent := !s.unanswered.IsZero() && s.unanswered.Before(w.SkipSilentBefore)
		switch {
		case fresh, isSilent:
		case w.Awaited == nil, slices.Contains(w.Awaited, s.member()):
			awaited.Add(1)
			r.ask(ctx, s, w, awaited.Done)
		case !w.OnlyAwaited:
			r.ask(ctx, s, w, func() {})
		}
	}
	r.mu.Unlock()

	awaited.Wait()
}

// ask has a source read in the background, and then calls done. The caller holds mu.
func (r *Reader) ask(ctx context.Context, s *source, w Want, done func()) {
	routine := w.Priority == Routine
	if r.closed || routine && s.scheduled.Swap(true) {
		done()
		return
	}

	wanted, p := time.Now(), s.pace
	r.background.Go(func() {
		defer done()
		if routine {
			defer s.scheduled.Store(false)
		}

		ctx, cancel := r.untilClosed(ctx)
		defer cancel()
		r.opts.Scheduler.run(ctx, w.Priority, p, func() { r.read(ctx, s, wanted, w.MaxAge) })
	})
}

// read waits for the source's request in progress. It sends another one, unless a request has ended since the
// metrics were wanted, and began at most maxAge before that.
func (r *Reader) read(ctx context.Context, s *source, wanted time.Time, maxAge time.Duration) {
	if !background.Acquire(ctx, s.turn) {
		return
	}
	defer func() { <-s.turn }()
	if s.ended.After(wanted) && wanted.Sub(s.began) <= maxAge {
		return
	}

	began := time.Now()
	r.mu.Lock()
	s.unanswered = cmp.Or(s.unanswered, began)
	r.mu.Unlock()

	e, err := r.fetch(ctx, s)
	if errors.Is(ctx.Err(), context.Canceled) {
		return // A reload or a shutdown is no fault of the member.
	}
	s.began, s.ended = began, time.Now()

	r.mu.Lock()
	defer r.mu.Unlock()
	s.pace = paceOf(s.ended.Sub(began), err)
	if err == nil {
		err = r.accept(s, e, began)
	}
	if err != nil {
		s.dropConnection()
	}

	if !r.discardDigests {
		r.storeDigest(s, e, wanted, began, err)
	} else if err != nil {
		r.opts.Logger.Debug("cannot read the member's metrics", "cluster", r.opts.Cluster, "endpoint", s.url, "err", err)
	}
}

// fetch requests and parses the metrics of a source.
func (r *Reader) fetch(ctx context.Context, s *source) (exposition, error) {
	ctx, cancel := context.WithTimeout(ctx, r.opts.Timeout)
	defer cancel()

	body, err := r.open(ctx, s)
	if err != nil {
		return exposition{}, err
	}
	defer func() { _ = body.Close() }()
	return parse(body, r.memberIDs()...)
}
