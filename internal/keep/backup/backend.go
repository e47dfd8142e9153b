package backup

import (
	"context"
	"errors"
	"io"
	"time"
)

// ErrArchived means that an object is in an archive class of its store, and cannot be read until
// it is restored from there.
var ErrArchived = errors.New("the object is in an archive storage class")

// Backend is where backups are kept: a [Directory], or a part of an object store.
type Backend interface {
	// List returns the files, sorted by name, backups and their records alike. A
	// directory leaves out hidden files. A backend that does not exist is
	// an error, because its volume may not be mounted.
	List(ctx context.Context) ([]File, error)
	// Stat describes a file without listing others. The error is fs.ErrNotExist if there is none.
	Stat(ctx context.Context, name string) (File, error)
	// Open opens a file. The error is fs.ErrNotExist if there is none.
	Open(ctx context.Context, name string) (Content, error)
	// Put stores a file of size bytes, and replaces one of that name. Nobody ever sees
	// a part of it: if r or the connection fails, the backend is unchanged.
	Put(ctx context.Context, name string, r io.Reader, size int64) error
	// Remove removes a file. It is no error if there is none.
	Remove(ctx context.Context, name string) error
	// Path returns the path of a file on disk, or the address of an object.
	Path(name string) string
}

// File is a file in a backend.
type File struct {
	Name string // relative to the backend, with slashes
	Size int64  // in bytes
	Time time.Time
	// Named is true if a pattern in the configuration names this file, and not just all files
	// of a directory.
	Named bool
}

// Content is an open file. Archives are read at several positions.
type Content interface {
	io.Reader
	io.ReaderAt
	io.Closer
}
