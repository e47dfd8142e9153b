package ops

import (
	"context"
	"errors"
	"fmt"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
)

// SendingSnapshot reports whether a member is sending a snapshot, for a backup or to a member that has fallen
// behind. A snapshot holds a read transaction, and a defragmentation blocks the member until all of those have ended
// (defrag in etcd's storage/backend/backend.go).
func (f *Facts) SendingSnapshot(id cluster.ID) cluster.Opt[bool] {
	d, read := f.Digests[id]
	backups, counted := d.Value(cluster.DigestActiveSnapshots).Get()
	if backups > 0 || d.Value(cluster.DigestSnapshotsToPeers).Or(0) > 0 {
		return cluster.Known(true)
	}

	// If no value was dropped, a missing counter just means that no backup has been taken yet.
	if counted || read && !d.LacksValues() {
		return cluster.Known(false)
	}
	return cluster.Opt[bool]{}
}

var errSendingSnapshot = errors.New("is sending a snapshot")

// checkNoSnapshot returns an error if the step would defragment a member that is sending a snapshot. If that is
// unknown, a leader hands over first, and only a remedy stops, because nobody is watching it.
func (r *runner) checkNoSnapshot(ctx context.Context, f *Facts, s *Step) error {
	if s.Action != Defrag {
		return nil
	}

	// A snapshot may have begun since the metrics were read.
	if cluster.IsFalse(f.SendingSnapshot(s.member)) {
		f.Digests = r.client.freshDigests(ctx, s.member)
	}

	sending, known := f.SendingSnapshot(s.member).Get()
	_, unattended := r.operation.(Remedy)
	switch {
	case sending:
		return fmt.Errorf("not started, because %s %w and would be blocked until that has ended: "+
			"wait for the backup, or for the member that is catching up, then repeat this command", s.Member, errSendingSnapshot)
	case !known && unattended:
		return fmt.Errorf("not started, because it is unknown whether %s is sending a snapshot: its metrics cannot be read", s.Member)
	}
	return nil
}
