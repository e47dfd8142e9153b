package benchmark

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/codes"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/freeport"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// onceUnderLoad returns a value for Config.Progress that calls f when the first operations have ended.
func onceUnderLoad(f func()) func(Progress) {
	var once sync.Once
	return func(p Progress) {
		if p.Done > 0 {
			once.Do(f)
		}
	}
}

func TestRunFailsAndNamesDeadEndpoint(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	cfg := configFor(t, c)
	cfg.Cluster.DialTimeout = time.Second
	dead, err := freeport.Addr()
	etcdtest.OK(t, err)
	more := cfg
	more.Cluster.Endpoints, err = config.ParseEndpoints(append(c.Endpoints(), dead), false)
	etcdtest.OK(t, err)
	if r, err := Run(t.Context(), more); err == nil || r.Schema != "" || !strings.Contains(err.Error(), dead) || !strings.Contains(err.Error(), "refused") {
		t.Errorf("the error does not name the dead endpoint %s: %v", dead, err)
	}

	// If it dies during the run, the run ends and keeps its results.
	cfg.Type, cfg.Ops, cfg.Duration, cfg.Rate = Write, 0, time.Minute, 200
	// The first endpoint, so that the keys are removed through another one.
	first := 0
	for i, m := range c.Members() {
		if m.ClientURL() < c.Member(first).ClientURL() {
			first = i
		}
	}
	cfg.Progress = onceUnderLoad(func() { _ = c.Member(first).Kill() })
	r, err := Run(t.Context(), cfg)
	if err == nil || !strings.Contains(err.Error(), c.Member(first).Endpoint()) {
		t.Errorf("the error does not name %s: %v", c.Member(first).Endpoint(), err)
	}
	if r.Operations.Succeeded == 0 || r.Stopped == "" || r.Interrupted || r.Server.Reconnects == 0 {
		t.Errorf("%+v, stopped %q, %d reconnects", r.Operations, r.Stopped, r.Server.Reconnects)
	}
	if n := keysLeft(t, c); n != 0 {
		t.Errorf("%d keys are left", n)
	}
}

func leaderOf(t *testing.T, c *etcdtest.Cluster) (leader, follower int) {
	t.Helper()
	leader, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	return leader, (leader + 1) % len(c.Members())
}

func TestRunDoesNotStartWithoutQuorum(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	cfg := configFor(t, c)
	cfg.Cluster.DialTimeout = time.Second
	cfg.Cluster.Endpoints = cfg.Cluster.Endpoints[:1]
	etcdtest.OK(t, c.Member(1).Kill())
	etcdtest.OK(t, c.Member(2).Kill())
	puts := c.HandledCalls(t, "Put")
	r, err := Run(t.Context(), cfg)
	if err == nil || r.Schema != "" || !strings.Contains(err.Error(), "quorum") {
		t.Errorf("a run without a quorum: %v", err)
	}
	if n := c.HandledCalls(t, "Put") - puts; n != 0 {
		t.Errorf("%v keys were written", n)
	}
}

// TestInterruptedRunKeepsResultsAndCleansUp: an interrupted run says so, keeps its results, and leaves
// nothing behind.
func TestInterruptedRunKeepsResultsAndCleansUp(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, LogLevel: "error"})
	for _, rate := range []float64{0, 500} {
		ctx, cancel := context.WithCancelCause(t.Context())
		cfg := configFor(t, c)
		cfg.Type, cfg.Ops, cfg.Duration, cfg.Rate = Write, 0, time.Minute, rate
		stop := errors.New("enough")
		cfg.Progress = onceUnderLoad(func() { cancel(stop) })
		r, err := Run(ctx, cfg)
		if !errors.Is(err, stop) || !r.Interrupted || r.Operations.Succeeded == 0 || r.Leftover != "" {
			t.Errorf("rate %g: %v, interrupted %v, %+v, left %q", rate, err, r.Interrupted, r.Operations, r.Leftover)
		}
		if n := keysLeft(t, c); n != 0 {
			t.Errorf("rate %g: %d keys are left", rate, n)
		}
	}
}

