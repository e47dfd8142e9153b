package ops

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/look"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/membermetrics"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/observe"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

const (
	// callTimeout bounds a call that needs a quorum.
	callTimeout = 7 * time.Second
	// maintenanceTimeout bounds a defragmentation or compaction. It is long enough for hundreds of gigabytes.
	// If the member dies during the call, keepalive pings detect the failure much sooner.
	maintenanceTimeout = 2 * time.Hour
	// discoveryTimeout is how long to wait for the discovery of members that no configured endpoint reaches.
	discoveryTimeout = 5 * time.Second
	// maxMetricsAge is how long the metrics scraped from a member are reused before they are scraped again.
	maxMetricsAge = 5 * time.Second
)

// Options specify which cluster to change, and on whose behalf.
type Options struct {
	Cluster  config.Cluster // must contain the operations credentials
	By       string         // the user who started the operation, recorded in the lock
	Logger   *slog.Logger
	Timeouts Timeouts // the zero value means DefaultTimeouts
	// Printed, TrustedMember and Local are copied to the [Facts] fields of the same names.
	Printed       config.Connection
	TrustedMember string
	Local         *host.Member
	// FreeSpace measures the disk of Local, and must be set with it.
	FreeSpace func(*host.Member) cluster.Opt[int64]
}

// Cluster is a cluster that operations can change. It is safe for concurrent use.
type Cluster struct {
	opts   Options
	looker *look.Looker

	mu           sync.Mutex // guards the fields below
	conns        map[string]*etcd.Conn
	lastFacts    Facts
	kubernetes   cluster.Opt[bool]
	names        map[cluster.ID]string // cached names of members that were added but have not started
	staleNameIDs []cluster.ID          // members whose stored names could not be deleted yet
	comparison   *Comparison           // the latest comparison; nil if there has been none
}

// Open returns a Cluster. It is not an error if the cluster cannot be reached.
func Open(o Options) (*Cluster, error) {
	if o.Timeouts == (Timeouts{}) {
		o.Timeouts = DefaultTimeouts
	}
	looker, err := look.Open(observe.Options{Cluster: o.Cluster, Logger: o.Logger})
	if err != nil {
		return nil, err
	}
	return &Cluster{opts: o, looker: looker, conns: map[string]*etcd.Conn{}, names: map[cluster.ID]string{}}, nil
}

// Settings returns the configuration that the cluster was opened with.
func (c *Cluster) Settings() config.Cluster { return c.opts.Cluster }

// Close closes all connections to the cluster.
func (c *Cluster) Close() {
	c.mu.Lock()
	conns := c.conns
	c.conns = map[string]*etcd.Conn{}
	c.mu.Unlock()
	for _, conn := range conns {
		conn.Close()
	}
	c.looker.Close()
}

// Observe queries all members of the cluster. If the cluster is down, its member list is late or a started
// member has not been reached, it keeps trying for up to discoveryTimeout, because some members can be found
// only through the member list.
func (c *Cluster) Observe(ctx context.Context) (Facts, error) {
	end := time.Now().Add(discoveryTimeout)
	seen, err := c.looker.Until(ctx, func(l *look.Look) bool { return allSeen(&l.Verdict) || time.Now().After(end) })
	if err != nil {
		return Facts{}, err
	}
	return c.factsOf(ctx, seen.Verdict), nil
}

// allSeen reports whether a look has found the state of every started member.
func allSeen(v *cluster.Verdict) bool {
	unseen := slices.ContainsFunc(v.Members, func(m cluster.Member) bool { return m.Listed && m.Started && (m.Unreached || !m.Up.OK) })
	return v.Up && !unseen && !memberListTimedOut(v)
}

// observe implements clusterClient.
func (c *Cluster) observe(ctx context.Context) (Facts, error) {
	round := c.looker.Observer.Observe(ctx)
	if err := ctx.Err(); err != nil {
		return Facts{}, err
	}
	return c.factsOf(ctx, round.Verdict), nil
}

// factsOf completes a verdict with everything else that operations need to know.
func (c *Cluster) factsOf(ctx context.Context, v cluster.Verdict) Facts {
	f := Facts{Verdict: v, Digests: c.looker.Digests(ctx, membermetrics.Want{MaxAge: maxMetricsAge})}
	f.Now, f.Quotas = time.Now(), c.looker.Metrics.Quotas(v.Members, c.opts.Cluster.QuotaBytes)
	if f.Local = c.opts.Local; f.Local != nil {
		f.LocalFree = c.opts.FreeSpace(f.Local)
	}
	f.Findings = c.looker.Observer.Mark().At(f.Now).Findings
	f.Connection, f.Printed, f.TrustedMember, f.Endpoints = c.opts.Cluster, c.opts.Printed, c.opts.TrustedMember, map[cluster.ID]string{}
	for _, e := range c.looker.Observer.Members() {
		f.Endpoints[e.Member] = cmp.Or(f.Endpoints[e.Member], e.URL)
	}
	f.Printed = f.Printed.At(c.endpointsWithPeerHosts()...)

	c.mu.Lock()
	f.Data = c.comparison
	c.lastFacts = f
	usedByKubernetes := c.kubernetes
	c.mu.Unlock()

	if !usedByKubernetes.OK && cluster.IsTrue(f.HasQuorum) {
		usedByKubernetes = c.findKubernetes(ctx)
	}
	f.Kubernetes, f.KubernetesUnknown = cluster.IsTrue(usedByKubernetes), !usedByKubernetes.OK
	f.AddedNames = c.addedNames(ctx, &f)
	return f
}

