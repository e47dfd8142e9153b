package ops

import (
	"errors"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// hashed gives each member the data that its letter stands for; with "-", it was not compared. It
// must be the last change.
func hashed(letters string) change {
	return func(f *Facts) {
		f.Data = &Comparison{Fingerprints: map[cluster.ID]cluster.Fingerprint{}, Alarm: f.hasCorruptAlarm()}
		f.Endpoints = map[cluster.ID]string{1: "at-m1"}
		for i, letter := range letters {
			if letter != '-' {
				f.Data.Fingerprints[cluster.ID(i+1)] = cluster.Fingerprint{Sum: uint32(letter)}
			}
		}
	}
}

func trust(member string) change { return func(f *Facts) { f.TrustedMember = member } }

func unreached(id cluster.ID) change {
	return func(f *Facts) {
		down(id)(f)
		f.Member(id).Unreached = true
	}
}

// TestPlansUseHashesToFindCorruptMember checks that the hashes decide which member is corrupt, although the alarm always names m2,
// and that every refusal explains what to do next.
func TestPlansUseHashesToFindCorruptMember(t *testing.T) {
	again := func(name string) Replace {
		return Replace{name, AddToCluster{Member: name, PeerURLs: []string{"http://" + name + ":2380"}}}
	}
	added := AddToCluster{Member: "new", PeerURLs: []string{"http://new:2380"}}
	const (
		join     = "add_learner m3, await_member m3, promote_member m3"
		replace3 = "`etcd-monitor ctl member replace m3 m3 --peer-urls=http://m3:2380`"
		move     = "m1 has different data from m2 and m3|`etcd-monitor ctl --endpoints=at-m1 move-leader 2`"
	)
	for _, c := range []struct {
		name  string
		do    Operation
		facts Facts
		want  string // the whole plan, or parts of the refusal and its advice, separated by |
	}{
		{"a corrupt follower", again("m3"), healthy(3, corrupt, hashed("aab")), "remove_member m3, disarm_corrupt, " + join},
		{"without an alarm", again("m3"), healthy(3, hashed("aab")), "remove_member m3, " + join},
		{"it is stopped", again("m3"), healthy(3, corrupt, down(3), hashed("aa-")), "remove_member m3, disarm_corrupt, " + join},
		{"it was removed", again("m3"), healthy(2, corrupt, hashed("aa")), "disarm_corrupt, " + join},
		{"it is a learner", RemoveFromCluster{"m3"}, healthy(3, corrupt, learner(3), hashed("aa-")), "remove_member m3, disarm_corrupt"},
		{"a second one is corrupt", again("m3"), healthy(5, corrupt, hashed("aabba")), "remove_member m3, " + join},
		{"another one is down", RemoveFromCluster{"m3"}, healthy(5, corrupt, down(4), hashed("aab-a")), "remove_member m3"},
		{"a learner remains", RemoveFromCluster{"m3"}, healthy(4, corrupt, learner(4), hashed("aab-")), "remove_member m3"},
		{"a member is added beside it", added, healthy(3, corrupt, hashed("aab")), "add_learner new"},
		{"a member moves", UpdatePeerURLs{"m3", []string{"http://new:2380"}}, healthy(3, corrupt, down(3)), "update_member m3"},
		{"the alarm is out of date", RepairCorrupt{}, healthy(3, full, corrupt, hashed("aaa")), "disarm_corrupt"},
		{"all is well", RepairCorrupt{}, healthy(3, hashed("aaa")), ""},

		{"the blamed follower", again("m2"), healthy(3, corrupt, hashed("aab")), "refused: m2 cannot be removed: it has the right data|" + replace3},
		{"a good one, while the other is stopped", RemoveFromCluster{"m2"}, healthy(5, corrupt, down(3), hashed("aa-aa")), "refused: m2 cannot be removed|" + replace3},
		{"a good one, while all agree", RemoveFromCluster{"m2"}, healthy(3, corrupt, hashed("aaa")), "refused: m2 cannot be removed|`etcd-monitor ctl repair corrupt`"},
		{"the leader is corrupt", again("m2"), healthy(3, corrupt, hashed("baa")), "refused: |" + move},
		{"the corrupt leader itself", RemoveFromCluster{"m1"}, healthy(3, corrupt, hashed("baa")), "refused: |" + move},
		{"the leader differs without an alarm", added, healthy(3, hashed("baa")), "refused: |" + move},
		{"a running learner's addition is resumed", AddToCluster{"m4", []string{"http://m4:2380"}, true}, healthy(4, learner(4), hashed("aab-")), "refused: |may have copied corrupt data"},
		{"a learner is promoted", Promote{"m4"}, healthy(4, learner(4), hashed("baa-")), "refused: |`etcd-monitor ctl member remove m4`"},
		{"the data were not compared", again("m3"), healthy(3, corrupt), "refused: |`etcd-monitor ctl repair corrupt`"},
		{"the alarm came later", added, healthy(3, hashed("aaa"), corrupt), "refused: |`etcd-monitor ctl repair corrupt`"},
		{"a mistyped name", Replace{"m9", added}, healthy(3, corrupt, hashed("aaa")), "refused: the cluster has no member|`etcd-monitor ctl member add new --peer-urls=http://new:2380 --promote`"},
		{"anything else", HandOver{"m2"}, healthy(3, corrupt), "refused: |`etcd-monitor ctl repair corrupt`"},

		{"all differ", again("m3"), healthy(3, hashed("abc")), "refused: |3 different copies|`etcd-monitor ctl repair corrupt --trust=MEMBER`"},
		{"the blamed follower was stopped", again("m2"), healthy(3, corrupt, down(2), hashed("b-a")), "refused: |no majority|m2 could not be compared: it is not responding"},
		{"two of five agree", RepairCorrupt{}, healthy(5, corrupt, down(4), down(5), hashed("aab--")), "refused: found no majority|one on m1 and m2, one on m3"},
		{"the only voter", RepairCorrupt{}, healthy(1, func(f *Facts) { f.StrayAlarms = []cluster.Alarm{{Type: cluster.Corrupt}} }, hashed("a")), "refused: |--trust=MEMBER"},
		{"one of two is trusted", RemoveFromCluster{"m2"}, healthy(2, corrupt, trust("m1"), hashed("ab")), "remove_member m2, disarm_corrupt"},
		{"the quorum needs the corrupt one", RepairCorrupt{}, healthy(3, corrupt, down(2), trust("m1"), hashed("a-b")), "refused: |`etcd-monitor ctl member remove m2 --trust=m1`"},
		{"a minority is trusted", again("m3"), healthy(3, trust("m1"), hashed("baa")), "refused: |the data on m1 does not match the data on a majority"},
		{"a dead member is trusted", RepairCorrupt{}, healthy(3, corrupt, down(2), trust("m2"), hashed("a-b")), "refused: --trust: |it is not responding"},

		{"a running learner is replaced, 3.5", again("m3"), healthy(3, learner(3), release("3.5.35")), "remove_member m3, " + join},
		{"a dead learner is in the way", again("m3"), healthy(4, down(3), learner(4), down(4)), "refused: |is not responding; remove it with `etcd-monitor ctl member remove m4`"},
		{"a working member keeps its address", again("m3"), healthy(3), "refused: |stop that member and replace it"},
		{"but not if the quorum needs it", again("m2"), healthy(2), "refused: |which the quorum needs: choose another"},
		{"the only member is removed", RemoveFromCluster{"m1"}, healthy(1), "refused: |`etcd-monitor ctl member replace m1 NAME --peer-urls=URL`"},
		{"a dead member has to go first", RemoveFromCluster{"m2"}, healthy(3, down(3)), "refused: |`etcd-monitor ctl member remove m3`"},
		{"the quorum would need an unseen learner", Promote{"m2"}, healthy(2, learner(2), unreached(2)), "refused: |add its client URL"},
		{"its addition is resumed", AddToCluster{"m2", []string{"http://m2:2380"}, true}, healthy(2, learner(2), unreached(2)), "refused: |add its client URL"},
		{"it would not", Promote{"m4"}, healthy(4, learner(4), unreached(4)), "promote_member m4"},
		{"no quorum", RemoveFromCluster{"m3"}, healthy(3, func(f *Facts) { f.HasQuorum = cluster.Known(false) }), "refused: |[quorum_lost]|`etcd-monitor ctl repair quorum`"},
		{
			"and its cause",
			RemoveFromCluster{"m2"},
			healthy(2, down(2), func(f *Facts) { f.HasQuorum, f.Members[1].Started = cluster.Known(false), false }),
			"refused: |[quorum_lost]|[member_unstarted]|Start m2 with the settings",
		},
	} {
		p := c.do.Plan(c.facts)
		got := in(p)
		if !strings.HasPrefix(c.want, "refused: ") {
			if got != c.want {
				t.Errorf("%s: %q, want %q", c.name, got, c.want)
			}
			continue
		}

		got += " " + strings.Join(p.Advice, " ")
		for part := range strings.SplitSeq(c.want, "|") {
			if !strings.Contains(got, part) || len(p.Steps) > 0 {
				t.Errorf("%s: %q lacks %q, or has steps: %v", c.name, got, part, p.Steps)
			}
		}
	}
}

// A hash that cannot be read does not block the plan, but causes a warning rather than counting as a match.
func TestPlanWarnsAboutUncomparedMember(t *testing.T) {
	f := healthy(3, hashed("aa-"))
	f.Data.Failed = map[cluster.ID]error{3: errors.New("timeout")}
	p := RemoveFromCluster{"m2"}.Plan(f)
	if !p.Allowed() || !strings.Contains(strings.Join(p.Advice, " "), "m3 could not be compared: timeout") {
		t.Errorf("%s: %q", in(p), p.Advice)
	}
}

// TestHashingAndLockingWorkDuringCorruptAlarm compares real members, and locks them under the alarm.
func TestHashingAndLockingWorkDuringCorruptAlarm(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	ctx, c := t.Context(), etcdtest.New(t, etcdtest.Options{})
	ours, other := open(t, c, "alice"), open(t, c, "bob")
	copies := func(when string, want int) {
		t.Helper()
		var f Facts
		etcdtest.Eventually(t, time.Minute, "all members are compared "+when, func() bool {
			var err error
			f, err = ours.Observe(ctx)
			etcdtest.OK(t, err)
			ours.compare(ctx, &f)
			return len(f.healthyVoters()) == 3 && len(f.fingerprints()) == 3
		})
		if groups := f.groupsByData(); len(groups) != want {
			t.Errorf("%s, there are %d copies, want %d: %v", when, len(groups), want, f.fingerprints())
		}
	}

	stop := c.StartWriters(t, 2, 10)
	copies("under load", 1)
	stop()

	// A member keeps the hash of a compaction in memory only, and returns it for that revision.
	put, err := c.Client(t).Put(ctx, "key", "value")
	etcdtest.OK(t, err)
	_, err = c.Client(t).Compact(ctx, put.Header.Revision, clientv3.WithCompactPhysical())
	etcdtest.OK(t, err)
	etcdtest.OK(t, c.Member(1).Restart(ctx))
	copies("after a compaction and a restart", 1)

	before, err := ours.lock(ctx, "defragment")
	etcdtest.OK(t, err)
	etcdtest.OK(t, c.RaiseAlarm(ctx, pb.AlarmType_CORRUPT, 0))
	etcdtest.OK(t, before.release(ctx))
	done(t, ours, RepairCorrupt{}, compared(t, ours, RepairCorrupt{}))
	etcdtest.OK(t, clean(ctx, ours))

	etcdtest.OK(t, c.Put(ctx, 3, 10))
	etcdtest.OK(t, c.Member(2).DropRevisions(ctx, 2))
	copies("after lost writes", 2)

	etcdtest.OK(t, c.RaiseAlarm(ctx, pb.AlarmType_CORRUPT, 0))
	testLock(t, ours, other)
}

// compared returns the plan of an operation for which the members are compared.
func compared(t *testing.T, c *Cluster, o Operation) Plan {
	t.Helper()
	f, err := c.Observe(t.Context())
	etcdtest.OK(t, err)
	return c.Plan(t.Context(), o, f, func(err error) { t.Error(err) })
}

func TestRepairCorruptReportsAgreementToPrograms(t *testing.T) {
	for name, c := range map[string]struct {
		facts              Facts
		data, warning      string
		compared, warnings int
	}{
		"all agree":      {facts: healthy(3, hashed("aaa")), data: "same", compared: 3},
		"the only voter": {facts: healthy(1, hashed("-")), data: "same", compared: 1},
		"one is down":    {facts: healthy(3, down(3), hashed("aa-")), data: "same", compared: 2, warnings: 1, warning: "m3"},
		"one differs":    {facts: healthy(3, hashed("aab")), data: "different", compared: 3, warnings: 1, warning: "m3 differs"},
		"only one hash":  {facts: healthy(3, hashed("a--")), data: "unknown", compared: 1},
		"an alarm":       {facts: healthy(3, corrupt, hashed("aaa")), data: "same", compared: 3, warnings: 1, warning: "CORRUPT"},
	} {
		p := RepairCorrupt{}.Plan(c.facts)
		a := p.Agreement
		if a.Data != c.data || len(a.Compared) != c.compared || len(a.Warnings) != c.warnings || !strings.Contains(strings.Join(a.Warnings, ""), c.warning) {
			t.Errorf("%s: %+v", name, a)
		}
		if advice := strings.Join(p.Advice, "\n"); strings.Contains(advice, "repair corrupt") {
			t.Errorf("%s: the command advises itself: %s", name, advice)
		}
	}
}
