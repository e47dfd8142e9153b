package snapshot

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Upload takes a backup and stores it in a remote backend. The backup is first saved and tested in a
// temporary directory under o.WorkDir, which defaults to the system's temporary directory.
func Upload(ctx context.Context, o Options, backend backup.Backend, name string) (Saved, error) {
	if err := checkReachable(ctx, backend, name); err != nil {
		return Saved{}, err
	}

	directory, done, err := TempDir(o.WorkDir)
	if err != nil {
		return Saved{}, err
	}
	defer done()

	o.WorkDir = directory
	o.LeaveRoom = false // The local copy is gone before a defragmentation needs its room.
	file := filepath.Join(directory, path.Base(name))
	r, err := Save(ctx, o, file)
	if err != nil {
		return r, err
	}

	if r.Doubt != "" && !isFreeName(ctx, backend, name) {
		name = nameForDoubtful(name, r.MemberID)
	}
	r.File = backend.Path(name)
	if r.Damage != "" && !isFreeName(ctx, backend, name) {
		return r, fmt.Errorf("%s was not replaced: %s", backend.Path(name), r.Damage)
	}

	f, err := os.Open(file)
	if err != nil {
		return r, err
	}
	defer func() { _ = f.Close() }()
	return r, backup.Store(ctx, backend, name, r.Record, func() error { return backend.Put(ctx, name, f, r.Size) })
}

// isFreeName reports whether an upload under name would replace nothing. A write-only access key cannot find that
// out, but a generated name is always new.
func isFreeName(ctx context.Context, backend backup.Backend, name string) bool {
	_, err := backend.Stat(ctx, name)
	return errors.Is(err, fs.ErrNotExist) || err != nil && backup.IsGeneratedName(name)
}

// checkReachable returns an error if the backend rejects requests, so that a wrong access key is detected
// before the snapshot is downloaded from etcd. It ignores permission errors, because an access key may be
// write-only.
func checkReachable(ctx context.Context, backend backup.Backend, name string) error {
	f, err := backend.Open(ctx, name+backup.RecordSuffix)
	if err == nil {
		return f.Close()
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || errors.Is(err, backup.ErrArchived) {
		return nil
	}
	return err
}

// Download copies a backup and its record to a directory, and returns the path of the copy. It never
// overwrites an existing backup file, and leaves no file behind if it fails. minFree is as in [Options].
func Download(ctx context.Context, backend backup.Backend, name, directory string, minFree int64) (string, error) {
	f, err := backend.Stat(ctx, name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return "", fmt.Errorf("there is no backup %s", name)
	case errors.Is(err, fs.ErrPermission): // without list permission, a missing object also gives this error
		return "", fmt.Errorf("access to the backup was denied, or it does not exist: %w", err)
	case err != nil:
		return "", err
	}

	file := filepath.Join(directory, path.Base(name))
	if _, err := os.Lstat(file); err == nil {
		return "", fmt.Errorf("%s already exists and may differ from the backup: move or rename it", file)
	} else if !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}

	backup.RemoveStale(directory, path.Base(name))
	if err := checkFreeSpace(directory, f.Size, minFree); err != nil {
		return "", err
	}
	if err := copyToLocalFile(ctx, backend, f, file); err != nil {
		return "", err
	}

	err = os.Chtimes(file, f.Time, f.Time) // serves as the backup time if there is no record
	if err == nil {
		err = backup.CopyRecord(ctx, backend, name, file)
	}
	if err != nil { // remove the file, or a retry would refuse to overwrite it
		return "", errors.Join(err, disk.Remove(file))
	}
	return file, nil
}

func copyToLocalFile(ctx context.Context, from backup.Backend, f backup.File, file string) error {
	content, err := from.Open(ctx, f.Name)
	if err != nil {
		return err
	}
	defer func() { _ = content.Close() }()
	to, local := backup.Of(file)

	// The free space was checked only for this size. One more byte makes Put fail if the store sends too much.
	return to.Put(ctx, local, io.LimitReader(content, f.Size+1), f.Size)
}

// TempDir creates a temporary directory under work, or under the system's temporary directory if work is
// empty. The caller must call done to remove it.
func TempDir(work string) (directory string, done func(), err error) {
	directory, done, err = backup.TempDir(cmp.Or(work, os.TempDir()), "etcd-monitor-transfer")
	if err != nil {
		return "", nil, fmt.Errorf("create a directory for a temporary copy of the backup (see --work-dir): %w", err)
	}
	return directory, done, nil
}
