package etcdtest

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// Put writes n keys with values of size bytes, one after the other.
func (c *Cluster) Put(ctx context.Context, n, size int) error {
	cl, err := c.Dial(ctx)
	if err != nil {
		return err
	}
	defer cl.Close()
	value := strings.Repeat("v", size)
	for i := range n {
		key := fmt.Sprintf("etcdtest/put/%d", i)
		_, err := cl.Put(ctx, key, value)
		if errors.Is(err, rpctypes.ErrTimeout) { // retry once, as the machine may be busy
			_, err = cl.Put(ctx, key, value)
		}
		if err != nil {
			return fmt.Errorf("put %d of %d: %w", i, n, err)
		}
	}
	return nil
}

// Fragment leaves the given number of MiB unused in every member's database file. Only a defragmentation
// reclaims that space.
func (c *Cluster) Fragment(ctx context.Context, mib int) error {
	if err := errors.Join(c.Put(ctx, mib, 1<<20), c.Put(ctx, mib, 1<<10)); err != nil {
		return err
	}
	client, err := c.Dial(ctx)
	if err != nil {
		return err
	}
	defer client.Close()
	last, err := client.Get(ctx, "etcdtest")
	if err != nil {
		return err
	}
	if _, err := client.Compact(ctx, last.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
		return err
	}
	// The other members compact asynchronously, so wait for each of them.
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for _, url := range c.Endpoints() {
		for {
			status, err := client.Status(ctx, url)
			if err != nil {
				return err
			}
			if status.DbSizeInUse < status.DbSize/4 {
				break
			}
			// Write a key, because freed pages count as in use until the next transaction, and an idle member
			// commits none.
			if _, err := client.Put(ctx, "etcdtest/put/0", ""); err != nil {
				return err
			}
			time.Sleep(100 * time.Millisecond)
		}
	}
	return nil
}

// StartWriters starts workers that write values of size bytes. The returned function
// stops them and returns the number of successful writes. Failed writes are
// retried.
func (c *Cluster) StartWriters(t testing.TB, workers, size int) (stop func() int) {
	t.Helper()
	cl := c.Client(t)
	ctx, cancel := context.WithCancel(t.Context())
	value := strings.Repeat("v", size)
	var written atomic.Int64
	var wg sync.WaitGroup
	for w := range workers {
		wg.Go(func() {
			key := fmt.Sprintf("etcdtest/load/%d", w)
			for ctx.Err() == nil {
				if _, err := cl.Put(ctx, key, value); err == nil {
					written.Add(1)
				} else if pause(ctx) != nil {
					return
				}
			}
		})
	}
	return func() int {
		cancel()
		wg.Wait()
		return int(written.Load())
	}
}

// RaiseNoSpace writes until the database is full. It returns when every running voting member has raised its
// NOSPACE alarm and reports those of the others. It requires a small Options.QuotaBytes; filling 16 MiB takes
// less than a second.
func (c *Cluster) RaiseNoSpace(ctx context.Context) error {
	if c.opts.QuotaBytes <= 0 {
		return errors.New("the cluster was started without Options.QuotaBytes")
	}
	voters := c.voters()
	if len(voters) == 0 {
		return errors.New("no voter runs")
	}
	// Write values of at most 1/64 of the quota. With larger values, etcd would reject writes while some
	// databases are only 94 % full.
	if err := voters[0].fill(ctx, int(min(c.opts.QuotaBytes/64, 1<<20))); err != nil {
		return err
	}
	for _, m := range voters {
		if err := m.raiseNoSpaceAlarm(ctx); err != nil {
			return err
		}
	}
	return runConcurrently(voters, func(m *Member) error {
		return m.await(ctx, func(ctx context.Context) error { return m.checkNoSpaceAlarms(ctx, len(voters)) })
	})
}

// raiseNoSpaceAlarm activates the member's NOSPACE alarm, as the member itself does when it receives a write while its
// database is full. Sending a write would be unreliable, because the members' file sizes differ by a few
// pages and no file grows after the first alarm.
func (m *Member) raiseNoSpaceAlarm(ctx context.Context) error {
	err := m.withClient(ctx, 5*callTimeout, func(ctx context.Context, cl *clientv3.Client) error {
		_, err := pb.NewMaintenanceClient(cl.ActiveConnection()).Alarm(ctx, &pb.AlarmRequest{
			Action: pb.AlarmRequest_ACTIVATE, MemberID: m.ID(), Alarm: pb.AlarmType_NOSPACE,
		})
		return err
	})
	if err != nil {
		return fmt.Errorf("raise alarm of %s: %w", m.name, err)
	}
	return nil
}

// fill writes through the member until its database is full.
func (m *Member) fill(ctx context.Context, size int) error {
	value := strings.Repeat("v", size)
	cl, err := m.c.Dial(ctx, m.directURL())
	if err != nil {
		return err
	}
	defer cl.Close()
	for i := 0; ; i++ {
		_, err := cl.Put(ctx, fmt.Sprintf("etcdtest/fill/%s/%d", m.name, i), value)
		if errors.Is(err, rpctypes.ErrNoSpace) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("fill %s: %w", m.name, err)
		}
	}
}

func (m *Member) checkNoSpaceAlarms(ctx context.Context, want int) error {
	status, err := m.Status(ctx)
	if err != nil {
		return err
	}
	if got := strings.Count(strings.Join(status.Errors, " "), "NOSPACE"); got < want {
		return fmt.Errorf("%d of %d members have no space", got, want)
	}
	return nil
}

// DisarmNoSpace disarms all alarms. It does not free any space, so the next
// write raises them again.
func (c *Cluster) DisarmNoSpace(ctx context.Context) error {
	err := c.withLeader(ctx, func(ctx context.Context, cl *clientv3.Client) error {
		_, err := cl.AlarmDisarm(ctx, &clientv3.AlarmMember{})
		return err
	})
	if err != nil {
		return fmt.Errorf("disarm: %w", err)
	}
	return nil
}
