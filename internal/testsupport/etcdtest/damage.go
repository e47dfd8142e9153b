package etcdtest

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"go.etcd.io/bbolt"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// RaiseAlarm activates an alarm for an arbitrary member ID, or for no member if the ID is 0. It returns when
// every running voting member has applied the alarm.
func (c *Cluster) RaiseAlarm(ctx context.Context, kind pb.AlarmType, member uint64) error {
	err := c.withLeader(ctx, func(ctx context.Context, cl *clientv3.Client) error {
		_, err := pb.NewMaintenanceClient(cl.ActiveConnection()).Alarm(ctx, &pb.AlarmRequest{
			Action: pb.AlarmRequest_ACTIVATE, MemberID: member, Alarm: kind,
		})
		return err
	})
	if err != nil {
		return fmt.Errorf("raise the alarm %s: %w", kind, err)
	}
	return runConcurrently(c.voters(), func(m *Member) error { return m.await(ctx, m.Read) })
}

// CorruptValues simulates disk corruption. It stops the member, replaces old in all its keys and values, and
// starts it again. The replacement must have the same length as old.
func (m *Member) CorruptValues(ctx context.Context, old, replacement string) error {
	if len(old) != len(replacement) {
		return errors.New("the replacement has another length")
	}

	return m.editBackend(ctx, func(revisions *bbolt.Bucket) error {
		changed := map[string][]byte{}
		err := revisions.ForEach(func(k, v []byte) error {
			if bytes.Contains(v, []byte(old)) {
				changed[string(k)] = bytes.ReplaceAll(v, []byte(old), []byte(replacement))
			}
			return nil
		})
		if len(changed) == 0 {
			return errors.Join(err, fmt.Errorf("no value contains %q", old))
		}

		for k, v := range changed {
			err = errors.Join(err, revisions.Put([]byte(k), v))
		}
		return err
	})
}

// editBackend waits for the member to catch up and stops it. It then calls change on the bbolt bucket that stores
// the keys by revision, and starts the member again.
func (m *Member) editBackend(ctx context.Context, change func(revisions *bbolt.Bucket) error) error {
	if err := m.await(ctx, m.Read); err != nil {
		return err
	}
	if err := m.Stop(ctx); err != nil {
		return err
	}

	db, err := bbolt.Open(filepath.Join(m.dataDir, "member", "snap", "db"), 0o600, &bbolt.Options{Timeout: time.Minute})
	if err != nil {
		return fmt.Errorf("open the database of %s: %w", m.name, err)
	}
	err = db.Update(func(tx *bbolt.Tx) error { return change(tx.Bucket([]byte("key"))) })
	if err = errors.Join(err, db.Close()); err != nil {
		return fmt.Errorf("damage the database of %s: %w", m.name, err)
	}
	return startMembers(ctx, m)
}
