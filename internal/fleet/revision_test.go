package fleet

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/check"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest/fake"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/simulated"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// revisionRig is a fleet of one cluster that makes rounds only when it is asked.
type revisionRig struct {
	*Fleet

	t      *testing.T
	events *store.Events
}

func newRevisionRig(t *testing.T, o Options, endpoints []string, auth config.Auth) revisionRig {
	t.Helper()
	urls, err := config.ParseEndpoints(endpoints, false)
	etcdtest.OK(t, err)
	o.Events = store.NewEvents(100_000, time.Now(), nil)
	f := New(o)
	t.Cleanup(f.Stop)
	etcdtest.OK(t, f.Apply(Settings{
		Clusters: []config.Cluster{{
			Name: "test", Endpoints: urls, DialTimeout: 5 * time.Second, Auth: auth, Network: simulated.Network(t),
		}},
		Schedule: Schedule{HealthInterval: time.Hour, MetricsInterval: time.Hour},
	}))
	return revisionRig{f, t, o.Events}
}

// until makes rounds until the View is as wanted.
func (m revisionRig) until(what string, wanted func(*View) bool) (v View) {
	m.t.Helper()
	etcdtest.Eventually(m.t, time.Minute, what, func() bool {
		v = m.Views(m.t.Context())[0]
		return wanted(&v)
	})
	return v
}

// readsAll makes rounds until one has read the revisions of that many members.
func (m revisionRig) readsAll(members int) View {
	m.t.Helper()
	return m.until("the revisions of all members", func(v *View) bool {
		return len(v.Mark.Read) == members && v.Verdict.VotersConfirmed == cluster.Known(members)
	})
}

// reports makes rounds until the cluster is unhealthy for that reason.
func (m revisionRig) reports(code, member string) {
	m.t.Helper()
	m.until(code, func(v *View) bool {
		return v.Health.State == cluster.Unhealthy && slices.ContainsFunc(v.Health.Findings, func(r check.Finding) bool {
			return string(r.ID) == code && r.Member == member
		})
	})
}

// found checks the events about the revision so far.
func (m revisionRig) found(when string, want ...string) {
	m.t.Helper()
	etcdtest.Eventually(m.t, time.Minute, "no event waits for its cause", func() bool {
		waiting, err := withMonitor(m.Fleet, "test", func(m *monitor) int {
			m.recordMu.Lock()
			defer m.recordMu.Unlock()
			return len(m.journal.queue) + len(m.journal.held)
		})
		return err == nil && waiting == 0
	})

	events, _ := m.events.List(store.EventFilter{Types: []store.EventType{store.RevisionWentBack, store.MemberDataDiffers}})
	var got []string
	for _, e := range events {
		got = append(got, strings.TrimSpace(string(e.Type)+" "+e.Member))
	}
	if !slices.Equal(got, want) {
		m.t.Fatalf("%s: want the events %q, got %+v", when, want, events)
	}
}

func TestRevisionCheckOnRealEtcd(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	t.Run("root", func(t *testing.T) { t.Parallel(); revisionOfEtcd(t, "", false) })
	t.Run("without a role", func(t *testing.T) { t.Parallel(); revisionOfEtcd(t, "", true) })
}

// TestSoakRevisionCheckOnOldReleases does the same with older releases.
func TestSoakRevisionCheckOnOldReleases(t *testing.T) {
	suite.Soak(t, "takes minutes")
	for _, release := range []string{"3.5", "3.6"} {
		t.Run(release, func(t *testing.T) { revisionOfEtcd(t, etcdtest.Binary(t, release), false) })
	}
}

