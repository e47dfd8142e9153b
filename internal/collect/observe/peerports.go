package observe

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// peerPortRefresh is the time between two connections to a peer port while nothing changes. A
// member with TLS logs each of them.
const peerPortRefresh = 30 * time.Second

// peerPorts holds how our last connections to the peer URLs ended. The zero value is ready to use.
type peerPorts struct {
	mu      sync.Mutex    // guards the fields below
	began   time.Time     // of the last attempts
	states  []memberState // of the members at that time
	results []cluster.PeerPort
}

// memberState is what must not have changed for a result to hold: a port that was open before its
// member was killed says nothing about it now.
type memberState struct {
	id            cluster.ID
	started, down bool
	failure       cluster.Reason
}

func memberStateOf(m *cluster.Member) memberState {
	s := memberState{id: m.ID, started: m.Started, down: cluster.IsFalse(m.Up)}
	if s.down && m.Failure != nil {
		s.failure = m.Failure.Reason
	}
	return s
}

// TryPeerPorts connects to the peer URLs of all members, and returns without waiting. Unless always
// is set, it does so only while there is something to explain, so a healthy cluster sees no such
// connection. The ports of members that work show whether a firewall keeps us from all of them.
func (c *Observer) TryPeerPorts(v *cluster.Verdict, always bool) {
	unseen := len(c.dialer.UnseenPeers())
	wanted := always || (unseen > 0 && unseen < len(v.List))
	states := make([]memberState, len(v.Members))
	for i := range v.Members {
		states[i], wanted = memberStateOf(&v.Members[i]), wanted || v.Members[i].Troubled()
	}

	p := &c.peerPorts
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case !wanted || !c.opts.Cluster.DiscoverMembers:
		p.began, p.states, p.results = time.Time{}, nil, nil
		return
	case !slices.Equal(states, p.states):
		p.results = nil
	case time.Since(p.began) < peerPortRefresh:
		return
	}
	p.began, p.states = time.Now(), states

	for _, m := range v.List[:min(len(v.List), maxLearned)] {
		for _, url := range c.dialable(m.PeerURLs) {
			address, began := etcd.Address{URL: url, Advertised: true, Loopback: c.allowLoopback.Load(), Peer: true}, p.began
			c.background.Go(func() {
				p.record(began, cluster.PeerPort{Member: m.ID, URL: url, Failure: c.dialer.Connect(c.ctx, address)})
			})
		}
	}
}

// record keeps a result, unless later attempts have begun, or the address was one that we do not dial.
func (p *peerPorts) record(began time.Time, result cluster.PeerPort) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !began.Equal(p.began) || (result.Failure != nil && !result.Failure.Reason.Down()) {
		return
	}

	p.results = slices.DeleteFunc(p.results, func(old cluster.PeerPort) bool { return old.URL == result.URL })
	p.results = append(p.results, result)
}

// PeerPorts returns the results for the members whose state is still the same.
func (c *Observer) PeerPorts(v *cluster.Verdict) (ports []cluster.PeerPort) {
	p := &c.peerPorts
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, result := range p.results {
		if m := v.Member(result.Member); m != nil && slices.Contains(p.states, memberStateOf(m)) {
			ports = append(ports, result)
		}
	}

	slices.SortFunc(ports, func(a, b cluster.PeerPort) int { return strings.Compare(a.URL, b.URL) })
	return ports
}
