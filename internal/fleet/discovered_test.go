package fleet

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc/metadata"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// twoExporters monitor one cluster with a password. One has a static list, which follows every change of address.
// The other gets only the members whose /health passes, and keeps the last list that was not empty.
type twoExporters struct {
	t                  *testing.T
	etcd               *fake.Cluster
	routes             *simulated.Routes
	static, discovered *Fleet
	metrics, backwards bool // backwards is the order in which discovery checks the members

	addresses []string // of each member; "" once it has been removed
	listed    []string
	unlisted  []int // members that discovery omits although they are healthy

	mu      sync.Mutex // guards the fields below
	urls    []string   // as advertised; "" for a removed member
	stalled []int      // members whose disk hangs
}

func newTwoExporters(t *testing.T, members int, metrics, backwards bool) *twoExporters {
	x := &twoExporters{t: t, etcd: fake.New(t, members), routes: simulated.NewRoutes(t), metrics: metrics, backwards: backwards}
	x.addresses, x.listed, x.urls = x.etcd.Endpoints(), x.etcd.Endpoints(), x.etcd.Endpoints()
	if metrics {
		x.etcd.ReportPeers()
	}

	logins := &fake.Logins{}
	logins.SetPassword("secret")
	for i, server := range x.etcd.Servers() {
		before := func(ctx context.Context, method string) error { return x.stall(ctx, i, method) }
		server.SetScript(fake.Script{Logins: logins, List: x.editList, Before: before})
	}

	x.static, x.discovered = x.start(x.addresses), x.start(x.listed)
	x.pass(time.Minute)
	return x
}

func (x *twoExporters) start(endpoints []string) *Fleet {
	wanted := settings(x.t, map[string]*fake.Cluster{"red": x.etcd})
	wanted.Schedule.MetricsInterval, wanted.Schedule.Digest, wanted.Schedule.Probe.Enabled = 10*time.Second, x.metrics, false
	c := &wanted.Clusters[0]
	c.Endpoints, c.Network, c.Auth = slices.Clone(endpoints), x.routes, config.Auth{Username: "root", Password: "secret"}

	f := New(Options{})
	x.t.Cleanup(f.Stop)
	etcdtest.OK(x.t, f.Apply(wanted))
	f.Start()
	return f
}

func (x *twoExporters) editList(r *pb.MemberListResponse) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for i, m := range r.Members {
		m.ClientURLs = []string{x.urls[i]}
	}
	r.Members = slices.DeleteFunc(r.Members, func(m *pb.Member) bool { return m.ClientURLs[0] == "" })
}

func (x *twoExporters) isStalled(member int) bool {
	x.mu.Lock()
	defer x.mu.Unlock()
	return slices.Contains(x.stalled, member)
}

// stall makes reads hang on a member whose disk hangs, with or without a token.
func (x *twoExporters) stall(ctx context.Context, member int, method string) error {
	if method == "KV/Range" && x.isStalled(member) {
		return fake.Silent(ctx, method)
	}
	return nil
}

func (x *twoExporters) stallDisks(members ...int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.stalled = members
}

// advertise gives a member another address, or removes it.
func (x *twoExporters) advertise(member int, url string) {
	old := x.addresses[member]
	x.addresses[member] = url
	if url != "" {
		x.routes.Point(url, x.etcd.Server(member).URL)
	}
	x.routes.Point(old)
	x.routes.Disconnect(old)
	x.listed = slices.DeleteFunc(x.listed, func(u string) bool { return u == old && len(x.listed) > 1 })

	x.mu.Lock()
	defer x.mu.Unlock()
	x.urls[member] = url
}

// pass lets time pass, during which Prometheus scrapes both exporters, and discovery checks one member after another.
func (x *twoExporters) pass(d time.Duration) {
	for end := time.Now().Add(d); time.Now().Before(end); {
		for step := range x.addresses {
			member := step
			if x.backwards {
				member = len(x.addresses) - 1 - step
			}
			x.checkHealth(member)
			time.Sleep(1037 * time.Millisecond)
		}
		x.verdicts()
	}
}

