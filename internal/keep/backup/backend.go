package backup

import (
	"context"
	"errors"
	"io"
	"time"
)

// ErrArchived means that an object is in an archive storage class and cannot be read until it has been restored.
var ErrArchived = errors.New("the object is in an archive storage class")

// Backend is where backups are kept: a [Directory], or a part of an object store.
type Backend interface {
	// List returns all files, both backups and their records, sorted by name. A directory omits hidden files.
	// It is an error if the backend does not exist, because its volume may not be mounted.
	List(ctx context.Context) ([]File, error)
	// Stat describes a file without listing the backend. It returns fs.ErrNotExist if the file does not exist.
	Stat(ctx context.Context, name string) (File, error)
	// Open opens a file for reading. It returns fs.ErrNotExist if the file does not exist.
	Open(ctx context.Context, name string) (Content, error)
	// Put atomically stores a file of size bytes, replacing any file with the same name. If reading r or the
	// connection fails, the backend is unchanged.
	Put(ctx context.Context, name string, r io.Reader, size int64) error
	// Remove removes a file. It is not an error if the file does not exist.
	Remove(ctx context.Context, name string) error
	// Path returns the path of a file on disk, or the address of an object.
	Path(name string) string
}

// File is a file in a backend.
type File struct {
	Name string // relative to the backend, with slashes
	Size int64  // in bytes
	Time time.Time
	// Checksum is an object's ETag in a listing, and otherwise "". Objects with equal content may have different ones.
	Checksum string
	// Named is true if the configured path or pattern matches this file itself, and false if the file was
	// only found inside a matching directory.
	Named bool
}

// Content is an open file. It supports random access, which is needed to read archives.
type Content interface {
	io.Reader
	io.ReaderAt
	io.Closer
}
