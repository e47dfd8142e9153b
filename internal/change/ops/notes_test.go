package ops

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/config"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const smallQuota = 4 << 20

// overfill leaves the file of the only member beyond its quota, without an alarm and without keys.
func overfill(t *testing.T, e *etcdtest.Cluster, client *clientv3.Client) {
	t.Helper()
	ctx := t.Context()
	for i := 0; ; i++ {
		status, err := e.Member(0).Status(ctx)
		etcdtest.OK(t, err)
		if status.DbSize > smallQuota {
			break
		}

		// A value that just fits takes more than its size in the file.
		size := min(max(smallQuota-status.DbSize-1024, 1), 1<<20)
		if _, err = client.Put(ctx, fmt.Sprint("/fill/", i), strings.Repeat("x", int(size))); !errors.Is(err, rpctypes.ErrNoSpace) {
			etcdtest.OK(t, err)
			continue
		}
		if status, err = e.Member(0).Status(ctx); err == nil && status.DbSize <= smallQuota {
			_, err = client.RoleAdd(ctx, fmt.Sprint(i, strings.Repeat("x", 16<<10))) // A role is not checked against the quota.
		}
		etcdtest.OK(t, err)
	}

	deleted, err := client.Delete(ctx, "/fill/", clientv3.WithPrefix())
	etcdtest.OK(t, err)
	_, err = client.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical())
	etcdtest.OK(t, err)
	_, err = client.AlarmDisarm(ctx, &clientv3.AlarmMember{})
	etcdtest.OK(t, err)
}

// TestLockAndRemedyHistoryDoNotRaiseNoSpace: no note raises NOSPACE. If the configured quota is wrong, so that the lock
// does, an operation either ends the alarm or fails.
func TestLockAndRemedyHistoryDoNotRaiseNoSpace(t *testing.T) {
	suite.Integration(t)
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			o := etcdtest.Options{Members: 1, QuotaBytes: smallQuota}
			if release != "3.7" {
				o.Binary = etcdtest.Binary(t, release)
			}
			e := etcdtest.New(t, o)
			client := e.Client(t)
			alarms := func(want int, after string) {
				t.Helper()
				list, err := client.AlarmList(t.Context())
				etcdtest.OK(t, err)
				if len(list.Alarms) != want {
					t.Fatalf("after %s, the alarms are %v", after, list.Alarms)
				}
			}

			overfill(t, e, client)
			writeAllNotes(t, e, client)
			alarms(0, "the notes")
			if !etcdtest.IsOlderRelease(release, "3.6") {
				return // These report their quota with their status, so it cannot be wrong.
			}

			noMetrics := httptest.NewServer(http.NotFoundHandler())
			defer noMetrics.Close()
			believing := func(quota int64) *Cluster {
				c, err := Open(Options{Cluster: config.Cluster{
					Name: "test", Endpoints: e.Endpoints(), DialTimeout: 5 * time.Second, MetricsURLs: []string{noMetrics.URL}, QuotaBytes: quota,
				}})
				etcdtest.OK(t, err)
				t.Cleanup(c.Close)
				return c
			}
			add, remove := AddToCluster{Member: "ghost", PeerURLs: []string{"http://127.0.0.1:2"}}, RemoveFromCluster{"ghost"}
			unknown, wrong := believing(0), believing(1<<30)
			done(t, unknown, add, planned(t, unknown, add))
			alarms(0, "an operation with an unknown quota")

			result, err := wrong.Run(t.Context(), remove, planned(t, wrong, remove), nil)
			if err == nil || result.State != Failed || !strings.Contains(result.Error, "`etcd-monitor ctl repair nospace`") {
				t.Errorf("an operation that makes no room: %s: %v", result.State, err)
			}
			alarms(1, "an operation that makes no room")

			_, err = client.AlarmDisarm(t.Context(), &clientv3.AlarmMember{})
			etcdtest.OK(t, err)
			defragment := Defragment{Outage: true}
			if r := done(t, wrong, defragment, planned(t, wrong, defragment)); len(r.Steps) != 2 || r.Steps[1].Action != Disarm {
				t.Errorf("the steps are %+v", r.Steps)
			}
			alarms(0, "a defragmentation")
		})
	}
}

// writeAllNotes writes and deletes each kind of note, each time as another process.
func writeAllNotes(t *testing.T, e *etcdtest.Cluster, client *clientv3.Client) {
	t.Helper()
	ctx := t.Context()
	for _, o := range []Operation{
		AddToCluster{Member: "ghost", PeerURLs: []string{"http://127.0.0.1:1"}},
		Remedy{
			Operation: RemoveFromCluster{"ghost"}, Policy: "x",
			Wanted: func(context.Context, []Attempt) error { return nil }, Helped: func(context.Context) error { return nil },
		},
	} {
		c := open(t, e, "alice")
		done(t, c, o, planned(t, c, o))
	}

	c := open(t, e, "bob")
	_, err := c.Observe(ctx)
	etcdtest.OK(t, err)
	if past, err := c.attempts(ctx); err != nil || len(past) != 1 || !past[0].Helped {
		t.Errorf("the record is %+v: %v", past, err)
	}
	etcdtest.OK(t, c.Forget(ctx))
	testLock(t, open(t, e, "alice"), c)

	roles, err := client.RoleList(ctx)
	etcdtest.OK(t, err)
	for _, role := range roles.Roles {
		if strings.HasPrefix(role, "etcd-monitor") {
			t.Errorf("the role %s remains", role)
		}
	}
}

// TestRunFailsIfUntouchedMemberDies: all steps succeed, but a member that they did not touch has died.
func TestRunFailsIfUntouchedMemberDies(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	e := etcdtest.New(t, etcdtest.Options{})
	c := open(t, e, "alice")
	c.opts.Timeouts.Check = 3 * time.Second
	leader, err := e.Leader(t.Context())
	etcdtest.OK(t, err)
	victim := e.Member((leader + 1) % 3)

	o := Remedy{
		Operation: Defragment{Members: []string{e.Member((leader + 2) % 3).Name()}}, Policy: "x",
		Wanted: func(context.Context, []Attempt) error { return nil }, Helped: func(context.Context) error { return victim.Kill() },
	}
	result, _ := c.Run(t.Context(), o, planned(t, c, o), nil)
	want := victim.Name() + " was healthy, but now it is not responding"
	if result.State != Failed || !strings.Contains(result.Error, want) {
		t.Errorf("%s: %s", result.State, result.Error)
	}
	if past, err := c.attempts(t.Context()); err != nil || len(past) != 1 || past[0].Helped || !strings.Contains(past[0].Failure, want) {
		t.Errorf("the record is %+v: %v", past, err)
	}
	etcdtest.OK(t, clean(t.Context(), c))
}
