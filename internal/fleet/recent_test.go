package fleet

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
)

// TestRecentViewReusesLastPollingRound: any number of concurrent callers cost etcd a single round.
func TestRecentViewReusesLastPollingRound(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		events := store.NewEvents(0, time.Now(), nil)
		f := New(Options{Events: events})
		defer f.Stop()
		s := settings(t, map[string]*fake.Cluster{"red": fake.New(t, 3)})
		etcdtest.OK(t, f.Apply(s))
		const hour = time.Hour
		first := f.Recent(t.Context(), hour)[0]
		if first.Health.State != cluster.Healthy || first.Rounds != 1 {
			t.Fatalf("the first caller got %+v of round %d", first.Health, first.Rounds)
		}
		for range 100 {
			v, err := f.RecentView(t.Context(), "red", hour)
			if err != nil || !v.Verdict.Start.Equal(first.Verdict.Start) || f.monitors[0].observer.Rounds() != 1 {
				t.Fatalf("another round: %v, %v, then %v", err, first.Verdict.Start, v.Verdict.Start)
			}
		}
		if v, _ := f.RecentView(t.Context(), "red", 0); v.Rounds != 2 || !v.Verdict.Start.After(first.Verdict.Start) {
			t.Errorf("a caller that accepts no age got round %d of %v", v.Rounds, v.Verdict.Start)
		}
		s.Clusters[0].Labels = map[string]string{"env": "other"}
		etcdtest.OK(t, f.Apply(s))
		if v, _ := f.RecentView(t.Context(), "red", hour); v.Labels["env"] != "other" {
			t.Errorf("after a reload the labels are %v", v.Labels)
		}
		if _, err := f.RecentView(t.Context(), "blue", hour); !errors.Is(err, ErrUnknownCluster) {
			t.Errorf("unknown cluster: %v", err)
		}
		if list, _ := events.List(store.EventFilter{}); len(list) != 1 || list[0].Type != store.ClusterConnected || list[0].Cluster != "red" {
			t.Errorf("events: %+v", list)
		}
	})
}

// After two of three members stop responding, only very recent rounds may report a healthy cluster.
// While the outage lasts, callers do not wait for the unresponsive members.
func TestStaleHealthyViewIsNotServedInOutage(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 3)
		f := New(Options{})
		defer f.Stop()
		etcdtest.OK(t, f.Apply(settings(t, map[string]*fake.Cluster{"red": c})))
		if v := f.Recent(t.Context(), 0)[0]; v.Health.State != cluster.Healthy {
			t.Fatalf("it begins with %+v", v.Health)
		}
		c.Server(0).SetScript(fake.Script{Before: fake.Silent})
		c.Server(1).SetScript(fake.Script{Before: fake.Silent})
		c.Server(2).SetScript(fake.Script{Before: func(ctx context.Context, method string) error {
			if strings.HasSuffix(method, "Range") { // it has no quorum for its reads
				return fake.Silent(ctx, method)
			}
			return nil
		}})
		for end := time.Now().Add(10 * time.Second); ; time.Sleep(10 * time.Millisecond) {
			asked := time.Now()
			v := f.Recent(t.Context(), time.Second)[0]
			if age := asked.Sub(v.Verdict.Start); v.Health.State == cluster.Healthy && age > 1500*time.Millisecond {
				t.Fatalf("healthy, from a round that began %v before the request", age)
			}
			if v.Verdict.HasQuorum.OK && !v.Verdict.HasQuorum.V {
				break
			}
			if asked.After(end) {
				t.Fatalf("still %+v", v.Health)
			}
		}
	})
}

// Old Views are repeated only if they cannot mislead.
func TestCachedViewIsReusedOnlyIfNotMisleading(t *testing.T) {
	view := func(quorum bool, up ...bool) *View {
		v := &View{Health: check.Health{State: cluster.Degraded}}
		v.Verdict.HasQuorum = cluster.Opt[bool]{V: quorum, OK: true}
		for i, up := range up {
			v.Verdict.Members = append(v.Verdict.Members, cluster.Member{ID: cluster.ID(i + 1), Up: cluster.Opt[bool]{V: up, OK: true}})
		}
		return v
	}
	now := time.Now()
	for _, c := range []struct {
		quorum bool
		age    time.Duration
		want   bool
	}{
		{true, time.Second, true},
		{true, 2 * time.Second, false},
		{false, 10 * time.Second, true},
		{false, 13 * time.Second, false},
	} {
		v := view(c.quorum)
		v.Verdict.Start = now.Add(-c.age)
		if got := v.recentEnough(now); got != c.want {
			t.Errorf("quorum %v, %v old: harmless %v", c.quorum, c.age, got)
		}
	}
	old := view(true, true, true, false)
	for _, c := range []struct {
		soFar *View
		want  bool
	}{
		{view(true, true, true, false), true},
		{view(true, true, false, true), false},
		{view(false, true, true, false), false},
		{view(true), false},
	} {
		if got := c.soFar.confirms(old); got != c.want {
			t.Errorf("%+v confirms %+v: %v", c.soFar.Verdict, old.Verdict, got)
		}
	}
}

// Detecting one failed member quickly must not cause distant members to be reported as down before
// they can respond.
func TestDeadMemberDoesNotCutOffDistantMembers(t *testing.T) {
	t.Parallel()
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 3)
		etcdtest.OK(t, c.Server(2).SetConnMode(fake.Refuse))
		for i := range 2 {
			c.Server(i).SetScript(fake.Script{Delay: 150 * time.Millisecond})
		}
		f := New(Options{})
		defer f.Stop()
		etcdtest.OK(t, f.Apply(settings(t, map[string]*fake.Cluster{"red": c})))
		for range 3 {
			asked := time.Now()
			v := f.Recent(t.Context(), 0)[0]
			if took := time.Since(asked); took >= UnresponsiveAfter {
				t.Errorf("the caller waited for %v", took)
			}
			if !v.Verdict.HasQuorum.V || v.Health.State != cluster.Degraded {
				t.Errorf("%+v", v.Health)
			}
			time.Sleep(maxHealthyAge)
		}
	})
}

// Without scrapes, the last round is usually too old to show, and a new one needs two seconds to prove the loss.
func TestInfrequentRequestsStillSeeQuorumLoss(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*fake.Server){"killed": (*fake.Server).Kill, "frozen": (*fake.Server).Freeze} {
		t.Run(name, func(t *testing.T) {
			simulated.Run(t, func(t *testing.T) {
				c := fake.New(t, 3)
				f := New(Options{})
				defer f.Stop()
				s := settings(t, map[string]*fake.Cluster{"red": c})
				s.Schedule = Schedule{HealthInterval: 30 * time.Second, MetricsInterval: 30 * time.Second}
				etcdtest.OK(t, f.Apply(s))
				f.Start()
				f.Views(t.Context())

				fault(c.Server(1))
				fault(c.Server(2))
				for pause := 4 * time.Second; pause < 40*time.Second; pause += 700 * time.Millisecond {
					time.Sleep(pause)
					if v := f.Recent(t.Context(), time.Second)[0]; !cluster.IsFalse(v.Verdict.HasQuorum) {
						t.Fatalf("after a pause of %v: %s", pause, v.Health.Summary())
					}
				}
			})
		})
	}
}