// endpointsWithPeerHosts returns the endpoints for a printed command, or nil if the configured ones will do. A printed
// command has no --local, so with a password it would not discover the members that this one has.
func (c *Cluster) endpointsWithPeerHosts() []string {
	var discovered []string
	for _, e := range c.looker.Observer.Members() {
		if e.Advertised && !c.opts.Cluster.DiscoverMembers {
			discovered = append(discovered, e.URL)
		}
	}
	if len(discovered) == 0 {
		return nil
	}
	return append(config.WithoutAliases(c.opts.Cluster, false).Endpoints, discovered...)
}

// latestFacts returns the facts of the last observation.
func (c *Cluster) latestFacts() Facts {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lastFacts
}

// freshDigests implements clusterClient.
func (c *Cluster) freshDigests(ctx context.Context, id cluster.ID) map[cluster.ID]cluster.Digest {
	return c.looker.Digests(ctx, membermetrics.Want{Awaited: []cluster.ID{id}})
}

// Plan plans an operation for the current state of the cluster. If the plan should list the largest key
// prefixes and they cannot all be read, Plan calls incomplete with the error.
func (c *Cluster) Plan(ctx context.Context, o Operation, f Facts, incomplete func(error)) Plan {
	if _, wanted := o.(RepairNoSpace); wanted && len(f.healthyVoters()) > 0 {
		var err error
		f.KeyUsage, err = c.keyUsage(ctx)
		if err != nil {
			incomplete(err)
		}
	}
	if needsComparison(o) {
		c.compare(ctx, &f)
	}
	return o.Plan(f)
}

// Run executes a plan for as long as it is safe to continue, and calls onProgress whenever the result
// changes. It returns an error unless every step was completed. The error is [Locked] if another operation is
// running, and [Refused] if the cluster's state no longer allows the plan. If ctx is cancelled, Run stops
// between two steps.
func (c *Cluster) Run(ctx context.Context, o Operation, p Plan, onProgress func(Result)) (Result, error) {
	if _, err := c.Observe(ctx); err != nil { // Discover the members, through which the lock is taken.
		result := newResult(p)
		result.end(err)
		return result, err
	}
	r := runner{client: c, timeouts: c.opts.Timeouts, onProgress: onProgress}
	return r.run(ctx, o, p)
}

