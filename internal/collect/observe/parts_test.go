package observe

import (
	"slices"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

func TestSeparatelyRestoredMembersKeepTheirNames(t *testing.T) {
	for name, writes := range map[string]int64{"before any write": 0, "after writes": 1} {
		simulate(t, name, func(t *testing.T) {
			names := []string{"a", "b", "c"}
			var endpoints []string
			for i, name := range names {
				s := fake.New(t, 1).Server(0)
				s.SetScript(fake.Script{
					List: func(r *pb.MemberListResponse) {
						r.Members = []*pb.Member{{ID: s.ID, Name: name, ClientURLs: []string{s.URL}}}
					},
					Range: func(_ *pb.RangeRequest, r *pb.RangeResponse) { r.Header.Revision += writes * int64(i) },
				})
				endpoints = append(endpoints, s.URL)
			}

			v := judge(t, newObserver(t, endpoints))
			var leaders []string
			for _, side := range v.SplitBrainSides() {
				leaders = append(leaders, side.Leader)
			}

			slices.Sort(leaders)
			if !slices.Equal(leaders, names) {
				t.Errorf("the leaders are %q, want %q", leaders, names)
			}
		})
	}
}

func TestUnlistedPeersGetNoCredentials(t *testing.T) {
	for name, auth := range map[string]config.Auth{"password": {Username: "root", Password: "secret"}, "token": {Token: "secret"}} {
		simulate(t, name, func(t *testing.T) {
			s := fake.New(t, 1).Server(0)
			s.SetScript(fake.Script{Token: "secret"})
			c := options(nil).Cluster
			c.Network, c.Auth = simulated.Network(t), auth
			c.DiscoverMembers = false // That is the default with a login.

			peers := []cluster.UnlistedPeer{{Loopback: true, Endpoint: s.URL}}
			etcdtest.OK(t, AskUnlistedPeers(t.Context(), c, peers))

			// A login that was merely withheld would have been sent over TLS.
			if f := peers[0].StatusFailure; f == nil || f.Reason != cluster.ReasonAuth || f.Login != 0 {
				t.Errorf("want an anonymous request to be rejected, got %+v", f)
			}
		})
	}
}

func TestUnlistedPeersAreNotAskedWithoutDiscovery(t *testing.T) {
	peers := []cluster.UnlistedPeer{{Name: "m2"}}
	if err := AskUnlistedPeers(t.Context(), config.Cluster{}, peers); err == nil {
		t.Error("nothing says that the peers were not asked")
	}
}
