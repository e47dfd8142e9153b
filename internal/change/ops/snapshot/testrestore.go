package snapshot

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"

	"go.etcd.io/etcd/etcdutl/v3/snapshot"

	"github.com/etcd-monitor/etcd-monitor/internal/base/logging"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/census"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// testRestore restores a snapshot as a standalone member in a temporary directory under work, and then reads
// the whole restored database. Its pages must be consistent and every key must be readable. This needs as
// much disk space as the snapshot, and enough memory for all keys.
//
// If the test succeeds, testRestore records the result in r. If r.Copied is set, the file is a copied
// database, so the hash check is skipped.
//
// If less than minFree bytes would stay free, the error wraps ENOSPC; see [Options].
func testRestore(ctx context.Context, r *backup.Record, file, work string, minFree int64) error {
	info, err := os.Stat(file)
	if err != nil {
		return err
	}
	if err := datadir.CheckPages(ctx, file); err != nil {
		return fmt.Errorf("%s cannot be restored: %w", file, err)
	}

	directory, done, err := backup.TempDir(work, "restore-test")
	if err != nil {
		return writeError{fmt.Errorf("create a directory for the test restore (see --work-dir): %w", err)}
	}
	defer done()

	// Measure only now, because TempDir has removed what earlier runs left behind.
	if err := checkFreeSpace(work, info.Size()+walFileSize, minFree); err != nil {
		return err
	}

	const peer = "http://127.0.0.1:2380" // a placeholder, as the member is never started
	data := filepath.Join(directory, "data")
	proof := MemberData{
		From: datadir.Committed{Database: file}, Copied: r.Copied,
		Member:  step.Member{Name: "proof", PeerURLs: []string{peer}},
		Cluster: step.Restore{InitialCluster: "proof=" + peer, Token: "proof"},
	}
	if err := WriteMemberData(ctx, proof, data); err != nil {
		return fmt.Errorf("%s cannot be restored: %w", file, err)
	}

	status, err := ReadStatus(ctx, filepath.Join(data, "member", "snap", "db"))
	if err != nil {
		return damageError{fmt.Errorf("%s was restored, but cannot be read: %w", file, err)}
	}

	r.Revision, r.Keys, r.ProvenAt = status.Revision, status.TotalKey, now()
	return nil
}

// Status is what `etcdutl snapshot status` reports about a database.
type Status = snapshot.Status

// ReadStatus reads a whole database, without checking its hash; see [Open]. It needs memory for
// all keys.
func ReadStatus(ctx context.Context, database string) (Status, error) {
	// Recount, because etcdutl's figures can differ from etcd's. It counts the marker written by
	// --bump-revision as a key, and misses a revision that is recorded only by the last compaction.
	// The census distrusts the pages, so it need not wait for their check.
	var counted *census.Census
	var countErr error
	var counting sync.WaitGroup
	counting.Go(func() { counted, countErr = census.Count(database) })

	s, err := etcdutlStatus(ctx, database)
	counting.Wait()
	if err := cmp.Or(err, countErr); err != nil {
		return s, err
	}
	s.TotalKey, s.Revision = int(counted.Keys), counted.Revision
	return s, nil
}

func etcdutlStatus(ctx context.Context, database string) (s Status, err error) {
	if err := datadir.CheckPages(ctx, database); err != nil {
		return s, err
	}

	defer recoverAsError(&err, "the database is damaged")
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	return snapshot.NewV3(logging.SilentZap()).Status(database)
}

// recoverAsError turns a panic into an error. If a member's database was already damaged when the snapshot
// was taken, the hash matches but the content is corrupt. etcd's code may then panic or access unmapped
// memory, which debug.SetPanicOnFault also turns into a panic.
func recoverAsError(err *error, what string) {
	if r := recover(); r != nil {
		*err = fmt.Errorf("%s: %v", what, r)
	}
}
