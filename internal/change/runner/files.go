package runner

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/etcd-monitor/etcd-monitor/internal/base/disk"
)

// These functions change files so that a kill or a power cut leaves either the old state or the new one. Whatever is
// incomplete has a fixed name, which the next attempt clears.

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

func isSameFile(a, b string) bool {
	first, errA := os.Stat(a)
	second, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(first, second)
}

func removeAll(paths ...string) (err error) {
	for _, path := range paths {
		err = errors.Join(err, os.RemoveAll(path))
	}
	return err
}

func rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return errors.Join(disk.SyncDirectory(filepath.Dir(to)), disk.SyncDirectory(filepath.Dir(from)))
}

// makeParents creates the directories above a path. etcd's user must be able to pass them, whatever root's umask is.
func makeParents(path string) error {
	parent := filepath.Dir(path)
	if exists(parent) {
		return nil
	}
	return first(
		func() error { return makeParents(parent) },
		func() error { return os.Mkdir(parent, 0o755) },
		func() error { return os.Chmod(parent, 0o755) })
}

// draftOf returns the name under which a file is written. The kubelet ignores names that begin with a dot.
func draftOf(file string) string {
	return filepath.Join(filepath.Dir(file), "."+filepath.Base(file)+".part")
}

func writeFile(file string, content []byte, mode fs.FileMode) error {
	return writeFrom(file, bytes.NewReader(content), mode, nil)
}

// writeFrom replaces a file. finish, if it is not nil, can change or reject the complete draft.
func writeFrom(file string, content io.Reader, mode fs.FileMode, finish func(draft string) error) error {
	draft := draftOf(file)
	defer func() { _ = os.Remove(draft) }() // It is gone unless something has failed.

	err := first(
		func() error { return os.RemoveAll(draft) },
		func() error { return create(draft, content, mode) })
	if err == nil && finish != nil {
		err = finish(draft)
	}
	if err != nil {
		return err
	}
	return rename(draft, file)
}

// create writes a new file. Its zeros take no room, as in the files that etcd preallocates.
func create(file string, content io.Reader, mode fs.FileMode) error {
	f, err := os.OpenFile(file, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}

	size, err := io.Copy(sparseFile{f}, content)
	return errors.Join(err, f.Truncate(size), f.Chmod(mode), f.Sync(), f.Close())
}

// sparseFile skips the writes that have only zeros.
type sparseFile struct{ file *os.File }

// Write implements [io.Writer].
func (s sparseFile) Write(block []byte) (int, error) {
	if bytes.Count(block, []byte{0}) < len(block) {
		return s.file.Write(block)
	}

	_, err := s.file.Seek(int64(len(block)), io.SeekCurrent)
	return len(block), err
}

// editFile changes a file, or the one that it links to. The file keeps its owner and its mode.
func editFile(file string, edit func(string) string) error {
	file, err := filepath.EvalSymlinks(file)
	if err != nil {
		return err
	}
	old, err := os.ReadFile(file)
	edited := edit(string(old))
	if err != nil || edited == string(old) {
		return err
	}

	root, err := os.OpenRoot(filepath.Dir(file))
	if err != nil {
		return err
	}
	defer func() { _ = root.Close() }()
	return disk.Replace(root, []disk.File{{Path: filepath.Base(file), Text: []byte(edited)}})
}

// moveFile replaces to with a small file, which may be on another disk.
func moveFile(from, to string) error {
	if err := rename(from, to); !errors.Is(err, syscall.EXDEV) {
		return err
	}

	draft := draftOf(to)
	return first(
		func() error { return os.RemoveAll(draft) },
		func() error { return copyTree(context.Background(), from, draft, os.Lstat) },
		func() error { return rename(draft, to) },
		func() error { return os.Remove(from) })
}

// numberedName returns a free name for an earlier version of a file, as mv --backup=numbered would.
func numberedName(file string) string {
	for n := 1; ; n++ {
		if name := fmt.Sprintf("%s.~%d~", file, n); !exists(name) {
			return name
		}
	}
}

// freeName returns a name that a second attempt does not get again, so that it keeps what the first one has saved.
func freeName(prefix string) string {
	for {
		if name := prefix + "." + strings.ToLower(rand.Text()[:4]); !exists(name) {
			return name
		}
	}
}

