package observe

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// hashRecorder records which members were asked for a hash, in order, and how many at
// once.
type hashRecorder struct {
	mu        sync.Mutex // guards the fields below
	order     []int
	now, most int
}

// at returns the script with which member i responds when asked for its hash.
func (h *hashRecorder) at(i int, do func(context.Context) error) fake.Script {
	return fake.Script{Before: func(ctx context.Context, method string) error {
		if method != "Maintenance/HashKV" {
			return nil
		}
		h.mu.Lock()
		h.order, h.now = append(h.order, i), h.now+1
		h.most = max(h.most, h.now)
		h.mu.Unlock()
		defer func() {
			h.mu.Lock()
			defer h.mu.Unlock()
			h.now--
		}()
		return do(ctx)
	}}
}

// While a member hashes its keyspace, it applies nothing. So members are asked
// one at a time, the leader last, and none after one that takes too long.
func TestHashCheckQueriesMembersInTurnLeaderLast(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		soon := func(ctx context.Context) error { background.Sleep(ctx, 5*time.Millisecond); return nil }
		hangs := func(ctx context.Context) error { <-ctx.Done(); return ctx.Err() }
		denied := func(context.Context) error { return rpctypes.ErrGRPCPermissionDenied }
		compacted := func(context.Context) error { return rpctypes.ErrGRPCCompacted }
		for _, test := range []struct {
			name   string
			do     [3]func(context.Context) error
			asked  []int
			hashes int
			err    bool
		}{
			{"all respond", [3]func(context.Context) error{soon, soon, soon}, []int{1, 2, 0}, 3, false},
			{"one is slow: the leader is not asked", [3]func(context.Context) error{soon, soon, hangs}, []int{1, 2}, 1, true},
			{"one rejects the call", [3]func(context.Context) error{soon, denied, soon}, []int{1, 2, 0}, 2, true},
			{"compacted meanwhile", [3]func(context.Context) error{soon, soon, compacted}, []int{1, 2}, 1, true},
		} {
			f := fake.New(t, 3)
			c := newObserver(t, f.Endpoints())
			v := wantHealthy(t, c, 3)
			var h hashRecorder
			for i, do := range test.do {
				f.Server(i).SetScript(h.at(i, do))
			}
			got, err := c.Hashes(t.Context(), v)
			h.mu.Lock() // a server may continue after its client has given up
			if !slices.Equal(h.order, test.asked) || h.most != 1 {
				t.Errorf("%s: asked %v, up to %d at once; want %v", test.name, h.order, h.most, test.asked)
			}
			h.mu.Unlock()
			if len(got) != test.hashes || (err != nil) != test.err || errors.Is(err, ErrCompacted) != (test.name == "compacted meanwhile") {
				t.Errorf("%s: %d hashes, %v", test.name, len(got), err)
			}
		}
	})
}

// Real members return equal hashes, and a recognizable error if the revision was
// compacted.
func TestHashesMatchOnRealEtcd(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{})
	etcdtest.OK(t, e.Put(t.Context(), 10, 10))
	c := newObserver(t, e.Endpoints())
	v := wantHealthy(t, c, 3)
	hashes, err := c.Hashes(t.Context(), v)
	if err != nil || len(hashes) != 3 || cluster.Diverged(hashes) != cluster.Known(false) {
		t.Errorf("%+v, %v", hashes, err)
	}
	etcdtest.OK(t, e.Put(t.Context(), 10, 10))
	_, err = e.Client(t).Compact(t.Context(), v.Members[0].Status.Revision.V+5)
	etcdtest.OK(t, err)
	// Members that have not applied the compaction yet still return their hash.
	etcdtest.Eventually(t, startsWithin, "no member to have the compacted revision", func() bool {
		hashes, err = c.Hashes(t.Context(), v)
		return errors.Is(err, ErrCompacted) && len(hashes) == 0
	})
}

// A member that is ahead may have compacted the other members' revision long ago, so retrying would
// not help.
func TestHashCheckDoesNotBlameCompactionIfDiverged(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	ctx, e := t.Context(), etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	etcdtest.OK(t, e.Put(ctx, 20, 10))
	etcdtest.OK(t, e.Member(2).DropRevisions(ctx, 10))
	ahead := e.Client(t, e.Endpoints()[0])
	got, err := ahead.Get(ctx, "key")
	etcdtest.OK(t, err)
	_, err = ahead.Compact(ctx, got.Header.Revision)
	etcdtest.OK(t, err)

	c := newObserver(t, e.Endpoints())
	v := c.Observe(ctx).Verdict // Like that of diagnose, it is the first round.
	if hashes, err := c.Hashes(ctx, v); len(hashes) > 0 || err == nil || errors.Is(err, ErrCompacted) {
		t.Errorf("%v, %v", hashes, err)
	}
}

// etcd reads the revision and the applied index of a status at different moments, so under load
// they can contradict those of another member.
func TestHashCheckReportsCompactionUnderLoad(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		f := fake.New(t, 3)
		c := newObserver(t, f.Endpoints())
		f.Server(0).SetScript(fake.Script{Status: func(r *pb.StatusResponse) { r.Header.Revision += 3 }})
		f.Server(1).SetScript(new(hashRecorder).at(1, func(context.Context) error { return rpctypes.ErrGRPCCompacted }))

		if _, err := c.Hashes(t.Context(), wantHealthy(t, c, 3)); !errors.Is(err, ErrCompacted) {
			t.Errorf("got %v, want a compaction", err)
		}
	})
}
