package ops

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}

// open returns the cluster, configured with its first endpoints.
func open(t testing.TB, c *etcdtest.Cluster, by string) *Cluster {
	t.Helper()
	endpoints, err := config.ParseEndpoints(c.Endpoints(), false)
	etcdtest.OK(t, err)
	ours, err := Open(Options{
		Cluster:  config.Cluster{Name: "test", Endpoints: endpoints, DialTimeout: 5 * time.Second, DiscoverMembers: true},
		By:       by,
		Timeouts: Timeouts{Check: 20 * time.Second, Settle: time.Minute, Start: time.Minute},
	})
	etcdtest.OK(t, err)
	t.Cleanup(ours.Close)
	return ours
}

// onEveryRelease runs a test on a cluster of each supported release.
func onEveryRelease(t *testing.T, o etcdtest.Options, test func(*testing.T, *etcdtest.Cluster)) {
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			o := o
			if release != "3.7" {
				o.Binary = etcdtest.Binary(t, release)
			}
			test(t, etcdtest.New(t, o))
		})
	}
}

// planned queries the cluster and returns the plan.
func planned(t testing.TB, c *Cluster, o Operation) Plan {
	t.Helper()
	f, err := c.Observe(t.Context())
	etcdtest.OK(t, err)
	p := o.Plan(f)
	text, err := json.MarshalIndent(p, "", "  ")
	etcdtest.OK(t, err)
	t.Logf("%s", text)
	return p
}

// done runs a plan that must succeed.
func done(t testing.TB, c *Cluster, o Operation, p Plan) Result {
	t.Helper()
	if len(p.Refusals) > 0 {
		t.Fatalf("refused: %q", p.Refusals)
	}
	r, err := c.Run(t.Context(), o, p, nil)
	etcdtest.OK(t, err)
	text, err := json.MarshalIndent(r, "", "  ")
	etcdtest.OK(t, err)
	t.Logf("%s", text)
	return r
}

// TestOperationsRecoverRealClusterFromFullQuota takes one cluster through the operations, up to its quota and
// back.
func TestOperationsRecoverRealClusterFromFullQuota(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{QuotaBytes: 64 << 20})
	ours := open(t, c, "alice")
	fill(t, c, 3)

	t.Run("lock", func(t *testing.T) { testLock(t, ours, open(t, c, "bob")) })
	compact := CompactHistory{Keep: 10}
	done(t, ours, compact, planned(t, ours, compact))
	defragment := Defragment{}
	leader, err := c.Leader(t.Context())
	etcdtest.OK(t, err)
	p := planned(t, ours, defragment)
	if n := len(p.Steps); n != 3 || p.Steps[2].Member != c.Member(leader).Name() {
		t.Errorf("the leader is not last: %+v", p.Steps)
	}
	r := done(t, ours, defragment, p)
	if r.Gained < 1<<20 {
		t.Errorf("gained %d bytes", r.Gained)
	}
	etcdtest.OK(t, c.RaiseNoSpace(t.Context()))
	t.Run("lock without space", func(t *testing.T) { testLock(t, ours, open(t, c, "bob")) })
	etcdtest.OK(t, ours.updateSizes(t.Context()))
	if roles, err := c.Client(t).RoleList(t.Context()); err != nil || len(roles.Roles) > 0 {
		t.Errorf("updating the sizes has left %v: %v", roles, err)
	}
	repair := RepairNoSpace{}
	done(t, ours, repair, planned(t, ours, repair))
	_, err = c.Client(t).Put(t.Context(), "a", "b")
	etcdtest.OK(t, err)
	usage, err := ours.keyUsage(t.Context())
	etcdtest.OK(t, err)
	prefixes := usage.Prefixes
	if len(prefixes) < 11 || !strings.HasPrefix(prefixes[0].Prefix, "etcdtest/fill/m") || prefixes[1].Keys != 10 || prefixes[1].Bytes < 800<<10 || prefixes[1].Writes != 3 {
		t.Errorf("the largest prefixes are %+v", prefixes)
	}
	t.Run("jobs", func(t *testing.T) { testJobs(t, ours) })
	t.Run("members", func(t *testing.T) { testMembers(t, c, ours) })
	etcdtest.OK(t, clean(t.Context(), ours))
	t.Run("lost quorum", func(t *testing.T) { testLostQuorum(t, c, ours) })
}