// copyTree copies a file or a directory with its owners, modes and times. With [os.Stat], it follows symbolic links.
func copyTree(ctx context.Context, from, to string, stat func(string) (fs.FileInfo, error)) error {
	info, err := stat(from)
	if err := errors.Join(err, ctx.Err()); err != nil {
		return err
	}

	switch {
	case info.Mode()&fs.ModeSymlink != 0:
		target, err := os.Readlink(from)
		if err != nil {
			return err
		}
		return os.Symlink(target, to)
	case info.IsDir():
		err = copyEntries(ctx, from, to, stat)
	case info.Mode().IsRegular():
		err = copyContent(from, to)
	default: // A socket holds no data.
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(giveTo(info, to), os.Chmod(to, info.Mode().Perm()), os.Chtimes(to, info.ModTime(), info.ModTime()))
}

func copyEntries(ctx context.Context, from, to string, stat func(string) (fs.FileInfo, error)) error {
	entries, err := os.ReadDir(from)
	if err == nil {
		err = os.Mkdir(to, 0o700)
	}

	for _, entry := range entries {
		if err == nil && !isSpare(filepath.Join(from, entry.Name())) {
			err = copyTree(ctx, filepath.Join(from, entry.Name()), filepath.Join(to, entry.Name()), stat)
		}
	}
	if err != nil {
		return err
	}
	return disk.SyncDirectory(to)
}

func copyContent(from, to string) error {
	f, err := os.Open(from)
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	return create(to, f, 0o600)
}

// copyAside copies a path into a new directory, whose name comes from [freeName].
func copyAside(ctx context.Context, path, into string, stat func(string) (fs.FileInfo, error)) error {
	draft := strings.TrimSuffix(into, filepath.Ext(into)) + ".part"
	defer func() { _ = os.RemoveAll(draft) }() // It is gone unless something has failed.

	return first(
		func() error { return os.RemoveAll(draft) },
		func() error { return os.Mkdir(draft, 0o700) },
		func() error { return copyTree(ctx, path, filepath.Join(draft, filepath.Base(path)), stat) },
		func() error { return rename(draft, into) })
}

// moveAside moves a path, if it exists, into a new directory, whose name comes from [freeName]. If that is on another
// disk, the original loses its name only when the copy is complete, and is removed only after that.
func moveAside(ctx context.Context, path, into string) error {
	copied := path + ".copied-aside"
	if err := os.RemoveAll(copied); err != nil {
		return err
	}
	if _, err := os.Lstat(path); errors.Is(err, fs.ErrNotExist) {
		return nil
	}

	if err := os.Mkdir(into, 0o700); err != nil {
		return err
	}
	err := rename(path, filepath.Join(into, filepath.Base(path)))
	_ = os.Remove(into) // This succeeds only if it has stayed empty.
	if !errors.Is(err, syscall.EXDEV) {
		return err
	}

	return first(
		func() error { return copyAside(ctx, path, into, os.Lstat) },
		func() error { return rename(path, copied) },
		func() error { return os.RemoveAll(copied) })
}

// giveToOwnerOf gives a path, and all that is below it, the owner and the group of model.
func giveToOwnerOf(model, path string) error {
	info, err := os.Stat(model)
	if err != nil {
		return err
	}
	user, group := ownerOf(info)
	return giveAllTo(user, group, path)
}

// giveAllTo is like giveTo, for a path and all that is below it.
func giveAllTo(user, group int, path string) error {
	if os.Geteuid() != 0 {
		return nil
	}

	return filepath.WalkDir(path, func(below string, _ fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		return os.Lchown(below, user, group)
	})
}

// giveTo changes the owner only as root. Another user's etcd can use what that user has written.
func giveTo(model fs.FileInfo, path string) error {
	if os.Geteuid() != 0 {
		return nil
	}

	user, group := ownerOf(model)
	return os.Lchown(path, user, group)
}

// isSpare reports whether a file is one that etcd has reserved for its log, but not used (file_pipeline.go in etcd).
func isSpare(file string) bool {
	return filepath.Base(filepath.Dir(file)) == "wal" && slices.Contains([]string{"0.tmp", "1.tmp"}, filepath.Base(file))
}

func spareFiles(memberDir string) []string {
	return []string{memberDir + "/wal/0.tmp", memberDir + "/wal/1.tmp"}
}