func (x *twoExporters) checkHealth(member int) {
	url := x.addresses[member]
	next := slices.DeleteFunc(slices.Clone(x.listed), func(u string) bool { return u == url })
	if url != "" && x.etcd.Server(member).Healthy() && !x.isStalled(member) && !slices.Contains(x.unlisted, member) {
		next = append(next, url)
	}
	if len(next) > 0 {
		x.listed = next
	}

	slices.Sort(x.listed)
	all := slices.DeleteFunc(slices.Clone(x.addresses), func(u string) bool { return u == "" })
	etcdtest.OK(x.t, x.discovered.monitors[0].observer.SetEndpoints(x.listed))
	etcdtest.OK(x.t, x.static.monitors[0].observer.SetEndpoints(all))
}

func (x *twoExporters) verdicts() (static, discovered cluster.Verdict) {
	var both sync.WaitGroup
	both.Go(func() { static = x.static.Views(x.t.Context())[0].Verdict })
	both.Go(func() { discovered = x.discovered.Views(x.t.Context())[0].Verdict })
	both.Wait()
	return static, discovered
}

// failures describes the quorum, and how each voter has failed.
func failures(v *cluster.Verdict) (all []string) {
	all = append(all, fmt.Sprintf("up %t, quorum %v, split brain %t", v.Up, v.HasQuorum, cluster.IsTrue(v.SplitBrain.ClusterID)))
	for _, m := range v.Members {
		switch {
		case cluster.IsFalse(m.Up):
			all = append(all, m.Label+" is down")
		case cluster.IsTrue(m.Partition):
			all = append(all, m.Label+" is cut off")
		case cluster.IsFalse(m.Confirmed):
			all = append(all, m.Label+" serves no reads")
		}
	}
	return all
}

// agree requires the same failures from both exporters, from a minute after the last change on.
func (x *twoExporters) agree() {
	x.t.Helper()
	x.pass(50 * time.Second)
	for range 4 {
		static, discovered := x.verdicts()
		if want, got := failures(&static), failures(&discovered); !slices.Equal(got, want) {
			x.t.Fatalf("with the endpoints %q:\n%q\nwith a static list:\n%q", x.listed, got, want)
		}
		x.pass(10 * time.Second)
	}
}

// each applies a fault to the last n members.
func (x *twoExporters) each(n int, fault func(*fake.Server)) {
	servers := x.etcd.Servers()
	for _, s := range servers[len(servers)-n:] {
		fault(s)
	}
}

func (x *twoExporters) majority() int { return cluster.QuorumSize(len(x.addresses)) }

var (
	kill    = (*fake.Server).Kill
	restart = (*fake.Server).Restart
	freeze  = (*fake.Server).Freeze
	isolate = (*fake.Server).Isolate
)

