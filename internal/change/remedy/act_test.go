package remedy

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

func TestMain(m *testing.M) {
	etcdtest.Main()
	os.Exit(m.Run())
}

// exporter is a process that watches a real cluster, with policies that act after a second. The
// database for its history does not respond, which must not matter.
type exporter struct {
	t      *testing.T
	w      *Controller
	events *store.Events
	audit  *store.Audit
	s      Settings

	mu   sync.Mutex // guards the field below
	slow cluster.ID // the member with the slow disk; 0 for none
}

func newExporter(t *testing.T, c *etcdtest.Cluster, alter ...func(*Settings)) *exporter {
	t.Helper()
	endpoints, err := config.ParseEndpoints(c.Endpoints(), false)
	etcdtest.OK(t, err)
	gone := silentDatabase(t)
	e := &exporter{t: t, events: store.NewEvents(0, time.Now(), gone), audit: store.NewAudit(time.Now(), gone)}
	e.s = Settings{Enabled: true, Cooldown: time.Minute, Interval: time.Second, File: "monitor.yml"}
	for _, p := range config.BundledPolicies() {
		if p.Trigger != "learner" {
			p.Mode = config.Act
		}
		p.When.For = time.Second
		e.s.Policies = append(e.s.Policies, p)
	}
	for _, change := range alter {
		change(&e.s)
	}
	f := fleet.New(fleet.Options{})
	etcdtest.OK(t, f.Apply(fleet.Settings{
		Clusters: []config.Cluster{{Name: "lab", Endpoints: endpoints, DialTimeout: 5 * time.Second, DiscoverMembers: true, Operations: config.Operations{Enabled: true}}},
		Schedule: fleet.Schedule{HealthInterval: time.Second, MetricsInterval: time.Second, Digest: true},
	}))
	f.Start()
	jobs := ops.NewJobs(slog.New(slog.DiscardHandler), e.events)
	e.w = New(Options{
		Logger: slog.New(slog.NewTextHandler(t.Output(), nil)), Events: e.events, Clusters: f.Configs, Jobs: jobs,
		Views: func() []fleet.View {
			views := f.Latest()
			for i := range views {
				e.furnish(&views[i])
			}
			return views
		},
		View: func(ctx context.Context, name string) (fleet.View, error) {
			view, err := f.View(ctx, name)
			e.furnish(&view)
			return view, err
		},
		Audit: e.audit.Add,
	})
	e.w.Follow(e.s)
	ctx, end := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		e.w.Run(ctx)
	}()
	t.Cleanup(func() {
		end()
		jobs.Stop()
		<-ended
		f.Stop()
	})
	return e
}

// furnish adds a tested backup, and the slow disk. The real disks are equally slow, and slower
// still on a busy machine. Elections count as long past.
func (e *exporter) furnish(v *fleet.View) {
	v.Track = cluster.Track{}
	v.Backups = &fleet.Backups{OK: true, Proof: true, Proven: time.Now()}
	e.mu.Lock()
	defer e.mu.Unlock()
	v.Disks = map[cluster.ID]cluster.Disk{}
	for _, m := range v.Verdict.Members {
		v.Disks[m.ID] = cluster.Disk{WALFsync: cluster.Known(map[bool]float64{true: 0.5, false: 0.002}[m.ID == e.slow])}
	}
}

// await waits for an event.
func (e *exporter) await(kind store.EventType) store.Event {
	e.t.Helper()
	var list []store.Event
	etcdtest.Eventually(e.t, 3*time.Minute, string(kind), func() bool {
		list, _ = e.events.List(store.EventFilter{Types: []store.EventType{kind}})
		return len(list) > 0
	})
	return list[0]
}

// fullOfHistory overwrites a few keys until the cluster accepts no more writes.
func fullOfHistory(t *testing.T, client *clientv3.Client) {
	t.Helper()
	for i := 0; ; i++ {
		_, err := client.Put(t.Context(), fmt.Sprintf("history/%d", i%4), strings.Repeat("x", 1<<20))
		if errors.Is(err, rpctypes.ErrNoSpace) {
			return
		}
		if err != nil && !errors.Is(err, rpctypes.ErrTimeout) {
			t.Fatal(err)
		}
	}
}

