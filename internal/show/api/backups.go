package api

import (
	"net/http"
	"slices"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
	"github.com/etcd-monitor/etcd-monitor/internal/show/diagnose"
)

type backupJSON struct {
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

// backups lists the backups of a cluster, newest first. If a history database is configured, the list
// includes backups that have been deleted.
func (a *api) backups(q *apiRequest) (any, error) {
	limit := q.intParam("limit", 100, 1000)
	view, err := q.view()
	if err != nil {
		return nil, err
	}

	// Unless the backup location has been read, it is unknown whether the recorded backups still exist.
	switch {
	case view.BackupsPending:
		return nil, newProblem(http.StatusServiceUnavailable, "not_ready", "the backups have not been checked yet").withRetryAfter(time.Second)
	case view.Backups != nil && !view.Backups.OK:
		return nil, newProblem(http.StatusServiceUnavailable, "backups_unreadable", "the backups cannot be read: %s", view.Backups.Failure).withRetryAfter(time.Minute)
	}

	answer := struct {
		Cluster  string                  `json:"cluster"`
		Backups  []backupJSON            `json:"backups"`
		Count    int                     `json:"count"`
		Location diagnose.BackupLocation `json:"location"`
	}{Cluster: view.Verdict.Cluster, Backups: []backupJSON{}, Location: diagnose.BackupLocationOf(&view)}

	limited, isLimited := a.Fleet.(scopedFleet)
	isShared := isLimited && limited.sharesBackups(&view)

	present := map[string]bool{}
	collect := func(b store.Backup, exists bool) {
		line := backupJSON{Time: b.Time, File: b.File, Exists: exists, By: b.By, Size: b.Size, SHA256: b.SHA256, Revision: b.Revision, Keys: b.Keys}
		line.Proven = utcOrNil(b.Proven)

		if isShared && b.SHA256 == "" { // Without a record, nothing shows which cluster the file belongs to.
			line.File = withheld
		}
		answer.Backups = append(answer.Backups, line)
	}

	if view.Backups != nil {
		for _, b := range view.Backups.List {
			present[b.ID()] = true
			collect(b, true)
		}
	}

	deleted := 0
	stored := store.RecordFilter{Kind: store.BackupKind, Clusters: []string{answer.Cluster}}
	err = scanArchive(q, stored, false, len(answer.Backups), func(b store.Backup) (done bool) {
		if !present[b.ID()] {
			deleted++
			collect(b, false)
		}
		return deleted == limit
	})
	if err != nil {
		return nil, err
	}

	slices.SortStableFunc(answer.Backups, func(a, b backupJSON) int { return b.Time.Compare(a.Time) })
	answer.Backups = answer.Backups[:min(len(answer.Backups), limit)]
	answer.Count = len(answer.Backups)
	return answer, nil
}
