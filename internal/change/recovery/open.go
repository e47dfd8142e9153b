package recovery

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/base/platform"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops"
	"github.com/etcd-monitor/etcd-monitor/internal/change/ops/snapshot"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/local"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Files holds the data directories and backups that a recovery can use.
type Files struct {
	Sources []*Source

	workDir string // temporary directory for copies of packed or locked databases
	cleanup []func()
}

// Open reads every directory and backup in full. It returns an error if this machine cannot read one of them.
// Damaged data is not an error, but yields a source with Damage set. The caller must close the result.
func Open(ctx context.Context, site platform.Site, directories, backups []string) (*Files, error) {
	// Ignore a failure here, so that a full disk does not block a recovery that needs no temporary copy. If a
	// copy is needed, making it reports the error.
	f := &Files{workDir: os.TempDir()}
	if work, done, err := backup.TempDir(f.workDir, "etcd-monitor-recovery"); err == nil {
		f.workDir, f.cleanup = work, []func(){done}
	}

	if err := f.read(ctx, site, directories, backups); err != nil {
		f.Close()
		return nil, err
	}
	return f, nil
}

// Close removes the temporary copies.
func (f *Files) Close() {
	// Clean up in reverse order. The first directory contains the others, and Windows cannot remove it while
	// they are open.
	for _, done := range slices.Backward(f.cleanup) {
		done()
	}
}

func (f *Files) read(ctx context.Context, site platform.Site, directories, backups []string) error {
	for _, name := range directories {
		d, err := datadir.ReadWithLog(name, walDirFor(name, site), f.workDir)
		if err != nil {
			return err
		}
		f.Sources = append(f.Sources, directorySource(name, &d))
	}

	for _, name := range backups {
		s, err := f.readBackup(ctx, name)
		if err != nil {
			return fmt.Errorf("--snapshot: %w", err)
		}
		f.Sources = append(f.Sources, s)
	}

	for _, s := range f.Sources {
		if err := f.examine(s); err != nil {
			return err
		}
	}
	return ctx.Err()
}

// examine adds to a source what takes further reads of its directory.
func (f *Files) examine(s *Source) (err error) {
	if s.dir == nil {
		return nil
	}

	if s.hasV2Keys, err = datadir.HasV2Keys(s.dir.Path); err != nil {
		return fmt.Errorf("data directory %s: %w", s.Name, err)
	}
	return f.findRepair(s)
}

// AddDirectory adds the data directory of a member on this host, unless it is already a source. It reports whether it
// has added a readable one. A directory that cannot be read does not block a recovery; see [Files.AddUnread].
func (f *Files) AddDirectory(site platform.Site) bool {
	isSame := func(s *Source) bool { return s.dir != nil && local.SameDirectory(s.dir.Path, site.DataDir+"/member") }
	if slices.ContainsFunc(f.Sources, isSame) {
		return false
	}

	var s *Source
	d, err := datadir.ReadWithLog(site.DataDir, site.WALDir, f.workDir)
	if err == nil {
		s = directorySource(site.DataDir, &d)
		err = f.examine(s)
	}
	if err != nil {
		f.AddUnread(site.DataDir, err.Error())
		return false
	}

	f.Sources = slices.Insert(f.Sources, 0, s) // It is preferred to an equal copy, because it is already in place.
	return true
}

// AddUnread adds a data directory that could not be read. It may have the latest data, so another source is then used
// only if the operator chooses it.
func (f *Files) AddUnread(name, why string) {
	if !slices.ContainsFunc(f.Sources, func(s *Source) bool { return s.Name == name }) {
		f.Sources = append(f.Sources, &Source{Name: name, Kind: DataDirectory, Damage: why, Unread: true, method: unusable})
	}
}

// Members returns the members that the sources belong to or list, with repetitions.
func (f *Files) Members() (all []cluster.ListedMember) {
	for _, s := range f.Sources {
		all = append(all, cluster.ListedMember{ID: s.id})
		all = append(all, s.members...)
	}
	return all
}

// walDirFor returns the site's --wal-dir if dir is the site's data directory, and "" otherwise.
func walDirFor(dir string, site platform.Site) string {
	if local.SameDirectory(dir, site.DataDir) {
		return site.WALDir
	}
	return ""
}

func (f *Files) readBackup(ctx context.Context, name string) (*Source, error) {
	s := &Source{Name: name, Kind: Backup, method: unusable, file: name}

	var database datadir.Database
	contents, file, done, err := snapshot.Open(name, f.workDir, 0)
	if err == nil {
		f.cleanup = append(f.cleanup, done)
		database, err = datadir.ReadDatabase(file, f.workDir)
	}
	if contents.Copied {
		s.Kind = DatabaseFile
	}
	if disk.Full(err) {
		return nil, fmt.Errorf("%s: not enough space in %s to unpack or copy it: set TMPDIR to another directory", name, os.TempDir())
	}
	if datadir.IsSystemError(err) {
		return nil, err
	}
	if err != nil {
		s.Damage = err.Error()
		return s, nil
	}

	record, err := backup.Describe(ctx, name)
	if err != nil {
		return nil, err
	}
	if contents.DescribedBy(record) {
		s.ClusterID, s.Doubt = record.ClusterID, record.Doubt
	}
	s.setDatabase(&database)
	return s, nil
}

// Difference returns a revision at which two sources have different content, or 0 if it finds none. Sources
// can differ even if their IDs match, because etcd derives the IDs from the peer URLs and the token, and
// keeps them after --force-new-cluster.
type Difference func(a, b *Source) (revision int64, err error)

// NewDifferenceFunc returns a Difference that reads database files directly and queries running members through c.
func NewDifferenceFunc(ctx context.Context, c *ops.Cluster) Difference {
	return func(a, b *Source) (int64, error) {
		if b.Kind == RunningMember {
			a, b = b, a
		}

		switch {
		case b.database == nil:
			return 0, nil
		case a.database != nil:
			return datadir.Difference(a.database, b.database)
		case a.Kind == RunningMember:
			return differenceFromMember(ctx, c, a.id, *a.Revision, b.database)
		}
		return 0, nil
	}
}

// PutSampleSize is the number of recent writes that are compared with a running member. Diverged histories
// differ in their latest writes, so this sample avoids downloading the member's database.
const PutSampleSize = 100

func differenceFromMember(ctx context.Context, c *ops.Cluster, member cluster.ID, at int64, d *datadir.Database) (int64, error) {
	puts, err := d.LastPuts(PutSampleSize, at)
	if err != nil {
		return 0, err
	}
	return FirstMissingPut(ctx, c, member, puts)
}

// FirstMissingPut returns the revision of the first of the puts that a member's history lacks. It returns 0 if the
// member has them all, or has compacted them. The puts must be newest first.
func FirstMissingPut(ctx context.Context, c *ops.Cluster, member cluster.ID, puts []datadir.Put) (int64, error) {
	for _, put := range puts {
		found, err := c.KeyAt(ctx, member, put.Key, put.Revision)
		if err != nil || found.Compacted {
			return 0, err
		}
		if found.ModRevision != put.Revision || !bytes.Equal(found.Value, put.Value) {
			return put.Revision, nil
		}
	}
	return 0, nil
}
