package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Extension is the file name extension of the backups that etcd-monitor creates.
const Extension = ".db"

// Name returns the file name for a backup of the cluster taken at the given time. The names sort
// chronologically. They include milliseconds, so that two backups started together do not overwrite each
// other.
func Name(cluster string, now time.Time) string {
	return fileNamePrefix(cluster) + now.UTC().Format("20060102T150405.000Z") + Extension
}

// fileNamePrefix returns the file name prefix of a cluster's backups. It replaces any slashes and backslashes in the
// cluster name.
func fileNamePrefix(cluster string) string {
	return strings.NewReplacer("/", "-", `\`, "-").Replace(cluster) + "-"
}

// Keep deletes all but the newest count backups of the cluster that saved was taken from, and returns the
// names of the deleted files. It always keeps saved, and the newest backup that passed a test restore. Backups whose data
// may be wrong are neither counted nor deleted, and nothing is deleted if saved is such a backup.
//
// Keep considers only files at the top of the backend, because those in a subdirectory may be another job's. They
// must follow our naming scheme, and their record must match both the cluster's name and its ID. Another cluster
// can still have the same name and ID, if it was created with the same peer URLs and token. Keep therefore deletes
// nothing if a newer backup has a lower revision than an older one. It calls notice to explain why backups were left
// in place.
func Keep(ctx context.Context, backend backup.Backend, saved backup.Found, count int, notice func(string)) ([]string, error) {
	latest := saved.Record
	if latest.Doubt != "" {
		notice("no backup was removed, because the new backup's data may be wrong")
		return nil, nil
	}

	files, err := backend.List(ctx)
	if err != nil {
		return nil, fmt.Errorf("no old backup was removed: %w", err)
	}

	// A configuration with a list of clusters saves to this subdirectory, so an earlier one may have left backups there.
	if elsewhere := len(series(files, latest.Cluster+"/", latest.Cluster)); elsewhere > 0 {
		notice(fmt.Sprintf("--keep neither counts nor removes the %s in %s: unless another job saves there, move or remove them yourself",
			display.Count(elsewhere, "backup"), backend.Path(latest.Cluster)))
	}

	var ours []backup.Found
	others := 0
	for _, f := range series(files, "", latest.Cluster) {
		r, err := backup.ReadRecord(ctx, backend, f)
		switch {
		case isUnreachable(ctx, err):
			return nil, fmt.Errorf("no old backup was removed: %w", err)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			notice(f.Name + " was neither counted nor removed, because its record cannot be read: " + err.Error())
		case err != nil || r.Cluster != latest.Cluster: // The record is missing or belongs to another cluster.
		case r.ClusterID == "" || r.ClusterID != latest.ClusterID:
			others++
		case r.Doubt != "":
			notice(f.Name + " was neither counted nor removed, because its data may be wrong: remove it yourself when you no longer need it")
		default:
			ours = append(ours, backup.Found{Name: f.Name, Record: r})
		}
	}
	if others > 0 {
		notice(fmt.Sprintf("%d backups were not removed: they belong to another cluster named %q, or predate a restore of this cluster",
			others, latest.Cluster))
	}

	now := time.Now()
	if doubt := sortNewestFirst(ours, saved, now); doubt != "" {
		notice("no backup was removed: " + doubt)
		return nil, nil
	}

	// Once the clock has been corrected, only this note tells later runs why the times and the revisions disagree.
	if i := slices.IndexFunc(ours, func(f backup.Found) bool { return f.Record.IsFuture(now) }); i >= 0 {
		notice(ours[i].Name + " is dated in the future, so the backups were ordered by revision: check the clock")
		latest.ClockStepped = true
		if err := backup.WriteRecord(ctx, backend, saved.Name, latest); err != nil {
			notice("cannot record that the clock has stepped: " + err.Error())
		}
	}
	return removeOldBackups(ctx, backend, ours, saved.Name, count, notice)
}

// series returns the files in one directory of the backend whose names [Name] has generated for a cluster. The
// directory is "" for the top, and otherwise ends in a slash.
func series(files []backup.File, directory, cluster string) []backup.File {
	return slices.DeleteFunc(slices.Clone(files), func(f backup.File) bool {
		parent, name := path.Split(f.Name)
		stamp, hasPrefix := strings.CutPrefix(name, fileNamePrefix(cluster))
		_, err := time.Parse("20060102T150405Z"+Extension, stamp) // Parse accepts the milliseconds too.
		return parent != directory || !hasPrefix || err != nil
	})
}

// sortNewestFirst sorts backups by time, or by revision if the clock has stepped. It returns the result of
// [historyConflict].
func sortNewestFirst(ours []backup.Found, saved backup.Found, now time.Time) string {
	slices.SortFunc(ours, func(a, b backup.Found) int { // Ties are broken by the milliseconds in the names.
		return cmp.Or(backup.Compare(b.Record, a.Record), strings.Compare(b.Name, a.Name))
	})

	var dated, past, future []backup.Found
	for _, f := range ours {
		if f.Record.IsFuture(now) {
			future = append(future, f)
			continue
		}
		past = append(past, f)
		if !f.Record.ClockStepped {
			dated = append(dated, f)
		}
	}
	if doubt := historyConflict(dated); doubt != "" || len(dated) == len(ours) {
		return doubt
	}

	// Among equal revisions, a backup from the future is the older one, because it already exists.
	copy(ours, slices.Concat(past, future))
	slices.SortStableFunc(ours, func(a, b backup.Found) int { return cmp.Compare(b.Record.Revision, a.Record.Revision) })
	return historyConflict([]backup.Found{saved, ours[0]})
}

// historyConflict returns an explanation if a newer backup has a lower revision than an older one, which means
// that they cannot share one history. Otherwise, it returns "". ours must be sorted newest first.
func historyConflict(ours []backup.Found) string {
	var next backup.Found // the next newer backup with a known revision
	for _, f := range ours {
		if f.Record.Revision == 0 {
			continue
		}
		if next.Name != "" && f.Record.Revision > next.Record.Revision {
			return fmt.Sprintf("%s ends at revision %d, but the older %s ends at %d. "+
				"They may be from two clusters with the same name and ID, from before and after a restore, or from a member that was behind: "+
				"move those that do not belong here to another directory",
				next.Name, next.Record.Revision, f.Name, f.Record.Revision)
		}
		next = f
	}
	return ""
}

// removeOldBackups deletes the backups in ours, except for saved, the newest count, the newest that passed a test restore, and
// any whose revision is unknown. A damaged backup never displaces an intact one. ours must be sorted newest first.
func removeOldBackups(ctx context.Context, backend backup.Backend, ours []backup.Found, saved string, count int, notice func(string)) ([]string, error) {
	proven := slices.IndexFunc(ours, func(f backup.Found) bool { return !f.Record.ProvenAt.IsZero() })
	var removed []string
	var errs []error
	intact := 0
	for i, f := range ours {
		rank := i
		if f.Record.Damage == "" {
			rank = intact
			intact++
		}

		switch {
		case rank < count || i == proven || f.Name == saved:
		case f.Record.Revision == 0:
			notice(f.Name + " was not removed: its revision is unknown, so it may belong to another cluster. " +
				"Check it with ctl snapshot check, or remove it yourself")
		default:
			err := backup.Remove(ctx, backend, f.Name)
			if err == nil {
				removed = append(removed, f.Name)
				continue
			}
			errs = append(errs, fmt.Errorf("remove an old backup: %w", err))
			if isUnreachable(ctx, err) {
				return removed, errors.Join(errs...)
			}
		}
	}
	return removed, errors.Join(errs...)
}

// isUnreachable reports whether err is a network error or occurred after ctx ended. Such an error would recur
// for every remaining backup, possibly after a long wait each time.
func isUnreachable(ctx context.Context, err error) bool {
	_, network := errors.AsType[net.Error](err)
	_, local := errors.AsType[*fs.PathError](err) // the wrapped Errno also implements net.Error
	return network && !local || err != nil && ctx.Err() != nil
}

// Removed returns the message that tells the user that [Keep] has deleted a backup.
func Removed(backend backup.Backend, name string) string {
	text := "removed " + backend.Path(name)
	if store, ok := backend.(interface{ KeepsVersions() bool }); ok && store.KeepsVersions() {
		text += ", but nothing was freed: " +
			"the bucket keeps it as an old version until any object lock has expired and a lifecycle rule for noncurrent versions deletes it"
	}
	return text
}