// revisionOfEtcd takes one cluster through all the ways to lose data.
func revisionOfEtcd(t *testing.T, binary string, roleless bool) {
	t.Helper()
	ctx, o, auth := t.Context(), etcdtest.Options{Binary: binary, LogLevel: "error"}, config.Auth{}
	if roleless {
		o.Auth = etcdtest.Auth{RootPassword: "root", Users: []etcdtest.User{{Name: "monitor", Password: "secret"}}}
		o.ExtraFlags = []string{"--bcrypt-cost=4"}
		auth = config.Auth{Username: "monitor", Password: "secret"}
	}
	c := etcdtest.New(t, o)
	etcdtest.OK(t, c.Put(ctx, 20, 1))
	old, err := c.Snapshot(ctx)
	etcdtest.OK(t, err)
	etcdtest.OK(t, c.Put(ctx, 200, 1))
	m := newRevisionRig(t, Options{}, c.Endpoints(), auth)
	v := m.readsAll(3)
	if denied := v.Verdict.Members[0].Read.Outcome == cluster.ReadDenied; denied != roleless || v.Mark.Revision != 221 {
		t.Fatalf("the read is denied: %v; %+v", denied, v.Mark)
	}

	etcdtest.OK(t, c.Rewind(ctx, old, 1000))
	m.until("the bumped revision", func(v *View) bool { return v.Mark.Revision == 1021 })
	etcdtest.OK(t, c.Put(ctx, 200, 1))
	m.readsAll(3)
	m.found("a restore with a bump")

	etcdtest.OK(t, c.Member(2).DropRevisions(ctx, 195))
	m.reports("member_data_differs", "m2")
	m.found("a member lacks keys", "member_data_differs m2")

	etcdtest.OK(t, c.Rewind(ctx, old, 0))
	m.reports("revision_went_back", "")
	etcdtest.OK(t, c.Put(ctx, 50, 1))
	if v := m.readsAll(3); len(v.Mark.Findings) != 1 {
		t.Errorf("after a restore: %+v", v.Mark.Findings)
	}
	m.found("a restore", "member_data_differs m2", "revision_went_back")

	before := v.Mark.Cluster
	etcdtest.OK(t, c.Restore(ctx, old, 0, 1, 2))
	m.until("another cluster", func(v *View) bool { return v.Mark.Cluster != before && v.Health.State == cluster.Healthy })
	m.found("a new cluster ID", "member_data_differs m2", "revision_went_back")

	if !roleless { // an empty cluster has no users
		etcdtest.OK(t, c.Rewind(ctx, "", 0))
		m.reports("revision_went_back", "")
		m.found("a wipe", "member_data_differs m2", "revision_went_back", "revision_went_back")
	}
}

// The member that lacks keys is above the mark in every round, because the test waits for that.
func TestRevisionCheckFindsDivergenceUnderLoad(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	etcdtest.OK(t, c.Put(t.Context(), 200, 1))
	etcdtest.OK(t, c.Member(1).DropRevisions(t.Context(), 50))
	defer c.StartWriters(t, 8, 10)()

	m := newRevisionRig(t, Options{}, c.Endpoints(), config.Auth{})
	m.until("the finding", func(v *View) bool {
		etcdtest.Eventually(t, time.Minute, "the member to pass the mark", func() bool {
			st, err := c.Member(1).Status(t.Context())
			return err == nil && st.Header.Revision > v.Mark.Revision
		})
		return len(v.Mark.Findings) > 0
	})
	m.found("under load", "member_data_differs m1")
}

func TestRevisionCheckMakesNoExtraRequests(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		c := fake.New(t, 3)
		m := newRevisionRig(t, Options{}, c.Endpoints(), config.Auth{})
		m.readsAll(3)
		before := c.Calls()
		for range 10 {
			m.Views(t.Context())
		}
		after := c.Calls()
		if reads, statuses := after["KV/Range"]-before["KV/Range"], after["Maintenance/Status"]-before["Maintenance/Status"]; reads != 30 || statuses != 30 {
			t.Errorf("ten rounds made %d reads and %d Status calls", reads, statuses)
		}
	})
}

