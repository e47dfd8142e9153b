package backup

import (
	"bytes"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"
)

// ReadRecord reads the record of a backup. The error is fs.ErrNotExist if there is none, or
// if it describes other content than the file has. A file with the size 0 is not compared.
func ReadRecord(ctx context.Context, backend Backend, file File) (Record, error) {
	r, _, err := readFirst(ctx, locations(backend, file.Name))
	if err != nil || file.Size == 0 {
		return r, err
	}

	tail := ""
	if r.Tail != "" {
		tail, _ = readTail(ctx, backend, file) // if the file may not be read, its size decides
	}
	return r.describing(file, tail)
}

// RecordPath returns where the record of a backup is, for messages.
func RecordPath(ctx context.Context, backend Backend, name string) string {
	_, l, _ := readFirst(ctx, locations(backend, name)) // a record that cannot be read has a path too
	return l.String()
}

// Describe returns the record of a backup on disk. Without one, it has only the time when the
// backup was taken, as far as the file shows it.
func Describe(ctx context.Context, file string) (Record, error) { return describe(ctx, file, 0) }

// DescribeCurrent is [Describe], but passes over the record of a file that was overwritten since.
func DescribeCurrent(ctx context.Context, file string) (Record, error) {
	info, err := os.Stat(file)
	if err != nil {
		return Record{}, err
	}
	return describe(ctx, file, info.Size())
}

// describe compares the record with the file, unless size is 0.
func describe(ctx context.Context, file string, size int64) (Record, error) {
	at, name := Of(file)
	r, err := ReadRecord(ctx, at, File{Name: name, Size: size})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return r, err
	}
	if !r.TakenAt.IsZero() {
		return r.dated(File{Name: name}, time.Now()), nil
	}

	info, err := os.Stat(file)
	if err == nil {
		r.TakenAt = TakenAt(File{Name: filepath.ToSlash(filepath.Join(realPath(at.root), name)), Time: info.ModTime().UTC()}, time.Now())
	}
	return r, err
}

// readFirst returns the first record that exists, whatever its backup is now. A location that
// may not be read is passed over: it may be empty, and to access keys that may not list,
// an object store denies what does not exist.
func readFirst(ctx context.Context, candidates []location) (r Record, from location, err error) {
	err = fs.ErrNotExist
	for _, from = range candidates {
		r, err = readAt(ctx, from)
		if !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			break
		}
	}
	return r, from, err
}

func readAt(ctx context.Context, l location) (Record, error) {
	f, err := l.backend.Open(ctx, l.name)
	if err != nil {
		return Record{}, err
	}
	text, err := io.ReadAll(io.LimitReader(f, maxRecord+1))
	if err := errors.Join(err, f.Close()); err != nil {
		return Record{}, fmt.Errorf("%s: %w", l, err)
	}

	var r Record
	if len(text) > maxRecord {
		return r, contentError{fmt.Errorf("%s: not a backup record", l)}
	}
	if err := json.Unmarshal(text, &r); err != nil {
		return Record{}, contentError{fmt.Errorf("%s: %w", l, err)}
	}
	if r.Format > recordFormat {
		return Record{}, contentError{fmt.Errorf("%s was written in format %d by a newer version of etcd-monitor, "+
			"but this version only reads formats up to %d: use the newer version",
			l, r.Format, recordFormat)}
	}
	return r, nil
}

// contentError means that a record was read, but not understood.
type contentError struct{ error }

