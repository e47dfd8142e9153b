// Package datadir reads the files of an etcd member: its write-ahead log and its database, which is
// also the content of a backup. It changes none of them.
package datadir

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// errNoLog is returned for a directory without a log, or with an empty one.
var errNoLog = errors.New("no etcd write-ahead log found")

// Directory is what a data directory holds.
type Directory struct {
	// Path is the absolute path of the directory with wal and snap, which etcd calls member.
	Path     string
	Log      Log
	Database *Database // nil if it is missing or damaged
	// Start is the raft index from which etcd replays the log.
	Start uint64
	// Damage says why etcd cannot use the directory.
	Damage string

	wal *wal
}

// Read reads a data directory, or its directory member under any name, and checks what etcd needs
// to start from it. work is as in [ReadDatabase].
func Read(dir, work string) (Directory, error) { return ReadWithLog(dir, "", work) }

// ReadWithLog is [Read] for a member with --wal-dir. If that has no log, the one in the directory is read.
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

	// The database comes first, so that the log of a running member is not behind it.
	var w wal
	database, databaseErr := ReadDatabase(d.DatabaseFile(), work)
	switch {
	case databaseErr == nil:
		d.Database, w.applied = &database, database.Applied
	case Unreadable(databaseErr) && !errors.Is(databaseErr, fs.ErrNotExist):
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
	misfit, err := d.misfit(d.dropBlank(databaseErr))
	d.Damage = cmp.Or(d.Log.Damage, misfit)
	if err == nil && d.Log.Commit == 0 && d.Damage == "" {
		err = errNoLog
	}
	return d, err
}

// DatabaseFile returns the path at which etcd keeps the database.
func (d *Directory) DatabaseFile() string { return filepath.Join(d.Path, "snap", "db") }

// Outside returns the current directory as ".", or the data directory if it lies below its member.
func Outside() (string, error) {
	current, err := absolute(".", "")
	if above, _, below := strings.Cut(current+"/", "/member/"); below {
		return above + "/", err
	}
	return ".", err
}

// Contains reports whether a file may lie below the directory member of a data directory, by its own
// path or by that to which links lead.
func Contains(file string) bool {
	resolved, err := absolute(file, "")
	return err != nil || strings.Contains(filepath.ToSlash("/"+file+resolved), "/member/")
}

// memberDirectory returns the absolute path of the directory that has the log.
func memberDirectory(dir string) (string, error) {
	info, err := os.Stat(dir)
	if err != nil {
		return "", textfile.Reason(err)
	}

	// What cannot be looked at counts as present, so that reading it gives the reason.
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
		return absolute(dir, "member")
	case has("wal"), has("snap/db"):
		return absolute(dir, "")
	case has("db"):
		return "", onlyDatabase("db")
	}
	return "", errNoLog
}

// absolute resolves links first, because ".." after a link does not lead back to where the link is.
func absolute(dir, below string) (string, error) {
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

// needsDatabase reports whether etcd may begin after the first raft entry. Only a database shows the version, and
// from 3.7 a snapshot counts without its file.
func (d *Directory) needsDatabase() bool {
	return d.Log.First > 0 || slices.ContainsFunc(d.wal.snapshots, func(s raftSnapshot) bool { return s.index > 0 && s.index <= d.Log.Commit })
}

// dropBlank takes the database for missing if it is the one that a failed start has created in its place.
func (d *Directory) dropBlank(databaseErr error) error {
	if db := d.Database; db == nil || db.Applied > 0 || db.Revision > 1 || !d.needsDatabase() {
		return databaseErr
	}
	if _, err := os.Stat(d.receivedDatabase()); err == nil {
		return nil
	}

	d.Database = nil
	return errEmpty
}

func (d *Directory) receivedDatabase() string {
	return filepath.Join(d.Path, "snap", fmt.Sprintf("%016x.snap.db", d.Start))
}

// misfit says how the database and raft's snapshots do not fit the log; "" if they do.
func (d *Directory) misfit(databaseErr error) (string, error) {
	switch {
	case errors.Is(databaseErr, fs.ErrNotExist), errors.Is(databaseErr, errEmpty):
		if d.needsDatabase() { // Otherwise, etcd builds it again from the log.
			return "member/snap/db is missing or empty", nil
		}
	case databaseErr != nil:
		return fmt.Sprintf("member/snap/db is damaged (%q)", databaseErr.Error()), nil
	default:
		if gap, err := d.gap(); gap != "" || err != nil {
			return gap, err
		}
	}

	if d.Log.First > d.Start {
		return fmt.Sprintf("the write-ahead log begins at raft entry %d, and member/snap has no intact .snap file for the entries before",
			d.Log.First), nil
	}
	return "", nil
}

// gap says how the database does not end within the part of the log that etcd replays; "" if it does.
func (d *Directory) gap() (string, error) {
	applied := d.Database.Applied
	if end := max(d.Log.Last, d.Start); applied > end {
		return fmt.Sprintf("the write-ahead log ends at raft entry %d and member/snap/db at entry %d, so etcd would skip new writes",
			end, applied), nil
	}
	if applied == 0 || applied >= d.Start {
		return "", nil
	}

	// etcd would replace the database with one that it has received from the leader.
	_, err := os.Stat(d.receivedDatabase())
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Sprintf("member/snap/db ends at raft entry %d, before the snapshot at entry %d", applied, d.Start), nil
	}
	return "", err
}
