package runner

import (
	"cmp"
	"errors"
	"os"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// This file restores data into a directory of its own, the stage, and puts it in place when it is complete.

// restoreOverhead is the number of bytes that a restore writes in addition to the database: one file of the
// write-ahead log, the step by which bbolt grows a database that has no free page, and a few blocks for directories, the
// raft snapshot and changed pages.
const restoreOverhead = 64_000_000 + 16<<20 + 65_536

// stage returns the directory in which a restore waits. A restore needs an empty one, and the data directory may hold a
// mount point's lost+found, or the backup itself.
func (r *run) stage() string { return r.dir + snapshot.StageDir }

// roomForStage returns the bytes that a restore can take while the old data stays. It is 0 if that is unknown.
func (r *run) roomForStage() int64 {
	space, _ := disk.Of(local.NearestExistingPath(r.dir))
	return space.Free + usedBytes(r.stage())
}

// willRestoreBackup queues the restore of the plan's backup into the stage.
func (r *run) willRestoreBackup() {
	r.willRestore(r.Backup.File, r.backupSize(), func() (datadir.Committed, error) {
		return datadir.Committed{Database: r.Backup.File}, nil
	})
}

// willRestore queues a restore into the stage, for the step's own member. read returns the content of source, whose
// database takes the given bytes. It is called only when the changes before it have been made.
func (r *run) willRestore(source string, size int64, read func() (datadir.Committed, error)) {
	r.room.take(r.dir, size+restoreOverhead-usedBytes(r.stage()))

	restore := func() (err error) {
		data := snapshot.MemberData{Copied: r.Backup.Copied, Member: r.Machines.Own[0], Cluster: r.Restore}
		data.Warn = func(doubt string) { r.say("Warning: %s.", doubt) }
		if data.From, err = read(); err != nil {
			return err
		}
		return r.writeData(r.ctx, data, r.stage())
	}
	r.will("restore "+source+" into "+r.stage(), func() error {
		err := first(
			r.createDataDir,
			func() error { return os.RemoveAll(r.stage()) },
			restore,
			func() error { return r.giveToEtcd(r.stage()) },
			func() error { return r.mark(r.stage()) })
		if err != nil {
			return errors.Join(err, os.RemoveAll(r.stage()))
		}
		return nil
	})
}

// giveToEtcd gives a path, and all that is below it, to the user that etcd runs as. That is the owner of the data
// directory, unless root owns it and lets etcd in through the group.
func (r *run) giveToEtcd(path string) error {
	info, err := os.Stat(r.dir)
	if err != nil {
		return err
	}
	if owner, _ := ownerOf(info); owner != 0 {
		return giveToOwnerOf(r.dir, path)
	}

	if user, isKnown := cmp.Or(r.etcd, &host.Member{}).User.Get(); isKnown && user.ID != 0 {
		return giveAllTo(user.ID, user.Group, path)
	}
	for _, holder := range []string{r.dir, r.record.Aside} {
		if oldLog := holder + "/member/wal"; holder != "" && exists(oldLog) {
			return giveToOwnerOf(oldLog, path)
		}
	}
	return giveToOwnerOf(r.dir, path)
}

// willMakeRoom queues the move of the old data before the restore, for a disk that cannot hold both. The record says
// where that data goes, and etcd is kept from starting without any, in case the restore then fails.
func (r *run) willMakeRoom() {
	// A repeat must not forget where an earlier attempt has put the old data. The record is written before the move.
	r.record.Aside = cmp.Or(r.record.Aside, r.willMoveAside())
	r.willBlockStart()
}

// willPutInPlace queues the move of the restored data from the stage. The old data must have left by then.
func (r *run) willPutInPlace() {
	r.will("put the restored data in place in "+r.dir, func() error {
		return first(r.unblockStart, func() error { return rename(r.stage()+"/member", r.dir+"/member") })
	})
	r.willClearStage()
}

func (r *run) willClearStage() { r.will("", func() error { return os.RemoveAll(r.stage()) }) }
