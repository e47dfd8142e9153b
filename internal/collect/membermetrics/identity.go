package membermetrics

import (
	"context"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// takeoverReads is how often in a row a metrics URL must serve another member before it counts as that
// member's. A load balancer seldom does that, and a corrected DNS record always does.
const takeoverReads = 5

// unidentified reports whether it is unknown which member's metrics the source serves. This can
// happen again later: the member behind a metrics URL may be replaced, so once it has left the
// member list, the metrics themselves decide. The caller holds mu.
func (r *Reader) unidentified(s *source) bool {
	return s.anonymous && (s.member == 0 || s.expired || r.unlisted(s.member) || s.rivalReads >= takeoverReads)
}

// unlisted reports whether the member list is known, and lacks the member. The caller holds mu.
func (r *Reader) unlisted(member cluster.ID) bool {
	return len(r.members) > 0 && !slices.Contains(r.members, member)
}

// misdirected reports whether a source that serves this member's metrics may be connected to the wrong server.
// The caller holds mu.
func (r *Reader) misdirected(s *source, served cluster.ID) bool {
	for _, other := range r.sources {
		if other != s && other.member == served && other.latest.Failure == nil {
			return true
		}
	}
	return served != s.member || r.unlisted(served)
}

// dropConnection makes the next request resolve the source's name again. Only TLS connections are kept open.
// The caller holds the Reader's mu.
func (s *source) dropConnection() {
	if etcd.Secure(s.url) && (s.conn == nil || s.separateConn) {
		s.client().CloseIdleConnections()
	}
}

// Expire makes the Reader find out again what a restart of members may change: their quotas, and
// where each serves its metrics.
func (r *Reader) Expire() {
	r.mu.Lock()
	defer r.mu.Unlock()
	for id, q := range r.quotas {
		r.quotas[id] = quota{bytes: q.bytes}
	}
	for _, s := range r.sources {
		s.expired, s.separateConn = true, false
	}
}

// accept stores the identity of the member and its quota. It returns an error if the metrics belong
// to a different member than expected, because of a load balancer or a configuration error. The
// caller holds mu.
func (r *Reader) accept(s *source, e exposition, at time.Time) error {
	if e.member != s.rival {
		s.rival, s.rivalReads = e.member, 0
	}
	if e.member != s.member {
		s.rivalReads++
	}

	if e.member != 0 && e.member != s.member && r.unidentified(s) {
		s.member, s.rivalReads = e.member, 0
		r.opts.Logger.Info("found member metrics endpoint", "cluster", r.opts.Cluster, "endpoint", s.url, "member_id", e.member)
	}
	s.expired = false

	if e.member != 0 && r.misdirected(s, e.member) {
		s.dropConnection()
	}
	if e.member != 0 && e.member != s.member {
		return errOtherMember
	}

	q := r.quotas[s.member]
	if s.member == 0 || at.Before(q.read) {
		return nil
	}
	q.read = at
	if e.quota.OK {
		q.bytes = e.quota
	}
	r.quotas[s.member] = q
	return nil
}

// fetchIdentityAndQuota reads the metrics only for the quota and the identity of the member. It does not store a
// digest, because digests may be disabled; that is left to Refresh and Open.
func (r *Reader) fetchIdentityAndQuota(ctx context.Context, s *source) {
	at := time.Now()
	e, err := r.fetch(ctx, s)
	if err == nil {
		r.mu.Lock()
		err = r.accept(s, e, at)
		r.mu.Unlock()
	}
	log := r.opts.Logger.With("cluster", r.opts.Cluster, "endpoint", s.url)
	switch {
	case err != nil:
		log.Debug("cannot read the member's metrics", "err", err)
	case !e.quota.OK:
		log.Debug("the member's metrics have no valid quota")
	}
}

// identify reads the metrics in the background to find out which member they belong to. Concurrent
// callers share one request. Each channel receives a value when it is done, and must be buffered.
// The caller holds mu.
func (r *Reader) identify(s *source, ended chan<- struct{}) {
	s.waiting = append(s.waiting, ended)
	if len(s.waiting) > 1 {
		return
	}
	r.background.Go(func() {
		r.fetchIdentityAndQuota(r.ctx, s)
		r.mu.Lock()
		defer r.mu.Unlock()
		for _, w := range s.waiting {
			w <- struct{}{}
		}
		s.waiting = nil
	})
}

// lookElsewhere records that a source has failed, and identifies the unknown ones in the background. An
// upgrade may have moved the metrics to another of the configured ports.
func (r *Reader) lookElsewhere(broken *source) {
	r.mu.Lock()
	defer r.mu.Unlock()
	broken.failed = time.Now()

	for _, s := range r.sources {
		if s != broken && !r.closed && r.unidentified(s) {
			r.identify(s, make(chan struct{}, 1))
		}
	}
}

// sourceOf returns the source of the member's metrics. If it is not known, it first identifies all
// sources whose member is unknown. Of several, it chooses the one that has gone longest without a failure.
func (r *Reader) sourceOf(ctx context.Context, member cluster.ID) (*source, error) {
	find := func() (best *source) {
		for _, s := range r.sources {
			if s.member == member && (best == nil || s.failed.Before(best.failed)) {
				best = s
			}
		}
		return best
	}

	r.mu.Lock()
	s := find()
	asked, ended := 0, make(chan struct{}, len(r.sources))
	for _, candidate := range r.sources {
		if s == nil && !r.closed && r.unidentified(candidate) {
			r.identify(candidate, ended)
			asked++
		}
	}
	r.mu.Unlock()

	for s == nil && asked > 0 {
		select {
		case <-ended:
			asked--
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		r.mu.Lock()
		s = find()
		r.mu.Unlock()
	}

	if s == nil {
		return nil, errNoSource
	}
	return s, nil
}
