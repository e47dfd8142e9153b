package ops

import (
	"context"
	"fmt"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/host"
)

// copyOverhead is how much larger than the space in use a copy can be. etcd fills the copy's pages to only 90 %
// (defragdb in server/storage/backend), and each commit leaves a few pages unused.
const copyOverhead = 1.2

// adviseOnRoomForCopy warns if a member is on this host and its disk may be too small for the copy. It does not
// refuse, because the size in use is only an upper bound after a compaction.
func (f *Facts) adviseOnRoomForCopy(p *Plan, m *cluster.Member) {
	if f.Local == nil || f.Local.Name() != cluster.FindMember(f.List, m.ID).Name {
		return
	}

	db, _ := databaseSizesOf(m) // Members with unknown sizes have already been skipped.
	need := float64(db.used) * copyOverhead
	disk, known := f.Local.Data.Disk.Get()
	if !known || float64(disk.Free) >= need {
		return
	}

	p.advise(fmt.Sprintf("Warning: the copy that %s writes may not fit on its disk: it needs up to %s, and %s has only %s free. "+
		"A full disk stops the member, so enlarge the disk or free space on it first.",
		m.Label, display.Bytes(need), disk.MountPoint, display.Bytes(float64(disk.Free))))
	if bytes := f.Local.Data.PartialCopies; bytes > 0 {
		p.advise(fmt.Sprintf("A failed defragmentation has left a partial copy of %s. Delete it with `%s`.",
			display.Bytes(float64(bytes)), host.DeletePartialCopies(f.Local.Data.OnHost)))
	}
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
