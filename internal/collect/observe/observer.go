package observe

import (
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

const (
	// followUpTimeout limits the follow-up requests sent after a round's first pass.
	followUpTimeout = 2 * time.Second
	// maxMembers is the maximum number of entries kept from a member list.
	maxMembers = 200
	// maxDiscovered is the maximum number of endpoints discovered from a member list.
	maxDiscovered = 32
)

// Options configures an Observer. A zero timeout selects the default.
type Options struct {
	Cluster config.Cluster
	Logger  *slog.Logger
	Vantage cluster.Vantage
	// PeerLinks, if set, supplies Connected and Disconnected in cluster.Observation. It must not call the Observer.
	PeerLinks func() (connected, disconnected []cluster.ID)
	// HeardByPeers, if set, reports whether a member has been running after the given time, according to the
	// other members' metrics. It must not call the Observer.
	HeardByPeers func(member cluster.ID, since time.Time, leaderless bool) cluster.Opt[bool]
	// UnheardByLeader, if set, supplies Unheard in cluster.Observation. It must not call the Observer.
	UnheardByLeader func() []cluster.ID

	// OnRound, if set, is called once at the end of each round, before the
	// callers that wait for the round continue. Rounds may overlap. Those that Close interrupts are left out.
	OnRound func(Round)

	// LocalTimeout limits the Status and MemberList RPCs. The default is 2s.
	LocalTimeout time.Duration
	// LinearizableTimeout limits linearizable reads. The default is 5s.
	LinearizableTimeout time.Duration
	Handshakes          *rate.Limiter // see etcd.Options

	// resolver lets tests replace the system's DNS resolver.
	resolver *net.Resolver
	control  etcd.Control // see etcd.Options
}

// judgesUnreached reports whether a failure can count against a member that has never responded.
func (o *Options) judgesUnreached() bool {
	return o.Vantage != cluster.FromAnywhere || o.PeerLinks != nil
}

// newDialer returns a dialer with the files and credentials of c.
func (o *Options) newDialer(c config.Cluster) (*etcd.Dialer, error) {
	return etcd.NewDialer(etcd.Options{
		Cluster: c, Logger: o.Logger, Resolver: o.resolver, Control: o.control, Handshakes: o.Handshakes,
		LocalTimeout: o.LocalTimeout, LinearizableTimeout: o.LinearizableTimeout,
	})
}

// Round is the result of one round of requests: the responses and the verdict.
type Round struct {
	cluster.Observation
	Verdict cluster.Verdict
	// NewFindings holds the revision findings that are new in this round. It is set only for OnRound.
	// Observer.Mark returns all findings.
	NewFindings []cluster.RevisionFinding
}

// judgeRound returns the observation together with its verdict.
func judgeRound(obs cluster.Observation) Round {
	return Round{Observation: obs, Verdict: cluster.Judge(obs)}
}

// Observer monitors one logical cluster over one persistent connection per
// endpoint. It is safe for concurrent use.
type Observer struct {
	opts          Options
	dialer        *etcd.Dialer
	ctx           context.Context // cancelled by Close
	cancel        context.CancelFunc
	rounds        roundScheduler
	failures      failureTracker
	peerPorts     peerPorts
	roundsStarted atomic.Uint64    // rounds that were started
	background    background.Group // runs background tasks, such as checks of advertised URLs
	secure        atomic.Bool      // every configured endpoint is https
	// allowLoopback permits dialling loopback addresses from the member list. It is true if a
	// configured endpoint is itself a loopback address.
	allowLoopback atomic.Bool
	// probed lists the endpoints in the current latency probe cycle. It is nil if probing is
	// disabled.
	probed atomic.Pointer[[]*endpoint]

	mu            sync.Mutex // guards the fields below
	endpoints     []*endpoint
	searches      map[memberURL]searchState  // advertised URLs that were tried, with the result
	lastAddresses map[memberURL]*lastAddress // see dropped.go
	list          []cluster.ListedMember     // the last member list from a member with a quorum
	listedAt      time.Time                  // the start of the round that fetched that list
	// peers is the member list from which peer URLs are taken. It may come from a member without a
	// quorum until a better list is available.
	peers        []cluster.ListedMember
	peersCluster cluster.ID    // the cluster that peers belongs to
	leader       cluster.Claim // the leader confirmed in the last round
	hasQuorum    bool          // the last round confirmed a quorum
	leaderless   bool          // voters responded in the last round, but none had a leader
	// conflictingIDs holds the cluster IDs from the last round in which the endpoints belonged to
	// several clusters.
	conflictingIDs []cluster.ID
	memberListURL  string // URL of the endpoint to ask for the member list
	mark           cluster.RevisionMark
	recalled       recollection // see memory.go
	closed         bool

	advertised   []Advertised
	advertisedAt time.Time
	lastRecheck  recheckState // the state when Recheck last expired the cached results
}

// New returns an Observer, which connects in the background. It fails if a configured file cannot
// be read, but not if the cluster is unreachable.
func New(opts Options) (*Observer, error) {
	opts.LocalTimeout = cmp.Or(opts.LocalTimeout, etcd.LocalTimeout)
	opts.LinearizableTimeout = cmp.Or(opts.LinearizableTimeout, etcd.LinearizableTimeout)
	opts.Logger = cmp.Or(opts.Logger, slog.New(slog.DiscardHandler))
	dialer, err := opts.newDialer(opts.Cluster)
	if err != nil {
		return nil, err
	}
	o := &Observer{opts: opts, dialer: dialer, searches: map[memberURL]searchState{}, lastAddresses: map[memberURL]*lastAddress{}}
	o.ctx, o.cancel = context.WithCancel(context.Background())
	o.failures.failed = map[requestKey]cluster.Failure{}
	o.rounds.start = o.startRound
	o.rounds.grace = roundGrace
	if err := o.SetEndpoints(opts.Cluster.Endpoints); err != nil {
		o.Close()
		return nil, err
	}
	return o, nil
}

// Close cancels all RPCs, closes all connections and waits for the Observer's goroutines to exit.
func (o *Observer) Close() {
	o.cancel()
	o.rounds.close()
	o.mu.Lock()
	endpoints := o.endpoints
	o.endpoints, o.closed = nil, true
	o.mu.Unlock()
	for _, e := range endpoints {
		e.Close()
	}
	o.background.Close()
	o.dialer.Close()
}

// Dialer returns the dialer, for further connections to the cluster with the same
// credentials.
func (o *Observer) Dialer() *etcd.Dialer { return o.dialer }

// Observe returns the result of a round that starts after the call. Concurrent callers share the
// round. If ctx ends first, Observe returns the responses so far and treats pending calls as
// timeouts. If the round has not even started by then, it falls back to PartialRound.
func (o *Observer) Observe(ctx context.Context) Round { return o.rounds.get(ctx) }

// PartialRound returns the partial result of the newest running round, treating pending calls as timeouts.
// It returns false if no round is running, and it never calls etcd. If the rounds are stuck, the
// verdict is empty except for UnknownStuck.
func (o *Observer) PartialRound() (Round, bool) { return o.rounds.partial() }

// Rounds returns the number of rounds that were started.
func (o *Observer) Rounds() uint64 { return o.roundsStarted.Load() }

// currentEndpoints returns the endpoints in a stable order: configured ones first, then discovered
// ones.
func (o *Observer) currentEndpoints() []*endpoint {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.Clone(o.endpoints)
}

// AwaitDisconnect blocks until an established connection breaks or ctx ends. This detects a killed
// member immediately, without sending a request.
func (o *Observer) AwaitDisconnect(ctx context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	background.Each(lists.Filter(o.currentEndpoints(), (*endpoint).Connected), func(e *endpoint) {
		e.AwaitDisconnect(ctx)
		cancel()
	})
	<-ctx.Done()
}

// Certificates returns the certificates last seen in handshakes and in the
// configured files.
func (o *Observer) Certificates() []cluster.Certificate {
	var balancers []string
	for _, e := range o.currentEndpoints() {
		if e.destination().Kind == cluster.SeveralMembers {
			balancers = append(balancers, e.URL)
		}
	}

	_, outOfSight := o.droppedURLs()
	return slices.DeleteFunc(o.dialer.Certificates(balancers...), func(c cluster.Certificate) bool { return slices.Contains(outOfSight, c.Endpoint) })
}

// RefreshCertificates starts a background check of the certificates at all endpoints, metrics URLs
// and peer URLs. The check runs at most once every few minutes.
func (o *Observer) RefreshCertificates() {
	addresses := lists.Map(o.currentEndpoints(), func(e *endpoint) etcd.Address { return e.Address })
	for _, u := range o.opts.Cluster.MetricsURLs {
		addresses = append(addresses, etcd.Address{URL: u})
	}
	dropped, _ := o.droppedURLs()
	o.dialer.RefreshCertificates(append(addresses, o.peerAddresses()...), dropped...)
}

// peerAddresses returns the members' TLS peer addresses. We monitor their certificates because the
// cluster loses its quorum if they expire.
func (o *Observer) peerAddresses() []etcd.Address {
	if !o.opts.Cluster.DiscoverMembers {
		return nil
	}
	o.mu.Lock()
	list := o.peers
	o.mu.Unlock()
	if len(list) == 0 {
		list = guessPeers(o.opts.Cluster.Endpoints)
	}

	var addresses []etcd.Address
	for _, m := range list {
		for _, u := range o.dialableURLs(m.PeerURLs) {
			if etcd.Secure(u) && len(addresses) < 2*maxDiscovered {
				addresses = append(addresses, etcd.Address{URL: u, Advertised: true, Loopback: o.allowLoopback.Load(), Peer: true})
			}
		}
	}
	return addresses
}

// guessPeers derives peer URLs from the client endpoints, for use until a member list is available. If
// members reject each other's certificates at startup, they never serve clients, so we get no member list. We
// can still read their certificates on the default peer port.
func guessPeers(endpoints []string) []cluster.ListedMember {
	var list []cluster.ListedMember
	for _, e := range endpoints {
		u, err := url.Parse(e)
		if err != nil || u.Scheme != "https" || u.Port() != "2379" {
			continue
		}

		// Skip loopback addresses. Peers do not use them, so the peer certificate may not be valid for
		// them.
		if !etcd.Loopback(e) {
			list = append(list, cluster.ListedMember{PeerURLs: []string{"https://" + net.JoinHostPort(u.Hostname(), "2380")}})
		}
	}
	return list
}

// MemberEndpoint is the address at which a member last responded.
type MemberEndpoint struct {
	etcd.Address
	Conn   *etcd.Conn // the connection to Address
	Member cluster.ID
	// QuotaMissing is set if the member's Status does not include its quota.
	QuotaMissing bool
}

// Members returns one endpoint for each member that has ever responded.
func (o *Observer) Members() []MemberEndpoint {
	return lists.Map(o.memberEndpoints(), func(e *endpoint) MemberEndpoint {
		e.mu.Lock()
		defer e.mu.Unlock()
		return MemberEndpoint{Address: e.Address, Conn: e.Conn, Member: e.behind.Member.Member, QuotaMissing: e.quotaMissing}
	})
}

// Blocked returns the endpoints that accept connections, but did not return a Status in time. A member that is being
// defragmented looks like this, and only its metrics tell. Member is 0 if it is unknown who is there.
func (o *Observer) Blocked() []MemberEndpoint {
	o.mu.Lock()
	defer o.mu.Unlock()

	var out []MemberEndpoint
	for _, e := range o.endpoints {
		e.mu.Lock()
		blocked, behind := e.blocked, e.behind
		e.mu.Unlock()

		if blocked && behind.Kind != cluster.SeveralMembers && e.Connected() {
			member := cmp.Or(behind.Member.Member, e.expectedMember, cluster.Advertiser(o.peers, e.URL))
			out = append(out, MemberEndpoint{Address: e.Address, Conn: e.Conn, Member: member})
		}
	}
	return out
}

// ConnOf returns the connection on which an answer arrived, or nil if it is no longer in use. Behind a load balancer,
// another connection may lead to another member.
func (o *Observer) ConnOf(a cluster.Answer) *etcd.Conn {
	for _, e := range o.currentEndpoints() {
		if e.URL == a.Endpoint && e.expectedMember == a.Wanted {
			return e.Conn
		}
	}
	return nil
}

// MemberIDs returns the IDs in the last confirmed member list, or nil if there has been none.
func (o *Observer) MemberIDs() []cluster.ID {
	o.mu.Lock()
	defer o.mu.Unlock()
	return idsOf(o.list)
}
