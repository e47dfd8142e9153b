package check

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// minFreeBytes is the free space in bytes below which the database cannot grow.
const minFreeBytes = 256 << 10

const freeSpaceText = "Free up space or inodes on the member's disk. In member/wal and member/snap, delete only a partial copy, " +
	host.PartialCopyPattern + ", and only while no defragmentation is running:"

// checkSpace checks that the disk of dir has room for what etcd writes next. A lack of room is a reason why a
// stopped member is down, and one why a running member soon will be.
func (in *inspection) checkSpace(disk host.Disk, dir string, holdsWAL bool) {
	lack, does := in.lackOfSpace(disk, holdsWAL)
	lacksSpare := holdsWAL && in.Data.NoSpareWAL

	var steps []display.Step
	if lack != "" {
		steps = in.freeSpaceSteps(disk, dir)
	} else if lacksSpare {
		lack = "had no room for the next WAL file, and etcd does not try again"
	} else {
		return
	}

	clause := fmt.Sprintf("%s, which holds %s, %s", disk.MountPoint, dir, lack)
	if !in.isRunning() {
		in.addFlaw(DiskFull, does, steps, "%s", clause)
		return
	}

	in.shortages = append(in.shortages, shortage{clause: clause, steps: steps, needsRestart: lacksSpare})
}

// shortage is a lack of disk space while the member runs. Unlike its flaws, that decides the health.
type shortage struct {
	clause       string
	steps        []display.Step
	needsRestart bool
}

// restartForSpare returns the step that makes the member reserve its next WAL file.
func (in *inspection) restartForSpare(v *cluster.Verdict) display.Step {
	const text = "Once the disk has room, restart the member so that it reserves that file. "

	isMissing := func(m cluster.Member) bool { return !m.Learner && !isUp(&m) }
	if v.FailureTolerance.Or(0) < 1 && slices.ContainsFunc(v.Members, isMissing) {
		return display.Do(text + "Do not restart it before the missing members are back, because the quorum needs it.")
	}
	return in.Site.Do(text+"Restart only one member at a time:", platform.Site.Restart)
}

// lackOfSpace describes what a disk lacks and how that affects a start. It returns "" if the disk has room.
func (in *inspection) lackOfSpace(disk host.Disk, holdsWAL bool) (string, effect) {
	lacksRoomForWAL := holdsWAL && disk.Free < host.WALFileSize

	switch left := display.Bytes(float64(disk.Free)); {
	case disk.NoInodes:
		return "has no inodes left", preventsStart
	case lacksRoomForWAL && !in.Data.HasLog && in.Data.Unchecked == "":
		return "is full: " + left + " left", preventsStart
	case disk.Free < minFreeBytes: // etcd still starts if its preallocated files have room.
		return "is full: " + left + " left", mayPreventStart
	case lacksRoomForWAL:
		return "is nearly full: it has " + left + " left, and the next WAL file needs 64 MB", mayPreventStart
	}
	return "", noOutage
}

func (in *inspection) freeSpaceSteps(disk host.Disk, dir string) []display.Step {
	point := display.ShellQuote(disk.MountPoint)
	files := cmp.Or(in.Site.WALDir, "member/wal") + " or member/snap:"
	measure := []string{"df -h " + point, "df -i " + point}

	holdsPartialCopies := in.Data.PartialCopies > 0 && dir == in.Data.OnHost
	if !holdsPartialCopies {
		return singleStep("Free up space on that disk without deleting anything in "+files, measure...)
	}

	deleteCopies := fmt.Sprintf("Delete the partial copy, %s, that a failed defragmentation has left (%s). "+
		"This command skips the copy of a running defragmentation:", host.PartialCopyPattern, display.Bytes(float64(in.Data.PartialCopies)))
	return []display.Step{
		display.Do(deleteCopies, host.DeletePartialCopies(dir)),
		display.Do("If that is not enough, free up space on that disk without deleting anything else in "+files, measure...),
	}
}

// shortageFindings returns a finding for each disk on which the running member lacks room. Without a quorum, they
// lead the report: the members store the same data, so the missing ones may have run out of space first.
func (in *inspection) shortageFindings(e *Evidence, size int) (found []Finding) {
	for _, shortage := range in.shortages {
		f := in.finding(OutOfDiskSpace, cluster.Warning, "Member "+in.label+" will stop when it needs more disk space: "+shortage.clause+".")

		steps := shortage.steps
		if shortage.needsRestart {
			steps = append(slices.Clip(steps), in.restartForSpare(&e.Verdict))
		}
		if !in.Foreign {
			f.fixSteps = steps
		}

		if cluster.IsFalse(e.Verdict.HasQuorum) || in.isWaitingForPeers(e, size) {
			f.Severity = cluster.Critical
			f.Figures = []string{"The other members store the same data, so their disks may be full too."}
		}
		found = append(found, f)
	}
	return found
}