// testMembers adds a member that never starts, promotes another one, and removes
// the leader.
func testMembers(t *testing.T, c *etcdtest.Cluster, ours *Cluster) {
	ghost := AddToCluster{Member: "ghost", PeerURLs: []string{"http://127.0.0.1:1"}}
	added := done(t, ours, ghost, planned(t, ours, ghost)).Steps[0].ID
	remove := RemoveFromCluster{added}
	done(t, ours, remove, planned(t, ours, remove))
	m, err := c.AddLearner(t.Context())
	etcdtest.OK(t, err)
	promote := Promote{m.Name()}
	done(t, ours, promote, planned(t, ours, promote))
	leader, err := c.Leader(t.Context())
	etcdtest.OK(t, err)
	remove.Member = c.Member(leader).Name()
	if r := done(t, ours, remove, planned(t, ours, remove)); len(r.Steps) != 2 {
		t.Errorf("removing the leader takes %d steps", len(r.Steps))
	}
}

// testLostQuorum kills the majority, and reads the logs of the dead members.
func testLostQuorum(t *testing.T, c *etcdtest.Cluster, ours *Cluster) {
	f, err := ours.Observe(t.Context())
	etcdtest.OK(t, err)
	killed := 0
	for _, m := range c.Members() {
		if v := f.Member(cluster.ID(m.ID())); v == nil || !v.Listed || killed == 2 {
			continue
		}
		etcdtest.OK(t, m.Kill())
		d, err := datadir.ReadWithLog(m.DataDir(), "", t.TempDir())
		etcdtest.OK(t, err)
		l := d.Log
		if st := f.Member(l.Member); st == nil || st.ID != cluster.ID(m.ID()) || l.Cluster != f.MainCluster || l.Commit+100 < st.Status.RaftIndex.V || l.Term == 0 || d.Damage != "" || len(d.Database.Members) != len(f.List) {
			t.Errorf("the log of %s has %+v", m.Name(), l)
		}
		killed++
	}
	etcdtest.Eventually(t, 30*time.Second, "the lost quorum is detected", func() bool {
		f, err = ours.observe(t.Context())
		return err == nil && f.HasQuorum.OK && !f.HasQuorum.V
	})
	if p := (Defragment{Outage: true}).Plan(f); p.Allowed() {
		t.Errorf("plan without a quorum: %+v", p)
	}
}

// fill overwrites the same eight megabytes that many times.
func fill(t testing.TB, c *etcdtest.Cluster, times int) {
	t.Helper()
	client := c.Client(t)
	value := strings.Repeat("x", 80<<10)
	for range times {
		for i := range 10 {
			var puts []clientv3.Op
			for k := range 10 {
				puts = append(puts, clientv3.OpPut(fmt.Sprintf("/fill/%d/%d", i, k), value))
			}
			etcdtest.Eventually(t, time.Minute, "a write succeeds", func() bool { // on a busy machine, some writes time out
				_, err := client.Txn(t.Context()).Then(puts...).Commit()
				return err == nil
			})
		}
	}
}

// clean returns an error if an operation left something behind.
func clean(ctx context.Context, c *Cluster) error {
	left, err := c.holders(ctx)
	if err == nil && len(left) > 0 {
		err = errors.New("left behind: " + left[0])
	}
	return err
}

