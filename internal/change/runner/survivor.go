package runner

import (
	"errors"
	"fmt"
	"os"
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
	r.willMoveAside(usedBytes(r.dir + "/member"))
	r.willRecord(changed)
	return nil
}

// isEmptied reports whether the action has moved the old data aside, and that data is not back.
func (r *run) isEmptied(by step.Action) bool {
	return r.record.Stage >= changed && r.record.By == by && !slices.Contains(r.Member.IDs, ownerOfData(r.dir))
}

// found makes the survivor a cluster of one. It runs only once, and only on a machine with the survivor's data.
// Anywhere else it would start a second cluster, with older data or none.
func (r *run) found() error {
	const result = "the recovered data is in place."
	isForced := r.Survivor.Method == step.ForceNewCluster
	switch isRecovered := r.isMarked(r.dir); {
	case isRecovered && isForced && r.site.ForceByHand() != "":
		return alreadyDone(result + " Unless you have done so before, finish the step by hand: " + r.site.ForceByHand())
	case isRecovered && isForced && r.record.Stage < started:
		r.resumeForcing()
		return nil
	case isRecovered:
		r.willClearStage()
		return r.finishStart(result, true)
	}

	if r.isMarked(r.stage()) { // An earlier attempt has restored the database, and may have moved the original.
		r.willFreeData()
		r.willMoveAside(usedBytes(r.dir + "/member"))
		r.willPutInPlace()
	} else if err := r.willRecoverData(); err != nil {
		return err
	}

	if isForced {
		r.willRecord(changed)
		r.willForceAndRecord()
	} else {
		r.willStartAndRecord(true)
	}
	return nil
}

func (r *run) willForceAndRecord() {
	r.willForceNewCluster()
	if r.site.ForceByHand() == "" {
		r.willRecord(started)
	}
}

// resumeForcing follows an attempt that was killed or has failed, and may have left the flag behind.
func (r *run) resumeForcing() {
	isFounded := r.await(settleTime/2, r.isNewCluster) // Removing the flag may restart etcd, so this comes first.
	r.will("remove --force-new-cluster, if an earlier attempt has left it", r.forcing().remove)

	if isFounded {
		r.remindOfForceKey()
		r.will("finish what an earlier attempt began", func() error { return r.writeRecord(started) })
		return
	}
	r.willFreeData()
	r.willForceAndRecord()
}

// willRecoverData queues everything up to the start.
func (r *run) willRecoverData() error {
	data, err := r.findSurvivor()
	if err == nil {
		err = first(r.requireUnchanged, r.requireDataDir, r.requireNoExternalWAL)
	}
	if err != nil {
		return err
	}

	r.sayDataDir()
	r.check(func() error { return r.requireNoClone(data) })
	r.willFreeData()

	member, size := r.dir+"/member", usedBytes(data)
	if data != member {
		r.willPlace(data, size)
	}

	switch {
	case r.Survivor.Method == step.RestoreDatabase:
		r.willRestore(member+"/snap/db", sizeOf(data+"/snap/db"))
		r.willMoveAside(size)
		r.willPutInPlace()
		return nil
	case r.Replay != nil:
		if err := r.willReplay(data, size); err != nil {
			return err
		}
	default:
		r.willKeepCopy(member, ".before-recovery", size)
	}
	r.will("", func() error { return r.mark(r.dir) })
	return nil
}

// placed is the name of a complete copy of the source, on its way to becoming the member directory.
const placed = "/member.copied"

// findSurvivor returns the directory with the survivor's wal and snap. It prefers the one that the plan has examined,
// because the machine's own may be gone, or etcd may have replaced it with an empty one.
func (r *run) findSurvivor() (string, error) {
	own, member := r.Machines.Own[0], r.dir+"/member"

	candidates := []string{r.Survivor.Source, member}
	if r.record.Stage >= begun { // The source may have been inside the old data, which has moved.
		candidates = slices.Insert(candidates, 0, r.dir+placed)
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

// willPlace queues the changes that make a copy of source the member directory.
func (r *run) willPlace(source string, size int64) {
	copied, draft := r.dir+placed, r.dir+"/member.copying"
	if source != copied {
		r.room.take(r.dir, size-usedBytes(copied, draft))
		r.will("copy "+source+" to "+r.dir, func() error {
			err := first(
				r.createDataDir,
				func() error { return removeAll(copied, draft) },
				func() error { return copyTree(r.ctx, source, draft, os.Stat) },
				func() error { return giveToOwnerOf(r.dir, draft) },
				func() error { return rename(draft, copied) })
			return errors.Join(err, os.RemoveAll(draft))
		})
	}

	r.willMoveAside(usedBytes(r.dir + "/member"))
	r.will("put the copy in place", func() error { return rename(copied, r.dir+"/member") })
}
