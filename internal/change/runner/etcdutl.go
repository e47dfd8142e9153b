package runner

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
)

// The machine's own etcdutl does the restore, because it writes what that machine's etcd can read.

// restoreOverhead is the number of bytes that etcdutl 3.5 to 3.7 writes in addition to the backup: one file of the
// write-ahead log, the step by which bbolt grows a database that has no free page, and a few blocks for directories, the
// raft snapshot and changed pages.
const restoreOverhead = 64_000_000 + 16<<20 + 65_536

// requireEtcdutl fails unless etcdutl can do the step's work. It belongs before the stop.
func (r *run) requireEtcdutl() error {
	if !r.programs.has("etcdutl") {
		return errors.New("etcdutl is not in PATH. Install it in /usr/local/bin, from a release archive of etcd 3.5.10 or later")
	}
	if r.Restore.Bump == 0 && r.Restore.RaiseTo == 0 {
		return nil
	}

	help, err := r.programs.output(r.ctx, []string{"etcdutl", "help", "snapshot", "restore"})
	switch {
	case strings.Contains(help, "mark-compacted"):
		return nil
	case err != nil:
		return fmt.Errorf("the etcdutl of this machine does not run: %w", err)
	}
	return errors.New("the " + snapshot.TooOld(r.Restore.WithoutBump))
}

func (r *run) checkEtcdutl() error {
	r.check(r.requireEtcdutl)
	return nil
}

// stage returns the directory in which a restore waits. etcdutl needs an empty one, and the data directory may hold a
// mount point's lost+found, or the backup itself.
func (r *run) stage() string { return r.dir + snapshot.StageDir }

// willRestore queues the restore of a file, which has the given size, into the stage, for the step's own member.
func (r *run) willRestore(file string, size int64) {
	r.check(r.requireEtcdutl)
	r.room.take(r.dir, size+restoreOverhead-usedBytes(r.stage()))

	r.will("restore "+file+" with etcdutl, into "+r.stage(), func() error {
		err := first(
			r.createDataDir,
			func() error { return os.RemoveAll(r.stage()) },
			func() error { return r.restore(file) },
			func() error { return giveToOwnerOf(r.dir, r.stage()) },
			func() error { return r.mark(r.stage()) })
		if err != nil {
			return errors.Join(err, os.RemoveAll(r.stage()))
		}
		return nil
	})
}

func (r *run) restore(file string) error {
	own := r.Machines.Own[0]
	words := []string{
		"etcdutl", "snapshot", "restore", file, "--name", own.Name, "--initial-advertise-peer-urls", strings.Join(own.PeerURLs, ","),
		"--initial-cluster", r.Restore.InitialCluster, "--initial-cluster-token", r.Restore.Token, "--data-dir", r.stage(),
	}
	if r.Backup.Copied {
		words = append(words, "--skip-hash-check")
	}

	bump := r.Restore.Bump
	if target := r.Restore.RaiseTo; target > 0 {
		keyspace, err := datadir.ReadKeyspace(file)
		if err != nil {
			return fmt.Errorf("read the revision of %s: %w", file, err)
		}
		bump = snapshot.BumpTo(target, keyspace.LastChange)
	}
	if bump > 0 {
		words = append(words, "--bump-revision", strconv.FormatInt(bump, 10), "--mark-compacted")
	}

	// If we are killed, etcdutl goes on. It keeps the lock until then, so that a repeat does not share the stage with it.
	return r.executeHolding(words, r.lock)
}

// willPutInPlace queues the move of the restored data from the stage. The old data must have left by then.
func (r *run) willPutInPlace() {
	r.will("put the restored data in place in "+r.dir, func() error { return rename(r.stage()+"/member", r.dir+"/member") })
	r.willClearStage()
}

func (r *run) willClearStage() { r.will("", func() error { return os.RemoveAll(r.stage()) }) }
