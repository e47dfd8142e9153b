package fleet

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/metadata"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// dropStage is a monitored cluster of three, whose last member is about to lose its endpoint.
type dropStage struct {
	t         *testing.T
	etcd      *fake.Cluster
	last      *fake.Server
	routes    *simulated.Routes
	fleet     *Fleet
	discovers bool

	dropped     atomic.Bool
	credentials atomic.Int64 // requests with a password or a token that the last member got after it was dropped

	mu                         sync.Mutex // guards the fields below
	editList                   func(*pb.MemberListResponse)
	dead, secondDead           bool
	bytesOfLast, bytesOfSecond int // that the first member has received
}

// peerEvidence is what the members' metrics say about their peers.
type peerEvidence int

const (
	noMetrics peerEvidence = iota
	leaderMetrics
	followerMetrics
)

func newDropStage(t *testing.T, password bool, evidence peerEvidence) *dropStage {
	s := &dropStage{t: t, etcd: fake.New(t, 3), routes: simulated.NewRoutes(t), fleet: New(Options{}), discovers: !password}
	s.last = s.etcd.Server(2)
	wanted := settings(t, map[string]*fake.Cluster{"red": s.etcd})
	wanted.Schedule.MetricsInterval, wanted.Schedule.Digest = 10*time.Second, evidence != noMetrics
	wanted.Schedule.Probe.Samples = 1
	c := &wanted.Clusters[0]
	c.Network, c.DiscoverMembers = s.routes, s.discovers

	logins := &fake.Logins{}
	if password {
		logins.SetPassword("secret")
		c.Auth = config.Auth{Username: "root", Password: "secret"}
	}
	for _, server := range s.etcd.Servers() {
		script := fake.Script{Logins: logins, List: s.list, BeforeMetrics: func(context.Context) { s.renderMetrics(evidence) }}
		if server == s.last {
			script.Before = s.countCredentials
		}
		server.SetScript(script)
	}

	t.Cleanup(s.fleet.Stop)
	etcdtest.OK(t, s.fleet.Apply(wanted))
	s.fleet.Start()
	s.wait()
	return s
}

func (s *dropStage) list(r *pb.MemberListResponse) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.editList != nil {
		s.editList(r)
	}
}

// renderMetrics lists the last member as active even if it is dead, as etcd does after a power loss.
func (s *dropStage) renderMetrics(evidence peerEvidence) {
	s.mu.Lock()
	defer s.mu.Unlock()
	leads := 0
	if evidence == leaderMetrics {
		leads = 1
	}
	if evidence == leaderMetrics && !s.dead {
		s.bytesOfLast++
	}
	if !s.secondDead {
		s.bytesOfSecond++
	}

	const text = `etcd_server_is_leader %d
etcd_network_active_peers{Remote="%x"} 1
etcd_network_peer_received_bytes_total{From="%[2]x"} %d
etcd_network_peer_received_bytes_total{From="0"} %d
etcd_network_peer_received_bytes_total{From="a001"} %d
`
	heartbeats := time.Now().Unix() // Those of the connections always arrive.
	s.etcd.SetMetricsText(fmt.Sprintf(text, leads, s.last.ID, s.bytesOfLast, heartbeats, s.bytesOfSecond))
}

func (s *dropStage) countCredentials(ctx context.Context, method string) error {
	hasCredentials := method == "Auth/Authenticate" || len(metadata.ValueFromIncomingContext(ctx, "token")) > 0
	if hasCredentials && s.dropped.Load() {
		s.credentials.Add(1)
	}
	return nil
}

// wait lets a minute pass. The odd fraction keeps the next step apart from the fleet's timers.
func (s *dropStage) wait() { time.Sleep(time.Minute + 137*time.Millisecond) }

// configure changes the endpoints as service discovery does.
func (s *dropStage) configure(endpoints ...string) {
	etcdtest.OK(s.t, s.fleet.monitors[0].observer.SetEndpoints(endpoints))
}

func (s *dropStage) drop() {
	s.configure(s.etcd.Endpoints()[:2]...)
	time.Sleep(time.Second) // Requests that were under way arrive.
	s.dropped.Store(true)
}

