package etcdtest

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"slices"

	"go.etcd.io/bbolt"
	"go.uber.org/zap"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"
)

// Rewind kills all members and restarts them from a snapshot, or with no data if path is "". Unlike Restore,
// it preserves the cluster and member IDs. A non-zero bump is added to the snapshot's revision, as with
// etcdutl's --bump-revision.
func (c *Cluster) Rewind(ctx context.Context, path string, bump uint64) error {
	members := slices.DeleteFunc(c.Members(), (*Member).Removed)
	err := runConcurrently(members, func(m *Member) error {
		if err := errors.Join(m.Kill(), os.RemoveAll(m.dataDir)); err != nil || path == "" {
			return err
		}
		return snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
			SnapshotPath: path, Name: m.name, OutputDataDir: m.dataDir, RevisionBump: bump, MarkCompacted: bump > 0,
			PeerURLs: []string{m.PeerURL()}, InitialCluster: c.initialCluster(), InitialClusterToken: c.token,
		})
	})
	if err != nil {
		return fmt.Errorf("rewind: %w", err)
	}
	return startMembers(ctx, members...)
}

// DropRevisions restarts the member without its last n revisions, which it still considers applied. This
// reproduces the data loss that etcd 3.5.0 to 3.5.2 could suffer when killed under load.
func (m *Member) DropRevisions(ctx context.Context, n uint64) error {
	return m.editBackend(ctx, func(keys *bbolt.Bucket) error { // each key begins with its revision
		last, _ := keys.Cursor().Last()
		if last == nil || binary.BigEndian.Uint64(last) <= n {
			return fmt.Errorf("it has fewer than %d revisions", n)
		}
		for keep := binary.BigEndian.Uint64(last) - n; last != nil && binary.BigEndian.Uint64(last) > keep; last, _ = keys.Cursor().Last() {
			if err := keys.Delete(last); err != nil {
				return err
			}
		}
		return nil
	})
}