// testLock: only one operation runs at a time, and the error for the second one
// names the holder of the lock.
func testLock(t *testing.T, one, two *Cluster) {
	for _, c := range []*Cluster{one, two} {
		_, err := c.Observe(t.Context())
		etcdtest.OK(t, err)
	}
	first, err := one.lock(t.Context(), "defragment")
	etcdtest.OK(t, err)
	_, err = two.lock(t.Context(), "compact")
	if locked, ok := errors.AsType[Locked](err); !ok || locked.Holder.By != "alice" || locked.Holder.Operation != "defragment" || time.Since(locked.Holder.Since) > time.Minute {
		t.Errorf("the second operation returned %v", err)
	}
	etcdtest.OK(t, first.checkHeld(t.Context()))
	holders, err := two.Holders(t.Context())
	etcdtest.OK(t, err)
	if len(holders) != 1 || holders[0].By != "alice" {
		t.Errorf("the lock is held by %v", holders)
	}
	etcdtest.OK(t, two.Unlock(t.Context(), []Holder{{ID: "one that has ended"}}))
	etcdtest.OK(t, first.checkHeld(t.Context()))
	etcdtest.OK(t, two.Unlock(t.Context(), holders))
	if !errors.Is(first.checkHeld(t.Context()), errLockLost) {
		t.Error("the first one does not notice that it has lost the lock")
	}
	again, err := two.lock(t.Context(), "compact")
	etcdtest.OK(t, err)
	etcdtest.OK(t, first.release(t.Context())) // this must not release another operation's lock
	etcdtest.OK(t, again.checkHeld(t.Context()))
	etcdtest.OK(t, again.release(t.Context()))
	etcdtest.OK(t, clean(t.Context(), one))
}

// testJobs plans and starts an operation as the API does. It can be started only
// once.
func testJobs(t *testing.T, ours *Cluster) {
	j := NewJobs(slog.New(slog.DiscardHandler), nil)
	defer j.Stop()
	c := ours.opts.Cluster
	if _, err := j.Plan(t.Context(), c, "carol", Defragment{}); !errors.Is(err, ErrNoOperations) {
		t.Errorf("without a login for operations: %v", err)
	}
	c.Operations.Enabled = true
	job, err := j.Plan(t.Context(), c, "carol", Defragment{})
	etcdtest.OK(t, err)
	_, err = j.StartThen(c, job.ID, "carol", nil)
	etcdtest.OK(t, err)
	if _, err := j.StartThen(c, job.ID, "carol", nil); !errors.Is(err, ErrAlreadyStarted) {
		t.Errorf("a second start: %v", err)
	}
	etcdtest.Eventually(t, time.Minute, "the operation has ended", func() bool { return j.List()[0].State != Running })
	job = j.List()[0]
	text, err := json.MarshalIndent(job, "", "  ")
	etcdtest.OK(t, err)
	t.Logf("%s", text)
	if job.State != Done || len(job.Result.Steps) != len(job.Plan.Steps) {
		t.Error("the operation did not succeed")
	}
}

// TestLockNeedsRoot: without the permission, nothing says that a lock was left
// behind.
func TestLockNeedsRoot(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{Members: 1})
	etcdtest.OK(t, e.EnableAuth(t.Context(), etcdtest.Auth{RootPassword: "secret", Users: []etcdtest.User{{Name: "watcher", Password: "w"}}}))
	c, err := Open(Options{Cluster: config.Cluster{
		Name: "test", Endpoints: e.Endpoints(), DialTimeout: time.Second, Auth: config.Auth{Username: "watcher", Password: "w"},
	}, By: "alice"})
	etcdtest.OK(t, err)
	t.Cleanup(c.Close)
	_, err = c.Observe(t.Context())
	etcdtest.OK(t, err)
	if _, err := c.lock(t.Context(), "defragment"); err == nil || !strings.Contains(err.Error(), "the root role") || strings.Contains(err.Error(), "unlock") {
		t.Errorf("as a user without any role: %v", err)
	}
}

// TestPlanExplainsPasswordWithheldWithoutTLS: a password is not sent to a discovered address without TLS. The
// plan says that, and does not call the members unreachable.
func TestPlanExplainsPasswordWithheldWithoutTLS(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{Members: 3, Auth: etcdtest.Auth{RootPassword: "secret"}})
	ours, err := Open(Options{Cluster: config.Cluster{
		Name: "test", Endpoints: []string{c.Member(0).ClientURL()}, DialTimeout: 5 * time.Second, DiscoverMembers: true,
		Auth: config.Auth{Username: "root", Password: "secret"},
	}})
	etcdtest.OK(t, err)
	defer ours.Close()
	p := planned(t, ours, Defragment{})
	want := "no password is sent to " + c.Member(1).ClientURL() + ", which was discovered and does not use TLS: add it to the endpoints"
	if text := strings.Join(p.Refusals, "; "); !strings.Contains(text, want) {
		t.Errorf("%s, want %s", text, want)
	}
}
