package recovery

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/change/runner"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/suite"
)

const raisedTo = 5_000_000

// recoverFrom plans a recovery from a stopped member's directory, and runs the step for that member. The platform is
// unknown, so the step leaves it to the test to start etcd.
func recoverFrom(t *testing.T, m *etcdtest.Member, values map[string]string) error {
	t.Helper()
	site := platform.Site{DataDir: m.DataDir(), PlanID: "1"}
	files, err := Open(t.Context(), site, []string{m.DataDir()}, nil)
	etcdtest.OK(t, err)
	defer files.Close()

	plan := Plan(given(func(r *Request) { r.Files, r.Site, r.RaiseTo = files.Sources, site, raisedTo }))
	for _, entry := range plan.Steps {
		if entry.Step != nil && entry.Step.Do == step.Found {
			return runner.Run(t.Context(), *entry.Step, runner.Options{Values: values, Stdout: t.Output(), Stderr: t.Output()})
		}
	}
	t.Fatalf("no step restores the survivor: %v\n%s", plan.Refusals, describe(plan.Steps))
	return nil
}

func onRelease(t *testing.T, release string, o etcdtest.Options) *etcdtest.Cluster {
	if release != "3.7" {
		o.Binary = etcdtest.Binary(t, release)
	}
	return etcdtest.New(t, o)
}

// The survivor's database is from before all kinds of writes. What real etcd has made of them is the witness.
func TestEveryReleaseStartsFromRestoredData(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, release := range []string{"3.4", "3.5", "3.6", "3.7"} {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
			defer cancel()
			c := onRelease(t, release, etcdtest.Options{Members: 2, Auth: etcdtest.Auth{RootPassword: "secret"}})
			m, database := c.Member(0), c.Member(0).DataDir()+"/member/snap/db"

			etcdtest.OK(t, m.Stop(ctx))
			early, err := os.ReadFile(database)
			etcdtest.OK(t, err)
			etcdtest.OK(t, m.Restart(ctx))

			writeEveryKind(ctx, t, c.Client(t, m.ClientURL()))
			want, revision := contentOf(ctx, t, c.Client(t, m.ClientURL()))

			// The log records a commit only together with a later entry.
			_, err = c.Client(t, m.ClientURL()).Delete(ctx, "absent")
			etcdtest.OK(t, errors.Join(err, m.Kill(), c.Member(1).Kill(), os.WriteFile(database, early, 0o600)))

			etcdtest.OK(t, recoverFrom(t, m, nil))
			etcdtest.OK(t, m.Restart(ctx))
			client := c.Client(t, m.ClientURL())
			if got, raised := contentOf(ctx, t, client); got != want || raised != raisedTo {
				t.Errorf("revision %d has\n%s\nwant\n%s", raised, got, want)
			}

			// This client has seen writes that never reached the survivor.
			answer := <-client.Watch(ctx, "/", clientv3.WithPrefix(), clientv3.WithRev(revision+10))
			if !errors.Is(answer.Err(), rpctypes.ErrCompacted) {
				t.Errorf("an old watch gets %+v", answer)
			}
		})
	}
}

