package observe

import (
	"maps"
	"slices"
	"sync"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// failureTracker records the background requests, such as hashes and watches, whose last attempt
// failed.
type failureTracker struct {
	mu     sync.Mutex // guards failed
	failed map[requestKey]cluster.Failure
}

// requestKey identifies a recurring background request.
type requestKey struct {
	subject cluster.Subject
	member  cluster.ID // 0 if the request is not for a specific member
	target  string
}

// record records the outcome of a request. A nil failure is a success.
func (m *failureTracker) record(r requestKey, f *cluster.Failure) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if f == nil {
		delete(m.failed, r)
	} else {
		m.failed[r] = *f
	}
}

// replace replaces all recorded failures for the subject with the given ones.
func (m *failureTracker) replace(s cluster.Subject, failed map[requestKey]cluster.Failure) {
	m.mu.Lock()
	defer m.mu.Unlock()
	maps.DeleteFunc(m.failed, func(r requestKey, _ cluster.Failure) bool { return r.subject == s })
	maps.Copy(m.failed, failed)
}

// BlindSpots returns a blind spot for each failing background request. It skips members that are
// down or were removed, because those failures are expected.
func (o *Observer) BlindSpots(v *cluster.Verdict) []cluster.BlindSpot {
	var spots []cluster.BlindSpot
	add := func(r requestKey, f cluster.Failure) {
		switch m := v.Member(r.member); {
		case r.member == 0 && v.Up:
			spots = append(spots, r.subject.Failed("", r.target, f))
		case m != nil && !cluster.IsFalse(m.Up):
			spots = append(spots, r.subject.Failed(m.Label, r.target, f))
		}
	}

	for url, f := range o.dialer.PeerCertificateFailures() {
		for _, m := range v.List {
			if slices.Contains(o.dialableURLs(m.PeerURLs), url) {
				add(requestKey{cluster.SubjectPeerCertificate, m.ID, url}, f)
			}
		}
	}

	o.failures.mu.Lock()
	defer o.failures.mu.Unlock()
	for r, f := range o.failures.failed {
		add(r, f)
	}
	return spots
}

// RecheckLogin checks in the background whether authentication has been disabled since the last
// login. It sends at most one request per endpoint every few minutes.
func (o *Observer) RecheckLogin() {
	for _, e := range o.currentEndpoints() {
		if e.LoginCheckDue() {
			o.background.Go(func() { e.CheckLogin(o.ctx) })
		}
	}
}
