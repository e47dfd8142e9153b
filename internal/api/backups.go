package api

import (
	"net/http"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/diagnose"
	"github.com/etcd-monitor/etcd-monitor/internal/store"
)

type backupLine struct {
	Time     time.Time  `json:"time"`
	File     string     `json:"file"`
	Exists   bool       `json:"exists"`
	By       string     `json:"by"`
	Size     int64      `json:"size_bytes"`
	SHA256   string     `json:"sha256"`
	Revision int64      `json:"revision"`
	Keys     int        `json:"keys"`
	Proven   *time.Time `json:"proven_at"`
}

// backups lists the backups of a cluster, newest first: those on disk, and with a
// database also those that were deleted.
func (a *api) backups(q *question) (any, error) {
	most := q.number("limit", 100, 1000)
	view, err := q.view()
	if err != nil {
		return nil, err
	}

	// Without the location, even a stored backup cannot be said to exist or to be gone.
	switch {
	case view.BackupsPending:
		return nil, refuse(http.StatusServiceUnavailable, "not_ready", "the backups have not been checked yet").after(time.Second)
	case view.Backups != nil && !view.Backups.OK:
		return nil, refuse(http.StatusServiceUnavailable, "backups_unreadable", "the backups cannot be read: %s", view.Backups.Failure).after(time.Minute)
	}

	answer := struct {
		Cluster  string            `json:"cluster"`
		Backups  []backupLine      `json:"backups"`
		Count    int               `json:"count"`
		Location diagnose.Location `json:"location"`
	}{Cluster: view.Verdict.Cluster, Backups: []backupLine{}, Location: diagnose.LocationOf(&view)}
	there := map[string]bool{}
	take := func(b store.Backup, exists bool) {
		line := backupLine{b.Time, b.File, exists, b.By, b.Size, b.SHA256, b.Revision, b.Keys, nil}
		if !b.Proven.IsZero() {
			line.Proven = &b.Proven
		}
		answer.Backups = append(answer.Backups, line)
	}
	if view.Backups != nil {
		for _, b := range view.Backups.List {
			there[b.ID()] = true
			take(b, true)
		}
	}
	gone := 0
	err = moreRecords(q, store.RecordFilter{Kind: store.BackupKind, Clusters: []string{answer.Cluster}}, false, len(answer.Backups), func(b store.Backup) (enough bool) {
		if !there[b.ID()] {
			gone++
			take(b, false)
		}
		return gone == most
	})
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(answer.Backups, func(a, b backupLine) int { return b.Time.Compare(a.Time) })
	answer.Backups = answer.Backups[:min(len(answer.Backups), most)]
	answer.Count = len(answer.Backups)
	return answer, nil
}
