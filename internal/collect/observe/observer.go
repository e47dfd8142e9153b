package observe

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// followUpTimeout bounds the questions that follow up on the first answers.
	followUpTimeout = 2 * time.Second
	// maxMembers bounds how many members of a member list are kept.
	maxMembers = 200
	// maxLearned bounds how many endpoints a member list can make us dial.
	maxLearned = 32
)

// Options of an Observer. Zero timeouts mean the defaults.
type Options struct {
	Cluster config.Cluster
	Logger  *slog.Logger
	Vantage cluster.Vantage

	// OnRound, if set, is called once at the end of each round, before the
	// callers that wait for the round continue. Rounds may overlap.
	OnRound func(Round)

	LocalTimeout        time.Duration // of Status and MemberList; default 2 s
	LinearizableTimeout time.Duration // of the linearizable read; default 5 s
	Handshakes          *rate.Limiter // see etcd.Options

	resolver *net.Resolver // nil means the system's; tests set their own
	control  etcd.Control  // see etcd.Options
}

// Round is the result of one round of questions: the answers and the verdict.
type Round struct {
	cluster.Observation
	Verdict cluster.Verdict
	// Found has the findings about the revision that this round was the first to make. It is
	// set only for OnRound; see Observer.Mark for all of them.
	Found []cluster.RevisionFinding
}

// judged returns the round with its verdict.
func judged(o cluster.Observation) Round { return Round{Observation: o, Verdict: cluster.Judge(o)} }

// Observer monitors one logical cluster over one persistent connection per
// endpoint. It is safe for concurrent use.
type Observer struct {
	opts       Options
	dialer     *etcd.Dialer
	ctx        context.Context // ends with Close
	cancel     context.CancelFunc
	rounds     rounds
	misses     misses
	peerPorts  peerPorts
	begun      atomic.Uint64    // rounds that were started
	background background.Group // searches for members, and checks of advertised URLs
	secure     atomic.Bool      // every configured endpoint is https
	// allowLoopback is set if a configured endpoint is on this host, so a loopback address
	// in the member list means this host too.
	allowLoopback atomic.Bool
	probed        atomic.Pointer[[]*endpoint] // in the current turn of the probes; nil without probes

	mu        sync.Mutex // guards the fields below
	endpoints []*endpoint
	searches  map[memberURL]search   // advertised URLs that were tried, with the result
	list      []cluster.ListedMember // the last member list from a confirmed member
	listed    time.Time              // start of the round that returned list
	peers     []cluster.ListedMember // the last member list, confirmed if there ever was such a one
	claim     cluster.Claim          // confirmed in the last round
	rivals    []cluster.ID           // the cluster IDs of the last round that saw more than one
	lister    string                 // URL of the endpoint to ask for the member list
	mark      cluster.RevisionMark
	closed    bool

	advertised   []Advertised
	advertisedAt time.Time
	checked      situation // in which Recheck last started over
}

// New returns an Observer, which connects in the background. A cluster that
// cannot be reached is not an error; a file that cannot be read is.
func New(o Options) (*Observer, error) {
	o.LocalTimeout = cmp.Or(o.LocalTimeout, etcd.LocalTimeout)
	o.LinearizableTimeout = cmp.Or(o.LinearizableTimeout, etcd.LinearizableTimeout)
	o.Logger = cmp.Or(o.Logger, slog.New(slog.DiscardHandler))
	dialer, err := etcd.NewDialer(etcd.Options{
		Cluster: o.Cluster, Logger: o.Logger, Resolver: o.resolver, Control: o.control, Handshakes: o.Handshakes,
		LocalTimeout: o.LocalTimeout, LinearizableTimeout: o.LinearizableTimeout,
	})
	if err != nil {
		return nil, err
	}
	c := &Observer{opts: o, dialer: dialer, searches: map[memberURL]search{}}
	c.ctx, c.cancel = context.WithCancel(context.Background())
	c.rounds.start = c.startRound
	c.rounds.grace = roundGrace
	if err := c.SetEndpoints(o.Cluster.Endpoints); err != nil {
		c.Close()
		return nil, fmt.Errorf("cluster %s: %w", o.Cluster.Name, err)
	}
	return c, nil
}

// Close ends all calls and connections, and returns when no goroutine is left.
func (c *Observer) Close() {
	c.cancel()
	c.rounds.close()
	c.mu.Lock()
	endpoints := c.endpoints
	c.endpoints, c.closed = nil, true
	c.mu.Unlock()
	for _, e := range endpoints {
		e.Close()
	}
	c.background.Close()
	c.dialer.Close()
}

