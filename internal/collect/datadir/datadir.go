// Package datadir reads an etcd member's write-ahead log and database. Backups have the same format as the
// database. The package never modifies these files.
package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// errNoLog is returned for a directory without a log, or with an empty one.
var errNoLog = errors.New("no etcd write-ahead log found")

// Directory describes the contents of a data directory.
type Directory struct {
	// Path is the absolute path of the directory that contains wal and snap, which etcd names "member".
	Path     string
	Log      Log
	Database *Database // nil if it is missing or damaged
	// Start is the raft index from which etcd replays the log.
	Start uint64
	// Damage explains why etcd cannot start from the directory. It is "" if the directory is intact.
	Damage string

	wal *wal
}

// ReadWithLog reads a data directory and checks that etcd could start from it. dir may also be the "member"
// subdirectory, even if it has been renamed. walDir is the member's --wal-dir. If it is empty or contains no log,
// the log in the data directory is read. See [ReadDatabase] for work.
func ReadWithLog(dir, walDir, work string) (Directory, error) {
	d, err := read(dir, walDir, work)
	if err != nil {
		return Directory{}, fmt.Errorf("data directory %s: %w", dir, err)
	}
	return d, nil
}

func read(dir, walDir, work string) (d Directory, err error) {
	if d.Path, err = memberDirectory(dir); err != nil {
		return d, err
	}

	// Read the database first, so that a running member's log is at least as recent as its database.
	database, databaseErr := ReadDatabase(d.DatabaseFile(), work)
	w := wal{releases: tracesFrom(&database)}
	switch {
	case databaseErr == nil:
		d.Database, w.applied = &database, database.Applied
	case IsSystemError(databaseErr) && !errors.Is(databaseErr, fs.ErrNotExist):
		return d, fmt.Errorf("read the database: %w", databaseErr)
	}

	names, err := logFiles(walDir)
	if err == nil && len(names) == 0 {
		names, err = logFiles(filepath.Join(d.Path, "wal"))
	}
	if err == nil {
		err = w.readFiles(names)
	}
	if err != nil {
		return d, err
	}
	if len(names) == 0 {
		w.Damage = "member/wal has no write-ahead log (if etcd runs with --wal-dir, copy that directory there)"
	}
	d.Log, d.wal = w.Log, &w

	if d.Start, err = w.newestSnapshot(filepath.Join(d.Path, "snap"), database.Version); err != nil {
		return d, err
	}
	misfit, err := d.describeInconsistency(d.dropBlankDatabase(databaseErr))
	d.Damage = cmp.Or(d.Log.Damage, misfit)
	if err == nil && d.Log.Commit == 0 && d.Damage == "" {
		err = errNoLog
	}
	return d, err
}

// DatabaseFile returns the path at which etcd keeps the database.
func (d *Directory) DatabaseFile() string { return filepath.Join(d.Path, "snap", "db") }

// DirOutsideMember returns a directory that is not inside a "member" directory: "." if the working directory
// qualifies, and otherwise the enclosing data directory.
func DirOutsideMember() (string, error) {
	current, err := resolveAbsolute(".", "")
	if above, _, below := strings.Cut(current+"/", "/member/"); below {
		return above + "/", err
	}
	return ".", err
}

// Contains reports whether file may be inside a data directory's "member" subdirectory, before or after
// resolving symlinks.
func Contains(file string) bool {
	resolved, err := resolveAbsolute(file, "")
	return err != nil || strings.Contains(filepath.ToSlash("/"+file+resolved), "/member/")
}

// memberDirectory returns the absolute path of the directory that contains wal and snap.
func memberDirectory(dir string) (string, error) {
	info, err := os.Stat(dir)
	if err != nil {
		return "", textfile.Reason(err)
	}

	// Treat an inaccessible path as present, so that reading it reports the real error.
	has := func(name string) bool {
		_, err := os.Lstat(filepath.Join(dir, name))
		return !errors.Is(err, fs.ErrNotExist)
	}
	onlyDatabase := func(name string) error {
		file := display.ShellQuote(filepath.Join(dir, name))
		return fmt.Errorf("%w; to restore from the database file alone, use --snapshot=%s", errNoLog, file)
	}

	switch {
	case !info.IsDir():
		return "", onlyDatabase("")
	case has("member/wal"), has("member/snap"):
		return resolveAbsolute(dir, "member")
	case has("wal"), has("snap/db"):
		return resolveAbsolute(dir, "")
	case has("db"):
		return "", onlyDatabase("db")
	}
	return "", errNoLog
}