func (s *dropStage) change(edit func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	edit()
}

func (s *dropStage) kill() {
	s.change(func() { s.dead = true })
	s.last.Kill()
}

func (s *dropStage) restart() {
	s.change(func() { s.dead = false })
	s.last.Restart()
}

func (s *dropStage) freeze() {
	s.change(func() { s.dead = true })
	s.last.Freeze()
}

// redirect makes the last member's address lead to the targets, or nowhere.
func (s *dropStage) redirect(targets ...string) {
	s.routes.Point(s.last.URL, targets...)
	s.routes.Disconnect(s.last.URL)
}

// alias returns a new URL for the targets.
func (s *dropStage) alias(name string, targets ...string) string {
	url := "http://" + name + ".test:2379"
	s.routes.Point(url, targets...)
	return url
}

func (s *dropStage) verdict() cluster.Verdict { return s.fleet.Views(s.t.Context())[0].Verdict }

// wantDown checks in every round for a minute whether the last member is reported as down.
func (s *dropStage) wantDown(down bool) {
	s.t.Helper()
	for range 20 {
		v := s.verdict()
		m := v.Member(cluster.ID(s.last.ID))
		if reported := m != nil && cluster.IsFalse(m.Up); reported != down {
			s.t.Fatalf("at %v, the member is down: %t, want %t; failures: %+v", time.Now(), reported, down, v.Failed)
		}
		if down && v.HasQuorum.V && (v.FailureTolerance != cluster.Known(0) || len(v.Failed) != 1) {
			s.t.Fatalf("the tolerance is %v, and the failures are %+v", v.FailureTolerance, v.Failed)
		}
		if cluster.IsTrue(v.SplitBrain.ClusterID) || len(v.StrayEndpoints()) > 0 {
			s.t.Fatalf("split brain: %+v; stray endpoints: %q", v.SplitBrain, v.StrayEndpoints())
		}
		time.Sleep(3 * time.Second)
	}
}

// dieAndDrop is the usual course of events with service discovery.
func (s *dropStage) dieAndDrop() {
	s.kill()
	s.verdict()
	s.drop()
	s.wantDown(true)
}

