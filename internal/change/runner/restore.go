package runner

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// This file has the actions that restore a backup on all members.

// memberReserve is the room, in bytes, that a step leaves to a running member. It covers the member's next WAL file,
// the same amount for the growth of its database, and a third such file that a restore holds briefly.
const memberReserve = 3 * 64_000_000

// copyBackup writes a plain file that a restore can read, and that no later step moves.
func (r *run) copyBackup() error {
	file := r.Backup.File
	switch found, err := datadir.Checksum(file, math.MaxInt64); {
	case err != nil:
	case found == r.Backup.SHA256:
		return alreadyDone(file + " has the checksum of the backup.")
	case r.Backup.SHA256 == "" && r.record.Stage >= begun: // The source may be the database of the new cluster by now.
		return alreadyDone("the plan has used " + file + ".")
	}

	if !exists(r.Backup.Source) {
		return fmt.Errorf("%s is not on this machine. Run this step where the plan was printed, and copy %s to the members", r.Backup.Source, file)
	}

	r.room.take(filepath.Dir(file), r.Backup.Size)
	if r.isInUse(r.dir) && isSameDisk(filepath.Dir(file), r.dir) { // The restore will need this much anyway.
		r.room.take(filepath.Dir(file), min(r.Backup.Size, memberReserve))
	}
	r.will("write the database in "+r.Backup.Source+" to "+file, r.writeBackup)
	return nil
}

func isSameDisk(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && deviceOf(first) == deviceOf(second)
}

func (r *run) writeBackup() error {
	source, err := os.Open(r.Backup.Source)
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()

	database, err := backup.FindDatabase(source, sizeOf(r.Backup.Source))
	if err != nil {
		return fmt.Errorf("%s: %w", r.Backup.Source, err)
	}
	defer database.Close()

	// The file holds all secrets of the cluster. It goes to the owner of its source, who must copy it to the members.
	return writeFrom(r.Backup.File, database, 0o600, func(draft string) error {
		found, err := datadir.Checksum(draft, math.MaxInt64)
		if err == nil && r.Backup.SHA256 != "" && found != r.Backup.SHA256 {
			err = r.wrongFile(r.Backup.Source, "Then print a new plan.")
		}
		if err != nil {
			return err
		}
		return giveToOwnerOf(r.Backup.Source, draft)
	})
}

// prepare restores the backup next to the old data, which stays usable if that fails. Without room for both, it only
// checks, and leaves the restore to [run.swap].
func (r *run) prepare() error {
	own := r.Machines.Own[0]
	isOwnMachine := r.record.Member == own.Name
	if isOwnMachine && r.isMarked(r.dir) {
		return alreadyDone("the restored data is in place.")
	}
	if err := first(r.requireMachine, r.requireUnchanged, r.requireOneMember, r.requireDataDir, r.requireNoBystanderHere); err != nil {
		return err
	}
	r.mentionOtherPlan()
	r.sayDataDir()
	if isOwnMachine && r.isMarked(r.stage()) {
		return alreadyDone("the restored data of " + own.Name + " is waiting next to the old data.")
	}
	r.compareWithOldData()

	r.check(r.requireNoExternalWAL, r.requireBackup, r.requireRoomToSwap)
	if r.site.StopByHand() != "" { // A pod's volume is accessible only after the member has stopped.
		r.check(r.requireLostQuorum, r.requireStoppedByHand)
	}

	// The record comes first, so that the stage never belongs to an unknown member.
	r.record.Member = own.Name
	r.willClearStage()
	r.will("", r.createDataDir)
	r.willRecord(prepared)

	if r.roomForStage() >= r.backupSize()+restoreOverhead+memberReserve { // Unknown room postpones the restore, which is safe.
		r.willRestoreBackup()
		return nil
	}

	// etcd can start without room for its next WAL file, but exits once it needs that file.
	r.say("There is little room, so the restore waits until etcd has stopped. Make sure that 64 MB are free afterwards.")
	r.check(r.requireReadable)
	return nil
}

// backupSize allows for a database that has grown since the plan has read it.
func (r *run) backupSize() int64 { return max(r.Backup.Size, sizeOf(r.Backup.File)) }

func (r *run) sayDataDir() {
	switch {
	case r.etcdDir != "" && !r.inContainer && local.SameDirectory(r.etcdDir, r.dir):
		r.say("The data directory is %s, according to %s.", r.dir, r.evidence)
	case r.Site.DataDirIsGiven:
		r.say("The data directory is %s, as the plan was told.", r.dir)
	default:
		r.say("The data directory is taken to be %s, because no settings of etcd were found that name one.", r.dir)
	}
}

// requireOneMember fails if the machine got the steps of two members. It is then unclear which of them the machine
// hosts, so the first one's work is undone, and either step can be run again.
func (r *run) requireOneMember() error {
	if r.record.Member == "" || r.record.Member == r.Machines.Own[0].Name {
		return nil
	}

	refusal := errors.New("this machine got the steps of two members. Run only its own")
	if r.DryRun || r.record.Stage > prepared {
		return refusal
	}
	r.hasChanged = true
	return errors.Join(refusal, removeAll(r.record.Site.DataDir+snapshot.StageDir, r.recordFile()))
}

// requireRoomToSwap fails unless the restore fits, at the latest when the old data has been moved aside.
func (r *run) requireRoomToSwap() error {
	var later room
	later.release(r.dir, usedBytes(r.stage())+usedBytes(spareFiles(r.dir+"/member")...))
	later.move(r.dir, usedBytes(r.dir+"/member"))
	later.take(r.dir, r.backupSize()+restoreOverhead)
	return later.check()
}

