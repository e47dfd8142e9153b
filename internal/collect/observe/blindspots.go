package observe

import (
	"maps"
	"slices"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// misses are the requests outside of rounds whose last attempt failed. The zero value is ready to
// use.
type misses struct {
	mu     sync.Mutex // guards failed
	failed map[request]cluster.Failure
}

// request is one that is made again and again.
type request struct {
	subject cluster.Subject
	member  cluster.ID // 0 if any member would do
	where   string
}

// note records the outcome of a request. A nil failure is a success.
func (m *misses) note(r request, f *cluster.Failure) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f == nil {
		delete(m.failed, r)
		return
	}

	if m.failed == nil {
		m.failed = map[request]cluster.Failure{}
	}
	m.failed[r] = *f
}

// replace drops the failures of a subject, and records these instead.
func (m *misses) replace(s cluster.Subject, failed map[request]cluster.Failure) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.failed, func(r request, _ cluster.Failure) bool { return r.subject == s })
	if m.failed == nil {
		m.failed = failed
		return
	}
	maps.Copy(m.failed, failed)
}

// BlindSpots returns what the requests outside of rounds could not find out. Members that are
// gone or down according to the verdict are left out, because that explains everything.
func (c *Observer) BlindSpots(v *cluster.Verdict) []cluster.BlindSpot {
	var spots []cluster.BlindSpot
	add := func(r request, f cluster.Failure) {
		switch m := v.Member(r.member); {
		case r.member == 0 && v.Up:
			spots = append(spots, r.subject.Failed("", r.where, f))
		case m != nil && !cluster.IsFalse(m.Up):
			spots = append(spots, r.subject.Failed(m.Label, r.where, f))
		}
	}

	for url, f := range c.dialer.UnseenPeers() {
		for _, m := range v.List {
			if slices.Contains(c.dialable(m.PeerURLs), url) {
				add(request{cluster.SubjectPeerCertificate, m.ID, url}, f)
			}
		}
	}

	c.misses.mu.Lock()
	defer c.misses.mu.Unlock()
	for r, f := range c.misses.failed {
		add(r, f)
	}
	return spots
}

// RecheckLogin finds out in the background whether authentication was turned off since the last
// login. It makes at most one request for each endpoint every few minutes.
func (c *Observer) RecheckLogin() {
	for _, e := range c.current() {
		if e.LoginCheckDue() {
			c.background.Go(func() { e.CheckLogin(c.ctx) })
		}
	}
}