// TestLeaderOnlyRunFollowsNewLeader: all connections go to the leader, and after an election
// to the new one.
func TestLeaderOnlyRunFollowsNewLeader(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{LogLevel: "error"})
	leader, _ := leaderOf(t, c)
	cfg := configFor(t, c)
	cfg.Type, cfg.Ops, cfg.Rate, cfg.Duration = Write, 0, 200, 8*time.Second
	cfg.EndpointMode, cfg.Timeout = LeaderOnly, 10*time.Second
	cfg.Ready = func() {
		time.AfterFunc(time.Second, func() { _ = c.Member(leader).Kill() })
	}
	r, err := Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	next, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)
	if len(r.Endpoints) != 2 || r.Server.LeaderChanges == 0 {
		t.Fatalf("%d endpoints, %d leader changes: %+v", len(r.Endpoints), r.Server.LeaderChanges, r.Endpoints)
	}
	for _, e := range r.Endpoints {
		lead := strings.HasSuffix(e.Endpoint, c.Member(next).Endpoint())
		if old := strings.HasSuffix(e.Endpoint, c.Member(leader).Endpoint()); !lead && !old || lead != e.Leader || e.Succeeded == 0 {
			t.Errorf("%+v, led by %d then %d", e, leader, next)
		}
	}
	if got := r.Operations.Total() + r.Operations.NeverSent; got != 1600 {
		t.Errorf("%d operations of 1600 are accounted for: %+v", got, r.Operations)
	}
	// The election shows in the latency, because no request was served in the
	// meantime.
	if *r.Latency.Max < 0.5 {
		t.Errorf("nothing took longer than %v s", *r.Latency.Max)
	}
	if n := keysLeft(t, c); n != 0 {
		t.Errorf("%d keys are left", n)
	}
}

// TestFuseStopsRunBeforeQuota: the run stops before the quota is reached, whether the quota comes
// from Status or, before 3.6.6, from the metrics.
func TestFuseStopsRunBeforeQuota(t *testing.T) {
	suite.Integration(t)
	t.Run("status", func(t *testing.T) { testFuse(t, "") })
	t.Run("metrics", func(t *testing.T) { testFuse(t, etcdtest.Binary(t, "3.5")) })
}

func testFuse(t *testing.T, binary string) {
	t.Helper()
	c := etcdtest.New(t, etcdtest.Options{Members: 1, Binary: binary, QuotaBytes: 32 << 20, LogLevel: "error"})
	cfg := configFor(t, c)
	cfg.Type, cfg.Ops, cfg.Duration, cfg.ValueSize = Write, 0, time.Minute, 8192
	cfg.Fuse.QuotaShare, cfg.Rate = 0.4, 400
	r, err := Run(t.Context(), cfg)
	if err == nil || !strings.Contains(err.Error(), "stopped to protect the cluster") || !strings.Contains(err.Error(), "of its quota") {
		t.Fatalf("%v after %+v", err, r.Operations)
	}
	if r.Operations.Succeeded == 0 || r.Operations.Failed > 0 {
		t.Errorf("%+v: %+v", r.Operations, r.Errors)
	}
	cfg.Fuse.QuotaShare = 0.1
	if r, err := Run(t.Context(), cfg); err == nil || r.Schema != "" || !strings.Contains(err.Error(), "refusing to start the benchmark") {
		t.Errorf("a run on a database that is full: %v", err)
	}
}

// TestRunNeverRaisesNoSpaceAlarm: no load raises the alarm NOSPACE, which would block everyone's
// writes, whatever the size of its values and the quota. Without a fuse on the
// quota, this tests the estimated cost of writes.
func TestRunNeverRaisesNoSpaceAlarm(t *testing.T) {
	suite.Alone(t) // The estimate matters only if writes come faster than the observations.
	for _, test := range []struct {
		release        string
		members, value int
		quota          int64 // MiB
		share          float64
		kind           string
	}{
		{"", 1, 1_000_000, 256, 0.8, Write},
		{"", 3, 100_000, 64, 0.8, Write},
		{"", 1, 0, 16, 1, Txns},
		{"", 1, 2_100, 32, 1, Write},
		{"3.5", 1, 1_000_000, 256, 0.8, Write},
		{"3.5", 1, 300_000, 64, 1, Txns},
	} {
		t.Run(fmt.Sprintf("%s of %d bytes, %d MiB %s", test.kind, test.value, test.quota, test.release), func(t *testing.T) {
			binary := ""
			if test.release != "" {
				binary = etcdtest.Binary(t, test.release)
			}
			c := etcdtest.New(t, etcdtest.Options{Members: test.members, Binary: binary, QuotaBytes: test.quota << 20, LogLevel: "error"})
			cfg := configFor(t, c)
			cfg.Engine, cfg.Type, cfg.Ops, cfg.Duration, cfg.ValueSize = EngineH2, test.kind, 0, 2*time.Minute, test.value
			cfg.Fuse.QuotaShare, cfg.KeySpace = test.share, 0
			if test.share == 1 {
				cfg.Connections, cfg.Clients = 2, 2 // so that little space is reserved for calls in flight
			}
			if test.value == 0 {
				cfg.TxnOps = 100 // otherwise it takes minutes to fill the database
			}
			r, err := Run(t.Context(), cfg)
			if err == nil || !strings.Contains(err.Error(), "stopped to protect the cluster") {
				t.Errorf("%v after %+v: %+v", err, r.Operations, r.Errors)
			}
			var largest int64
			for _, m := range c.Members() {
				status, err := m.Status(t.Context())
				etcdtest.OK(t, err)
				if len(status.Errors) > 0 {
					t.Errorf("%s: %v", m.Name(), status.Errors)
				}
				largest = max(largest, status.DbSize)
			}
			t.Logf("%d writes, %d of %d MiB", r.Operations.Succeeded, largest>>20, test.quota)
			if n := keysLeft(t, c); n != 0 {
				t.Errorf("%d keys are left", n)
			}
			_, err = c.Client(t).Put(t.Context(), "another", "key")
			etcdtest.OK(t, err)
		})
	}
}

