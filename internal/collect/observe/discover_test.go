package observe

import (
	"slices"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// discoveredEndpoints returns the endpoints that were not configured, by member.
func discoveredEndpoints(c *Observer) map[cluster.ID]*endpoint {
	all := map[cluster.ID]*endpoint{}
	for _, e := range c.currentEndpoints() {
		if e.Advertised {
			all[e.expectedMember] = e
		}
	}
	return all
}

// One endpoint is enough to find every running member. A member that never
// started has no address. When a member is removed, its connection is closed.
// (Not parallel, because it counts goroutines.)
func TestDiscoveryFindsAndForgetsMembers(t *testing.T) {
	suite.Integration(t)
	e := etcdtest.New(t, etcdtest.Options{Learners: 1, Unstarted: 1})
	c := newObserver(t, e.Endpoints()[:1])
	v := judge(t, c)
	if v.HasQuorum != cluster.Known(true) || v.Voters != cluster.Known(4) || v.VotersUp != cluster.Known(3) ||
		v.Learners != cluster.Known(1) || v.Unstarted != cluster.Known(1) || v.FailureTolerance != cluster.Known(0) {
		t.Errorf("want three of four voters and a learner: %s", summary(v))
	}
	found := discoveredEndpoints(c)
	for i, m := range e.Members() {
		if _, ok := found[cluster.ID(m.ID())]; ok != (i > 0) {
			t.Errorf("%s has an endpoint of its own: %v", m.Name(), ok)
		}
	}
	if len(found) != 3 || len(v.Failed) != 0 {
		t.Errorf("learned endpoints %v, failures %+v", found, v.Failed)
	}

	gone := e.Member(1)
	etcdtest.OK(t, e.RemoveMember(t.Context(), 1))
	etcdtest.Eventually(t, startsWithin, "the member is forgotten", func() bool {
		v = judge(t, c)
		return v.Voters == cluster.Known(3) && len(discoveredEndpoints(c)) == 2
	})
	if slices.ContainsFunc(v.Members, func(m cluster.Member) bool { return m.ID == cluster.ID(gone.ID()) && m.Listed }) {
		t.Errorf("the removed member is still listed: %s", summary(v))
	}
	etcdtest.Eventually(t, startsWithin, "its connection is closed", func() bool {
		return !found[cluster.ID(gone.ID())].Connected()
	})
}

// An advertised address may be wrong, or work only in the member's own network.
// Then the state of the member is unknown, no other member is mistaken for it,
// and later rounds do not wait for it.
func TestBadAdvertisedURLLeavesMemberUnknown(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := newFake(t, 3)
		c := newObserver(t, f.Endpoints()[:1])
		wantHealthy(t, c, 3)
		wrong := f.Server(1)
		for _, test := range []struct {
			advertised string
			want       cluster.Reason // "" if there is nothing to dial
		}{
			{deadEndpoint(t), cluster.ReasonRefused},
			{"http://" + silent(t).Addr().String(), cluster.ReasonTimeout},
			{fakeMember(t), cluster.ReasonWrongMember},
			{f.Endpoints()[2], cluster.ReasonWrongMember},
			{f.Endpoints()[0], cluster.ReasonWrongMember},
			{"http://169.254.169.254:2379", ""},
			{"unix://m1.sock:1", ""},
			{"http://name:secret@127.0.0.1:2379", ""},
		} {
			advertiseFake(f, map[int]string{1: test.advertised})
			judge(t, c) // learns the new address, and drops the previous one at the end
			judge(t, c) // asks there, only this once
			for range 2 {
				v := judge(t, c)
				expect{
					"quorum": true, "voters": 3, "voters_up": nil, "voters_confirmed": nil, "tolerance": nil, "members": 3,
					"up m1": nil, "confirmed m1": nil, "configured m1": false, "up m0": true, "up m2": true,
				}.check(t, test.advertised, v)
				if v.Took != trip {
					t.Errorf("%s: the round took %v", test.advertised, v.Took)
				}
				if test.want == "" && len(v.Failed) != 0 ||
					test.want != "" && (len(v.Failed) != 1 || v.Failed[0].Failure.Reason != test.want) {
					t.Errorf("%s: failures %+v", test.advertised, v.Failed)
				}
			}
			if n := countQueried(c); n != 2 {
				t.Errorf("%s: a round queries %d endpoints, want the two that lead to members", test.advertised, n)
			}
			if own := discoveredEndpoints(c)[cluster.ID(wrong.ID)]; (own != nil) != (test.want != "") {
				t.Errorf("%s: its endpoint is %+v", test.advertised, own)
			}
		}
		advertiseFake(f, nil)
		etcdtest.Eventually(t, 10*time.Second, "the member is found", func() bool { return healthy(judge(t, c), 3) })
		// Once it was found, it counts as down when it stops.
		wrong.Kill()
		for range 2 {
			expect{"voters_up": 2, "tolerance": 0, "up m1": false}.check(t, "killed", judge(t, c))
		}
	})
}

// countQueried returns how many endpoints a new round asks.
func countQueried(c *Observer) int {
	r := c.startRound().(*round)
	defer c.release(r.queries)
	return len(r.queries)
}

// fakeMember returns the URL of a member of another cluster.
func fakeMember(t *testing.T) string {
	t.Helper()
	return fake.New(t, 1).Endpoints()[0]
}

