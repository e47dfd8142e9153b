package observe

import (
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// balancer is a TCP load balancer that sends each connection to the next server.
type balancer struct {
	url string

	mu   sync.Mutex // guards the fields below
	turn int
	open []net.Conn
}

func newBalancer(t *testing.T, urls ...string) *balancer {
	t.Helper()
	b := &balancer{}
	b.url = fake.StartTCPServer(t, func(in net.Conn) {
		b.mu.Lock()
		b.turn++
		to := urls[b.turn%len(urls)]
		b.open = append(b.open, in)
		b.mu.Unlock()
		out, err := simulated.Dial(t, strings.TrimPrefix(to, "http://"))
		if err != nil {
			return
		}
		defer out.Close()
		go func() {
			_, _ = io.Copy(out, in)
			_ = out.Close()
		}()
		_, _ = io.Copy(in, out)
	})
	return b
}

// drop ends all connections, as when their maximum age is reached.
func (b *balancer) drop() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range b.open {
		_ = c.Close()
	}
	b.open = nil
}

// TestVerdictIsStableBehindLoadBalancer: from the first round on, nothing that is known of the
// members depends on which of them answers, and an alarm is seen through any of them.
func TestVerdictIsStableBehindLoadBalancer(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 5)
		var nowhere []string
		for range f.Servers() {
			nowhere = append(nowhere, deadEndpoint(t))
		}
		for _, s := range f.Servers() {
			s.SetScript(fake.Script{
				List: func(r *pb.MemberListResponse) {
					for i, m := range r.Members {
						m.ClientURLs = nowhere[i : i+1]
					}
				},
				Status: func(r *pb.StatusResponse) { r.Errors = []string{"memberID:40962 alarm:NOSPACE "} },
			})
		}
		b := newBalancer(t, f.Endpoints()...)
		c := newObserver(t, []string{b.url})
		var first []string
		for range 7 {
			v := judge(t, c)
			expect{
				"quorum": true, "leader": true, "voters": 5, "members": 5, "up fake-0": nil, "up fake-1": nil, "up fake-2": nil,
				"up fake-3": nil, "up fake-4": nil, "NOSPACE fake-2": true, "NOSPACE fake-1": false,
			}.check(t, "behind the load balancer", v)
			known := slices.Sorted(maps.Keys(facts(v)))
			if first == nil {
				first = known
			}
			if !slices.Equal(known, first) {
				t.Errorf("known are %v, before %v", known, first)
			}
			b.drop()
		}
	})
}

// A load balancer with one working member looks like that member's own address.
func TestLoadBalancerIsTakenForMemberOnlyWhileItAlwaysLeadsThere(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		const url = "http://balancer.test:2379"
		members, routes := fake.New(t, 3).Endpoints(), simulated.NewRoutes(t)
		c := routedObserver(t, routes, url)

		for i, step := range []struct {
			targets             []string
			checks, wantMembers int
		}{
			{targets: members, checks: 2 * cluster.SteadyChecks},
			{targets: members[:1], checks: cluster.SteadyChecks - 1},
			{targets: members[1:2], checks: cluster.SteadyChecks - 1},
			{targets: members[1:2], checks: 1, wantMembers: 1},
			{targets: members, checks: len(members)},
		} {
			routes.Point(url, step.targets...)
			for range step.checks {
				judge(t, c)
				c.CheckNewConnections(t.Context())
			}
			if got := len(c.Members()); got != step.wantMembers {
				t.Errorf("step %d: the endpoint counts as %d members, want %d", i, got, step.wantMembers)
			}
		}
	})
}
