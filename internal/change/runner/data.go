package runner

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
)

// This file has the checks and changes of data that several actions share.

// willMoveAside queues the move of the member directory, and returns the directory that will hold it. The data
// directory itself stays, with its owner, because it may be a mount point.
func (r *run) willMoveAside() (into string) {
	if r.isBlocked() { // An earlier step has moved the data, and the file in its place is not worth keeping.
		return ""
	}

	member := r.dir + "/member"
	r.room.release(filepath.Dir(r.dir), usedBytes(r.dir+".old.part"))
	r.room.release(r.dir, usedBytes(member+".copied-aside"))
	r.room.move(r.dir, usedBytes(member))
	return r.willSetAside(member, r.dir+".old", false)
}

// willSetAside queues the move of a path into a new directory whose name begins with prefix, and returns that. It does
// not mention a path that is missing, unless an earlier change may create it.
func (r *run) willSetAside(path, prefix string, isExpected bool) (into string) {
	into, what := freeName(prefix), ""
	if isExpected || exists(path) {
		what = "move " + path + " aside, into " + into
	}
	r.will(what, func() error { return moveAside(r.ctx, path, into) })
	return into
}

// willKeepCopy queues a copy of dir, which takes the given bytes by then, beside the data directory.
func (r *run) willKeepCopy(dir, suffix string, bytes int64) {
	prefix := r.dir + suffix
	r.room.take(filepath.Dir(r.dir), bytes-usedBytes(prefix+".part"))

	into := freeName(prefix)
	r.will("keep a copy of "+dir+" in "+into, func() error { return copyAside(r.ctx, dir, into, os.Stat) })
}

// requireNoExternalWAL fails if the member has a log outside its data directory, which etcd would replay onto other data.
func (r *run) requireNoExternalWAL() error {
	entries, _ := os.ReadDir(r.site.WALDir) // There may be none, or the operator may have moved it already.
	for _, entry := range entries {
		if strings.HasSuffix(entry.Name(), ".wal") {
			return fmt.Errorf("first stop etcd, move its --wal-dir, %s, to member/wal in its data directory, and remove %s",
				r.site.WALDir, platform.Settings(r.site, "wal-dir"))
		}
	}
	return nil
}

// requireBackup fails unless the machine has the plan's backup. Members that are restored from different files form
// one cluster, and disagree on its data.
func (r *run) requireBackup() error {
	return r.requireFile(r.Backup.File, r.Backup.SHA256,
		"Then copy the backup from the machine that printed the plan, or print a new plan if it has changed there.")
}

// requireFile fails unless a file can be read, and has the checksum if one is given. next says how to go on.
func (r *run) requireFile(file, want, next string) error {
	if whole, err := filepath.Abs(file); err == nil { // A script may have left the operator's directory.
		file = whole
	}

	found, err := datadir.Checksum(file, math.MaxInt64)
	switch {
	case err != nil:
		return fmt.Errorf("cannot read %s: %w. Copy it from the machine that printed the plan", file, textfile.Reason(err))
	case want == "" || found == want:
		return nil
	}
	return r.wrongFile(file, next)
}

func (r *run) wrongFile(file, next string) error {
	problem := file + " is damaged, or is not the backup that this plan was printed for: it has another SHA-256. "
	if !r.Backup.Live {
		return errors.New(problem + "Keep the file on this machine, which may be newer. " + next +
			" To keep it, run: mv " + display.ShellQuote(file) + " " + display.ShellQuote(numberedName(file+".kept")))
	}

	problem += "Each attempt to start etcd changes that file. Stop etcd, then print a new plan."
	if r.site.StopByHand() == "" {
		problem += " To stop it, run: " + strings.Join(r.site.Stop(), "; ")
	}
	return errors.New(problem)
}