// Dialer returns the dialer, for further connections to the cluster with the same
// credentials.
func (c *Observer) Dialer() *etcd.Dialer { return c.dialer }

// Observe returns the result of a round that started after Observe was called.
// Concurrent callers share the round. If ctx ends first, Observe returns the
// answers so far, with unanswered calls as timeouts. If the caller's own round
// has not even started by then, the answers are those of SoFar.
func (c *Observer) Observe(ctx context.Context) Round { return c.rounds.get(ctx) }

// SoFar returns the answers so far of the newest running round, with unanswered
// calls as timeouts, or false if no round is running. It makes no calls. If the rounds
// are stuck, the verdict says only that, and its Start is zero.
func (c *Observer) SoFar() (Round, bool) { return c.rounds.soFar() }

// Rounds returns the number of rounds that were started.
func (c *Observer) Rounds() uint64 { return c.begun.Load() }

// current returns the endpoints in a stable order: configured, then learned.
func (c *Observer) current() []*endpoint {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.endpoints)
}

// AwaitBreak returns when a connection that is up now breaks, or when ctx ends.
// This detects a killed member at once, without a call.
func (c *Observer) AwaitBreak(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var wg sync.WaitGroup
	for _, e := range c.current() {
		if e.Connected() {
			wg.Go(func() {
				e.AwaitBreak(ctx)
				cancel()
			})
		}
	}
	<-ctx.Done()
	wg.Wait()
}

// Certificates returns the certificates last seen in handshakes and in the
// configured files.
func (c *Observer) Certificates() []cluster.Certificate { return c.dialer.Certificates() }

// RefreshCertificates checks the certificates of all endpoints, metrics URLs and
// peer URLs again, at most once every few minutes, and returns without waiting.
func (c *Observer) RefreshCertificates() {
	var addresses []etcd.Address
	for _, e := range c.current() {
		addresses = append(addresses, e.Address)
	}
	for _, u := range c.opts.Cluster.MetricsURLs {
		addresses = append(addresses, etcd.Address{URL: u})
	}
	c.dialer.RefreshCertificates(append(addresses, c.peerAddresses()...))
}

// peerAddresses returns where the members present certificates to each other. If those
// expire, the cluster loses its quorum.
func (c *Observer) peerAddresses() []etcd.Address {
	if !c.opts.Cluster.DiscoverMembers {
		return nil
	}
	c.mu.Lock()
	list := c.peers
	c.mu.Unlock()
	if len(list) == 0 {
		list = usualPeers(c.opts.Cluster.Endpoints)
	}

	var addresses []etcd.Address
	for _, m := range list {
		for _, u := range c.dialable(m.PeerURLs) {
			if etcd.Secure(u) && len(addresses) < 2*maxLearned {
				addresses = append(addresses, etcd.Address{URL: u, Advertised: true, Loopback: c.allowLoopback.Load(), Peer: true})
			}
		}
	}
	return addresses
}

// usualPeers stands in for the member list until there is one. Members that reject each other from
// their start answer no client, but they present their certificates at the usual port for peers.
func usualPeers(endpoints []string) []cluster.ListedMember {
	var list []cluster.ListedMember
	for _, e := range endpoints {
		u, err := url.Parse(e)
		if err != nil || u.Scheme != "https" || u.Port() != "2379" {
			continue
		}

		// Peers do not use the loopback address, so a certificate need not name it.
		if host := u.Hostname(); host != "localhost" && !net.ParseIP(host).IsLoopback() {
			list = append(list, cluster.ListedMember{PeerURLs: []string{"https://" + net.JoinHostPort(host, "2380")}})
		}
	}
	return list
}

// MemberEndpoint is the address at which a member last answered.
type MemberEndpoint struct {
	etcd.Address
	Conn   *etcd.Conn // to that address
	Member cluster.ID
	// QuotaMissing is set if the member's Status does not include its quota.
	QuotaMissing bool
}

// Members returns one endpoint for each member that has ever answered.
func (c *Observer) Members() []MemberEndpoint {
	var out []MemberEndpoint
	for _, e := range c.targets() {
		e.mu.Lock()
		out = append(out, MemberEndpoint{Address: e.Address, Conn: e.Conn, Member: e.last.Member, QuotaMissing: e.quotaMissing})
		e.mu.Unlock()
	}
	return out
}

// MemberIDs returns the members of the last member list from a confirmed member;
// nil before there was one.
func (c *Observer) MemberIDs() []cluster.ID {
	c.mu.Lock()
	defer c.mu.Unlock()
	var ids []cluster.ID
	for _, m := range c.list {
		ids = append(ids, m.ID)
	}
	return ids
}
