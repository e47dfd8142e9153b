// Package fake runs fake etcd members in the test process. They look healthy
// until a test scripts wrong, slow or broken responses, and they count the
// calls that they receive.
//
//	c := fake.New(t, 3)
//	c.Server(0).SetScript(fake.Script{Status: func(r *pb.StatusResponse) { r.Header = nil }})
//	c.Server(1).SetConnMode(fake.Hang)
//	c.Server(2).Kill()
//
// SetScript and SetConnMode affect only what the clients of one member see. Kill,
// Freeze and Isolate also trigger elections and can cause a loss of quorum.
// TestFaultScenariosOnFakeCluster in package observe compares this behaviour with real etcd.
//
// Fake members store no keys; use package etcdtest for real etcd. Fakes are useful
// for responses that etcd never sends, and for more members and rounds than real
// processes could handle. Inside simulated.Run, they use the in-memory network.
package fake

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// ClusterID is the default cluster ID of fake members. Fleet numbers its clusters upwards from it.
const ClusterID = 0xfa4e

// Cluster is a set of fake members that share a member list and a leader.
type Cluster struct {
	Leases atomic.Int64 // how many leases the members list

	servers []*Server

	mu           sync.Mutex    // guards the fields below
	view                       // state reported by members that have a leader
	changed      chan struct{} // closed and replaced on every state change
	extraMembers []*pb.Member
	received     map[[2]uint64]int // messages by receiver and sender; nil without ReportPeers
	metricsParts [2]string         // the /metrics text, split around the etcd_server_id series
}

// New starts n members, with the first one as the leader. They are closed when
// the test ends.
func New(t testing.TB, n int) *Cluster {
	t.Helper()
	return newCluster(t, ClusterID, n)
}

// Fleet starts many clusters of n members each, with different IDs.
func Fleet(t testing.TB, clusters, n int) []*Cluster {
	t.Helper()
	var all []*Cluster
	for i := range uint64(clusters) {
		all = append(all, newCluster(t, ClusterID+i, n))
	}
	return all
}

func newCluster(t testing.TB, id uint64, n int) *Cluster {
	t.Helper()
	c := &Cluster{id: id, leader: memberID(0), term: 2, revision: 1, changed: make(chan struct{})}
	for i := range n {
		s, err := newServer(t, c, memberID(i), fmt.Sprintf("fake-%d", i))
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(s.close)
		c.servers = append(c.servers, s)
	}

	for _, s := range c.servers {
		s.serve()
	}
	return c
}

func memberID(i int) uint64 { return uint64(0xa000 + i) }

// Replace makes the server a new member with the same name and address. Clients see another ID, but the
// field ID keeps its value.
func (s *Server) Replace() { s.replacements.Add(1) }

// reportedID returns the ID that clients see for a member, or 0 for none.
func (c *Cluster) reportedID(member uint64) uint64 {
	if member == 0 {
		return 0
	}
	return member + c.servers[member-memberID(0)].replacements.Load()<<16
}

// EnableTLS makes the member use TLS. Make the first call before anything connects to it. Later calls
// replace the certificate.
func (s *Server) EnableTLS(config *tls.Config) {
	config = config.Clone()
	config.NextProtos = []string{"h2", "http/1.1"}
	before := s.port.tls.Swap(config)
	if before == nil {
		s.URL = "https://" + s.port.addr
	}
}

// Server returns member i, counted from 0.
func (c *Cluster) Server(i int) *Server { return c.servers[i] }

// Servers returns all members.
func (c *Cluster) Servers() []*Server { return slices.Clone(c.servers) }

// Endpoints returns the client URLs of all members.
func (c *Cluster) Endpoints() []string {
	var urls []string
	for _, s := range c.servers {
		urls = append(urls, s.URL)
	}
	return urls
}

// List adds extra entries to the member list. No server is started for them.
func (c *Cluster) List(members ...*pb.Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.extraMembers = append(c.extraMembers, members...)
}

// SetMetricsText makes all members serve the given metrics text, which may be copied from a real member. Each member
// substitutes its own ID. By default, members serve no metrics.
func (c *Cluster) SetMetricsText(text string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.metricsParts = splitAroundID(text)
}

// SetMetricsText gives this member metrics that differ from those of the cluster.
func (s *Server) SetMetricsText(text string) {
	s.cluster.mu.Lock()
	defer s.cluster.mu.Unlock()
	s.metricsParts = splitAroundID(text)
}

func splitAroundID(text string) [2]string {
	if at := serverID.FindStringIndex(text); at != nil {
		return [2]string{text[:at[0]], text[at[1]:]}
	}
	return [2]string{text}
}

func (s *Server) metricsAroundID() (before, after string) {
	s.cluster.mu.Lock()
	defer s.cluster.mu.Unlock()
	parts := cmp.Or(s.metricsParts, s.cluster.metricsParts)
	return parts[0], parts[1]
}

// Calls returns how often the members were called, by service and method, such
// as KV/Range.
func (c *Cluster) Calls() map[string]int {
	all := map[string]int{}
	for _, s := range c.servers {
		for method, n := range s.Calls() {
			all[method] += n
		}
	}
	return all
}

func (c *Cluster) header(member uint64) *pb.ResponseHeader {
	v := c.viewOf(member)
	return &pb.ResponseHeader{ClusterId: v.id, MemberId: c.reportedID(member), Revision: v.revision, RaftTerm: v.term}
}

// status returns a member's default Status response, before any script is applied.
func (c *Cluster) status(member uint64) *pb.StatusResponse {
	h, v := c.header(member), c.viewOf(member)
	return &pb.StatusResponse{
		Header: h, Version: "3.7.5", StorageVersion: "3.7.0", Leader: c.reportedID(v.leader),
		RaftIndex: 10, RaftAppliedIndex: 10, RaftTerm: v.term, Errors: c.statusErrors(v),
		DbSize: 32 << 10, DbSizeInUse: 16 << 10, DbSizeQuota: 2 << 30,
		DowngradeInfo: &pb.DowngradeInfo{},
	}
}

func (c *Cluster) memberList(member uint64) *pb.MemberListResponse {
	r := &pb.MemberListResponse{Header: c.header(member)}
	for _, s := range c.servers {
		r.Members = append(r.Members, &pb.Member{
			ID: c.reportedID(s.ID), Name: s.Name, ClientURLs: []string{s.URL}, IsLearner: s.script().Learner,
		})
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	r.Members = append(r.Members, c.extraMembers...)
	return r
}
