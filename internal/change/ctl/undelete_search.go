package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/undelete"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup/objectstore"
)

// maxSearchedBackups limits how many backups are searched for missing keys, because each backup must be read in full.
const maxSearchedBackups = 10

// suggestBackup searches the configured backups for keys that the plan cannot restore, and returns advice naming
// the newest backup that contains some. The suggested commands omit --yes, because the operator has not seen
// their plans.
func (u *undeleteCommand) suggestBackup(ctx context.Context, lacking undelete.Prepared, stderr io.Writer) (advice []string) {
	r := u.request
	r.Deletion = cmp.Or(lacking.Search, lacking.Span, r.Deletion)
	howToLook := "To see what a backup would restore: " + u.commandLine("BACKUP", r.Revision, r.Deletion, "--dry-run")
	names, err := u.listBackups(ctx)
	if err != nil {
		return []string{"No backup was searched: " + textfile.Visible(err.Error()) + ".", howToLook}
	}

	searched := names[:min(len(names), maxSearchedBackups)]
	inHistory := false
	for _, name := range searched {
		fmt.Fprintln(stderr, "etcd-monitor: looking for the keys in "+ops.FormatKey(name))
		var p undelete.Prepared
		var end int64
		err := u.withBackup(ctx, name, stderr, func(b *openBackup) (err error) {
			end = b.database.Revision
			p, err = u.prepare(ctx, r, b)
			return err
		})

		// If the backup contains several candidate deletions, do not pick one, so that the suggested command
		// offers the choice.
		deletion, found := p.Span, p.CountUnavailableIn(lacking)
		if len(p.Options) > 1 || (len(p.Options) == 1 && found == 0) {
			deletion = r.Deletion
		}
		command := u.commandLine(name, r.Revision, deletion)

		switch {
		case ctx.Err() != nil:
			return advice
		case err != nil:
			advice = append(advice, "A backup could not be searched: "+textfile.Visible(err.Error())+".")
		case found == 0 && !deletion.IsZero(), found+len(p.Options) == 0:
		case len(p.Refusals) > 0:
			advice = append(advice, fmt.Sprintf("%s contains missing keys, but %s.", ops.FormatKey(name), p.Refusals[0]))
		case p.Span.Last > end:
			return append(advice, fmt.Sprintf("The newest backup that predates a deletion ends at revision %d: %s",
				end, command))
		case !inHistory:
			inHistory = true
			advice = append(advice, fmt.Sprintf("The backup that ends at revision %d has a deletion in its own history: %s",
				end, command))
		}
	}

	if len(searched) < len(names) {
		return append(advice, fmt.Sprintf("Only the newest %d of %d backups were searched.", len(searched), len(names)), howToLook)
	}
	if len(advice) == 0 {
		return []string{fmt.Sprintf("Found %s of the cluster, but no further keys to restore.",
			display.Count(len(names), "backup")), howToLook}
	}
	return advice
}

// listBackups returns the paths or addresses of the cluster's backups in the configured location, newest first.
func (u *undeleteCommand) listBackups(ctx context.Context) ([]string, error) {
	settings := u.cluster.Settings()
	if settings.Backups.Place == "" {
		return nil, errors.New("no backup location is configured (backup.directory)")
	}
	backend, err := objectstore.Find(settings.Backups.Place, settings.Backups.Store)
	if err != nil {
		return nil, err
	}

	owner := backup.Owner{Name: settings.Name, ID: u.facts.MainCluster.String()}
	for i := range u.facts.Members { // The revision tells the backups after a restore from copies of old ones.
		if status := u.facts.Members[i].Status; status != nil {
			owner.Revision = max(owner.Revision, status.Revision.Or(0))
		}
	}
	state, err := new(backup.Finder).Scan(ctx, backend, owner)
	if err != nil {
		return nil, err
	}

	slices.SortStableFunc(state.All, func(a, b backup.Found) int { return backup.Compare(a.Record, b.Record) })
	slices.Reverse(state.All)
	return lists.Map(state.All, func(found backup.Found) string { return backend.Path(found.Name) }), nil
}
