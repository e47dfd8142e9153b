package diagnose

import (
	"strings"
	"testing"

	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/testsupport/checktest"
)

func TestReportDescribesBackupState(t *testing.T) {
	hazard := backup.Hazard{Text: "records endanger k3s", Backups: []string{"/my snapshots/a"}}
	many := make([]backup.Note, maxListedNotes+2)
	many[0] = backup.Note{File: "a.db", Text: "it is empty"}
	for want, view := range map[string]fleet.View{
		"nothing is known about the backups": {BackupsPending: true},
		"backups cannot be read: refused":    {Backups: &fleet.Backups{Failure: "refused"}},
		"No backup was found":                {Backups: &fleet.Backups{OK: true}},
		"runbook EtcdSnapshotNeverTaken":     {Backups: &fleet.Backups{OK: true}},
		"a.db: it is empty":                  {Backups: &fleet.Backups{OK: true, LeftOut: many}},
		"2 more":                             {Backups: &fleet.Backups{OK: true, Unread: many}},
		"warning   records endanger k3s":     {Backups: &fleet.Backups{OK: true, Hazards: []backup.Hazard{hazard}}},

		"etcd-monitor ctl snapshot check '/my snapshots/a'": {Backups: &fleet.Backups{OK: true, Hazards: []backup.Hazard{hazard}}},
	} {
		var out strings.Builder
		if err := Write(&out, "text", false, reportOf(checktest.Cluster{View: view})); err != nil || !strings.Contains(out.String(), want) {
			t.Errorf("want %q: %s, %v", want, &out, err)
		}
	}
}
