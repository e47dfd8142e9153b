package ctl

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/time/rate"

	"github.com/etcd-monitor/etcd-monitor/internal/cli"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

// watchNotice calls a function when the command reports that its watch has begun.
type watchNotice struct {
	bytes.Buffer
	started func()
}

func (w *watchNotice) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte("watching all keys")) {
		w.started()
	}
	return w.Buffer.Write(p)
}

// liveCensus runs the command, which reads no changes until started has returned.
func liveCensus(ctx context.Context, t *testing.T, c *etcdtest.Cluster, duration string, started func()) (code int, l census.Live) {
	t.Helper()
	var stdout bytes.Buffer
	stderr := &watchNotice{started: started}
	code = Run(ctx, []string{"census", "--live=" + duration, "-w", "json", "--endpoints=" + strings.Join(c.Endpoints(), ",")}, &stdout, stderr)
	if err := json.Unmarshal(stdout.Bytes(), &l); err != nil || strings.Contains(stdout.String(), "topsecret") {
		t.Fatalf("exit code %d, %v: %s%s", code, err, &stdout, stderr)
	}
	return code, l
}

func TestLiveCensusCountsClusterWrites(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, ExtraFlags: []string{"--max-request-bytes=10485760"}})
	client, err := clientv3.New(clientv3.Config{Endpoints: c.Endpoints(), MaxCallSendMsgSize: 10 << 20})
	etcdtest.OK(t, err)
	defer func() { _ = client.Close() }()
	do := func(ops ...clientv3.Op) {
		_, err := client.Txn(t.Context()).Then(ops...).Commit()
		etcdtest.OK(t, err)
	}
	do(clientv3.OpPut("/old/1", "topsecret"), clientv3.OpPut("/old/2", "topsecret"))

	code, l := liveCensus(t.Context(), t, c, "1s", func() {
		do(clientv3.OpPut("/new/large", strings.Repeat("topsecret", 500_000)), clientv3.OpDelete("/old/", clientv3.WithPrefix()))
	})
	if code != cli.ExitOK || l.Writes != 1 || l.Deletions != 2 || l.MostBytes[0].Key != "/new/large" || l.Seconds < 1 || l.Quota.Seconds == nil {
		t.Errorf("exit code %d: %+v", code, l)
	}

	code, stdout, _ := runLine(t.Context(), "census --live=1s --endpoints="+c.Endpoints()[0])
	if code != cli.ExitOK || !strings.HasPrefix(stdout, "No write or deletion arrived") {
		t.Errorf("without writes: exit code %d: %s", code, stdout)
	}

	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	if code, l = liveCensus(ctx, t, c, "1h", interrupt); code != cli.ExitInterrupted || !strings.Contains(l.Incomplete, "interrupted") {
		t.Errorf("interrupted: exit code %d: %+v", code, l)
	}

	code, l = liveCensus(t.Context(), t, c, "1h", func() { etcdtest.OK(t, c.Member(0).Kill()) })
	if code != cli.ExitFailed || l.Incomplete == "" {
		t.Errorf("the member is gone: exit code %d: %+v", code, l)
	}

	if code, _, stderr := runLine(t.Context(), "census a.db --live=1s"); code != cli.ExitUsage || !strings.Contains(stderr, "cannot be combined with the backup file a.db") {
		t.Errorf("with a file: exit code %d: %s", code, stderr)
	}
}

// TestLiveCensusFailsOnLeaderLoss covers a watch whose duration ends before the follower reports the loss of its leader.
func TestLiveCensusFailsOnLeaderLoss(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 2, ElectionTimeout: 500 * time.Millisecond, HeartbeatInterval: 50 * time.Millisecond})
	leader, err := c.WaitLeader(t.Context())
	etcdtest.OK(t, err)

	code, l := liveCensus(t.Context(), t, c, "1s", func() { etcdtest.OK(t, c.Member(leader).Kill()) })
	if code != cli.ExitFailed || l.Member == c.Member(leader).Name() || !strings.Contains(l.Incomplete, "has lost its leader") {
		t.Errorf("exit code %d: %+v", code, l)
	}
}

