package observe

import (
	"context"
	"testing"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestVotersAreCountedFromMemberList: learners do not vote, members that never
// started do, and endpoints are not members.
func TestVotersAreCountedFromMemberList(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Learners: 1, Unstarted: 1})
	twice := append(e.Endpoints()[:3], "http://localhost:"+port(e.Endpoints()[0]))
	c := newObserver(t, twice)
	want := expect{
		"quorum": true, "voters": 4, "voters_up": 3, "voters_confirmed": 3, "learners": 1, "unstarted": 1, "tolerance": 0,
		"members": 5, "up m3": true, "confirmed m3": nil, "partition m3": nil, "split_leaders": false, "split_ids": false,
	}
	want.check(t, "a learner, an unstarted voter, and an endpoint twice", judge(t, c))

	// Three members are running, which is just the quorum of four. Now one of
	// them stops.
	_, a, _ := leaderOf(t, e)
	etcdtest.OK(t, e.Member(a).Kill())
	expect{"quorum": false, "voters": 4, "voters_up": 2, "tolerance": -3}.check(t, "one killed", judge(t, c))

	learner := newObserver(t, e.Endpoints()[3:], func(o *Options) { o.Cluster.DiscoverMembers = false })
	expect{"cluster_up": true, "quorum": nil, "quorum_unknown": "learner_only", "leader": nil, "voters": nil}.
		check(t, "only the learner is asked", judge(t, learner))
}

func port(endpoint string) string { return endpoint[len(endpoint)-5:] }

// A "permission denied" error from connecting must not be mistaken for etcd denying a read, which
// has the same text and would confirm a quorum.
func TestDialPermissionErrorDoesNotProveQuorum(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 1)
		f.Server(0).SetScript(fake.Script{Before: func(context.Context, string) error {
			return status.Error(codes.Unavailable, "connection error: dial tcp 192.0.2.1:2379: connect: permission denied")
		}})
		c := newObserver(t, f.Endpoints())
		v := judge(t, c)
		if v.Up || v.HasQuorum.OK {
			t.Errorf("no member answers, but the cluster is up: %s", summary(v))
		}
		allFailed(t, v, f.Endpoints(), cluster.ReasonUnreachable)
	})
}
