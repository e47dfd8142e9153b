package fleet

import (
	"crypto/tls"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/protobuf/proto"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// detectionTimeout is how long an exporter may take to notice a change. It is far below the periodic checks.
const detectionTimeout = 75 * time.Second

// changingCluster is a cluster with TLS on five hosts, of which the first three are configured endpoints and have a member.
type changingCluster struct {
	t              *testing.T
	ca             *etcdtest.CA
	clients, peers *fake.Cluster // the two ports of each host
	settings       Settings

	mu    sync.Mutex // guards facts
	facts changingFacts
}

type changingFacts struct {
	cluster    uint64
	members    [5]uint64 // by host; 0 for none
	alsoAt     string    // a second client URL of the first member
	version    string
	kubernetes int64  // the number of its keys
	corrupt    uint64 // the member with another hash
	apart      bool   // the third host has formed a cluster of its own
}

func newChangingCluster(t *testing.T) *changingCluster {
	t.Helper()
	ca, err := etcdtest.NewCA(t.TempDir(), "ca")
	etcdtest.OK(t, err)
	c := &changingCluster{t: t, ca: ca, clients: fake.New(t, 5), peers: fake.New(t, 5)}
	c.facts = changingFacts{cluster: 1, members: [5]uint64{0xa000, 0xa001, 0xa002}, version: "3.5.30"}
	for host := range 5 {
		c.clients.Server(host).EnableTLS(c.certificate("127.0.0.1", 400))
		c.peers.Server(host).EnableTLS(c.certificate("127.0.0.1", 400))
	}
	for host, s := range c.clients.Servers() {
		s.SetScript(c.script(host))
	}
	c.setQuota(1 << 30)

	c.settings.Schedule = Schedule{HealthInterval: 30 * time.Second, MetricsInterval: 10 * time.Second}
	c.settings.Clusters = []config.Cluster{{
		Name: "c", Endpoints: c.clients.Endpoints()[:3], DiscoverMembers: true, TLS: config.TLS{CAFile: ca.File},
		DialTimeout: 5 * time.Second, Network: simulated.Network(t),
	}}
	return c
}

func (c *changingCluster) certificate(host string, days int) *tls.Config {
	pair, err := c.ca.Issue(etcdtest.Cert{Name: "etcd", Hosts: []string{host}, NotAfter: time.Now().AddDate(0, 0, days)})
	etcdtest.OK(c.t, err)
	secure, err := c.ca.Config(pair)
	etcdtest.OK(c.t, err)
	return secure
}

// script makes a host answer according to the facts.
func (c *changingCluster) script(host int) fake.Script {
	clientURLs, peerURLs := c.clients.Endpoints(), c.peers.Endpoints()
	identify := func(h *pb.ResponseHeader) changingFacts {
		c.mu.Lock()
		defer c.mu.Unlock()
		h.ClusterId, h.MemberId = c.facts.cluster, c.facts.members[host]
		if c.facts.apart && host == 2 {
			h.ClusterId = 9
		}
		return c.facts
	}

	return fake.Script{
		Status: func(r *pb.StatusResponse) {
			f := identify(r.Header)
			r.Version, r.DbSizeQuota = f.version, 0
			if r.Leader != 0 {
				r.Leader = f.members[0]
			}
		},
		Range: func(_ *pb.RangeRequest, r *pb.RangeResponse) { r.Count = identify(r.Header).kubernetes },
		List: func(r *pb.MemberListResponse) {
			f := identify(r.Header)
			r.Members = nil
			for i, id := range f.members {
				if id != 0 {
					r.Members = append(r.Members, &pb.Member{ID: id, Name: fmt.Sprintf("m%x", id), ClientURLs: []string{clientURLs[i]}, PeerURLs: []string{peerURLs[i]}})
				}
			}
			if f.alsoAt != "" {
				r.Members[0].ClientURLs = append(r.Members[0].ClientURLs, f.alsoAt)
			}
		},
		RewriteBytes: func(method string, answer []byte) []byte {
			if method != "Maintenance/HashKV" {
				return answer
			}
			r := &pb.HashKVResponse{Header: &pb.ResponseHeader{Revision: 1}}
			if f := identify(r.Header); f.corrupt == f.members[host] {
				r.Hash = 1
			}
			answer, _ = proto.Marshal(r)
			return answer
		},
	}
}

func (c *changingCluster) set(change func(*changingFacts)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	change(&c.facts)
}

func (c *changingCluster) setQuota(bytes int) {
	c.clients.SetMetricsText(fmt.Sprintf("etcd_debugging_mvcc_keys_total 1\netcd_server_quota_backend_bytes %d\n", bytes))
}

func (c *changingCluster) wire(w fake.ConnMode, hosts ...int) {
	for _, host := range hosts {
		etcdtest.OK(c.t, c.clients.Server(host).SetConnMode(w))
		etcdtest.OK(c.t, c.peers.Server(host).SetConnMode(w))
	}
}

func (c *changingCluster) stop(hosts ...int) { c.wire(fake.Refuse, hosts...) }

// restart is so quick that no round sees a member down.
func (c *changingCluster) restart(hosts ...int) { c.wire(fake.Serve, hosts...) }

// replace puts a member on the fourth host, instead of the one on the third.
func (c *changingCluster) replace(id uint64) {
	c.stop(2)
	c.set(func(f *changingFacts) { f.members[2], f.members[3] = 0, id })
}

func (c *changingCluster) loseQuorum() {
	c.stop(1, 3)
	c.clients.Server(0).Isolate()
}

func (c *changingCluster) renewPeer() { c.peers.Server(2).EnableTLS(c.certificate("127.0.0.1", 500)) }

func (c *changingCluster) misnamePeer() { c.peers.Server(2).EnableTLS(c.certificate("127.0.0.9", 500)) }

func (c *changingCluster) expirePeer() { c.peers.Server(2).EnableTLS(c.certificate("127.0.0.1", -1)) }

func (c *changingCluster) exporter() *Fleet {
	f := New(Options{})
	c.t.Cleanup(f.Stop)
	etcdtest.OK(c.t, f.Apply(c.settings))
	f.Start()
	time.Sleep(25 * time.Second)
	_ = f.CompareHashes(c.t.Context(), "c") // It fails if a member is down, which the view shows.
	return f
}

// statements returns what an exporter reports about the current state. If inTrouble is true, it
// omits what a running exporter may legitimately remember about a member that is down.
func statements(v View, inTrouble bool) (all []string) {
	add := func(parts ...any) { all = append(all, fmt.Sprintln(parts...)) }
	add("cluster", v.Verdict.ClusterIDs, v.Verdict.SplitBrain.ClusterID)
	for _, m := range v.Verdict.Members {
		add("member", m.Label)
	}
	for _, e := range v.Explanations() {
		if e.Kind == "member_down" || e.Kind == "quorum_lost" {
			add("cause", e.Kind, e.Member, e.Cause, e.Text)
		}
	}
	if inTrouble {
		return all
	}

	add("kubernetes", v.Kubernetes, "mismatch", v.Hash != nil && v.Hash.Mismatch.Or(false))
	for _, m := range v.Verdict.Members {
		add("state", m.Label, m.Up, m.Configured, m.Permissions, v.Endpoints[m.ID], v.Quotas[m.ID])
	}
	for _, f := range v.Health.Findings {
		add("finding", f.ID, f.Member, f.Text)
	}
	for _, c := range v.Certificates {
		add("certificate", c)
	}
	for _, a := range v.Advertised {
		add("advertised", a)
	}
	return all
}

var clusterChanges = []struct {
	name           string
	before, change func(*changingCluster)
	inTrouble      bool
}{
	{name: "a restart with a renewed certificate", change: func(c *changingCluster) {
		c.renewPeer()
		c.restart(2)
	}},
	{name: "a wrong certificate keeps a member from starting", inTrouble: true, change: func(c *changingCluster) {
		c.misnamePeer()
		etcdtest.OK(c.t, c.clients.Server(2).SetConnMode(fake.Hang))
	}},
	{name: "a wrong certificate cuts a running member off", change: func(c *changingCluster) {
		c.misnamePeer()
		c.clients.Server(2).Isolate()
	}},
	{name: "a wrong certificate is replaced without a restart", before: (*changingCluster).misnamePeer, change: (*changingCluster).renewPeer},
	{name: "an expired certificate is replaced without a restart", before: (*changingCluster).expirePeer, change: (*changingCluster).renewPeer},
	{name: "a member with a wrong certificate stops", inTrouble: true, before: (*changingCluster).misnamePeer, change: func(c *changingCluster) { c.stop(2) }},
	{name: "a member with an expired certificate stops", inTrouble: true, before: (*changingCluster).expirePeer, change: func(c *changingCluster) { c.stop(2) }},
	{name: "the other side of a split brain is stopped", inTrouble: true, before: func(c *changingCluster) { c.facts.apart = true }, change: func(c *changingCluster) {
		c.stop(2)
	}},
	{name: "a member returns", before: func(c *changingCluster) { c.stop(2) }, change: func(c *changingCluster) { c.restart(2) }},
	{name: "a corrupt member is replaced", before: func(c *changingCluster) { c.facts.corrupt = 0xa002 }, change: func(c *changingCluster) {
		c.stop(2)
		time.Sleep(detectionTimeout)
		c.replace(0xb000)
	}},
	{name: "a member moves", change: func(c *changingCluster) {
		c.stop(2)
		time.Sleep(detectionTimeout)
		c.replace(0xa002)
	}},
	{name: "the quorum is lost after a removal", inTrouble: true, change: func(c *changingCluster) {
		c.replace(0)
		time.Sleep(detectionTimeout)
		c.loseQuorum()
	}},
	{name: "the quorum is lost before a removal was seen", inTrouble: true, change: func(c *changingCluster) {
		c.replace(0)
		c.loseQuorum()
	}},
	{name: "two members swap addresses", change: func(c *changingCluster) {
		c.set(func(f *changingFacts) { f.members[1], f.members[2] = f.members[2], f.members[1] })
		c.restart(1, 2)
	}},
	{name: "a wrong advertised URL is removed", before: func(c *changingCluster) { c.facts.alsoAt = "https://127.0.0.1:1" }, change: func(c *changingCluster) {
		c.set(func(f *changingFacts) { f.alsoAt = "" })
		c.restart(0)
	}},
	{name: "another quota and version", change: func(c *changingCluster) {
		c.setQuota(4 << 30)
		c.set(func(f *changingFacts) { f.version = "3.5.31" })
		c.restart(0, 1, 2)
	}},
	{name: "a new cluster for Kubernetes", before: func(c *changingCluster) { c.settings.Schedule.Digest = true }, change: func(c *changingCluster) {
		c.set(func(f *changingFacts) {
			f.cluster, f.members = 2, [5]uint64{1, 2, 3}
			f.kubernetes = 1
		})
		c.restart(0, 1, 2)
	}},
}

func TestRunningExporterMatchesFreshOneAfterChange(t *testing.T) {
	for _, tc := range clusterChanges {
		t.Run(tc.name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := newChangingCluster(t)
				if tc.before != nil {
					tc.before(c)
				}
				running := c.exporter()
				if len(running.Latest()[0].Quotas) == 0 {
					t.Fatal("the members' metrics were not read")
				}

				tc.change(c)
				time.Sleep(detectionTimeout)
				fresh := c.exporter()

				got, want := statements(running.Latest()[0], tc.inTrouble), statements(fresh.Latest()[0], tc.inTrouble)
				for _, s := range slices.Concat(got, want) {
					if !slices.Contains(want, s) {
						t.Errorf("only the running exporter reports: %s", s)
					}
					if !slices.Contains(got, s) {
						t.Errorf("only the new exporter reports: %s", s)
					}
				}
			})
		})
	}
}

// If no member responds, a running exporter still lists the members from the latest member list.
func TestFormerMembersAreNotListedDuringOutage(t *testing.T) {
	for name, id := range map[string]uint64{"removed": 1, "of a former cluster": 2} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := newChangingCluster(t)
				running := c.exporter()
				c.stop(1, 2)
				c.set(func(f *changingFacts) { f.cluster, f.members = id, [5]uint64{0xa000} })
				time.Sleep(detectionTimeout)
				c.stop(0)
				time.Sleep(detectionTimeout)

				if members := running.Latest()[0].Verdict.Members; len(members) != 1 || members[0].Label != "ma000" {
					t.Errorf("got %d members, want only ma000", len(members))
				}
			})
		})
	}
}

// A member logs each connection to its peer port.
func TestPeerPortIsDialledOnceIfClusterIsStable(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		c := newChangingCluster(t)
		c.exporter()
		time.Sleep(11 * time.Minute)
		if _, ever := c.peers.Server(0).Connections(); ever != 1 {
			t.Errorf("%d connections to a peer port, want 1", ever)
		}
	})
}
