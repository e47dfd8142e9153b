package collector

import (
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

var (
	snapshotsReadable = gauge("etcd_monitor_snapshots_readable",
		"Whether the cluster's configured backup location is readable. "+
			"Like all backup metrics, absent if no location is configured.", "cluster")
	snapshots = gauge("etcd_monitor_snapshots",
		"Number of backups of the cluster.", "cluster")
	snapshotLastSuccess = gauge("etcd_monitor_snapshot_last_success_timestamp_seconds",
		"When the newest backup was taken, as Unix time. "+
			"The time comes from the backup's record if available, otherwise from the file's name or timestamp.", "cluster")
	snapshotSize = gauge("etcd_monitor_snapshot_last_size_bytes",
		"Size of the newest backup.", "cluster")
	snapshotsIgnored = gauge("etcd_monitor_snapshots_left_out",
		"Number of files in the backup location that do not count as backups of the cluster. "+
			"The reason is no_backup, incomplete, damaged, doubtful, not_searched, link, unreadable, other_cluster, other_name or other_history. "+
			"A reason has a series only if it applies to at least one file.", "cluster", "reason")
	snapshotsUnread = gauge("etcd_monitor_snapshots_unread",
		"Number of files in the backup location whose content is unknown and which are therefore judged by name and size. "+
			"The reason is denied, archived, sealed (encrypted, or packed in an unknown format) or failed; "+
			"it is record if only the result of the test restore is unknown. "+
			"A reason has a series only if it applies to at least one file.", "cluster", "reason")
	snapshotsRestoreTested = gauge("etcd_monitor_snapshots_proven",
		"Number of backups that passed a test restore. "+
			"Absent if the configuration does not require test restores, "+
			"or if no backup is known to have passed and records cannot be read.", "cluster")
	snapshotLastRestoreTested = gauge("etcd_monitor_snapshot_last_proven_timestamp_seconds",
		"When the newest backup that passed a test restore was taken, as Unix time.", "cluster")
)

var backupFamilies = []*family{
	snapshotsReadable, snapshots, snapshotLastSuccess, snapshotSize, snapshotsIgnored, snapshotsUnread,
	snapshotsRestoreTested, snapshotLastRestoreTested,
}

func collectBackups(s *sink, view *fleet.View) {
	b := view.Backups
	if b == nil {
		return
	}
	s.add(snapshotsReadable, boolToFloat(b.OK))
	if !b.OK {
		return
	}
	s.add(snapshots, float64(b.Count))
	if b.Count > 0 {
		s.add(snapshotLastSuccess, unixSeconds(b.Last))
		s.add(snapshotSize, float64(b.Size))
	}

	for _, g := range backup.Groups(b.LeftOut) {
		s.add(snapshotsIgnored, float64(g.Count), string(g.First.Reason))
	}
	for _, g := range backup.Groups(b.Unread) {
		if g.First.Reason != backup.NoRecord || b.Proof { // An unreadable test restore record matters only if such tests are required.
			s.add(snapshotsUnread, float64(g.Count), string(g.First.Reason))
		}
	}

	if !b.Proof || !b.ProofKnown() {
		return
	}
	s.add(snapshotsRestoreTested, float64(b.CountProven))
	if b.CountProven > 0 {
		s.add(snapshotLastRestoreTested, unixSeconds(b.Proven))
	}
}