var dropStories = map[string]struct {
	needs []peerEvidence // nil if the story does not depend on metrics
	play  func(*dropStage)
}{
	"it dies and is dropped": {play: func(s *dropStage) {
		s.dieAndDrop()
		time.Sleep(15 * time.Minute)
		s.wantDown(true)
	}},
	"it is dropped and dies soon after": {play: func(s *dropStage) {
		s.drop()
		s.wantDown(false)
		s.kill()
		s.wait()
		s.wantDown(true)
	}},
	"it is unlisted and dies much later": {needs: []peerEvidence{leaderMetrics}, play: func(s *dropStage) {
		s.drop()
		time.Sleep(15 * time.Minute)
		s.kill()
		s.wait()
		s.wait()
		s.wantDown(true)
	}},
	"it is unlisted, and our way to it is closed much later": {play: func(s *dropStage) {
		if s.discovers {
			return // It has responded at its advertised address, where it counts as down like any discovered member.
		}
		s.drop()
		time.Sleep(15 * time.Minute)
		s.redirect()
		s.wait()
		s.wantDown(false)
	}},
	"a load balancer is configured too": {needs: []peerEvidence{leaderMetrics}, play: func(s *dropStage) {
		s.dieAndDrop()
		s.configure(append(s.etcd.Endpoints()[:2], s.alias("balancer", s.etcd.Endpoints()[:2]...))...)
		s.wantDown(true)
	}},
	"another member takes its address": {needs: []peerEvidence{leaderMetrics}, play: func(s *dropStage) {
		s.dieAndDrop()
		s.redirect(s.etcd.Endpoints()[1])
		s.configure(s.etcd.Endpoints()[0], s.last.URL)
		s.wait()
		s.wantDown(true)
	}},
	"a virtual address leads to it too": {play: func(s *dropStage) {
		virtual := s.alias("virtual", s.last.URL)
		s.configure(append(s.etcd.Endpoints(), virtual)...)
		s.wait()
		s.kill()
		s.alias("virtual", s.etcd.Endpoints()[0])
		s.configure(append(s.etcd.Endpoints()[:2], virtual)...)
		time.Sleep(10 * time.Minute)
		s.wantDown(true)
	}},
	"it hangs, but still rejects a request without a token": {needs: []peerEvidence{leaderMetrics}, play: func(s *dropStage) {
		s.dieAndDrop()
		s.last.SetScript(fake.Script{Token: "required"})
		s.last.Restart()
		if !s.discovers { // Rounds take a rejection at an advertised address for a sign of life.
			s.wantDown(true)
		}
	}},
	"it loses power": {play: func(s *dropStage) {
		s.freeze()
		s.drop()
		s.wait()
		s.wantDown(true)
		s.last.Thaw()
	}},
	"it returns without an endpoint": {play: func(s *dropStage) {
		s.dieAndDrop()
		s.restart()
		s.wait()
		s.wantDown(false)
	}},
	"it is removed": {play: func(s *dropStage) {
		s.dieAndDrop()
		s.change(func() { s.editList = func(r *pb.MemberListResponse) { r.Members = r.Members[:2] } })
		s.verdict()
		s.wantDown(false)
	}},
	"it returns at an address that we do not know": {play: func(s *dropStage) {
		s.dieAndDrop()
		s.redirect()
		s.restart()
		s.change(func() {
			s.editList = func(r *pb.MemberListResponse) { r.Members[2].ClientURLs = []string{"http://127.0.0.1:1"} }
		})
		s.wait()
		if m := s.verdict().Members[2]; m.Up.OK {
			s.t.Errorf("the member is up: %v, want unknown", m.Up)
		}
	}},
	"it gets another endpoint": {play: func(s *dropStage) {
		moved := s.alias("moved", s.last.URL)
		s.redirect()
		s.verdict()
		s.configure(append(s.etcd.Endpoints()[:2], moved)...)
		s.wait()
		s.wantDown(false)
	}},
	"the other endpoints are all renamed": {play: func(s *dropStage) {
		s.dieAndDrop()
		s.configure(s.alias("a", s.etcd.Endpoints()[0]), s.alias("b", s.etcd.Endpoints()[1]))
		s.wantDown(true)
	}},
	"all endpoints lead to another cluster": {play: func(s *dropStage) {
		s.dieAndDrop()
		s.configure(fake.Fleet(s.t, 2, 3)[1].Endpoints()...)
		s.wantDown(false)
	}},
	"another cluster takes its address": {play: func(s *dropStage) {
		s.dieAndDrop()
		s.redirect(fake.Fleet(s.t, 2, 1)[1].Endpoints()...)
		s.wantDown(true)
	}},
	"the quorum is lost too": {play: func(s *dropStage) {
		s.dieAndDrop()
		s.change(func() { s.secondDead = true })
		s.etcd.Server(1).Kill()
		s.verdict()
		s.configure(s.etcd.Endpoints()[0])
		s.wait()
		if v := s.verdict(); !cluster.IsFalse(v.HasQuorum) {
			s.t.Errorf("the quorum is %v (%s), want lost", v.HasQuorum, v.QuorumUnknown)
		}
	}},
	"our way to it is closed, which we notice first": {needs: []peerEvidence{leaderMetrics, followerMetrics}, play: func(s *dropStage) {
		s.redirect()
		s.verdict()
		s.drop()
		s.wait()
		s.wantDown(false)
	}},
	"our way to it is closed": {needs: []peerEvidence{leaderMetrics, followerMetrics}, play: func(s *dropStage) {
		s.redirect()
		s.drop()
		s.wantDown(false)
	}},
}