// TestTwoExportersRepairNoSpaceOnlyOnce checks, on every etcd release and under load, that a policy repairs a NOSPACE alarm unattended, and
// that two exporters run the remedy only once between them.
func TestTwoExportersRepairNoSpaceOnlyOnce(t *testing.T) {
	suite.Integration(t)
	for _, release := range releases {
		t.Run("etcd "+release, func(t *testing.T) {
			t.Parallel()
			c := clusterOf(t, release, 48<<20)
			client := c.Client(t)
			stop := c.StartWriters(t, 2, 100)
			fullOfHistory(t, client)
			one, two := newExporter(t, c), newExporter(t, c)
			etcdtest.Eventually(t, 3*time.Minute, "the cluster accepts writes", func() bool {
				_, err := client.Put(t.Context(), "a", "b")
				return err == nil
			})
			etcdtest.Eventually(t, time.Minute, "a success", func() bool { return len(one.succeeded())+len(two.succeeded()) > 0 })
			if n := len(one.succeeded()) + len(two.succeeded()); n != 1 {
				t.Errorf("%d remedies", n)
			}
			want := []string{"remedy_started: Policy nospace (unattended) has started", "remedy_succeeded: Policy nospace (unattended) succeeded"}
			if got := slices.Concat(one.actions(), two.actions()); !slices.EqualFunc(got, want, strings.HasPrefix) {
				t.Errorf("got the events %q, want %q", got, want)
			}
			if written := stop(); written == 0 {
				t.Error("no write succeeded")
			}
			done := slices.Concat(one.succeeded(), two.succeeded())[0]
			before, after := done.Data["before"].(map[string]float64), done.Data["after"].(map[string]float64)
			if before["nospace"] != 1 || before["database"] < 0.9 || after["nospace"] != 0 || after["database"] > 0.5 || len(after) != len(before) {
				t.Errorf("figures before %v, and after %v", before, after)
			}
			for _, e := range []*exporter{one, two} {
				etcdtest.Eventually(t, 2*time.Minute, "both exporters show the remedy", func() bool {
					r := e.w.Report("lab")
					return len(r.Outcomes) == 1 && r.Outcomes[0].Result == Helped && len(r.Failures) == 0
				})
			}
			attempts := attemptsIn(t, client)
			if len(attempts) != 1 || attempts[0].Policy != "nospace" || !attempts[0].Helped {
				t.Errorf("kept in the cluster: %+v", attempts)
			}
		})
	}
}

func (e *exporter) succeeded() []store.Event {
	list, _ := e.events.List(store.EventFilter{Types: []store.EventType{store.RemedySucceeded}})
	return list
}

// actions returns the type and the message of each event that says who ran something, oldest first.
func (e *exporter) actions() (lines []string) {
	list, _ := e.events.List(store.EventFilter{})
	for _, event := range list {
		if event.Data["by"] != nil {
			lines = append(lines, string(event.Type)+": "+event.Message)
		}
	}
	return lines
}

func attemptsIn(t *testing.T, client *clientv3.Client) []ops.Attempt {
	t.Helper()
	kv, err := client.Get(t.Context(), "/etcd-monitor/remedies")
	etcdtest.OK(t, err)
	var list []ops.Attempt
	for _, pair := range kv.Kvs {
		etcdtest.OK(t, json.Unmarshal(pair.Value, &list))
	}
	return list
}

// TestRemediesDefragmentAndMoveSlowLeader: on clusters of every release, under load, a fragmented database is defragmented,
// and the leadership moves off a slow disk.
func TestRemediesDefragmentAndMoveSlowLeader(t *testing.T) {
	suite.Integration(t)
	for _, release := range releases {
		t.Run("etcd "+release, func(t *testing.T) {
			t.Parallel()
			c := clusterOf(t, release, 128<<20)
			etcdtest.OK(t, c.Fragment(t.Context(), 60))
			lost := count(t, c.Client(t))
			e := newExporter(t, c)
			done := e.await(store.RemedySucceeded)
			lost()
			before, after := done.Data["before"].(map[string]float64), done.Data["after"].(map[string]float64)
			if done.Data["policy"] != "fragmentation" || before["reclaimable"] < 0.3 || after["reclaimable"] > 0.1 {
				t.Errorf("%+v", done)
			}
			if log := e.audit.List(); len(log) != 1 || log[0].Outcome != store.Done || log[0].User != "policy fragmentation" || !strings.Contains(log[0].Reason, "; after: database 0.") {
				t.Errorf("audit log: %+v", log)
			}

			c = clusterOf(t, release, 0)
			lost = count(t, c.Client(t))
			leader, err := c.Leader(t.Context())
			etcdtest.OK(t, err)
			e = newExporter(t, c)
			e.mu.Lock()
			e.slow = cluster.ID(c.Member(leader).ID())
			e.mu.Unlock()
			if done := e.await(store.RemedySucceeded); done.Data["policy"] != "slow_leader" {
				t.Errorf("%+v", done)
			}
			if now, err := c.Leader(t.Context()); err != nil || now == leader {
				t.Errorf("member %d still leads, %v", now, err)
			}
			lost()
		})
	}
}

