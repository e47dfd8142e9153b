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

// A compaction at the revision of a member that is ahead misses the others. Every operation gets a
// new connection, as a command does, so it has to find the difference in its first round.
func TestOperationsHandleDivergedRevisions(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	ctx, c := t.Context(), etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	etcdtest.OK(t, c.Put(ctx, 30, 10))
	etcdtest.OK(t, c.Member(1).DropRevisions(ctx, 10))
	etcdtest.OK(t, c.Member(2).DropRevisions(ctx, 10))
	watching := open(t, c, "bob")
	etcdtest.Eventually(t, time.Minute, "all members serve", func() bool {
		f, err := watching.Observe(ctx)
		return err == nil && len(f.healthyVoters()) == 3
	})

	ahead := c.Client(t, c.Endpoints()[0])
	got, err := ahead.Get(ctx, "key")
	etcdtest.OK(t, err)
	_, err = ahead.Compact(ctx, got.Header.Revision, clientv3.WithCompactPhysical())
	etcdtest.OK(t, err)

	for _, o := range []Operation{RepairCorrupt{}, Defragment{}, CompactHistory{}} {
		p := compared(t, open(t, c, "alice"), o)
		if text := in(p) + strings.Join(p.Advice, " "); !strings.Contains(text, "m0 has different data from") {
			t.Errorf("%s does not name the member: %s", o.Name(), text)
		}
	}

	etcdtest.OK(t, c.RaiseAlarm(ctx, pb.AlarmType_NOSPACE, 0)) // The lock then writes no key.
	ours, o := open(t, c, "alice"), CompactHistory{IgnoreWatchers: true}
	done(t, ours, o, compared(t, ours, o))
	if _, err := c.Client(t, c.Endpoints()[1]).Get(ctx, "key", clientv3.WithRev(got.Header.Revision-11)); err == nil {
		t.Error("the members with the lower revision still have their history")
	}
	if p := compared(t, open(t, c, "alice"), RepairCorrupt{}); !strings.Contains(in(p), "m0 has different data from m1 and m2") {
		t.Errorf("after the compaction: %s %q", in(p), p.Advice)
	}
}

func compactedAt(id cluster.ID, revision float64) change {
	return func(f *Facts) { f.Digests[id].Values[1].Value = revision }
}

// A plan without steps or refusals says that there is nothing to do, and its command succeeds.
func TestUnknownStateIsNotReportedAsNothingToDo(t *testing.T) {
	failed := func(f *Facts) { f.Data.Failed = map[cluster.ID]error{3: errors.New("timeout")} }
	unsized := func(f *Facts) { f.Member(3).Status.DBInUse = cluster.Opt[int64]{} }
	third, byQuota := Defragment{Members: []string{"m3"}}, Defragment{}
	byQuota.MinQuotaShare = 0.8

	for _, c := range []struct {
		name  string
		do    Operation
		facts Facts
		want  string
	}{
		{"a hash is missing", RepairCorrupt{}, healthy(3, hashed("aa-"), failed), "refused: the data of m3 could not be compared: timeout"},
		{"a member is down", RepairCorrupt{}, healthy(3, down(3), hashed("aa-")), "refused: the data of m3 could not be compared: it is not responding"},
		{"a learner", RepairCorrupt{}, healthy(2, learner(2), hashed("a-")), "refused: the data of m2 could not be compared: learners"},
		{"the chosen member is down", third, healthy(3, down(3)), "refused: it is unknown whether m3"},
		{"its size is unknown", third, healthy(3, unsized), "refused: it is unknown whether m3"},
		{"its quota is unknown", byQuota, healthy(3, func(f *Facts) { delete(f.Quotas, 3) }), "refused: it is unknown whether m3"},
		{"a member has missed a compaction", CompactHistory{}, healthy(3, compactedAt(1, 50_000)), "compact"},
		{"its last one is unknown", CompactHistory{Keep: 49_500, IgnoreWatchers: true}, healthy(3, func(f *Facts) { delete(f.Digests, 3) }), "compact"},
		{"the leader is not listed", HandOver{"m2"}, healthy(3, func(f *Facts) { f.Leader.Leader = 9 }), "refused: the leader is unknown"},
	} {
		if got := in(c.do.Plan(c.facts)); !strings.HasPrefix(got, c.want) {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
	}
}

// Waiting does not shrink a healthy member that stores more than the others.
func TestOversizedMemberPromptsDataComparison(t *testing.T) {
	f := healthy(3, sized(8, 8, 1), sized(399, 399, 2, 3))
	if got := f.checkSpace(RepairNoSpace{}).Error(); strings.Contains(got, "Wait") || !strings.Contains(got, "  etcd-monitor ctl repair corrupt\n") {
		t.Error(got)
	}
}