// Store stores a backup with put, and its record. Two files cannot be replaced at once: the
// new record first comes together with the old one, so that put alone decides which of them
// describes the file. If only the record fails, the backup is stored all the same.
func Store(ctx context.Context, backend Backend, name string, r Record, put func() error) error {
	old, from, err := readFirst(ctx, locations(backend, name))
	replaces := err == nil
	if replaces {
		both := r
		both.Replaces = &old
		_ = writeAt(ctx, from, both, "") // if this fails, so does the last step, which reports it
	}

	if err := put(); err != nil {
		return err
	}

	to := ownLocation(ctx, backend, name)
	err = writeAt(ctx, to, r, "")
	if err == nil && replaces && from.String() != to.String() {
		err = from.backend.Remove(ctx, from.name)
	}
	if err != nil {
		return fmt.Errorf("the backup was saved, but its record file could not be written: %w", err)
	}
	return nil
}

// WriteRecord writes the record of a backup that we have saved.
func WriteRecord(ctx context.Context, backend Backend, name string, r Record) error {
	return writeAt(ctx, ownLocation(ctx, backend, name), r, "")
}

// UpdateRecord writes the record of a backup that existed before, and that may belong to any
// tool. The record is only visible if it was so already, and does no harm there.
func UpdateRecord(ctx context.Context, backend Backend, name string, r Record) error {
	t := toolOf(ctx, backend, name)
	to := safeLocation(backend, name, t)
	if _, from, err := readFirst(ctx, locations(backend, name)); err == nil && t == nil {
		to = from
	}
	if to.String() == beside(backend, name).String() {
		return writeAt(ctx, to, r, "")
	}
	return writeAt(ctx, to, r, backend.Path(name))
}

// CopyRecord gives a file on disk the record of the backup that it is a copy of, if there is one.
func CopyRecord(ctx context.Context, from Backend, name, file string) error {
	r, l, err := readFirst(ctx, locations(from, name))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) { // see readFirst
		return nil
	}
	if err != nil {
		return err
	}

	to, local := Of(file)
	if l.name == beside(from, name).name {
		return WriteRecord(ctx, to, local, r)
	}
	return UpdateRecord(ctx, to, local, r)
}

// writeAt writes a record. If it describes a file of another tool on disk, it gets the time of
// that file, and the directory keeps its own: tools date backups by either.
func writeAt(ctx context.Context, l location, r Record, foreign string) error {
	r.Format = recordFormat
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	text = append(text, '\n')
	put := func() error { return l.backend.Put(ctx, l.name, bytes.NewReader(text), int64(len(text))) }

	if _, local := l.backend.(onDisk); !local {
		return put()
	}
	if directory := filepath.Dir(l.String()); filepath.Base(filepath.Dir(directory)) == outsideDirectory {
		if err := os.MkdirAll(directory, 0o755); err != nil { // serve may run as another user
			return err
		}
	}
	if foreign == "" {
		return put()
	}

	if err := keepingTime(l.backend, l.name, put); err != nil {
		return err
	}
	taken := r.TakenAt
	if info, err := os.Stat(foreign); err == nil {
		taken = info.ModTime()
	}
	return os.Chtimes(l.String(), time.Time{}, taken)
}

// describing returns the record that describes a file with that size and tail: r, or the one
// that it should have replaced. An empty tail is unknown.
func (r Record) describing(file File, tail string) (Record, error) {
	for c := &r; c != nil; c = c.Replaces {
		if c.Size == file.Size && (c.Tail == "" || tail == "" || c.Tail == tail) {
			found := *c
			found.Replaces = nil
			return found, nil
		}
	}
	return Record{}, fmt.Errorf("the backup record for %s describes a different file: %w", file.Name, fs.ErrNotExist)
}

// readTail returns the tail of a file, or "" and an error.
func readTail(ctx context.Context, backend Backend, file File) (string, error) {
	c, err := backend.Open(ctx, file.Name)
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close() }()
	return Tail(c, file.Size)
}

// Tail returns [Record.Tail] of a file with that size, in bytes.
func Tail(f io.ReaderAt, size int64) (string, error) {
	end := make([]byte, min(size, HashSize))
	if n, err := f.ReadAt(end, size-int64(len(end))); n < len(end) {
		return "", err
	}
	return hex.EncodeToString(end), nil
}