func writeEveryKind(ctx context.Context, t *testing.T, root *clientv3.Client) {
	ok := func(_ any, err error) { t.Helper(); etcdtest.OK(t, err) }

	first, err := root.Put(ctx, "/swapped", "first")
	etcdtest.OK(t, err)
	isUnchanged := clientv3.Compare(clientv3.ModRevision("/swapped"), "=", first.Header.Revision)
	for _, value := range []string{"wins", "loses"} {
		ok(root.Txn(ctx).If(isUnchanged).Then(clientv3.OpPut("/swapped", value)).Else(clientv3.OpPut("/else", value)).Commit())
	}

	for _, key := range []string{"/leased", "/revoked"} {
		lease, err := root.Grant(ctx, 3600)
		etcdtest.OK(t, err)
		ok(root.Put(ctx, key, "value", clientv3.WithLease(lease.ID)))
		if key == "/revoked" {
			ok(root.Revoke(ctx, lease.ID))
		}
	}

	ok(root.Put(ctx, "/deleted/a", "value"))
	deleted, err := root.Delete(ctx, "/deleted/", clientv3.WithPrefix())
	etcdtest.OK(t, err)
	ok(root.Compact(ctx, deleted.Header.Revision))

	ok(root.RoleAdd(ctx, "shop"))
	ok(root.RoleGrantPermission(ctx, "shop", "/shop", "", clientv3.PermissionType(clientv3.PermReadWrite)))
	ok(root.UserAdd(ctx, "ann", "hunter2"))
	ok(root.UserGrantRole(ctx, "ann", "shop"))

	ann, err := clientv3.New(clientv3.Config{Endpoints: root.Endpoints(), Username: "ann", Password: "hunter2", Context: ctx})
	etcdtest.OK(t, err)
	defer ann.Close()
	ok(ann.Put(ctx, "/shop", "permitted"))

	// These are in the log too, but etcd has rejected them.
	_, denied := ann.Put(ctx, "/denied", "value")
	_, noLease := root.Put(ctx, "/no lease", "value", clientv3.WithLease(1))
	_, compacted := root.Txn(ctx).Then(clientv3.OpPut("/late", "value"), clientv3.OpGet("/swapped", clientv3.WithRev(1))).Commit()
	if denied == nil || noLease == nil || compacted == nil {
		t.Fatal(denied, noLease, compacted)
	}
}

// contentOf returns the keys with their revisions, the leases and the users, and the current revision.
func contentOf(ctx context.Context, t *testing.T, client *clientv3.Client) (string, int64) {
	keys, err := client.Get(ctx, "", clientv3.WithPrefix())
	etcdtest.OK(t, err)
	leases, err := client.Leases(ctx)
	etcdtest.OK(t, err)
	role, err := client.RoleGet(ctx, "shop")
	etcdtest.OK(t, err)
	ann, err := client.UserGet(ctx, "ann")
	etcdtest.OK(t, err)
	_, err = client.Authenticate(ctx, "ann", "hunter2")
	etcdtest.OK(t, err)

	return fmt.Sprint(keys.Kvs, leases.Leases, role.Perm, ann.Roles), keys.Header.Revision
}

func TestKeysOfV2AreNotDroppedUnasked(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for name, c := range map[string]struct {
		flags   []string
		hasKeys bool
	}{
		"in the log":         {hasKeys: true},
		"in a raft snapshot": {hasKeys: true, flags: []string{"--snapshot-count=2"}},
		"only health checks": {flags: []string{"--snapshot-count=2"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			site := onRelease(t, "3.4", etcdtest.Options{Members: 1, ExtraFlags: append(c.flags, "--enable-v2")})
			m := site.Member(0)
			send := func(method, path string) {
				request, err := http.NewRequestWithContext(t.Context(), method, m.ClientURL()+path, nil)
				etcdtest.OK(t, err)
				response, err := http.DefaultClient.Do(request)
				etcdtest.OK(t, err)
				etcdtest.OK(t, response.Body.Close())
			}

			if c.hasKeys {
				send(http.MethodPut, "/v2/keys/network?value=10.0.0.0")
			}
			for range 5 {
				send(http.MethodGet, "/health") // It goes through the log, as a v2 request.
			}
			etcdtest.OK(t, m.Stop(t.Context()))

			if err := recoverFrom(t, m, nil); (err != nil) != c.hasKeys || (err != nil && !strings.Contains(err.Error(), "V2_KEYS_MAY_GO=1")) {
				t.Fatal(err)
			}
			etcdtest.OK(t, recoverFrom(t, m, map[string]string{"V2_KEYS_MAY_GO": "1"}))
		})
	}
}