// requireReadable tests a file without a checksum, which would otherwise be read only after etcd has stopped.
func (r *run) requireReadable() error {
	if r.Backup.SHA256 != "" {
		return nil
	}
	if _, err := datadir.ReadKeyspace(r.Backup.File); err != nil {
		return fmt.Errorf("%s: %w", r.Backup.File, textfile.Reason(err))
	}
	return nil
}

// claimPrepared is like claim, for a step that all members share. It narrows them to the one that the record names.
func (r *run) claimPrepared() error {
	if err := r.readRecord(); err != nil {
		return err
	}

	own, isPrepared := lists.Find(r.Machines.Own, func(m step.Member) bool { return m.Name == r.record.Member })
	if !isPrepared {
		r.mentionOtherPlan()
		return errors.New("no restored data is waiting on this machine. Run its own step first")
	}

	r.Machines.Own = []step.Member{own}
	return r.claim()
}

// swap stops etcd, moves its old data aside, and puts the restored data in place.
func (r *run) swap() error {
	switch {
	case r.isMarked(r.dir) && r.record.Stage >= changed:
		return alreadyDone("the restored data is in place.")
	case r.isMarked(r.dir):
		r.willClearStage()
		r.will("finish what an earlier attempt began", func() error { return r.writeRecord(changed) })
		return nil
	}
	if err := first(r.requireUnchanged, r.requireDataDir, r.requireNoExternalWAL); err != nil {
		return err
	}

	isStaged := r.isMarked(r.stage())
	if !isStaged {
		r.check(r.requireBackup, r.requireReadable)
	}

	r.willFreeData()
	if isStaged {
		r.willMoveAside()
	} else {
		r.willMakeRoom()
		r.willRestoreBackup()
	}
	r.willPutInPlace()
	r.willRecord(changed)
	return nil
}

// retire stops an old member that is not restored. With others like it, it could keep accepting writes.
func (r *run) retire() error {
	if r.record.Stage >= changed {
		return outcome("The step has succeeded: it has nothing to do on this machine.")
	}
	if err := r.requireMachine(); err != nil {
		return err
	}

	hasLeft := r.holdsOwnData(r.dir) && !r.isInUse(r.dir)
	if !hasLeft {
		err := r.requireYes("This machine has no restored data. If it is to stay a member, do the earlier steps here. Otherwise, take its etcd out of service with:")
		if err != nil {
			return err
		}
	}

	r.check(r.requireLostQuorum)
	r.willStop()
	if r.byHand = r.site.StopByHand(); r.byHand == "" && slices.Contains(r.Member.IDs, ownerOfData(r.dir)) {
		r.will("", r.awaitUnused)
	}
	r.willKeepStopped()
	return nil
}

// willKeepStopped keeps a former member from starting at boot; a parked manifest does that already. A machine that may
// be meant to stay is left to the operator, because its member would be missing only after the next reboot.
func (r *run) willKeepStopped() {
	unit := display.ShellQuote(r.site.Step("").Site.Unit)
	disable := "systemctl disable " + unit
	isEnabled := r.unitProperty("UnitFileState") == "enabled"
	isLeaving := r.record.Stage == untouched && (r.Yes || r.holdsOwnData(r.dir))

	switch {
	case isEnabled && isLeaving:
		r.willRun(disable)
		r.willSay("If this machine joins again, run: systemctl enable " + unit)
	case isEnabled:
		r.byHand = "If this machine leaves the cluster, keep etcd from starting at boot: " + disable
	case r.site.Name == platform.Compose:
		r.byHand = "If this machine leaves the cluster, remove etcd's container and service, or Docker may start it again."
	}
}

// startRestored starts etcd, if it will find the restored data. The operator may have moved that to another disk.
func (r *run) startRestored() error {
	if err := r.readRecord(); err != nil {
		return err
	}
	if r.record.Stage < changed {
		return errors.New("the steps before this one were not done on this machine")
	}
	if err := r.claimPrepared(); err != nil {
		return err
	}

	if r.etcdDir != "" && r.isMarked(r.etcdDir) {
		r.dir = r.etcdDir
	}
	switch isMarked := r.isMarked(r.dir); {
	case isMarked && r.isStarted():
		return alreadyDone("etcd has been started with the restored data.")
	case !isMarked && exists(r.dir+"/member"):
		return errors.New("the old data is back in place, or other data. To restore the backup again, print a new plan")
	case !isMarked && r.etcdDir != "":
		return fmt.Errorf("the restored data is no longer in %s, so etcd would start without any. Put it there, or print a new plan", r.etcdDir)
	}

	r.check(r.requireDataWhereLastSeen, func() error { return r.requireEtcdUses(r.dir) })
	r.willStart(false)
	return nil
}

// requireDataWhereLastSeen goes by the settings that an earlier step has read, if they are hidden now, as in a parked manifest.
func (r *run) requireDataWhereLastSeen() error {
	if r.isMarked(r.dir) || !r.record.IsInSettings {
		return nil
	}

	doubt := "The restored data is no longer in " + r.dir + ", which etcd's settings have named, so etcd would start without any."
	return r.requireConfirmation(dataDirIsRight, r.codeFor(r.dir), doubt, "you have moved the data, and changed the setting")
}

func (r *run) isStarted() bool {
	if platform.IsStaticPod(r.site) {
		return r.arePodsBack()
	}
	return r.isInUse(r.dir)
}
