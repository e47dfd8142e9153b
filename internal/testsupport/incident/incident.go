// Package incident slows down a real cluster, both with each cause that etcd-monitor can diagnose
// and with loads that match no known cause.
//
//	c := incident.NewCluster(t, "") // or etcdtest.Binary(t, "3.5")
//	stop := incident.Inject(t, c, cause.Disk, 1)
//
// The members log at level info, so their logs show the incident too.
package incident

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-monitor/etcd-monitor/internal/base/background"
	"github.com/etcd-monitor/etcd-monitor/internal/judge/cause"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/etcdtest"
)

// Kinds lists the causes of slowness that [Inject] supports.
var Kinds = []cause.Kind{cause.Disk, cause.CPU, cause.Network, cause.LargeReads, cause.Writes, cause.Maintenance}

// The prefixes of the keys that the clients use.
const (
	BackgroundPrefix = "/app/leases/"  // continuous small reads and writes
	LargeReadPrefix  = "/app/reports/" // read in a single range request, for cause.LargeReads
	FloodPrefix      = "/app/status/"  // keys written by the flood of writes, for cause.Writes
)

// NewCluster starts three members with the given binary, or with the linked etcd if binary is "". Each member
// receives about twenty small reads and writes per second, because real clusters always have background
// traffic.
func NewCluster(t testing.TB, binary string) *etcdtest.Cluster {
	t.Helper()
	return start(t, etcdtest.Options{Binary: binary, Proxied: true})
}

func start(t testing.TB, o etcdtest.Options) *etcdtest.Cluster {
	t.Helper()
	o.Fsync, o.LogLevel, o.QuotaBytes = true, "info", 8<<30
	c := etcdtest.New(t, o)

	for _, m := range c.Members() {
		client, key := c.Client(t, m.Endpoint()), BackgroundPrefix+m.Name()
		repeat(t, 1, 50*time.Millisecond, func(ctx context.Context, _ int) error {
			_, err := client.Put(ctx, key, "v")
			return err
		})
		repeat(t, 1, 50*time.Millisecond, func(ctx context.Context, _ int) error {
			_, err := client.Get(ctx, key)
			return err
		})
	}
	return c
}

// Prepare writes the keys that are needed to inject the given cause of slowness. Call it before injecting any
// cause or measuring anything, because its writes slow the cluster down too.
func Prepare(t testing.TB, c *etcdtest.Cluster, kind cause.Kind) {
	t.Helper()
	if kind != cause.LargeReads && kind != cause.Maintenance {
		return
	}

	const transactions, keys, size = 200, 100, 2 << 10
	client, value := c.Client(t), strings.Repeat("v", size)
	for i := range transactions {
		var puts []clientv3.Op
		for j := range keys {
			puts = append(puts, clientv3.OpPut(fmt.Sprintf("%s%05d", LargeReadPrefix, i*keys+j), value))
		}
		etcdtest.Eventually(t, time.Minute, "the keys are written", func() bool {
			_, err := client.Txn(t.Context()).Then(puts...).Commit()
			return err == nil
		})
	}
}

// Inject injects a cause of slowness into a member until stop is called or the test ends. A slow network and a
// flood of writes affect all members.
func Inject(t testing.TB, c *etcdtest.Cluster, kind cause.Kind, member int) (stop func()) {
	t.Helper()
	m := c.Member(member)
	client := c.Client(t, m.Endpoint())

	switch kind {
	case cause.Disk:
		return slowDisk(t, m, 150*time.Millisecond)

	case cause.CPU: // Imitate how the kernel throttles a container at its CPU limit.
		return repeat(t, 1, 15*time.Millisecond, func(ctx context.Context, _ int) error {
			err := m.Freeze()
			background.Sleep(ctx, 150*time.Millisecond)
			return errors.Join(err, m.Thaw())
		})

	case cause.Network:
		etcdtest.OK(t, c.Delay(120*time.Millisecond))
		return func() { etcdtest.OK(t, c.Delay(0)) }

	case cause.LargeReads:
		return repeat(t, 4, 0, func(ctx context.Context, _ int) error {
			_, err := client.Get(ctx, LargeReadPrefix, clientv3.WithPrefix())
			return err
		})

	case cause.Writes:
		value := strings.Repeat("v", 16<<10)
		return repeat(t, 400, 0, func(ctx context.Context, worker int) error {
			_, err := client.Put(ctx, FloodPrefix+strconv.Itoa(worker), value)
			return err
		})

	case cause.Maintenance:
		return repeat(t, 1, 300*time.Millisecond, func(ctx context.Context, _ int) error {
			_, err := client.Defragment(ctx, m.ClientURL())
			return err
		})
	}
	t.Fatalf("the cause %q cannot be staged", kind)
	return nil
}

// slowDisk delays each of a member's disk syncs. For an external etcd binary, this requires strace.
func slowDisk(t testing.TB, m *etcdtest.Member, delay time.Duration) (stop func()) {
	t.Helper()
	err := m.SlowDisk(delay)
	if !errors.Is(err, errors.ErrUnsupported) {
		etcdtest.OK(t, err)
		return func() { etcdtest.OK(t, m.SlowDisk(0)) }
	}

	if _, err := exec.LookPath("strace"); err != nil {
		t.Skip("strace is not installed, so the disk of this release cannot be slowed down")
	}
	tracer := exec.Command("strace", "-f", "-qq", "-o", "/dev/null", "-p", strconv.Itoa(m.PID()),
		"-e", "trace=fdatasync", "-e", fmt.Sprintf("inject=fdatasync:delay_enter=%d", delay.Microseconds()))
	etcdtest.OK(t, etcdtest.StartCommand(tracer))

	stop = sync.OnceFunc(func() {
		etcdtest.OK(t, tracer.Process.Signal(syscall.SIGTERM))
		_ = tracer.Wait() // The error only reports the signal.
	})
	t.Cleanup(stop)
	return stop
}

// repeat starts workers that each run call in a loop, pausing between calls. Errors are ignored, because
// calls are expected to fail during an incident.
func repeat(t testing.TB, workers int, pause time.Duration, call func(ctx context.Context, worker int) error) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	for worker := range workers {
		wg.Go(func() {
			for ctx.Err() == nil {
				if err := call(ctx, worker); err != nil {
					background.Sleep(ctx, 50*time.Millisecond)
				}
				background.Sleep(ctx, pause)
			}
		})
	}

	stop = func() {
		cancel()
		wg.Wait()
	}
	t.Cleanup(stop)
	return stop
}
