package check

import (
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/config"
)

// Backup groups the checks on a cluster's backups.
const Backup Subject = "Backups"

// IDs of the backup checks.
const (
	BackupsUnreadable  ID = "backups_unreadable"
	SnapshotNeverTaken ID = "snapshot_never_taken"
	SnapshotTooOld     ID = "snapshot_too_old"
	BackupsEndangered  ID = "backups_endangered"
)

// Backups describes the contents of a cluster's backup location.
type Backups struct {
	Failure string    // why the location cannot be read; if set, the other fields are empty
	Denied  bool      // the failure is only that we may not read it
	Newest  time.Time // when the newest backup was taken, or zero if there is none
	Hazards []Hazard
	// HasNewerCopy is true if a file seems newer than Newest, but only repeats the content of an older one.
	HasNewerCopy bool
}

// Hazard is a warning that another tool would delete backups because etcd-monitor's metadata files (records)
// are stored next to them.
type Hazard struct {
	Text    string
	Backups []string // the affected backups; `ctl snapshot check` moves their records
}

var backups = subject{name: Backup, detectors: []func(*detectorRun){findMissingBackups}, checks: []Check{
	{
		ID: BackupsUnreadable, Meaning: "The backup location cannot be read.", Needs: []Source{BackupFiles},
		Traits: Remembered, Alert: "EtcdSnapshotNeverTaken",
	},
	{
		ID: SnapshotNeverTaken, Meaning: "The backup location contains no backup of this cluster.",
		Needs: []Source{BackupFiles}, Traits: Remembered, Alert: "EtcdSnapshotNeverTaken",
		Steps: fixedStep("The runbook explains how to take a backup, and why an existing one may not be found:", RunbookCommand("EtcdSnapshotNeverTaken")),
	},
	{
		ID: SnapshotTooOld, Meaning: "The newest backup is older than the limit.", Needs: []Source{BackupFiles},
		Traits: Remembered, Thresholds: []string{config.ThresholdSnapshotMaxAge}, Alert: "EtcdSnapshotTooOld",
	},
	{
		ID: BackupsEndangered, Meaning: "Another tool would delete its backups because our records are stored alongside them.",
		Needs: []Source{BackupFiles},
		Steps: moveRecords,
		Alert: CatchAll,
	},
	ruleOnlyCheck("snapshot_unproven", "EtcdSnapshotUnproven", "No recent backup has passed a test restore."),
}}

func findMissingBackups(s *detectorRun) {
	b, configured := s.Backups.Get()
	switch age := s.Now.Sub(b.Newest); {
	case !configured:
	case b.Failure != "":
		s.add(BackupsUnreadable, cluster.Warning, "", "The backups cannot be read. The error is: %s", b.Failure)
	case b.Newest.IsZero():
		s.add(SnapshotNeverTaken, cluster.Warning, "", "No backup was found.")
	case s.exceeds(age.Seconds(), config.ThresholdSnapshotMaxAge):
		f := s.add(SnapshotTooOld, cluster.Warning, "", "The newest backup is %s old, and the limit is %s.",
			display.Duration(age), display.Seconds(s.limit(config.ThresholdSnapshotMaxAge)))
		if b.HasNewerCopy {
			f.Text += " Newer files only repeat older data, and nothing shows that the cluster was idle until then."
		}
	}

	for _, h := range b.Hazards {
		s.add(BackupsEndangered, cluster.Warning, "", "%s", h.Text)
	}
}

func moveRecords(s *Situation, _ Finding) []display.Step {
	b, _ := s.Backups.Get() // Backups is always known here, because this finding is derived from it.
	step := display.Do("Move the records that endanger the backups:")
	for _, h := range b.Hazards {
		for _, file := range h.Backups {
			check := "snapshot check " + display.ShellQuote(file)
			command := "etcd-monitor ctl " + check
			if config.IsObjectAddress(file) { // The command needs the configuration only for an object store.
				command = s.ctl(check)
			}
			step.Commands = append(step.Commands, command)
		}
	}
	return []display.Step{step}
}
