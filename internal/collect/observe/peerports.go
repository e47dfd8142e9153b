package observe

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
)

// peerPortRefresh is the interval between peer port checks while the members' states are unchanged.
// A member that uses TLS logs every such connection.
const peerPortRefresh = 30 * time.Second

// peerPorts holds the results of the last peer port checks. The zero value is ready to use.
type peerPorts struct {
	mu      sync.Mutex    // guards the fields below
	began   time.Time     // when the last checks started
	states  []memberState // the members' states at that time
	results []cluster.PeerPort
}

// memberState is the part of a member's state that invalidates cached results when it changes. For example,
// once a member has been killed, we can no longer assume that its peer port is open.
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

// CheckPeerPorts tries to connect to all members' peer ports in the background. Unless the always
// argument is true, it does nothing while the cluster has no problem to diagnose. Working members
// are checked too, to distinguish one closed port from a firewall that blocks us from every peer
// port.
func (o *Observer) CheckPeerPorts(v *cluster.Verdict, always bool) {
	certFailureCount := len(o.dialer.PeerCertificateFailures())
	needed := always || (certFailureCount > 0 && certFailureCount < len(v.List))
	states := make([]memberState, len(v.Members))
	for i := range v.Members {
		states[i], needed = memberStateOf(&v.Members[i]), needed || v.Members[i].Troubled()
	}

	p := &o.peerPorts
	p.mu.Lock()
	defer p.mu.Unlock()
	switch {
	case !needed || !o.opts.Cluster.DiscoverMembers:
		p.began, p.states, p.results = time.Time{}, nil, nil
		return
	case !slices.Equal(states, p.states):
		p.results = nil
	case time.Since(p.began) < peerPortRefresh:
		return
	}
	p.began, p.states = time.Now(), states

	for _, m := range v.List[:min(len(v.List), maxDiscovered)] {
		for _, url := range o.dialableURLs(m.PeerURLs) {
			address, began := etcd.Address{URL: url, Advertised: true, Loopback: o.allowLoopback.Load(), Peer: true}, p.began
			o.background.Go(func() {
				p.record(began, cluster.PeerPort{Member: m.ID, URL: url, Failure: o.dialer.Connect(o.ctx, address)})
			})
		}
	}
}

// record stores a result, unless newer checks have started or the address is one that we do not
// dial.
func (p *peerPorts) record(began time.Time, result cluster.PeerPort) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !began.Equal(p.began) || (result.Failure != nil && !result.Failure.Reason.Down()) {
		return
	}

	p.results = slices.DeleteFunc(p.results, func(old cluster.PeerPort) bool { return old.URL == result.URL })
	p.results = append(p.results, result)
}

// PeerPorts returns the last peer port results, omitting members whose state has changed since the
// check.
func (o *Observer) PeerPorts(v *cluster.Verdict) (ports []cluster.PeerPort) {
	p := &o.peerPorts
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