// The faults of the catalogue in package app come down to these, as far as /health is concerned: a member exits
// (full disk, lost data, corruption at the start), hangs, is cut off or has a stalled disk, or an alarm is raised.
var discoveryStories = map[string]struct {
	needsMetrics bool // Without an address, only the leader's metrics show the failure.
	play         func(x *twoExporters)
}{
	"a follower dies":       {play: func(x *twoExporters) { x.each(1, kill) }},
	"the leader dies":       {play: func(x *twoExporters) { x.etcd.Server(0).Kill() }},
	"a follower hangs":      {play: func(x *twoExporters) { x.each(1, freeze) }},
	"the leader hangs":      {play: func(x *twoExporters) { x.etcd.Server(0).Freeze() }},
	"a follower is cut off": {play: func(x *twoExporters) { x.each(1, isolate) }},
	"the leader is cut off": {play: func(x *twoExporters) { x.etcd.Server(0).Isolate() }},
	"a disk stalls":         {play: func(x *twoExporters) { x.stallDisks(2) }},
	"all disks stall":       {play: func(x *twoExporters) { x.stallDisks(0, 1, 2, 3, 4) }},
	"an alarm is raised":    {play: func(x *twoExporters) { x.etcd.SetNoSpace(true) }},
	"a majority dies":       {play: func(x *twoExporters) { x.each(x.majority(), kill) }},
	"a majority hangs":      {play: func(x *twoExporters) { x.each(x.majority(), freeze) }},
	"all are cut off":       {play: func(x *twoExporters) { x.each(len(x.addresses), isolate) }},
	"all die":               {play: func(x *twoExporters) { x.each(len(x.addresses), kill) }},
	"a majority dies, one by one": {play: func(x *twoExporters) {
		for n := range x.majority() {
			x.each(n+1, kill)
			x.agree()
		}
	}},
	"some die, and one is cut off": {play: func(x *twoExporters) {
		x.each(x.majority()-1, kill)
		x.etcd.Server(0).Isolate()
	}},
	"a member dies during an alarm": {play: func(x *twoExporters) {
		x.etcd.SetNoSpace(true)
		x.pass(time.Minute)
		x.etcd.Server(1).Kill()
	}},
	"a member that was cut off dies": {play: func(x *twoExporters) {
		x.each(1, isolate)
		x.agree()
		x.each(1, kill)
	}},
	"a member restarts, and is cut off": {play: func(x *twoExporters) {
		x.each(1, kill)
		x.agree()
		x.each(1, isolate)
		x.each(1, restart)
	}},
	"a member recovers, but stays unlisted": {play: func(x *twoExporters) {
		x.each(1, isolate)
		x.agree()
		x.unlisted = []int{len(x.addresses) - 1}
		x.etcd.Heal()
	}},
	"a rolling restart": {play: func(x *twoExporters) {
		for _, s := range x.etcd.Servers() {
			s.Kill()
			x.pass(20 * time.Second)
			s.Restart()
			x.agree()
		}
	}},
	"a member moves, and is not listed again": {play: func(x *twoExporters) {
		x.unlisted = []int{2}
		x.etcd.Server(2).Kill()
		x.pass(20 * time.Second)
		x.advertise(2, "http://moved.test:2379")
		x.etcd.Server(2).Restart()
	}},
	"a member is removed": {play: func(x *twoExporters) {
		x.etcd.Server(2).Kill()
		x.agree()
		x.advertise(2, "")
	}},
	"a member is replaced": {play: func(x *twoExporters) {
		x.etcd.Server(2).Kill()
		x.agree()
		x.etcd.Server(2).Replace()
		x.etcd.Server(2).Restart()
	}},
	"a member moves, and dies before it is listed": {needsMetrics: true, play: func(x *twoExporters) {
		x.unlisted = []int{2}
		x.advertise(2, "http://moved.test:2379")
		x.agree()
		x.etcd.Server(2).Kill()
	}},
	"a replacement hangs before it is listed": {needsMetrics: true, play: func(x *twoExporters) {
		x.unlisted = []int{2}
		x.pass(20 * time.Second)
		x.etcd.Server(2).Replace()
		x.agree()
		x.etcd.Server(2).Freeze()
	}},
	"the exporter restarts while a member is dead": {needsMetrics: true, play: func(x *twoExporters) {
		x.each(1, kill)
		x.agree()
		x.discovered.Stop()
		x.discovered = x.start(x.listed)
	}},
	"a stranger takes the address at once": {needsMetrics: true, play: func(x *twoExporters) {
		x.unlisted = []int{2}
		x.pass(20 * time.Second)
		stranger := fake.Fleet(x.t, 2, 1)[1].Server(0)
		stranger.SetScript(fake.Script{Before: func(ctx context.Context, method string) error {
			if method == "Auth/Authenticate" || len(metadata.ValueFromIncomingContext(ctx, "token")) > 0 {
				x.t.Errorf("the stranger got credentials with %s", method)
			}
			return rpctypes.ErrGRPCUserEmpty
		}})

		// The static list must not lead to the stranger.
		old := x.addresses[2]
		x.addresses[2] = "http://static.test:2379"
		x.routes.Point(x.addresses[2], old)
		x.pass(20 * time.Second)
		x.etcd.Server(2).Kill()
		x.routes.Point(x.addresses[2])
		x.routes.Point(old, stranger.URL)
	}},
}

func TestDiscoveryAgreesWithStaticList(t *testing.T) {
	t.Parallel()
	for name, story := range discoveryStories {
		for _, members := range []int{3, 5} {
			for _, c := range []struct{ metrics, backwards bool }{{true, false}, {true, true}, {false, false}, {false, true}} {
				if story.needsMetrics && !c.metrics {
					continue
				}
				t.Run(fmt.Sprintf("%s/%d/%+v", name, members, c), func(t *testing.T) {
					simulated.Run(t, func(t *testing.T) {
						x := newTwoExporters(t, members, c.metrics, c.backwards)
						story.play(x)
						x.agree()
						x.each(members, (*fake.Server).Thaw)
					})
				})
			}
		}
	}
}
