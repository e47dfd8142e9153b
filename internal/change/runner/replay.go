package runner

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
)

// repair makes a member's damaged data fit for a replay of its log, and starts the member.
func (r *run) repair() error {
	r.Plan = cmp.Or(r.Plan, "replay-"+r.Replay.SHA256[:min(len(r.Replay.SHA256), 12)]) // diagnose has no plan, but a repeat needs a record.
	if err := r.claim(); err != nil {
		return err
	}
	if r.isMarked(r.dir) {
		return r.finishStart("the data has been repaired.", false)
	}

	// The examined files may be repaired on any machine, and again if their copy was put back.
	member := r.dir + "/member"
	if !r.isExamined(member) {
		if err := r.requireMachine(); err != nil {
			return err
		}
	}
	if err := r.requireDataDir(); err != nil {
		return err
	}
	if r.record.Stage >= changed {
		r.record = record{}
	}

	r.willFreeData()
	if err := r.willReplay(); err != nil {
		return err
	}
	r.will("", func() error { return r.mark(r.dir) })
	r.willStartAndRecord(false)
	return nil
}

func (r *run) logDir(memberDir string) string {
	if r.Do == step.Found { // It accepts no log outside the data.
		return memberDir + "/wal"
	}
	return cmp.Or(r.site.WALDir, memberDir+"/wal")
}

// surplus returns the files that keep etcd from replaying its log.
func (r *run) surplus(memberDir string) (files []string) {
	for _, name := range r.Replay.Snapshots {
		files = append(files, filepath.Join(memberDir, "snap", name))
	}
	for _, name := range r.Replay.Logs {
		files = append(files, filepath.Join(r.logDir(memberDir), name))
	}
	return files
}

func (r *run) lastLog(memberDir string) string {
	return filepath.Join(r.logDir(memberDir), r.Replay.LastLog)
}

// isExamined reports whether the files are those for which the repair was planned. etcd appends to its log as soon as
// it runs, which changes the checksum.
func (r *run) isExamined(memberDir string) bool {
	surplus := r.surplus(memberDir)
	return (len(surplus) == 0 || exists(surplus[0])) && r.isLogUnchanged(memberDir)
}

func (r *run) isLogUnchanged(memberDir string) bool {
	found, err := datadir.Checksum(r.lastLog(memberDir), r.Replay.Hashed())
	return err == nil && found == r.Replay.SHA256
}

// isHalfRepaired reports whether an earlier attempt has begun the repair, and etcd has not written since.
func (r *run) isHalfRepaired(memberDir string) bool {
	cutSizes := []int64{r.Replay.End, r.Replay.End + int64(len(r.Replay.Record))}
	isCut := r.cutsLog() && slices.Contains(cutSizes, sizeOf(r.lastLog(memberDir)))
	return r.record.Stage == repairing && (isCut || r.isLogUnchanged(memberDir))
}

func (r *run) cutsLog() bool { return r.Replay.Cuts || r.Replay.Record != nil }

var errOtherFiles = errors.New("these are not the files that were examined. Check the machine, or print new steps")

// willReplay queues the repair of the member directory.
func (r *run) willReplay() error {
	replay, member, aside := r.Replay, r.dir+"/member", r.dir+".aside"
	isResumed := r.isHalfRepaired(member)
	if !isResumed && !r.isExamined(member) {
		return errOtherFiles
	}

	r.will("", func() error { // etcd may have run until its stop.
		if !r.isExamined(member) && !r.isHalfRepaired(member) {
			return errOtherFiles
		}
		return nil
	})
	if !isResumed {
		r.willKeepCopy(member, ".before-replay", usedBytes(member))
		if external := r.logDir(member); external != member+"/wal" {
			r.willKeepCopy(external, ".log-before-replay", usedBytes(external))
		}
		r.willRecord(repairing)
	}

	database := member + "/snap/db"
	if replay.DropsDatabase { // A failed start can create or delete that file.
		r.room.move(r.dir, usedBytes(database))
		r.willSetAside(database, aside, false)
	}
	if replay.Backup != "" {
		r.check(r.requireReplayBackup)
		r.room.take(r.dir, sizeOf(replay.Backup))
		r.will("put "+replay.Backup+" in the place of the database", func() error { return r.installBackup(database) })
	}

	for _, file := range r.surplus(member) {
		r.willSetAside(file, aside, true)
	}
	if r.cutsLog() {
		r.will("rewrite the end of "+replay.LastLog, func() error { return r.cutLog(r.lastLog(member)) })
	}
	return nil
}

func (r *run) requireReplayBackup() error {
	if r.Replay.Backup == "" {
		return nil
	}
	return r.requireFile(r.Replay.Backup, r.Replay.BackupSHA256, "Then copy the backup from the machine that printed the plan.")
}

func (r *run) installBackup(database string) error {
	backup, err := os.Open(r.Replay.Backup)
	if err != nil {
		return err
	}
	defer func() { _ = backup.Close() }()

	return writeFrom(database, backup, 0o600, func(draft string) error { return giveToOwnerOf(r.lastLog(r.dir+"/member"), draft) })
}

func (r *run) cutLog(log string) error {
	f, err := os.OpenFile(log, os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	err = f.Truncate(r.Replay.End)
	if err == nil {
		_, err = f.WriteAt(r.Replay.Record, r.Replay.End)
	}
	return errors.Join(err, f.Sync(), f.Close())
}