// Another cluster that answered for a while leaves no trace at the endpoint.
func TestEndpointRecoversAfterClusterIDMismatch(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		c := newObserver(t, f.Endpoints())
		wantHealthy(t, c, 3)
		astray := func(h *pb.ResponseHeader) { h.ClusterId, h.MemberId = fake.ClusterID+1, 1 }
		halfway := fake.Script{Status: func(r *pb.StatusResponse) { astray(r.Header) }}
		f.Server(2).SetScript(halfway)
		judge(t, c)
		halfway.Range = func(_ *pb.RangeRequest, r *pb.RangeResponse) { astray(r.Header) }
		f.Server(2).SetScript(halfway)
		if v := judge(t, c); v.SplitBrain.ClusterID != cluster.Known(true) {
			t.Fatalf("no other cluster is seen: %s", summary(v))
		}
		f.Server(2).SetScript(fake.Script{})
		judge(t, c)
		v := wantHealthy(t, c, 3)
		if back := memberOf(v, f.Server(2).ID); !back.Configured || len(c.memberEndpoints()) != 3 {
			t.Errorf("%d members are probed: %s", len(c.memberEndpoints()), summary(v))
		}
	})
}

// If a member advertises several URLs, each of them is tried. The one that works
// is kept.
func TestMemberIsFoundAtAnyAdvertisedURL(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		dead, astray, urls := deadEndpoint(t), fakeMember(t), f.Endpoints()
		f.Server(0).SetScript(fake.Script{List: func(r *pb.MemberListResponse) {
			r.Members[1].ClientURLs = []string{dead, astray, urls[1]} // nothing, another cluster, the member itself
		}})
		c := newObserver(t, urls[:1])
		etcdtest.Eventually(t, 10*time.Second, "the member is found", func() bool { return healthy(judge(t, c), 3) })
		wantHealthy(t, c, 3)
		if e := discoveredEndpoints(c)[cluster.ID(f.Server(1).ID)]; e == nil || e.URL != urls[1] {
			t.Errorf("the member's endpoint is %+v, want %s", e, urls[1])
		}
	})
}

// A member list may contain any address: the password is not sent there without
// TLS.
func TestPasswordIsNotSentToPlaintextDiscoveredURL(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 2)
		for _, s := range f.Servers() {
			s.SetScript(fake.Script{Token: "a.1"})
		}
		c := newObserver(t, f.Endpoints()[:1], as("watcher", password))
		judge(t, c)
		named, other := f.Server(0).Calls(), f.Server(1).Calls()
		if named["Auth/Authenticate"] == 0 || other["Maintenance/Status"] == 0 || other["Auth/Authenticate"] != 0 {
			t.Errorf("calls to the configured endpoint %v, to the advertised one %v", named, other)
		}
	})
}

// advertiseFake makes the members with these indexes advertise other client URLs, and the rest their own.
func advertiseFake(f *fake.Cluster, urls map[int]string) {
	scriptAll(f, fake.Script{List: func(r *pb.MemberListResponse) {
		for i, url := range urls {
			r.Members[i].ClientURLs = []string{url}
		}
	}})
}

// Which of a member's advertised URLs are dialled.
func TestDialableURLsExcludeUnsafeAddresses(t *testing.T) {
	for _, test := range []struct {
		name             string
		loopback, secure bool
		urls             []string
		want             []string
	}{
		{"all, in their order", false, false, []string{"http://10.0.0.1:2379", "http://10.0.0.2:2379"}, []string{"http://10.0.0.1:2379", "http://10.0.0.2:2379"}},
		{"a name", false, false, []string{"http://ETCD-1.example:2379"}, []string{"http://etcd-1.example:2379"}},
		{"an address, not the loopback", true, false, []string{"http://localhost:2379", "http://10.0.0.2:2379"}, []string{"http://10.0.0.2:2379"}},
		{"loopback, if the cluster is on this host", true, false, []string{"http://127.0.0.1:2379"}, []string{"http://127.0.0.1:2379"}},
		{"no loopback, if it is not", false, false, []string{"http://127.0.0.1:2379", "http://localhost:2379", "http://[::1]:2379"}, nil},
		{"no http if TLS is configured", false, true, []string{"http://10.0.0.1:2379"}, nil},
		{"https if TLS is configured", false, true, []string{"http://10.0.0.1:2379", "https://10.0.0.1:2379"}, []string{"https://10.0.0.1:2379"}},
		{"not link-local", true, false, []string{"http://169.254.169.254:80", "http://[fe80::1]:80", "http://[::ffff:169.254.169.254]:80", "http://[fd00:ec2::254]:80"}, nil},
		{"not unspecified", true, false, []string{"http://0.0.0.0:2379", "http://[::]:2379"}, nil},
		{"not multicast", true, false, []string{"http://224.0.0.1:2379"}, nil},
		{"no Unix socket", true, false, []string{"unix://etcd.sock:1", "unixs://etcd.sock:1"}, nil},
		{"no userinfo", true, false, []string{"http://name:secret@10.0.0.1:2379"}, nil},
		{"no port", true, false, []string{"http://10.0.0.1"}, nil},
		{"nonsense", true, false, []string{"", "://", "http://%zz:1", "\x00"}, nil},
		{"none", true, false, nil, nil},
	} {
		c := &Observer{}
		c.allowLoopback.Store(test.loopback)
		c.secure.Store(test.secure)
		if got := c.dialableURLs(test.urls); !slices.Equal(got, test.want) {
			t.Errorf("%s: %q gives %q, want %q", test.name, test.urls, got, test.want)
		}
	}
}
