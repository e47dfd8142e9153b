package membermetrics

import (
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// member returns the member whose metrics the source serves, or 0 unless there is exactly one. The caller holds
// the Reader's mu.
func (s *source) member() cluster.ID { return s.behind.Member.Member }

// locate decides who is behind an anonymous source. The observer has done so for the others. The caller holds mu.
func (r *Reader) locate(s *source) {
	if !s.anonymous {
		return
	}

	before := s.member()
	s.behind = cluster.WhoIsBehind(s.sightings, cluster.Listing{At: time.Now(), Members: r.members})
	if id := s.member(); id != 0 && id != before {
		r.opts.Logger.Info("found member metrics endpoint", "cluster", r.opts.Cluster, "endpoint", s.url, "member_id", id)
	}
}

// accept takes note of the member and the quota in metrics that were requested at the given time. It returns an
// error unless they are those of the one member behind the source. The caller holds mu.
func (r *Reader) accept(s *source, e exposition, at time.Time) error {
	// Metrics do not name their cluster, so only the member list tells a stranger from a member.
	isMember := len(r.members) == 0 || slices.Contains(r.members, e.member)
	if s.anonymous && isMember {
		// Each read is a check, because a URL that counts as a load balancer gets a new connection every time.
		s.sightings = s.sightings.Add(cluster.Sighting{At: at, Member: cluster.Identity{Member: e.member}, Checks: 1, Dedicated: s.mayChangeHands})
		s.mayChangeHands = false
		r.locate(s)
	}

	switch {
	case s.behind.Kind == cluster.SeveralMembers:
		return errSeveralMembers
	case e.member != 0 && e.member != s.member():
		return errOtherMember
	case s.behind.Kind == cluster.UnknownDestination:
		return nil // The metrics name no member.
	}

	if r.servedElsewhere(s) {
		s.dropConnection()
	}
	s.quotaChecked = at
	if e.quota.OK {
		r.quotas[s.member()] = e.quota
	}
	return nil
}

// servedElsewhere reports whether another source serves the same member, so that this one may be connected to
// the wrong server. The caller holds mu.
func (r *Reader) servedElsewhere(s *source) bool {
	for _, other := range r.sources {
		if other != s && other.member() == s.member() && other.latest.Failure == nil {
			return true
		}
	}
	return false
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
		s.separateConn, s.quotaChecked = false, time.Time{}
		s.mayChangeHands = s.behind.Kind == cluster.OneMember
	}
}
