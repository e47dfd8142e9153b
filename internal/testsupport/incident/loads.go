package incident

import (
	"context"
	"fmt"
	"strings"
	"testing"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Password is the root password of clusters created by Load.Start. The workload named "logins" authenticates with it.
const Password = "secret"

// Load is a client workload that matches no known cause of slowness, or only resembles one.
type Load struct {
	Name string
	// Method is the gRPC method that the clients call most often, or "" if the workload does not stand out in
	// etcd's request counts.
	Method string
	// WriteHeavy is true if the load is write-heavy, so that a write flood is a correct diagnosis.
	WriteHeavy bool

	workers int
	prepare func(testing.TB, *clientv3.Client) // may be nil
	call    func(ctx context.Context, client *clientv3.Client, worker int) error
}

// AllowsDiagnosis reports whether kind is an acceptable diagnosis for this load. Any load can exhaust the CPU.
func (l Load) AllowsDiagnosis(kind cause.Kind) bool {
	return kind == cause.Unknown || kind == cause.CPU || (kind == cause.Writes && l.WriteHeavy)
}

// Loads lists workloads that each keep one member busy. None of them reads more than one key.
var Loads = []Load{
	{Name: "logins", Method: "Auth/Authenticate", workers: 24, call: func(ctx context.Context, client *clientv3.Client, _ int) error {
		_, err := client.Authenticate(ctx, "root", Password)
		return err
	}},
	{Name: "leases", Method: "Lease/LeaseGrant", workers: 1000, call: func(ctx context.Context, client *clientv3.Client, _ int) error {
		_, err := client.Grant(ctx, 600)
		return err
	}},
	{Name: "watchers", workers: 4, prepare: openWatches, call: func(ctx context.Context, client *clientv3.Client, _ int) error {
		_, err := client.Put(ctx, watchedKey, strings.Repeat("v", 2<<10))
		return err
	}},
	{Name: "replays", workers: 8, prepare: writeHistory, call: replayHistory},
	{Name: "transactions", WriteHeavy: true, workers: 50, call: func(ctx context.Context, client *clientv3.Client, worker int) error {
		var puts []clientv3.Op
		for i := range 128 {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%d/%d", FloodPrefix, worker, i), "v"))
		}
		_, err := client.Txn(ctx).Then(puts...).Commit()
		return err
	}},
	{Name: "large-values", WriteHeavy: true, workers: 8, call: func(ctx context.Context, client *clientv3.Client, worker int) error {
		_, err := client.Put(ctx, fmt.Sprint(FloodPrefix, worker), strings.Repeat("v", 1<<20), clientv3.WithPrevKV())
		return err
	}},
}

// Start starts a cluster with the given number of members and prepares the load. Calling begin applies the
// load to the first member.
func (l Load) Start(t testing.TB, binary string, members int) (c *etcdtest.Cluster, begin func() (stop func())) {
	t.Helper()
	c = start(t, etcdtest.Options{Binary: binary, Members: members, Auth: etcdtest.Auth{RootPassword: Password}, ExtraFlags: []string{"--bcrypt-cost=10"}})
	client := c.Client(t, c.Member(0).Endpoint())
	if l.prepare != nil {
		l.prepare(t, client)
	}

	return c, func() func() {
		return repeat(t, l.workers, 0, func(ctx context.Context, worker int) error { return l.call(ctx, client, worker) })
	}
}

const (
	watchedKey       = "/app/config"
	historyRevisions = 200
)

func openWatches(t testing.TB, client *clientv3.Client) {
	for range 2000 {
		responses := client.Watch(t.Context(), watchedKey)
		go func() {
			for range responses { // Drain and discard the events.
			}
		}()
	}
}

func writeHistory(t testing.TB, client *clientv3.Client) {
	for range historyRevisions {
		_, err := client.Put(t.Context(), watchedKey, strings.Repeat("v", 100<<10))
		etcdtest.OK(t, err)
	}
}

// replayHistory watches from the first revision until it has received every event that writeHistory produced.
func replayHistory(ctx context.Context, client *clientv3.Client, _ int) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	events := 0
	for response := range client.Watch(ctx, watchedKey, clientv3.WithRev(1)) {
		if events += len(response.Events); events >= historyRevisions {
			break
		}
	}
	return ctx.Err()
}
