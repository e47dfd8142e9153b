package observe

import (
	"sync"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// TestMixedClusterEndpointsAreSplitBrain: endpoints of two clusters are configured as one. The
// metrics describe the one to which most endpoints belong.
func TestMixedClusterEndpointsAreSplitBrain(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	big := etcdtest.New(t, etcdtest.Options{})
	small := etcdtest.New(t, etcdtest.Options{Members: 1, Names: []string{"other"}})
	c := newObserver(t, append(small.Endpoints(), big.Endpoints()...))
	for range 3 {
		expect{
			"ids": 2, "split_ids": true, "split_leaders": false,
			"quorum": true, "voters": 3, "voters_confirmed": 3, "members": 3, "up other": nil,
		}.check(t, "two clusters", judge(t, c))
	}
	for _, m := range big.Members() {
		etcdtest.OK(t, m.Kill())
	}
	// The rest must not look like a healthy cluster of one.
	expect{
		"ids": 2, "split_ids": true, "quorum": nil, "quorum_unknown": "no_answer", "members": 3, "up other": nil,
	}.check(t, "the larger one is dead", judge(t, c))
}

// TestForceNewClusterIsDetectedAsSplitBrain: a follower is cut off and started as a separate cluster.
// The cluster ID and the member names stay the same, and both halves accept
// writes indefinitely.
func TestForceNewClusterIsDetectedAsSplitBrain(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Proxied: true})
	c := newObserver(t, e.Endpoints())
	healthy3().check(t, "healthy", judge(t, c))
	_, a, _ := leaderOf(t, e)
	etcdtest.OK(t, e.Isolate(a, etcdtest.Cut))
	etcdtest.OK(t, e.Member(a).RestartForceNewCluster(t.Context()))
	for range 3 {
		expect{
			"ids": 1, "split_ids": false, "split_leaders": true, "quorum": true, "claims": 2,
		}.check(t, "two halves", judge(t, c))
	}
}

// TestClonedMemberIsDetectedAsSplitBrain: one data directory is started on two addresses. Both processes have
// the same cluster ID and the same member ID.
func TestClonedMemberIsDetectedAsSplitBrain(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	etcdtest.OK(t, e.Put(t.Context(), 10, 10))
	etcdtest.OK(t, e.Member(0).Stop(t.Context()))
	clone, err := e.CloneDataDir(t.Context(), 0)
	etcdtest.OK(t, err)
	// The original is restarted, so its term differs from the clone's.
	etcdtest.OK(t, e.Member(0).Restart(t.Context()))
	etcdtest.OK(t, e.Member(0).Kill())
	etcdtest.OK(t, e.Member(0).Restart(t.Context()))
	c := newObserver(t, []string{e.Member(0).ClientURL(), clone.ClientURL()})
	var v cluster.Verdict
	for range 3 {
		v = judge(t, c)
		expect{"ids": 1, "split_ids": false, "split_leaders": true, "members": 2, "claims": 2, "voters": 1}.
			check(t, "a clone in another term", v)
	}
	if v.Members[0].Label == v.Members[1].Label {
		t.Errorf("both members have the label %s", v.Members[0].Label)
	}
}

// TestCloneInSameTermIsDetectedAfterWrite: both clones agree on leader and term. Only their data
// differ: writes to one are missing in the other.
func TestCloneInSameTermIsDetectedAfterWrite(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	etcdtest.OK(t, e.Member(0).Stop(t.Context()))
	clone, err := e.CloneDataDir(t.Context(), 0)
	etcdtest.OK(t, err)
	etcdtest.OK(t, e.Member(0).Restart(t.Context()))
	endpoints := []string{e.Member(0).ClientURL(), clone.ClientURL()}
	c := newObserver(t, endpoints)
	expect{"members": 1, "split_leaders": false, "voters": 1}.check(t, "identical twins", judge(t, c))
	etcdtest.OK(t, e.Put(t.Context(), 5, 10)) // to one of them
	expect{"members": 2, "split_leaders": true, "split_ids": false}.check(t, "after a write", judge(t, c))
}

// TestDuplicateEndpointsCountAsOneMember: several endpoints of the same member count as one
// member, however busy it is.
func TestDuplicateEndpointsCountAsOneMember(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	stop := e.StartWriters(t, 4, 100)
	defer stop()
	c := newObserver(t, []string{e.Endpoints()[0], "http://localhost:" + port(e.Endpoints()[0])})
	for range 50 {
		expect{"members": 1, "voters": 1, "split_leaders": false, "claims": 1}.check(t, "one member twice", judge(t, c))
	}
}

// TestSnapshotCatchUpIsNotSplitBrain: a member was away for so long that it caught up from a raft
// snapshot. Until the next write, it reports the right leader, but the term and the
// applied index from before.
func TestSnapshotCatchUpIsNotSplitBrain(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Proxied: true, ExtraFlags: []string{"--snapshot-count=20", "--snapshot-catchup-entries=10"}})
	c := newObserver(t, e.Endpoints())
	healthy3().check(t, "healthy", judge(t, c))
	leader, away, next := leaderOf(t, e)
	transferee, err := e.Client(t, e.Member(next).ClientURL()).Status(t.Context(), e.Member(next).ClientURL())
	etcdtest.OK(t, err)
	etcdtest.OK(t, e.Isolate(away, etcdtest.Cut))
	_, err = e.Client(t, e.Member(leader).ClientURL()).MoveLeader(t.Context(), transferee.Header.MemberId)
	etcdtest.OK(t, err)
	kv := e.Client(t, e.Member(next).ClientURL(), e.Member(leader).ClientURL())
	var writers sync.WaitGroup
	for range 60 {
		writers.Go(func() {
			for range 100 {
				if _, err := kv.Put(t.Context(), "k", "v"); err != nil {
					t.Error(err)
				}
			}
		})
	}
	writers.Wait()
	e.Heal()
	var v cluster.Verdict
	etcdtest.Eventually(t, startsWithin, "all members to serve reads", func() bool {
		v = judge(t, c)
		return v.VotersConfirmed.V == 3
	})
	name := e.Member(away).Name()
	for range 3 {
		v = judge(t, c)
		expect{"split_leaders": false, "quorum": true, "claims": 1}.check(t, "back", v)
	}
	for _, m := range v.Members {
		if m.Label != name {
			continue
		}
		if m.Status.Term >= v.Term.V {
			t.Errorf("%s did not catch up from a snapshot: term %d of %d", name, m.Status.Term, v.Term.V)
		}
		if m.Lag.OK || m.Status.Applied.OK {
			t.Errorf("%s has the applied index %v and a lag of %v, want neither", name, m.Status.Applied, m.Lag)
		}
	}
}
