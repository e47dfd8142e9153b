package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	. "github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func TestSplitBrainWithUnlistedPeerRequiresProof(t *testing.T) {
	type peer = cluster.UnlistedPeer
	followM2 := func(p *peer) {
		p.List.Members = []cluster.ListedMember{{ID: 2, Name: "m2"}, {ID: 3, Name: "m3"}}
		p.Status.Leader, p.Status.MemberID = 2, map[string]cluster.ID{"m2": 2, "m3": 3}[p.Name]
	}
	fail := func(why cluster.Reason) func(*peer) {
		return func(p *peer) { p.Answer = cluster.Answer{StatusFailure: &cluster.Failure{Reason: why}} }
	}

	for name, c := range map[string]struct {
		others []Member
		change func(*peer)
		split  bool
		says   string
	}{
		"each is alone":       {change: func(*peer) {}, split: true, says: "3 leaders"},
		"they share a leader": {change: followM2, split: true, says: "m2 leads the half with m2 (https://192.0.2.2:2379) and m3"},
		"we are two":          {others: []Member{Healthy}, change: func(*peer) {}, split: true, says: "m1 leads the half with m1 and m2"},
		"another cluster":     {change: func(p *peer) { p.Status.ClusterID++ }, says: "another cluster ID"},
		"another name":        {change: func(p *peer) { p.List.Members[0].Name = "x" }, says: "its name is x"},
		"no member list":      {change: func(p *peer) { p.List.Members = nil }, says: "did not tell us its name"},
		"no quorum":           {change: func(p *peer) { p.Read.Outcome = cluster.ReadFailed }, says: "no read has confirmed"},
		"a login is required": {others: []Member{Healthy}, change: fail(cluster.ReasonAuth), says: "no password is sent"},
		"the handshake fails": {others: []Member{Healthy}, change: fail(cluster.ReasonTLSUnknownCA), says: "the TLS handshake failed"},
		"nothing responds":    {change: fail(cluster.ReasonRefused), says: "without m2 and m3"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newScene(t, all(running, answers(Healthy, c.others...)))
			before, e := s.judged()
			peers := s.here.UnlistedPeers(e.Verdict.List)
			for i := range peers {
				p := &peers[i]
				p.Status = &cluster.Status{ClusterID: e.Verdict.MainCluster, MemberID: 1, Leader: 1}
				p.Read.Outcome, p.List.Members = cluster.ReadServed, []cluster.ListedMember{{ID: 1, Name: p.Name}}
				c.change(p)
			}

			d := check.Diagnose(before, check.Situation{Evidence: *e, Host: &host.Host{}}, check.Inquiry{UnlistedPeers: peers})
			h := d.Health
			if text := fmt.Sprint(h.Findings); !strings.Contains(text, c.says) {
				t.Errorf("want %q in %s", c.says, text)
			}

			switch {
			case c.split && (h.State != cluster.Unhealthy || d.Tolerance.OK):
				t.Errorf("want an unhealthy cluster of unknown tolerance, got %s", h.State)
			case !c.split && h.State != before.State:
				t.Errorf("the health changed from %s to %s", before.State, h.State)
			case h.State == cluster.Healthy && !strings.Contains(d.Caution, "--initial-cluster"):
				t.Errorf("the caution is %q", d.Caution)
			}
		})
	}
}

func TestOtherClustersMemberYieldsNoUnlistedPeers(t *testing.T) {
	s := newScene(t, all(running, answers(Healthy)))
	s.Foreign = true

	_, e := s.judged()
	if peers := s.here.UnlistedPeers(e.Verdict.List); len(peers) > 0 {
		t.Errorf("%+v", peers)
	}
}
