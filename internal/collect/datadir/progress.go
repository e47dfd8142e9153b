package datadir

import (
	"context"
	"path/filepath"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// These functions take the directory that contains wal and snap. They take no lock, so its member may be running.

// Owner returns the member whose log is in a directory, or 0 if no file of the log shows that. Each file begins with
// the ID, so one intact beginning is enough.
func Owner(memberDir string) (cluster.ID, error) {
	names, err := logFiles(filepath.Join(memberDir, "wal"))
	if err != nil {
		return 0, err
	}

	for _, name := range names {
		var w wal
		if err := w.readIDs(name); err != nil || w.Member != 0 {
			return w.Member, err
		}
	}
	return 0, nil
}

// Reached returns the highest raft index in a directory's log or database. It is unknown if the log is damaged.
func Reached(ctx context.Context, memberDir string) (cluster.Opt[uint64], error) {
	names, err := logFiles(filepath.Join(memberDir, "wal"))
	if err != nil {
		return cluster.Opt[uint64]{}, err
	}

	database, _, err := readUnlocked(ctx, filepath.Join(memberDir, "snap", "db"), Identity)
	if err != nil {
		database = Database{} // The log alone can be enough for a start.
	}

	w := wal{applied: ^uint64(0), releases: tracesFrom(&database)}
	if err := w.readFiles(names); err != nil || w.Damage != "" {
		return cluster.Opt[uint64]{}, err
	}
	return cluster.Known(max(w.Last, w.Commit, database.Applied)), nil
}
