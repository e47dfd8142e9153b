package diagnose

import (
	"fmt"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// These are the values of BackupLocation.State.
const (
	BackupsNotConfigured = "not_configured"
	BackupsNotChecked    = "not_checked"
	BackupsUnreadable    = "unreadable"
	BackupsRead          = "read"
)

// BackupLocation is the result of checking the place where a cluster's backups are stored.
type BackupLocation struct {
	State    string       `json:"state"`
	Error    *string      `json:"error,omitempty"`  // why the location cannot be read
	Found    *int         `json:"found,omitempty"`  // number of backups; nil unless the location was read
	Newest   *time.Time   `json:"newest,omitempty"` // when the newest backup was taken
	LeftOut  []BackupNote `json:"left_out"`
	Unread   []BackupNote `json:"unread"`
	Warnings []string     `json:"warnings"`
}

// BackupNote explains why a file does not count as a backup, or why its content is unknown.
type BackupNote struct {
	File   string `json:"file"`
	Reason string `json:"reason"`
	Text   string `json:"text"`
}

// BackupLocationOf describes the backups in a View.
func BackupLocationOf(v *fleet.View) BackupLocation {
	l := BackupLocation{State: BackupsNotConfigured, LeftOut: []BackupNote{}, Unread: []BackupNote{}, Warnings: []string{}}
	b := v.Backups
	switch {
	case b == nil && v.BackupsPending:
		l.State = BackupsNotChecked
		return l
	case b == nil:
		return l
	case !b.OK:
		l.State, l.Error = BackupsUnreadable, &b.Failure
		return l
	}

	l.State, l.Found, l.LeftOut, l.Unread = BackupsRead, &b.Count, backupNotes(b.LeftOut), backupNotes(b.Unread)
	if b.Count > 0 {
		l.Newest = &b.Last
	}
	for _, h := range b.Hazards {
		l.Warnings = append(l.Warnings, h.Text)
	}
	return l
}

func backupNotes(notes []backup.Note) []BackupNote {
	return lists.MapNonNil(notes, func(n backup.Note) BackupNote {
		return BackupNote{File: n.File, Reason: string(n.Reason), Text: n.Text}
	})
}

// maxListedNotes is the maximum number of unread files, and of skipped files, that a text or Markdown report lists.
const maxListedNotes = 10

func backupSection(r Report) display.Section {
	s, l := display.Section{Title: "Backups"}, r.Backups
	switch {
	case l.State == BackupsNotChecked:
		s.Add("The backup location did not respond in time, so nothing is known about the backups. " +
			"Try a longer --duration.")
	case l.Error != nil:
		s.Add("The backups cannot be read: " + *l.Error)
	case l.Found != nil && l.Newest == nil:
		s.Add("None were found.")
	case l.Newest != nil:
		s.Add(fmt.Sprintf("%d found; the newest was taken %s.", *l.Found, l.Newest.UTC().Format("2006-01-02 15:04:05 UTC")))
	}

	s.Items = append(s.Items, noteItems("not read", l.Unread)...)
	s.Items = append(s.Items, noteItems("left out", l.LeftOut)...)
	return s
}

func noteItems(word string, notes []BackupNote) []display.Item {
	var items []display.Item
	for _, n := range notes[:min(len(notes), maxListedNotes)] {
		items = append(items, display.Item{Word: word, Text: n.File + ": " + n.Text})
	}
	if more := len(notes) - maxListedNotes; more > 0 {
		items = append(items, display.Item{Word: word, Text: fmt.Sprintf("%d more; use --format=json to list them", more)})
	}
	return items
}
