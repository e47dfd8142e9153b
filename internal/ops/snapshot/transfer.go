package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/etcd-monitor/etcd-monitor/internal/backup"
)

// Upload saves a backup at a place that is not on disk. It is made and tested in a
// directory below o.Work first, by default that of temporary files.
func Upload(ctx context.Context, o Options, at backup.Place, name string) (backup.Record, error) {
	if err := reachable(ctx, at, name); err != nil {
		return backup.Record{}, err
	}
	directory, done, err := Workplace(o.Work)
	if err != nil {
		return backup.Record{}, err
	}
	defer done()
	o.Work = directory
	file := filepath.Join(directory, path.Base(name))
	r, err := Save(ctx, o, file)
	if err != nil {
		return r, err
	}
	f, err := os.Open(file)
	if err != nil {
		return r, err
	}
	defer func() { _ = f.Close() }()
	return r, backup.Store(ctx, at, name, r, func() error { return at.Put(ctx, name, f, r.Size) })
}

// reachable returns an error if the place rejects requests, so that a wrong key does not
// show up only after the download from etcd. Keys may be allowed to write only.
func reachable(ctx context.Context, at backup.Place, name string) error {
	f, err := at.Open(ctx, name+backup.RecordSuffix)
	if err == nil {
		return f.Close()
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		return nil
	}
	return err
}

// Download copies a backup and its record to a directory, and returns the path of the copy.
// It does not replace a file. minFree is as in [Options].
func Download(ctx context.Context, at backup.Place, name, directory string, minFree int64) (string, error) {
	files, err := at.List(ctx)
	if err != nil {
		return "", err
	}
	i := slices.IndexFunc(files, func(f backup.File) bool { return f.Name == name })
	if i < 0 {
		return "", fmt.Errorf("there is no backup %s", name)
	}
	file := filepath.Join(directory, path.Base(name))
	if _, err := os.Lstat(file); !errors.Is(err, fs.ErrNotExist) {
		return "", fmt.Errorf("%s exists already: use this file, or remove it", file)
	}
	if err := room(directory, files[i].Size, minFree); err != nil {
		return "", err
	}
	if err := transfer(ctx, at, files[i], directory); err != nil {
		return "", err
	}
	if err := os.Chtimes(file, files[i].Time, files[i].Time); err != nil { // the time of the backup, if there is no record
		return "", err
	}
	return file, backup.CopyRecord(ctx, at, name, file)
}

func transfer(ctx context.Context, from backup.Place, f backup.File, directory string) error {
	content, err := from.Open(ctx, f.Name)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	to, local := backup.Of(filepath.Join(directory, path.Base(f.Name)))
	return to.Put(ctx, local, content, f.Size)
}

// Workplace returns a temporary directory below work, by default below that of temporary
// files.
func Workplace(work string) (directory string, done func(), err error) {
	directory, done, err = backup.Workplace(cmp.Or(work, os.TempDir()), "etcd-monitor-transfer")
	if err != nil {
		return "", nil, fmt.Errorf("no directory for a temporary copy of the backup, see --work-dir: %w", err)
	}
	return directory, done, nil
}