func TestLiveCensusRequiresReadAccessToAllKeys(t *testing.T) {
	suite.Integration(t)
	c := etcdtest.New(t, etcdtest.Options{Members: 1, Auth: etcdtest.Auth{
		RootPassword: "secret",
		Users:        []etcdtest.User{{Name: "some", Password: "secret", Roles: []string{"some"}}, {Name: "all", Password: "secret", Roles: []string{"all"}}},
		Roles: []etcdtest.Role{
			{Name: "some", Grants: []etcdtest.Grant{{Key: "a", RangeEnd: "z", Mode: clientv3.PermissionType(clientv3.PermRead)}}},
			{Name: "all", Grants: []etcdtest.Grant{{Key: "\x00", RangeEnd: "\x00", Mode: clientv3.PermissionType(clientv3.PermRead)}}},
		},
	}})
	line := "census --live=1s --endpoints=" + c.Endpoints()[0]
	if code, stdout, stderr := runLine(t.Context(), line, "--user=some:secret"); code != cli.ExitFailed || stdout != "" || !strings.Contains(stderr, "requires read access to all keys") {
		t.Errorf("exit code %d: %s%s", code, stdout, stderr)
	}
	if code, _, stderr := runLine(t.Context(), line, "--user=all:secret"); code != cli.ExitOK {
		t.Errorf("exit code %d: %s", code, stderr)
	}
}

// TestSoakLiveCensus compares the counts under load with what etcd has acknowledged in the same revisions.
func TestSoakLiveCensus(t *testing.T) {
	suite.Soak(t, "needs the whole machine")
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		for _, perRequest := range []int{1, 10} {
			t.Run(fmt.Sprintf("%s/%d", release, perRequest), func(t *testing.T) {
				o := etcdtest.Options{Members: 1}
				if release != "3.7" { // that one is linked into the test
					o.Binary = etcdtest.Binary(t, release)
				}
				c := etcdtest.New(t, o)
				stop := writeSteadily(t, c.Client(t), 5500, perRequest)
				code, l := liveCensus(t.Context(), t, c, "3s", func() {})

				var want int64
				for _, revision := range stop() {
					if revision > l.From && revision <= l.To {
						want += int64(perRequest)
					}
				}
				t.Logf("%d writes, %.0f a second", l.Writes, l.WritesPerSecond)
				if code != cli.ExitOK || l.Writes != want || want == 0 {
					t.Errorf("exit code %d, want %d writes: %+v", code, want, l)
				}
			})
		}
	}
}

// writeSteadily writes that many keys a second, if etcd can. stop returns the revision of each request.
func writeSteadily(t *testing.T, client *clientv3.Client, perSecond, perRequest int) (stop func() []int64) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	limiter := rate.NewLimiter(rate.Limit(perSecond/perRequest), 100/perRequest)
	var workers sync.WaitGroup
	var mu sync.Mutex
	var revisions []int64

	for worker := range 200 {
		var puts []clientv3.Op
		for i := range perRequest {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("/load/%d/%d", worker, i), "topsecret"))
		}
		request := puts[0]
		if perRequest > 1 {
			request = clientv3.OpTxn(nil, puts, nil)
		}

		workers.Go(func() {
			for limiter.Wait(ctx) == nil {
				resp, err := client.Do(t.Context(), request)
				if err != nil {
					t.Error(err)
					return
				}
				mu.Lock()
				if perRequest > 1 {
					revisions = append(revisions, resp.Txn().Header.Revision)
				} else {
					revisions = append(revisions, resp.Put().Header.Revision)
				}
				mu.Unlock()
			}
		})
	}

	return func() []int64 {
		cancel()
		workers.Wait()
		return revisions
	}
}