// resolveAbsolute makes dir absolute and appends the given subdirectory. It resolves symlinks before cleaning
// the path, because ".." after a symlink refers to the parent of its target.
func resolveAbsolute(dir, below string) (string, error) {
	if !filepath.IsAbs(dir) {
		current, err := os.Getwd()
		if err != nil {
			return "", err
		}
		dir = current + string(filepath.Separator) + dir
	}

	dir, err := filepath.EvalSymlinks(dir)
	return filepath.Join(dir, below), err
}

// needsDatabase reports whether etcd needs the database to start. It does if replay may begin after the first
// raft entry, because the log alone cannot then rebuild the data. Missing .snap files are not taken into
// account: etcd 3.7 does not need them, and without a database the version is unknown.
func (d *Directory) needsDatabase() bool {
	var lastRecorded uint64 // A repair repeats the record of an earlier snapshot, so this may not be the highest.
	for _, s := range d.wal.snapshots {
		if s.index <= d.Log.Commit {
			lastRecorded = s.index
		}
	}
	return d.Log.First > 0 || d.Start > 0 || lastRecorded > 0
}

// dropBlankDatabase treats the database as missing if it is the empty one that etcd creates during a failed start. It
// returns the updated database error.
func (d *Directory) dropBlankDatabase(databaseErr error) error {
	if db := d.Database; db == nil || db.Applied > 0 || db.Revision > 1 || !d.needsDatabase() {
		return databaseErr
	}
	if _, err := os.Stat(d.snapshotDatabasePath()); err == nil {
		return nil
	}

	d.Database = nil
	return errEmpty
}

func (d *Directory) snapshotDatabasePath() string {
	return filepath.Join(d.Path, "snap", fmt.Sprintf("%016x.snap.db", d.Start))
}

// describeInconsistency describes how the database or the raft snapshots are inconsistent with the log. It returns "" if
// they are consistent.
func (d *Directory) describeInconsistency(databaseErr error) (string, error) {
	switch {
	case errors.Is(databaseErr, fs.ErrNotExist), errors.Is(databaseErr, errEmpty):
		if d.needsDatabase() { // If not, etcd rebuilds the database from the log.
			return "member/snap/db is missing or empty", nil
		}
	case databaseErr != nil:
		return fmt.Sprintf("member/snap/db is damaged (%q)", databaseErr.Error()), nil
	default:
		if gap, err := d.describeGap(); gap != "" || err != nil {
			return gap, err
		}
	}

	if d.Log.First > d.Start {
		return fmt.Sprintf("the write-ahead log begins at raft entry %d, and member/snap has no intact .snap file for the entries before",
			d.Log.First), nil
	}
	return d.describeMissingEntry(), nil
}

// describeMissingEntry describes an entry that etcd needs to replay but the log lacks. It returns "" if there is none.
func (d *Directory) describeMissingEntry() string {
	missing := d.wal.lastMissing
	if d.Log.Last > 0 && d.Log.Commit > d.Log.Last {
		missing = d.Log.Commit
	}

	if missing <= d.Start {
		return ""
	}
	return fmt.Sprintf("the write-ahead log lacks raft entry %d, and no intact snapshot covers it", missing)
}

// describeGap describes the problem if the database's applied index is outside the part of the log that etcd replays.
// Otherwise it returns "".
func (d *Directory) describeGap() (string, error) {
	applied := d.Database.Applied
	if end := max(d.Log.Last, d.Start); applied > end {
		return fmt.Sprintf("the write-ahead log ends at raft entry %d and member/snap/db at entry %d, so etcd would skip new writes",
			end, applied), nil
	}
	if applied == 0 || applied >= d.Start {
		return "", nil
	}

	// A database that is behind the snapshot is harmless if the leader's copy (the .snap.db file) exists,
	// because etcd switches to that copy at startup.
	_, err := os.Stat(d.snapshotDatabasePath())
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Sprintf("member/snap/db ends at raft entry %d, before the snapshot at entry %d", applied, d.Start), nil
	}
	return "", err
}