// TestSoakRevisionCheckAddsNoReadsUnderLoad counts the reads of rounds that follow each other at once under load, which is
// when Status is most likely to raise a false suspicion. A confirmation would make 18 or more.
func TestSoakRevisionCheckAddsNoReadsUnderLoad(t *testing.T) {
	suite.Soak(t, "needs the whole machine")
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	stop := c.StartWriters(t, 16, 10)
	m := newRevisionRig(t, Options{}, c.Endpoints(), config.Auth{})
	first, last := m.readsAll(3), View{}
	for range 300 {
		last = m.Views(t.Context())[0]
	}

	rounds, reads := last.Rounds-first.Rounds, last.RPCs["KV/Range"]-first.RPCs["KV/Range"]
	t.Logf("%d reads in %d rounds, during %d writes", reads, rounds, stop())
	if reads >= 3*rounds+18 {
		t.Error("healthy rounds made more reads than one of each member")
	}
}

func TestRevisionMarkSurvivesAReload(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		m := newRevisionRig(t, Options{}, fake.New(t, 3).Endpoints(), config.Auth{})
		m.monitors[0].observer.Resume(cluster.RevisionMark{Cluster: fake.ClusterID, Revision: 500})
		m.reports("revision_went_back", "")
		reload := func(endpoints []string) View {
			c := m.Configs()[0]
			c.Endpoints, c.DialTimeout = endpoints, c.DialTimeout+time.Second
			etcdtest.OK(t, m.Apply(Settings{Clusters: []config.Cluster{c}, Schedule: m.schedule}))
			return m.readsAll(3)
		}

		if v := reload(m.Configs()[0].Endpoints); len(v.Mark.Findings) != 1 {
			t.Errorf("with another timeout: %+v", v.Mark)
		}
		if v := reload(fake.New(t, 3).Endpoints()); len(v.Mark.Findings) != 0 {
			t.Errorf("with other endpoints: %+v", v.Mark)
		}
	})
}

// lateArchive has one mark, and fails until it is open.
type lateArchive struct {
	store.Keeper
	store.Archive

	mark store.Record
	open atomic.Bool
	kept atomic.Int32
}

func (*lateArchive) Past(context.Context, store.Span) (store.Past, error) { return store.Past{}, nil }
func (a *lateArchive) Keep(...store.Record)                               { a.kept.Add(1) }

func (a *lateArchive) Records(context.Context, store.RecordFilter) ([]store.Record, error) {
	if !a.open.Load() {
		return nil, errors.New("the database is down")
	}
	return []store.Record{a.mark}, nil
}

func TestStoredRevisionMarkIsReadBeforeOverwrite(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		mark, err := store.MarkRecord("test", time.Now(), cluster.RevisionMark{Cluster: fake.ClusterID, Revision: 500})
		etcdtest.OK(t, err)
		archive := &lateArchive{mark: mark}
		m := newRevisionRig(t, Options{Archive: archive, Records: archive}, fake.New(t, 3).Endpoints(), config.Auth{})
		m.Start()
		if m.readsAll(3); archive.kept.Load() > 0 {
			t.Error("the stored mark was overwritten before it was read")
		}

		archive.open.Store(true)
		etcdtest.Eventually(t, time.Minute, "the new mark to be stored", func() bool { return archive.kept.Load() > 0 })
		m.reports("revision_went_back", "")
	})
}

func TestStoredRevisionMarkDoesNotFollowAReloadToOtherEndpoints(t *testing.T) {
	simulated.Run(t, func(t *testing.T) {
		mark, err := store.MarkRecord("test", time.Now(), cluster.RevisionMark{Cluster: fake.ClusterID, Revision: 500})
		etcdtest.OK(t, err)
		archive := &lateArchive{mark: mark}
		archive.open.Store(true)
		m := newRevisionRig(t, Options{Archive: archive, Records: archive}, fake.New(t, 3).Endpoints(), config.Auth{})

		clusters := m.Configs()
		clusters[0].Endpoints = fake.New(t, 3).Endpoints()
		etcdtest.OK(t, m.Apply(Settings{Clusters: clusters, Schedule: m.schedule}))
		m.readsAll(3)
		m.found("with other endpoints")
	})
}

func TestRevisionCheckIgnoresHarmlessFaults(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	revisionWalk(t, 4)
}

