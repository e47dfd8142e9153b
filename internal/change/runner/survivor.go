package runner

import (
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/step"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
)

// This file has the actions that rebuild a cluster from one member's data.

// empty stops a member other than the survivor, and moves its data aside, so that it cannot start with that again.
func (r *run) empty() error {
	if r.isEmptied(step.Empty) {
		return alreadyDone("the old data has been moved aside.")
	}
	if err := first(r.requireMachine, r.requireUnchanged, r.requireDataDir, r.requireNoExternalWAL); err != nil {
		return err
	}

	r.sayDataDir()
	r.willFreeData()
	r.willEmpty()
	r.willRecord(changed)
	return nil
}

// isEmptied reports whether the action has moved the old data aside, and that data is not back.
func (r *run) isEmptied(by step.Action) bool {
	return r.record.Stage >= changed && r.record.By == by && !slices.Contains(r.Member.IDs, ownerOfData(r.dir))
}

// found restores the survivor's data as a cluster of one. It runs only once, and only on a machine with that data.
// Anywhere else it would start a second cluster, with older data or none.
func (r *run) found() error {
	switch {
	case r.isMarked(r.dir):
		r.willClearStage()
		return r.finishStart("the recovered data is in place.", true)
	case r.isMarked(r.stage()) && !r.holdsOriginal():
		// An earlier attempt has restored the data. While the original is in place, etcd may have added to it since.
		r.willFreeData()
		r.willMoveAside()
	default:
		if err := r.willRestoreSurvivor(); err != nil {
			return err
		}
	}

	r.willPutInPlace()
	r.willStartAndRecord(true)
	return nil
}

// holdsOriginal reports whether the data directory still has the member's old data. The ID alone does not show that:
// if the machine boots while the directory is empty, etcd may create empty data with the same ID.
func (r *run) holdsOriginal() bool {
	if !r.holdsOwnData(r.dir) {
		return false
	}

	reached, _ := datadir.Reached(r.ctx, r.dir+"/member") // A log that cannot be read is not a new one.
	return reached.Or(r.Survivor.Index) >= r.Survivor.Index
}

// willRestoreSurvivor queues the restore into the stage, and the move of the old data.
func (r *run) willRestoreSurvivor() error {
	data, err := r.findSurvivor()
	if err == nil {
		err = first(r.requireUnchanged, r.requireDataDir, r.requireNoExternalWAL)
	}
	if err != nil {
		return err
	}

	r.sayDataDir()
	r.check(
		func() error { return r.requireReplayable(data) },
		func() error { return r.requireNoClone(data) },
		func() error { return r.requireNoV2Keys(data) })

	size, member := r.restoredSize(data), r.dir+"/member"
	lacksRoom := r.roomForStage()+usedBytes(spareFiles(member)...) < size+restoreOverhead
	movesFirst := (data == member && lacksRoom) || data == r.record.Aside+"/member"

	r.willFreeData()
	source := data
	if movesFirst {
		if data == member {
			r.record.Aside = "" // This is the data to restore, whatever an earlier attempt has moved.
		}
		r.willMakeRoom()
		source = r.record.Aside + "/member"
	}
	r.willRestore(source, size, func() (datadir.Committed, error) { return r.readSurvivor(source) })
	if !movesFirst {
		r.willMoveAside()
	}
	return nil
}

// restoredSize estimates the size of the database when the log has been applied to it.
func (r *run) restoredSize(data string) int64 {
	size := sizeOf(data + "/snap/db")
	if r.Replay != nil && r.Replay.DropsDatabase {
		size = sizeOf(r.Replay.Backup)
	}

	if mayLackMuch := r.Replay != nil || size == 0; mayLackMuch {
		size += usedBytes(data + "/wal")
	}
	return size
}

// readSurvivor reads the data when etcd has stopped, because it may have changed until then.
func (r *run) readSurvivor(data string) (datadir.Committed, error) {
	if isLocked(data + "/snap/db") {
		return datadir.Committed{}, fmt.Errorf("the data in %s is in use. Stop that etcd first", data)
	}
	if r.Replay != nil && !r.isExamined(data) {
		return datadir.Committed{}, errOtherFiles
	}
	return r.readCommitted(data, r.Survivor.Index, r.Replay)
}

// requireReplayable fails if the plan has found the data damaged, and its way around that does not fit these files.
func (r *run) requireReplayable(data string) error {
	switch {
	case r.Replay == nil:
		return nil
	case !r.isExamined(data):
		return errOtherFiles
	}
	return r.requireReplayBackup()
}

// requireNoV2Keys keeps the step from dropping keys unnoticed. A restore takes only the database, which lacks them.
func (r *run) requireNoV2Keys(data string) error {
	if has, err := datadir.HasV2Keys(data); !has {
		return err
	}

	doubt := "Clients have written to this member through the v2 API, and a restore loses those keys. To keep them, leave this plan: " +
		"start etcd once with --force-new-cluster, add the others with ctl member add, and restart all programs that watch keys."
	return r.requireConfirmation(v2KeysMayGo, r.Plan, doubt, "nobody needs them")
}

// findSurvivor returns the directory with the survivor's wal and snap. It prefers the one that the plan has examined,
// because the machine's own may be gone, or etcd may have replaced it with an empty one.
func (r *run) findSurvivor() (string, error) {
	own, member := r.Machines.Own[0], r.dir+"/member"

	candidates := []string{r.Survivor.Source, member}
	if r.record.Aside != "" && !r.holdsOriginal() { // An earlier attempt has moved the data to make room.
		candidates = slices.Insert(candidates, 0, r.record.Aside+"/member")
	}
	for _, dir := range candidates {
		switch {
		case dir == "" || !slices.Contains(own.IDs, ownerOfLog(dir)):
		case isSameFile(dir, member):
			return member, nil
		default:
			return dir, nil
		}
	}

	if err := first(r.requireMachine, r.requireUnchanged, r.requireDataDir, r.requireNoExternalWAL); err != nil {
		return "", err
	}
	return "", fmt.Errorf("the data of %s is not here, in %s. Check the machine, and --member-data-dir", own.Name, r.dir)
}

// requireNoClone fails if the data may be a copy of the survivor's that the plan has not examined. A machine that was
// rebuilt from the survivor's disk image has its member ID too.
func (r *run) requireNoClone(data string) error {
	own := r.weigh("", r.Machines.Own...)
	for _, member := range r.Machines.Others {
		if other := r.weigh("", member); other.hasAddress && !own.hasAddress {
			return r.confirmMachine(fmt.Sprintf("This looks like the machine of %s, with a copy of the data of %s.%s Run this step only on %s.",
				other.Name, own.Name, r.describe(claimant{Member: other.Member, hasAddress: true, hosts: other.hosts}), r.Machines.Where))
		}
	}

	if r.Replay != nil { // Its checksum says more.
		return nil
	}
	reached, err := datadir.Reached(r.ctx, data)
	if index, isKnown := reached.Get(); err == nil && isKnown && index < r.Survivor.Index {
		return r.confirmMachine(fmt.Sprintf("%s is an earlier copy of the data of %s: it ends at raft entry %d, and the plan has seen entry %d. "+
			"The later writes would be lost. Run this step only on %s.", data, own.Name, index, r.Survivor.Index, r.Machines.Where))
	}
	return err
}
