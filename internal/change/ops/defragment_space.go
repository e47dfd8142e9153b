package ops

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/etcd"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// copyOverhead is how much larger than the space in use a copy can be. etcd fills the copy's pages to only 90 %
// (defragdb in server/storage/backend), and each commit leaves a few pages unused.
const copyOverhead = 1.2

// lackOfRoom returns an error if a member is on this host, and the copy that its defragmentation writes does not fit
// on its disk. A full disk stops the member.
func (f *Facts) lackOfRoom(m *cluster.Member) error {
	if f.Local == nil || f.Local.Name() != cluster.FindMember(f.List, m.ID).Name {
		return nil
	}

	db, _ := databaseSizesOf(m) // Members with unknown sizes have already been skipped.
	need := float64(db.used) * copyOverhead
	free, known := f.LocalFree.Get()
	if !known || float64(free) >= need {
		return nil
	}

	text := fmt.Sprintf("the copy that %s writes does not fit on its disk: it needs up to %s, and %s has only %s free. "+
		"A full disk stops the member, so enlarge the disk or free space on it, or overrule this with --ignore-disk-space",
		m.Label, display.Bytes(need), f.Local.Data.OnHost, display.Bytes(float64(free)))
	if bytes := f.Local.Data.PartialCopies; bytes > 0 {
		text += fmt.Sprintf(". A failed defragmentation has left a partial copy of %s: delete it with `%s`",
			display.Bytes(float64(bytes)), host.DeletePartialCopies(f.Local.Data.OnHost))
	}
	return errors.New(text)
}

// planRoomForCopy refuses the plan if a member's copy does not fit. While the cluster rejects writes, the size in use
// may include what a compaction has freed or is about to free, so only the step can decide.
func (d Defragment) planRoomForCopy(p *Plan, f *Facts, m *cluster.Member) {
	switch err := f.lackOfRoom(m); {
	case err == nil, d.IgnoreDiskSpace:
	case f.NoSpace():
		p.advise("The space is measured again before the step, which does not start if this still holds: " + err.Error() + ".")
	default:
		p.refuse(err)
	}
}

// checkRoomForCopy returns an error if the step would defragment a member whose copy does not fit. The error is
// final once the size in use is known to be current.
func (r *runner) checkRoomForCopy(ctx context.Context, f *Facts, s *Step) error {
	if s.Action != Defrag || s.ignoreDiskSpace {
		return nil
	}

	err := f.lackOfRoom(f.Member(s.member))
	switch {
	case err == nil:
		return nil
	case s.sizeUpdates == maxSizeUpdates:
		return finalError{err}
	}
	s.sizeUpdates++
	return errors.Join(err, r.client.updateSizes(ctx))
}

// updateSizes implements clusterClient. It adds and removes a role, because etcd accepts that during an alarm. The role
// is a tombstone of no lock, so the next operation would remove it after a crash.
func (c *Cluster) updateSizes(ctx context.Context) error {
	return c.retryFor(context.WithoutCancel(ctx), lockTimeout, func(ctx context.Context, conn *etcd.Conn) error {
		if err := addRole(tombstone(lockKey, "no lock"))(ctx, conn); err != nil {
			return err
		}
		return sweepTombstones(ctx, conn, lockKey)
	})
}

// defragment defragments the step's member. If the disk is full, the error says so explicitly, because a full
// disk is easily mistaken for an exceeded quota, and because it stays full until the partial copy is deleted.
func defragment(ctx context.Context, c clusterClient, f *Facts, s *Step) error {
	err := c.defragment(ctx, s.member)
	if err == nil || !saysDiskIsFull(err) {
		return err
	}

	need := "its data"
	if data, known := f.spaceSurvey().Data().Get(); known {
		need += ", up to " + display.Bytes(data*copyOverhead)
	}
	return fmt.Errorf("%w. The disk of %s has no space for a copy of %s; a larger quota does not help. "+
		"etcd leaves the partial copy behind, and stops if the disk stays full. "+
		"So delete member/snap/%s now, but no other file of etcd's, and only while no defragmentation is running. "+
		"On that member's host, `sudo etcd-monitor diagnose` prints the command. "+
		"Then enlarge the disk or free space on it, and repeat this command", err, s.Member, need, host.PartialCopyPattern)
}

// saysDiskIsFull recognises ENOSPC and EDQUOT, of which etcd returns only the text.
func saysDiskIsFull(err error) bool {
	return strings.Contains(err.Error(), "no space left on device") || strings.Contains(err.Error(), "disk quota exceeded")
}