// TestCompactionOfIdleClusterCountsAsSuccess: etcd updates the size in use only with later commits, and here no
// client makes any.
func TestCompactionOfIdleClusterCountsAsSuccess(t *testing.T) {
	suite.Integration(t)
	for _, release := range append([]string{"3.4"}, releases...) {
		t.Run("etcd "+release, func(t *testing.T) {
			t.Parallel()
			c := clusterOf(t, release, 64<<20) // On a slow machine, each commit leaves more pages unused.
			client, value := c.Client(t), strings.Repeat("x", 19_000)
			for range 1750 {
				etcdtest.Eventually(t, time.Minute, "a write succeeds", func() bool {
					_, err := client.Put(t.Context(), "state", value)
					return err == nil
				})
			}

			when, err := config.ParseWhen("in_use > 45%")
			etcdtest.OK(t, err)
			e := newExporter(t, c, func(s *Settings) {
				s.Policies = []config.Policy{{Name: "database", Trigger: "database", Action: "compact", When: when, Mode: config.Act, MaxPerDay: 1}}
			})
			var attempts []ops.Attempt
			etcdtest.Eventually(t, 3*time.Minute, "the remedy ends", func() bool {
				attempts = e.w.Report("lab").Record.Attempts
				return len(attempts) > 0 && !attempts[0].Ended.IsZero()
			})
			if !attempts[0].Helped {
				t.Errorf("%+v", attempts[0])
			}
		})
	}
}

// releases are those on which every policy is tested; "" is the newest.
var releases = []string{"3.5", "3.6", ""}

func clusterOf(t *testing.T, release string, quota int64) *etcdtest.Cluster {
	t.Helper()
	o := etcdtest.Options{QuotaBytes: quota, LogLevel: "error"}
	if release != "" {
		o.Binary = etcdtest.Binary(t, release)
	}
	return etcdtest.New(t, o)
}

// TestDryRunStopsRunningRemedy checks that switching to a dry run also stops a running remedy after its current step.
func TestDryRunStopsRunningRemedy(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{QuotaBytes: 64 << 20, LogLevel: "error"})
	etcdtest.OK(t, c.Fragment(t.Context(), 30))
	e := newExporter(t, c, func(s *Settings) { s.Defragment.Pause = time.Minute })
	large := func() (n int) {
		for _, m := range c.Members() {
			if s, err := m.Status(t.Context()); err != nil || s.DbSize > 20<<20 {
				n++
			}
		}
		return n
	}
	etcdtest.Eventually(t, 2*time.Minute, "the first member is defragmented", func() bool { return large() == 2 })
	s := e.s
	s.DryRun = true
	e.w.Follow(s)
	if failed := e.await(store.RemedyFailed); !strings.Contains(failed.Message, "it was stopped") || large() != 2 {
		t.Errorf("%d large databases, %+v", large(), failed)
	}
	if kv, err := c.Client(t).Get(t.Context(), "/etcd-monitor/operation"); err != nil || kv.Count > 0 {
		t.Errorf("the lock is still there, %v", err)
	}
}

