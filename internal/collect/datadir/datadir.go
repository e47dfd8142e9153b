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
	"strings"

	"github.com/etcd-monitor/etcd-monitor/internal/base/display"
	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
)

// errNoLog is returned for a directory without a log, or with an empty one.
var errNoLog = errors.New("it contains no etcd write-ahead log")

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
}

// Read reads a data directory, or its directory member under any name, and checks what etcd needs
// to start from it. work is as in [ReadDatabase].
func Read(dir, work string) (Directory, error) {
	d, err := read(dir, work)
	if err != nil {
		return Directory{}, fmt.Errorf("data directory %s: %w", dir, err)
	}
	return d, nil
}

func read(dir, work string) (d Directory, err error) {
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

	names, err := logFiles(filepath.Join(d.Path, "wal"))
	if err == nil {
		err = w.readFiles(names)
	}
	if err != nil {
		return d, err
	}
	if len(names) == 0 {
		w.Damage = "member/wal has no write-ahead log (if etcd runs with --wal-dir, copy that directory there)"
	}
	d.Log = w.Log

	if d.Start, err = w.newestSnapshot(filepath.Join(d.Path, "snap"), database.Version); err != nil {
		return d, err
	}
	misfit, err := d.misfit(databaseErr)
	d.Damage = cmp.Or(d.Log.Damage, misfit)
	if err == nil && d.Log.Commit == 0 && d.Damage == "" {
		err = errNoLog
	}
	return d, err
}

// DatabaseFile returns the path at which etcd keeps the database.
func (d *Directory) DatabaseFile() string { return filepath.Join(d.Path, "snap", "db") }

// Rebuildable reports whether only the database is damaged, and etcd would build a missing one again
// from the log.
func (d *Directory) Rebuildable() bool {
	return d.Database == nil && d.Damage != "" && d.Log.Damage == "" && d.Start == 0 && d.Log.First == 0
}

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
		return fmt.Errorf("%w. To restore a database alone, use --snapshot=%s", errNoLog, file)
	}

	switch {
	case !info.IsDir():
		return "", onlyDatabase("")
	case has("member/wal"), has("member/snap/db"):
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

// misfit says how the database and raft's snapshots do not fit the log; "" if they do.
func (d *Directory) misfit(databaseErr error) (string, error) {
	switch {
	case errors.Is(databaseErr, fs.ErrNotExist), errors.Is(databaseErr, errEmpty):
		if d.Start > 0 || d.Log.First > 0 { // Otherwise, etcd builds it again from the log.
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
	_, err := os.Stat(filepath.Join(d.Path, "snap", fmt.Sprintf("%016x.snap.db", d.Start)))
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Sprintf("member/snap/db ends at raft entry %d, before the snapshot at entry %d", applied, d.Start), nil
	}
	return "", err
}
