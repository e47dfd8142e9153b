package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Extension ends the names of the backups that we create.
const Extension = ".db"

// Name returns the file name for a backup of the cluster that is taken at that
// time. Names sort by time, with milliseconds so that two backups that are started
// together do not replace each other.
func Name(cluster string, now time.Time) string {
	return prefix(cluster) + now.UTC().Format("20060102T150405.000Z") + Extension
}

// prefix begins the names of a cluster's backups. The name of a cluster may contain
// slashes.
func prefix(cluster string) string {
	return strings.NewReplacer("/", "-", `\`, "-").Replace(cluster) + "-"
}

// Keep removes all but the newest count backups of the cluster of the backup latest,
// and returns their names. The newest proven backup is always kept. Backups whose data is in
// doubt never take the place of others.
//
// It considers only files of our naming scheme whose record names both that cluster
// and its ID. That is not enough if another cluster has the same name and, because it
// was created with the same peer URLs and token, the same ID. Their revisions do not
// rise together, and then nothing is removed. notice is called with such doubts.
func Keep(ctx context.Context, backend backup.Backend, latest backup.Record, count int, notice func(string)) ([]string, error) {
	if latest.Doubt != "" {
		notice("no backup was removed, because the new backup's data may be wrong")
		return nil, nil
	}

	files, err := backend.List(ctx)
	if err != nil {
		return nil, fmt.Errorf("no old backup was removed: %w", err)
	}

	var ours []backup.Found
	others := 0
	for _, f := range files {
		if !strings.HasPrefix(f.Name, prefix(latest.Cluster)) || !strings.HasSuffix(f.Name, Extension) || strings.Contains(f.Name, "/") {
			continue
		}

		r, err := backup.ReadRecord(ctx, backend, f)
		switch {
		case unreachable(ctx, err):
			return nil, fmt.Errorf("no old backup was removed: %w", err)
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			notice(f.Name + " was neither counted nor removed, because its record cannot be read: " + err.Error())
		case err != nil || r.Cluster != latest.Cluster: // not ours, or changed since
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

	slices.SortFunc(ours, func(a, b backup.Found) int { // newest first; names have milliseconds
		return cmp.Or(backup.Compare(b.Record, a.Record), strings.Compare(b.Name, a.Name))
	})
	if doubt := twoHistories(ours); doubt != "" {
		notice("no backup was removed: " + doubt)
		return nil, nil
	}
	return remove(ctx, backend, ours, count, notice)
}

// twoHistories returns the reason if the backups, newest first, cannot all be from one
// history, and "" otherwise.
func twoHistories(ours []backup.Found) string {
	var next backup.Found // the one after, whose revision is known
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

// remove removes all but count backups and the newest proven one. ours is sorted, newest
// first.
func remove(ctx context.Context, backend backup.Backend, ours []backup.Found, count int, notice func(string)) ([]string, error) {
	proven := slices.IndexFunc(ours, func(f backup.Found) bool { return !f.Record.ProvenAt.IsZero() })
	var removed []string
	var errs []error
	for i, f := range ours {
		switch {
		case i < count || i == proven:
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
			if unreachable(ctx, err) {
				return removed, errors.Join(errs...)
			}
		}
	}
	return removed, errors.Join(errs...)
}

// unreachable reports whether an error would come again for every further backup, each time
// after a long wait.
func unreachable(ctx context.Context, err error) bool {
	_, network := errors.AsType[net.Error](err)
	_, local := errors.AsType[*fs.PathError](err) // its Errno has the methods of a net.Error
	return network && !local || err != nil && ctx.Err() != nil
}

// Removed returns what to tell the user about a backup that [Keep] has removed.
func Removed(backend backup.Backend, name string) string {
	text := "removed " + backend.Path(name)
	if store, ok := backend.(interface{ KeepsVersions() bool }); ok && store.KeepsVersions() {
		text += ", but nothing was freed: " +
			"the bucket keeps it as an old version until any object lock has expired and a lifecycle rule for noncurrent versions deletes it"
	}
	return text
}