func TestDeadVoterIsReportedAfterItsEndpointIsDropped(t *testing.T) {
	t.Parallel()
	for name, story := range dropStories {
		evidences := story.needs
		if evidences == nil {
			evidences = []peerEvidence{noMetrics, leaderMetrics}
		}

		for _, evidence := range evidences {
			for _, password := range []bool{true, false} {
				t.Run(fmt.Sprintf("%s/metrics=%d/password=%t", name, evidence, password), func(t *testing.T) {
					simulated.Run(t, func(t *testing.T) {
						s := newDropStage(t, password, evidence)
						story.play(s)
						if n := s.credentials.Load(); n > 0 {
							t.Errorf("the dropped address got %d requests with credentials", n)
						}
					})
				})
			}
		}
	}
}

// Only real etcd shows what the members' metrics say about a peer that we cannot reach.
func TestPeersTellDroppedMemberFromDeadOneOnRealEtcd(t *testing.T) {
	suite.Integration(t)
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			options := etcdtest.Options{ClientProxied: true}
			if release != "3.7" {
				options.Binary = etcdtest.Binary(t, release)
			}
			testDroppedMemberOnEtcd(t, etcdtest.New(t, options))
		})
	}
}

func testDroppedMemberOnEtcd(t *testing.T, c *etcdtest.Cluster) {
	t.Helper()
	f := New(Options{})
	defer f.Stop()
	s := Settings{
		Clusters: []config.Cluster{{Name: "red", Endpoints: c.Endpoints(), DialTimeout: 5 * time.Second}},
		Schedule: Schedule{HealthInterval: time.Minute, MetricsInterval: time.Second, Digest: true},
	}
	etcdtest.OK(t, f.Apply(s))
	f.Start()

	last := c.Member(2)
	awaitUp := func(what string, want cluster.Opt[bool]) {
		etcdtest.Eventually(t, 2*time.Minute, what, func() bool {
			v := f.Views(t.Context())[0].Verdict
			m := v.Member(cluster.ID(last.ID()))
			return m != nil && m.Up == want && cluster.IsTrue(v.HasQuorum)
		})
	}
	awaitUp("the member is up", cluster.Known(true))

	etcdtest.OK(t, c.CutClient(2))
	awaitUp("the member is cut off from us", cluster.Known(false))
	etcdtest.OK(t, f.monitors[0].observer.SetEndpoints(c.Endpoints()[:2]))
	awaitUp("its peers hear it", cluster.Opt[bool]{})

	etcdtest.OK(t, last.Freeze())
	awaitUp("its peers no longer hear it", cluster.Known(false))
}

// Only real etcd shows how a member without a leader responds to a request without a login.
func TestDroppedMemberIsSeenToBeCutOffOnRealEtcd(t *testing.T) {
	suite.Integration(t)
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			options := etcdtest.Options{Proxied: true}
			if release != "3.7" {
				options.Binary = etcdtest.Binary(t, release)
			}
			c := etcdtest.New(t, options)
			etcdtest.OK(t, c.EnableAuth(t.Context(), etcdtest.Auth{RootPassword: "secret"}))

			f := New(Options{})
			defer f.Stop()
			etcdtest.OK(t, f.Apply(Settings{
				Clusters: []config.Cluster{{Name: "red", Endpoints: c.Endpoints(), DialTimeout: 5 * time.Second, Auth: config.Auth{Username: "root", Password: "secret"}}},
				Schedule: Schedule{HealthInterval: time.Minute, MetricsInterval: time.Second},
			}))
			f.Start()

			await := func(what string, up, cutOff cluster.Opt[bool]) {
				etcdtest.Eventually(t, 2*time.Minute, what, func() bool {
					v := f.Views(t.Context())[0].Verdict
					m := v.Member(cluster.ID(c.Member(2).ID()))
					return m != nil && m.Up == up && m.Partition == cutOff && cluster.IsTrue(v.HasQuorum)
				})
			}
			await("the member is healthy", cluster.Known(true), cluster.Known(false))

			etcdtest.OK(t, f.monitors[0].observer.SetEndpoints(c.Endpoints()[:2]))
			etcdtest.OK(t, c.Isolate(2, etcdtest.Blackhole))
			await("the member is cut off", cluster.Known(true), cluster.Known(true))

			c.Heal()
			await("the member's state is unknown", cluster.Opt[bool]{}, cluster.Opt[bool]{})
		})
	}
}
