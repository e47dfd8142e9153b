package disk

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

const (
	maxLinks           = 255
	readerPollInterval = 50 * time.Millisecond
)

// followLinks returns the file that a path leads to, even if that file does not exist yet. It stops at the name
// of a file descriptor.
func followLinks(path string) (string, error) {
	for range maxLinks {
		dir, name := filepath.Split(path)
		dir, err := filepath.EvalSymlinks(cmp.Or(dir, "."))
		if err != nil {
			return "", err
		}
		path = filepath.Join(dir, name)

		next, err := os.Readlink(path)
		isLink := err == nil
		if !isLink || isDescriptor(path) {
			return path, nil
		}

		path = next
		if !filepath.IsAbs(next) {
			path = dir + string(filepath.Separator) + next // Join would resolve ".." without regard to links.
		}
	}
	return "", syscall.ELOOP
}

// isDescriptor reports whether path stands for an open file of a process, as the target of /dev/stdout does.
func isDescriptor(path string) bool {
	return strings.HasPrefix(path, "/proc/") || strings.HasPrefix(path, "/dev/fd/")
}

// prepareStream returns a function that writes to a pipe, a device or a file descriptor.
func prepareStream(ctx context.Context, f File, info fs.FileInfo) (apply func() error, err error) {
	// Opening our own output again would fail for a socket, and would write at a separate offset in a file.
	for _, own := range []*os.File{os.Stdout, os.Stderr} {
		if ownInfo, err := own.Stat(); err == nil && os.SameFile(info, ownInfo) {
			return func() error {
				_, err := own.Write(f.Text)
				return err
			}, nil
		}
	}

	apply = func() error {
		stream, err := openStream(ctx, f.Path, info)
		if err != nil {
			return err
		}
		_, err = stream.Write(f.Text)
		return errors.Join(err, stream.Close())
	}
	return apply, access(f.Path)
}

// openStream opens a stream for writing. For a pipe, it waits until there is a reader or ctx ends.
func openStream(ctx context.Context, path string, info fs.FileInfo) (*os.File, error) {
	if info.Mode().Type() != fs.ModeNamedPipe {
		return os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	}

	for {
		pipe, err := openPipe(path)
		if !errors.Is(err, syscall.ENXIO) {
			return pipe, err
		}

		select {
		case <-ctx.Done():
			return nil, errors.New("no program is reading from the pipe")
		case <-time.After(readerPollInterval):
		}
	}
}

// overwrite changes the content of a file without replacing the file. It first writes the part that needs more
// space, so that it can return to the old content if the disk is full.
func overwrite(path string, text []byte) (err error) {
	file, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, file.Close()) }()

	old, err := file.Stat()
	if err != nil {
		return err
	}
	shared := min(old.Size(), int64(len(text)))

	if err := writeDurably(file, text[shared:], shared); err != nil {
		return errors.Join(err, file.Truncate(old.Size()))
	}
	if _, err := file.WriteAt(text[:shared], 0); err != nil {
		return err
	}
	return file.Truncate(int64(len(text)))
}