// conn returns a cached or new connection to the member.
func (c *Cluster) conn(id cluster.ID) (*etcd.Conn, error) {
	for _, e := range c.looker.Observer.Members() {
		if e.Member != id {
			continue
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		if conn := c.conns[e.URL]; conn != nil {
			return conn, nil
		}
		conn, err := c.looker.Observer.Dialer().Dial(e.Address)
		if err == nil {
			c.conns[e.URL] = conn
		}
		return conn, err
	}
	return nil, fmt.Errorf("no endpoint reaches member %s; add its client URL to the endpoints", id)
}

// callMember makes a single call to the given member, after verifying that the connection really reaches that member.
func (c *Cluster) callMember(ctx context.Context, id cluster.ID, limit time.Duration, call func(context.Context, *etcd.Conn) error) error {
	conn, err := c.conn(id)
	if err != nil {
		return err
	}

	st, failure := conn.Status(ctx)
	if failure != nil {
		return fmt.Errorf("check the member's status: %s", failure.Text)
	}
	if st.MemberID != id {
		return fmt.Errorf("reached member %s at %s instead of member %s: this operation cannot go through a load balancer", st.MemberID, conn.URL, id)
	}

	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return conn.Call(ctx, func(ctx context.Context) error { return call(ctx, conn) })
}

// retry tries the call on each voter in turn until it succeeds, fails with a non-retryable error, or ctx
// ends. etcd may execute the call more than once.
func (c *Cluster) retry(ctx context.Context, call func(context.Context, *etcd.Conn) error) error {
	err := errors.New("no member of the cluster could be reached")
	for {
		for _, id := range c.voters() {
			conn, dialErr := c.conn(id)
			if dialErr != nil {
				continue
			}

			once, cancel := context.WithTimeout(ctx, callTimeout)
			err = conn.Call(once, func(ctx context.Context) error { return call(ctx, conn) })
			cancel()
			if err == nil || !retryable(err) {
				return err
			}
			if ctx.Err() != nil {
				return fmt.Errorf("%w (%w)", rpctypes.Error(err), ctx.Err())
			}
		}

		if !background.Sleep(ctx, pollInterval) {
			return fmt.Errorf("%w (%w)", rpctypes.Error(err), ctx.Err())
		}
	}
}

// retryFor is like retry, but with a timeout.
func (c *Cluster) retryFor(ctx context.Context, limit time.Duration, call func(context.Context, *etcd.Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return c.retry(ctx, call)
}

// read reads keys through any member.
func (c *Cluster) read(ctx context.Context, r *pb.RangeRequest) (resp *pb.RangeResponse, err error) {
	err = c.retry(ctx, func(ctx context.Context, conn *etcd.Conn) (err error) {
		resp, err = conn.KV.Range(ctx, r)
		return err
	})
	return resp, err
}

// proposalDropped is the error message that a leader returns during a leadership transfer.
const proposalDropped = "raft proposal dropped"

// retryable reports whether a failed call may succeed if it is repeated.
func retryable(err error) bool {
	etcdErr := rpctypes.Error(err) // converts a gRPC error to etcd's typed error by its message
	if errors.Is(etcdErr, rpctypes.ErrAuthOldRevision) || errors.Is(etcdErr, rpctypes.ErrTooManyRequests) {
		return true // ErrTooManyRequests occurs while a member is catching up
	}
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Aborted:
		return true
	case codes.Unknown: // etcd 3.4 and early 3.5 releases report some timeouts with this code.
		text := status.Convert(err).Message()
		return etcd.LeaderChanged(text) || text == context.DeadlineExceeded.Error() || text == proposalDropped
	}
	return false
}

// voters returns the started voters in the order in which to try them: the leader, then the others that were
// healthy in the last observation, then the unhealthy ones.
func (c *Cluster) voters() []cluster.ID {
	f := c.latestFacts()
	var healthy, others []cluster.ID
	for i := range f.Members {
		switch m := &f.Members[i]; {
		case m.Learner || !m.Started:
		case unhealthyReason(m) != "":
			others = append(others, m.ID)
		case m.ID == f.Leader.Leader:
			healthy = slices.Insert(healthy, 0, m.ID)
		default:
			healthy = append(healthy, m.ID)
		}
	}
	return append(healthy, others...)
}

// startClients implements clusterClient.
func (c *Cluster) startClients(f Facts) *simulatedClients {
	return newSimulatedClients(idsOf(f.healthyVoters()), func(ctx context.Context, id cluster.ID) {
		if conn, err := c.conn(id); err == nil {
			conn.ConfirmingRead(ctx)
		}
	})
}

func (c *Cluster) defragment(ctx context.Context, id cluster.ID) error {
	return c.callMember(ctx, id, maintenanceTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.Maintenance.Defragment(ctx, &pb.DefragmentRequest{})
		return err
	})
}

func (c *Cluster) moveLeader(ctx context.Context, from, to cluster.ID) error {
	return c.callMember(ctx, from, callTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.Maintenance.MoveLeader(ctx, &pb.MoveLeaderRequest{TargetID: uint64(to)})
		return err
	})
}

// compact compacts the history up to revision. It returns as soon as one member has physically removed the
// old revisions, so the other members may still be compacting.
func (c *Cluster) compact(ctx context.Context, revision int64) error {
	ids := c.voters()
	if len(ids) == 0 {
		return errors.New("no member of the cluster could be reached")
	}
	err := c.callMember(ctx, ids[0], maintenanceTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.KV.Compact(ctx, &pb.CompactionRequest{Revision: revision, Physical: true})
		return err
	})
	if errors.Is(err, rpctypes.ErrCompacted) {
		return nil // already compacted by someone else
	}
	return err
}

func (c *Cluster) disarm(ctx context.Context, a cluster.Alarm) error {
	return c.alarm(ctx, pb.AlarmRequest_DEACTIVATE, a)
}

func (c *Cluster) raiseAlarm(ctx context.Context, a cluster.Alarm) error {
	return c.alarm(ctx, pb.AlarmRequest_ACTIVATE, a)
}

func (c *Cluster) alarm(ctx context.Context, action pb.AlarmRequest_AlarmAction, a cluster.Alarm) error {
	kind, known := pb.AlarmType_value[a.Type]
	if !known {
		return fmt.Errorf("unknown alarm type %q", a.Type)
	}
	return c.retryFor(ctx, lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		_, err := conn.Maintenance.Alarm(ctx, &pb.AlarmRequest{
			Action: action, MemberID: uint64(a.Member), Alarm: pb.AlarmType(kind),
		})
		return err
	})
}