// TestSoakRevisionCheckIgnoresHarmlessFaults takes 200 steps.
func TestSoakRevisionCheckIgnoresHarmlessFaults(t *testing.T) {
	suite.Soak(t, "takes ten minutes")
	revisionWalk(t, 200)
}

// revisionWalk injects faults that lose no data into a cluster under load. Meanwhile, root and a
// user without roles run overlapping rounds. Neither may report a finding.
func revisionWalk(t *testing.T, steps int) {
	t.Helper()
	random := suite.Random(t)
	c := etcdtest.New(t, etcdtest.Options{
		Proxied: true, Fsync: true, LogLevel: "error", ExtraFlags: []string{"--bcrypt-cost=4"},
		Auth: etcdtest.Auth{RootPassword: "root", Users: []etcdtest.User{{Name: "monitor", Password: "secret"}}},
	})
	stopLoad := c.StartWriters(t, 4, 10)
	fleets := []revisionRig{
		newRevisionRig(t, Options{}, c.Endpoints(), config.Auth{Username: "root", Password: "root"}),
		newRevisionRig(t, Options{}, c.Endpoints(), config.Auth{Username: "monitor", Password: "secret"}),
	}

	ctx, stop := context.WithCancel(t.Context())
	var scrapers sync.WaitGroup
	defer scrapers.Wait()
	defer stop()
	for _, m := range slices.Concat(fleets, fleets) {
		scrapers.Go(func() {
			for ticks := time.Tick(100 * time.Millisecond); ctx.Err() == nil; <-ticks {
				round, cancel := context.WithTimeout(ctx, time.Second)
				if v := m.Views(round)[0]; strings.Contains(fmt.Sprint(v.Health.Findings), "revision_unconfirmed") {
					t.Errorf("a read was below the mark: %+v", v.Mark)
				}
				cancel()
			}
		})
	}

	for step := range steps {
		did := disturb(t, c, random)
		for _, m := range fleets {
			m.found(fmt.Sprintf("step %d, %s", step, did))
		}
	}

	for _, m := range fleets {
		v := m.readsAll(3)
		m.found("at the end")
		t.Logf("%d rounds, mark %d", v.Rounds, v.Mark.Revision)
	}
	if stopLoad() == 0 {
		t.Error("there was no load")
	}
}

// disturb causes one fault, repairs it after up to two election timeouts, and says what it did.
func disturb(t *testing.T, c *etcdtest.Cluster, random *rand.Rand) string {
	t.Helper()
	i, kind, lasts := random.IntN(3), random.IntN(7), time.Duration(random.IntN(2000))*time.Millisecond
	m := c.Member(i)
	leader, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)

	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	switch kind {
	case 0:
		etcdtest.OK(t, m.Kill())
		<-time.After(lasts)
		etcdtest.OK(t, m.Restart(t.Context()))
	case 1:
		etcdtest.OK(t, m.Freeze())
		<-time.After(lasts)
		etcdtest.OK(t, m.Thaw())
	case 2, 3:
		etcdtest.OK(t, c.Isolate(i, []etcdtest.Fault{etcdtest.Cut, etcdtest.Blackhole}[kind-2]))
		<-time.After(lasts)
		c.Heal()
	case 4:
		client := c.Client(t, c.Member(leader).Endpoint())
		if _, err := client.MoveLeader(ctx, c.Member((leader+1)%3).ID()); err != nil {
			t.Logf("the leader was not moved: %v", err) // the last step may still cause an election
		}
	case 5:
		st, err := c.Member(leader).Status(ctx)
		if err == nil {
			_, err = c.Client(t).Compact(ctx, st.Header.Revision)
		}
		if err != nil {
			t.Logf("no compaction: %v", err)
		}
	default:
		for _, each := range c.Members() {
			etcdtest.OK(t, each.Kill())
		}
		for _, each := range c.Members() {
			etcdtest.OK(t, each.Launch())
		}
	}
	return []string{"kill", "pause", "cut off", "drop the packets of", "move the leader", "compact", "kill all"}[kind] + " " + m.Name()
}
