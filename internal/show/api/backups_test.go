package api

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/fleet"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/store"
)

// recorded is an archive of backups.
type recorded struct{ list []store.Backup }

func (recorded) Periods(context.Context, store.Span) ([]cluster.Period, bool, error) {
	return nil, false, nil
}

func (recorded) Past(context.Context, store.Span) (store.Past, error) { return store.Past{}, nil }

func (r recorded) Records(_ context.Context, f store.RecordFilter) ([]store.Record, error) {
	var records []store.Record
	for _, b := range r.list {
		if f.Kind != store.BackupKind || !slices.Contains(f.Clusters, b.Cluster) {
			continue
		}
		record, err := b.Record()
		if err != nil {
			return nil, err
		}
		records = append(records, record)
	}
	return records, nil
}

// An empty list means that the location was read, or that there is none.
func TestBackupsReturn503UnlessLocationWasRead(t *testing.T) {
	t.Parallel()
	views := []fleet.View{named("pending"), named("unreadable"), named("empty"), named("none")}
	for i := range views {
		views[i].Verdict.Start = time.Now()
	}
	views[0].BackupsPending = true
	views[1].Backups = &fleet.Backups{Failure: "connection refused"}
	views[2].Backups = &fleet.Backups{OK: true, LeftOut: []backup.Note{{File: "a.db", Reason: backup.Incomplete, Text: "it is empty"}}}

	h := judge{t, forEverybody(newAPI(options(t, &stub{views: views})))}
	for name, want := range map[string]string{
		"pending":    `^503 .*not been checked`,
		"unreadable": `^503 .*connection refused`,
		"empty":      `^200 .*"found":0,.*"file":"a.db","reason":"incomplete"`,
		"none":       `^200 .*"state":"not_configured","left_out"`,
	} {
		code, text, _ := get(h, "/api/v1/backups?cluster="+name)
		if !regexp.MustCompile(want).MatchString(fmt.Sprint(code, " ", text)) {
			t.Errorf("%s: %d %s", name, code, text)
		}
	}
}

// TestBackupListMergesFilesAndArchive tests that backups are listed once: those on disk with their current state,
// and deleted ones as the archive knows them.
func TestBackupListMergesFilesAndArchive(t *testing.T) {
	t.Parallel()
	day := func(n int) time.Time { return time.Date(2026, 5, n, 1, 17, 0, 0, time.UTC) }
	proven := store.Backup{Time: day(3), Cluster: "lab", File: "c.db", By: "root@job", Size: 3, SHA256: "aa", Revision: 9, Keys: 2, Proven: day(4)}
	before := proven
	before.Proven = time.Time{}
	view, other := named("lab"), named("secret")
	view.Verdict.Start, other.Verdict.Start = time.Now(), time.Now()
	view.Backups = &fleet.Backups{Count: 1, OK: true, List: []store.Backup{proven}}
	o := options(t, &stub{views: []fleet.View{view, other}})
	o.Archive = recorded{[]store.Backup{{Time: day(5), Cluster: "lab", File: "d.db"}, before, {Time: day(1), Cluster: "lab", File: "a.db"}, {Time: day(2), Cluster: "secret"}}}
	h := judge{t, forEverybody(newAPI(o))}
	for path, want := range map[string]string{
		"/api/v1/backups?cluster=lab":          "[d.db:false:<nil> c.db:true:2026-05-04T01:17:00Z a.db:false:<nil>]",
		"/api/v1/clusters/lab/backups?limit=2": "[d.db:false:<nil> c.db:true:2026-05-04T01:17:00Z]",
		"/api/v1/clusters/secret/backups":      "[:false:<nil>]",
	} {
		answer, got := answerOf(t, h, path), []string{}
		for _, b := range answer["backups"].([]any) {
			b := b.(map[string]any)
			got = append(got, fmt.Sprintf("%v:%v:%v", b["file"], b["exists"], b["proven_at"]))
		}
		if fmt.Sprint(got) != want || answer["count"] != float64(len(got)) {
			t.Errorf("%s: %v, count %v, want %s", path, got, answer["count"], want)
		}
	}
}
