package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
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
// cluster name, and does not begin with a dot, because hidden files are not counted.
func fileNamePrefix(cluster string) string {
	if strings.HasPrefix(cluster, ".") {
		cluster = "_" + cluster
	}
	return strings.NewReplacer("/", "-", `\`, "-").Replace(cluster) + "-"
}

// Keep deletes all but the newest backups of the job that has just saved one, and returns the names of the deleted
// files. The record of saved must have a job, which says how many to keep. Keep never deletes saved, or the newest backup
// that passed a test restore. A good backup displaces only good ones, and a doubtful one only doubtful ones of its member.
//
// Keep considers only files at the top of the backend, because those in a subdirectory may be another job's. They
// must follow our naming scheme, and their record must match both the cluster's name and its ID. Another cluster
// can still have the same name and ID, if it was created with the same peer URLs and token. Keep therefore deletes
// nothing if a newer backup has a lower revision than an older one. It calls notice to explain why backups were left
// in place. ctl is the beginning of a printed command that reaches the backend.
func Keep(ctx context.Context, backend backup.Backend, saved backup.Found, ctl string, notice func(string)) ([]string, error) {
	latest := saved.Record
	all, err := readSeries(ctx, backend, latest.Cluster, notice)
	if err != nil {
		return nil, fmt.Errorf("no old backup was removed: %w", err)
	}
	ours := ofSameJob(backend, all, latest, ctl, notice)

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
	return removeOldBackups(ctx, backend, ours, saved.Name, latest.Job.Keep, notice)
}

// ofSameJob returns the backups that latest may displace, and explains why others stay. A record without a job
// matches every job, unless it is doubtful.
func ofSameJob(backend backup.Backend, all []backup.Found, latest backup.Record, ctl string, notice func(string)) (ours []backup.Found) {
	foreign, removable := map[string][]string{}, map[string][]string{} // paths, by what follows "backups" in the notice
	for _, f := range all {
		r := f.Record
		spare := func(group map[string][]string, kind string) {
			group[kind] = append(group[kind], display.ShellQuote(backend.Path(f.Name)))
		}
		sameMember := r.Endpoint == latest.Endpoint && r.MemberID == latest.MemberID

		switch {
		case r.Job != nil && r.Job.Keep == 0: // Whoever saved it by hand needs no reminder.
		case r.ClusterID == "" || r.ClusterID != latest.ClusterID:
			spare(foreign, fmt.Sprintf("of another cluster named %q, or from before a restore of this one", latest.Cluster))
		case r.Job != nil && r.Job.Differs(latest.Job.Home):
			spare(foreign, "from another host or address, where a cluster with the same ID may run")
		case r.Job != nil && r.Job.Keep != latest.Job.Keep:
			spare(removable, fmt.Sprintf("saved with --keep=%d, by another job or by this one in the past", r.Job.Keep))
		case r.Doubt != "" && (latest.Doubt == "" || r.Job == nil || !sameMember):
			spare(removable, "whose data may be wrong")
		case r.Doubt != "" || latest.Doubt == "":
			ours = append(ours, f)
		}
	}

	// No command that is ready to paste may remove another cluster's backups.
	for _, kind := range slices.Sorted(maps.Keys(foreign)) {
		notice(fmt.Sprintf("--keep leaves %s %s, such as %s: see ctl snapshot remove", display.Count(len(foreign[kind]), "backup"), kind, foreign[kind][0]))
	}
	for _, kind := range slices.Sorted(maps.Keys(removable)) {
		notice(fmt.Sprintf("--keep leaves %s %s. If no longer needed, run: %s snapshot remove -- %s",
			display.Count(len(removable[kind]), "backup"), kind, ctl, strings.Join(removable[kind], " ")))
	}
	return ours
}

// readSeries returns the backups at the top of the backend that have a generated name and a record of the cluster.
func readSeries(ctx context.Context, backend backup.Backend, cluster string, notice func(string)) (all []backup.Found, err error) {
	files, err := backend.List(ctx)
	if err != nil {
		return nil, err
	}

	// A configuration with a list of clusters saves to this subdirectory, so an earlier one may have left backups there.
	if elsewhere := len(series(files, cluster+"/", cluster)); elsewhere > 0 {
		notice(fmt.Sprintf("--keep neither counts nor removes the %s in %s: unless another job saves there, move or remove them yourself",
			display.Count(elsewhere, "backup"), backend.Path(cluster)))
	}

	for _, f := range series(files, "", cluster) {
		r, err := backup.ReadRecord(ctx, backend, f)
		switch {
		case backup.IsUnreachable(ctx, err):
			return nil, err
		case err != nil && !errors.Is(err, fs.ErrNotExist):
			notice(f.Name + " was neither counted nor removed, because its record cannot be read: " + err.Error())
		case err == nil && r.Cluster == cluster:
			all = append(all, backup.Found{Name: f.Name, Record: r})
		}
	}
	return all, nil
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
			if backup.IsUnreachable(ctx, err) {
				return removed, errors.Join(errs...)
			}
		}
	}
	return removed, errors.Join(errs...)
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
