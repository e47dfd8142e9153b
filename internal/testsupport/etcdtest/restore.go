package etcdtest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/etcdutl/v3/snapshot"
)

// Snapshot saves the keyspace to a file, like `etcdctl snapshot save`, and
// returns its path.
func (c *Cluster) Snapshot(ctx context.Context) (string, error) {
	file, err := os.CreateTemp(c.dir, "snapshot-*.db")
	if err != nil {
		return "", fmt.Errorf("make snapshot: %w", err)
	}
	err = c.withLeader(ctx, func(ctx context.Context, cl *clientv3.Client) error {
		r, err := cl.Snapshot(ctx)
		if err != nil {
			return err
		}
		_, err = io.Copy(file, r)
		return errors.Join(err, r.Close())
	})
	if err = errors.Join(err, file.Close()); err != nil {
		return "", fmt.Errorf("save snapshot: %w", err)
	}
	return file.Name(), nil
}

// Restore kills the given members and starts them from a snapshot as a new
// cluster, with the names and addresses of the old one. It waits until they
// serve requests. All members count towards the new cluster's quorum, so the
// given ones must be a majority. The others are left alone: if they are
// running, they stay in the old cluster.
func (c *Cluster) Restore(ctx context.Context, path string, indices ...int) error {
	return c.RestoreBumped(ctx, path, 0, indices...)
}

// RestoreBumped is [Cluster.Restore] with etcdutl's --bump-revision and --mark-compacted, unless bump is 0.
func (c *Cluster) RestoreBumped(ctx context.Context, path string, bump uint64, indices ...int) error {
	if err := c.checkIndices(indices...); err != nil {
		return err
	}
	c.token += "-" + filepath.Base(path)
	var members []*Member
	for _, i := range indices {
		members = append(members, c.Member(i))
	}
	err := runConcurrently(members, func(m *Member) error {
		if err := errors.Join(m.Kill(), os.RemoveAll(m.dataDir)); err != nil {
			return err
		}
		return snapshot.NewV3(zap.NewNop()).Restore(snapshot.RestoreConfig{
			SnapshotPath: path, Name: m.name, OutputDataDir: m.dataDir,
			PeerURLs: []string{m.PeerURL()}, InitialCluster: c.initialCluster(), InitialClusterToken: c.token,
			RevisionBump: bump, MarkCompacted: bump > 0,
		})
	})
	if err != nil {
		return fmt.Errorf("restore %s: %w", path, err)
	}
	return startMembers(ctx, members...)
}
