package datadir

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// Depth is how much of a data directory is read.
type Depth int

// The depths of an inspection.
const (
	// Identity reads only the member list in the database and the start of the log, which takes milliseconds.
	Identity Depth = iota
	// Everything reads all the data that etcd reads at startup.
	Everything
)

// Inspect summarises the data of a member that may start at any moment. Unlike [ReadWithLog], it takes no lock and
// makes no copy. An error means a problem on this machine or an expired context; damaged data is reported in
// stored.
func Inspect(ctx context.Context, dataDir, walDir string, depth Depth) (stored host.Stored, err error) {
	d := Directory{Path: filepath.Join(dataDir, "member")}
	database, removed, databaseErr := readUnlocked(ctx, d.DatabaseFile(), depth)
	absent := errors.Is(databaseErr, fs.ErrNotExist) || errors.Is(databaseErr, errEmpty)
	switch {
	case ctx.Err() != nil, IsSystemError(databaseErr) && !absent:
		return stored, errors.Join(databaseErr, ctx.Err())
	case databaseErr == nil:
		d.Database, stored.Version, stored.Members = &database, database.Version, database.Members
	case !absent:
		stored.DatabaseDamage = databaseErr.Error()
	}

	names, err := logFiles(walDir)
	if err != nil || len(names) == 0 {
		return stored, err
	}
	w := wal{applied: ^uint64(0)} // Treat every entry as applied, so that none is kept in Writes.
	w.releases = tracesFrom(&database)
	if depth == Identity {
		err = w.readIDs(names[0])
	} else {
		err = w.readFiles(names)
	}
	stored.ID, stored.ClusterID, stored.LogDamage = w.Member, w.Cluster, w.Damage
	if err == nil && w.Member == 0 && w.Damage == "" && depth == Everything {
		stored.LogDamage = "member/wal/" + filepath.Base(names[0]) + " is empty"
	}
	stored.Removed = w.Member != 0 && slices.Contains(removed, w.Member.String())
	if err != nil || depth == Identity {
		return stored, err
	}

	d.Log, d.wal = w.Log, &w
	if d.Start, err = w.newestSnapshot(filepath.Join(d.Path, "snap"), database.Version); err != nil {
		return stored, err
	}

	// A database that is ahead of its log does not prevent etcd from starting.
	damaged := stored.LogDamage+stored.DatabaseDamage != ""
	if !damaged && (d.Database == nil || database.Applied <= max(w.Last, d.Start)) {
		stored.Gap, err = d.describeInconsistency(d.dropBlankDatabase(databaseErr))
	} else if !damaged {
		stored.Gap = d.describeMissingEntry()
	}
	if err == nil && (damaged || stored.Gap != "") {
		_, stored.Replay, err = d.PlanRepair() // Only unapplied writes justify truncating the log; Writes is empty, so the repair is lossless.
	}
	return stored, err
}

// readUnlocked reads a database without locking it. It also returns the IDs of the removed members.
func readUnlocked(ctx context.Context, file string, depth Depth) (d Database, removed []string, err error) {
	info, err := os.Stat(file)
	if err != nil {
		return d, nil, err
	}
	if !info.Mode().IsRegular() {
		return d, nil, errors.New("not a regular file")
	}

	f, err := os.Open(file)
	if err != nil {
		return d, nil, err
	}
	defer func() { _ = f.Close() }()
	return readPages(ctx, f, info.Size(), depth)
}

func readPages(ctx context.Context, file io.ReaderAt, size int64, depth Depth) (d Database, removed []string, err error) {
	p, err := openPages(file, size)
	if err != nil {
		return d, nil, err
	}

	d.Revision = 1
	wanted := func(bucket string) bool {
		return depth == Everything || slices.Contains([]string{"members", "members_removed", "cluster", "meta"}, bucket)
	}
	err = p.forEachPair(ctx, wanted, func(bucket string, key, value []byte) error {
		if bucket == "members_removed" {
			removed = append(removed, cluster.SafeLabel(string(key)))
		}
		return d.recordKeyValue(bucket, key, value)
	})
	return d, removed, err
}

// readIDs reads just enough of a log file to get the member and cluster IDs, which follow its first record.
func (w *wal) readIDs(name string) error {
	f, err := os.Open(name)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()

	if err := w.read(bufio.NewReader(io.LimitReader(f, sectorSize)), segmentSize); IsSystemError(err) {
		return err
	}
	return nil // A record truncated by the read limit is not damage.
}