// TestRejectedRequestsAreCountedByCode: requests that etcd rejects are counted by code, and are not part
// of the latency.
func TestRejectedRequestsAreCountedByCode(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, QuotaBytes: 16 << 20, LogLevel: "error"})
	etcdtest.OK(t, c.RaiseNoSpace(t.Context()))
	cfg := configFor(t, c)
	cfg.Type, cfg.Fuse = Write, Fuse{}
	r, err := Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if r.Operations != (Operations{Failed: cfg.Ops}) || r.Latency.Count != 0 || r.Latency.P99 != nil || !r.TooManyErrors() {
		t.Errorf("%+v, latency %+v", r.Operations, r.Latency)
	}
	if len(r.Errors) != 1 || r.Errors[0].Code != "ResourceExhausted" || r.Errors[0].Count != cfg.Ops || !strings.Contains(r.Errors[0].Text, "space exceeded") {
		t.Errorf("%+v", r.Errors)
	}
}

// TestRunLogsInAgainAfterEtcdRestart: a restart of etcd invalidates tokens. The run logs in
// again, and only operations in the meantime fail.
func TestRunLogsInAgainAfterEtcdRestart(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, Auth: etcdtest.Auth{RootPassword: "secret"}, LogLevel: "error"})
	cfg := configFor(t, c)
	file := filepath.Join(t.TempDir(), "password")
	etcdtest.OK(t, os.WriteFile(file, []byte("secret"), 0o600))
	cfg.Cluster.Auth = config.Auth{Username: "root", PasswordFile: file}
	cfg.Cluster.DialTimeout = 20 * time.Second
	cfg.Type, cfg.Ops, cfg.Rate, cfg.Duration = Write, 0, 100, 8*time.Second
	cfg.Ready = func() {
		time.AfterFunc(500*time.Millisecond, func() {
			if err := c.Member(0).Kill(); err != nil {
				t.Error(err)
			}
			if err := c.Member(0).Restart(context.WithoutCancel(t.Context())); err != nil {
				t.Error(err)
			}
		})
	}
	r, err := Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if r.Server.Reconnects == 0 || r.Operations.Succeeded < 400 {
		t.Errorf("%d reconnects, %+v: %+v", r.Server.Reconnects, r.Operations, r.Errors)
	}
	for i, p := range r.Series {
		if i >= len(r.Series)-2 && p.Errors > 0 {
			t.Errorf("%d errors in second %d", p.Errors, i)
		}
	}
}

// If the server stalls for longer than the timeout, waiting operations fail
// too, and all clients continue afterwards.
func TestRunContinuesAfterServerStall(t *testing.T) {
	suite.Integration(t)
	cl := etcdtest.New(t, etcdtest.Options{
		Members: 1, ClientProxied: true, LogLevel: "error", ExtraFlags: []string{"--max-concurrent-streams=8"},
	})
	etcdtest.OK(t, cl.DelayClient(0, 10*time.Millisecond)) // so that the closed loop does not take all processors
	const clients = 32
	cfg := configFor(t, cl)
	cfg.Engine, cfg.Type, cfg.Ops, cfg.Duration, cfg.KeySpace = EngineH2, Write, 0, 5*time.Second, 0
	cfg.Connections, cfg.Clients, cfg.Timeout = 1, clients, time.Second
	cfg.Ready = func() {
		time.AfterFunc(time.Second, func() {
			if err := cl.Member(0).Freeze(); err != nil {
				t.Error(err)
			}
			time.AfterFunc(1500*time.Millisecond, func() {
				if err := cl.Member(0).Thaw(); err != nil {
					t.Error(err)
				}
			})
		})
	}
	r, err := Run(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	var late int64
	for _, e := range r.Errors {
		if e.Code == codes.DeadlineExceeded.String() {
			late += e.Count
		}
	}
	last := r.Series[len(r.Series)-1]
	if late < clients || r.Server.Reconnects != 0 || last.Ops == 0 {
		t.Errorf("%d calls of %d clients were late, %d reconnects, %+v in the last second: %+v", late, clients, r.Server.Reconnects, last, r.Errors)
	}
}
