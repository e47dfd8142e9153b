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
	for _, s := range r.sources {
		s.expired, s.separateConn, s.quotaChecked = true, false, time.Time{}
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

	s.quotaChecked = at
	if s.member != 0 && e.quota.OK {
		r.quotas[s.member] = e.quota
	}
	return nil
}

// identify has the sources of unknown members read, sharing any request in progress. The channel receives a
// value as each is done. The caller holds mu.
func (r *Reader) identify(except *source) (asked int, ended chan struct{}) {
	ended = make(chan struct{}, len(r.sources))
	for _, s := range r.sources {
		if s != except && r.unidentified(s) {
			r.ask(r.ctx, s, Want{MaxAge: r.opts.Timeout}, func() { ended <- struct{}{} })
			asked++
		}
	}
	return asked, ended
}

// lookElsewhere records that a source has failed, and identifies the unknown ones in the background. An
// upgrade may have moved the metrics to another of the configured ports.
func (r *Reader) lookElsewhere(broken *source) {
	r.mu.Lock()
	defer r.mu.Unlock()
	broken.failed = time.Now()
	r.identify(broken)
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
	if s != nil {
		r.mu.Unlock()
		return s, nil
	}
	asked, ended := r.identify(nil)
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