// TestApproveModeActsOnlyAfterApproval: a policy that needs an approval does nothing without one.
func TestApproveModeActsOnlyAfterApproval(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{QuotaBytes: 64 << 20, LogLevel: "error"})
	etcdtest.OK(t, c.Fragment(t.Context(), 30))
	e := newExporter(t, c)
	follow := func(mode string) {
		s := e.s
		s.Policies = slices.Clone(s.Policies)
		for i := range s.Policies {
			s.Policies[i].Mode = mode
		}
		e.w.Follow(s)
	}
	follow(config.Plan)
	e.await(store.RemedyProposed)
	if _, err := e.w.Approve(t.Context(), "lab", "fragmentation", "ann"); !errors.Is(err, ErrOnlyPlans) {
		t.Errorf("a policy that only plans: %v", err)
	}
	if _, err := e.w.Approve(t.Context(), "lab", "nospace", "ann"); !errors.Is(err, ErrNotProposed) {
		t.Errorf("nothing is proposed: %v", err)
	}
	follow(config.Approve)
	etcdtest.Eventually(t, time.Minute, "the proposal may be approved", func() bool {
		p := e.w.Report("lab").Proposals
		return len(p) > 0 && p[0].Policy.Acts() && len(p[0].Held) == 0
	})
	if n := len(e.succeeded()); n > 0 {
		t.Errorf("%d remedies without an approval", n)
	}

	// The approval comes before the exporter has noticed the lock.
	client := c.Client(t)
	_, err := client.Put(t.Context(), "/etcd-monitor/operation", `{"id":"x","operation":"compact"}`)
	etcdtest.OK(t, err)
	if _, err := e.w.Approve(t.Context(), "lab", "fragmentation", "ann"); err == nil || !strings.Contains(err.Error(), "holds the lock") {
		t.Errorf("a job that cannot run: %v", err)
	}
	_, err = client.Delete(t.Context(), "/etcd-monitor/operation")
	etcdtest.OK(t, err)

	job, err := e.w.Approve(t.Context(), "lab", "fragmentation", "ann")
	if err != nil || job.By != "ann" {
		t.Fatalf("%+v, %v", job, err)
	}
	if done := e.await(store.RemedySucceeded); done.Data["by"] != "ann" {
		t.Errorf("%+v", done)
	}

	want := []string{
		"operation_failed: Policy fragmentation (approved by ann) was refused: ",
		"remedy_started: Policy fragmentation (approved by ann) has started: defragment",
		"remedy_succeeded: Policy fragmentation (approved by ann) succeeded: defragment",
	}
	if got := e.actions(); !slices.EqualFunc(got, want, strings.HasPrefix) {
		t.Errorf("got the events %q, want %q", got, want)
	}
}

// TestBlockedRemedyChangesNothing checks that nothing is changed while a remedy is blocked by a stale lock, by three failures in a
// row or by a clock that was set back.
func TestBlockedRemedyChangesNothing(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := etcdtest.New(t, etcdtest.Options{QuotaBytes: 128 << 20, LogLevel: "error"})
	etcdtest.OK(t, c.Fragment(t.Context(), 60))
	client := c.Client(t)
	put := func(key string, value any) {
		t.Helper()
		text, err := json.Marshal(value)
		etcdtest.OK(t, err)
		_, err = client.Put(t.Context(), key, string(text))
		etcdtest.OK(t, err)
	}
	ago := func(d time.Duration) time.Time { return time.Now().Add(-d) }
	failed := func(d time.Duration) ops.Attempt { return ops.Attempt{Policy: "fragmentation", Begun: ago(d)} }
	const lock, past = "/etcd-monitor/operation", "/etcd-monitor/remedies"

	put(lock, ops.Holder{ID: "x", Operation: "defragment", By: "policy x", Host: "gone", Since: ago(2 * time.Hour)})
	e := newExporter(t, c)
	heldBy := func(why string) {
		t.Helper()
		etcdtest.Eventually(t, 2*time.Minute, why, func() bool {
			p := e.w.Report("lab").Proposals
			return len(p) == 1 && len(p[0].Held) == 1 && strings.Contains(p[0].Held[0], why)
		})
	}
	if left := e.await(store.LockLeftBehind); left.Data["command"] != "etcd-monitor ctl --config.file=monitor.yml --cluster=lab unlock" {
		t.Errorf("a lock was left behind: %+v", left)
	}
	heldBy("holds the lock")

	put(past, []ops.Attempt{failed(72 * time.Hour), failed(50 * time.Hour), failed(30 * time.Hour)})
	etcdtest.Eventually(t, time.Minute, "the failures are read", func() bool { return len(e.w.Report("lab").Outcomes) == 3 })
	_, err := client.Delete(t.Context(), lock)
	etcdtest.OK(t, err)
	heldBy("failed 3 times in a row")
	if r := e.w.Report("lab"); len(r.Failures) != 1 || len(r.LeftBehind) > 0 {
		t.Errorf("a policy that has stopped: %+v", r)
	}

	put(past, []ops.Attempt{{Policy: "fragmentation", Begun: ago(-5 * time.Hour), Helped: true}})
	heldBy("a clock was set back")
	if list, _ := e.events.List(store.EventFilter{Types: []store.EventType{store.RemedyFailed, store.RemedySucceeded}}); len(list) > 0 {
		t.Errorf("nothing was tried, but: %+v", list)
	}
	for _, m := range c.Members() {
		if s, err := m.Status(t.Context()); err != nil || s.DbSize < 50<<20 {
			t.Errorf("%s was defragmented: %d, %v", m.Name(), s.DbSize, err)
		}
	}
}
