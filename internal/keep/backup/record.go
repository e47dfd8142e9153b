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

// ReadRecord reads the record of a backup. It returns fs.ErrNotExist if there is no record or the record does
// not match the file's content. If file.Size is 0, the record is not compared with the file.
func ReadRecord(ctx context.Context, backend Backend, file File) (Record, error) {
	r, _, err := readFirst(ctx, locations(backend, file.Name))
	if err != nil || file.Size == 0 {
		return r, err
	}

	ends, _ := r.readEnds(ctx, backend, file) // if the file is unreadable, only sizes are compared
	return r.recordFor(file, ends)
}

// RecordPath returns the path of a backup's record, for use in messages.
func RecordPath(ctx context.Context, backend Backend, name string) string {
	_, l, _ := readFirst(ctx, locations(backend, name)) // the location is valid even if the record is unreadable
	return l.String()
}

// Describe returns the record of a backup on disk. If there is no record, the result contains only TakenAt,
// estimated from the file's name and modification time.
func Describe(ctx context.Context, file string) (Record, error) { return describe(ctx, file, 0) }

// DescribeCurrent is like [Describe], but ignores the record if the file has been overwritten since the
// record was written.
func DescribeCurrent(ctx context.Context, file string) (Record, error) {
	info, err := os.Stat(file)
	if err != nil {
		return Record{}, err
	}
	return describe(ctx, file, info.Size())
}

// describe implements [Describe] and [DescribeCurrent]. It checks that the record matches the file, unless size is 0.
func describe(ctx context.Context, file string, size int64) (Record, error) {
	at, name := Of(file)
	r, err := ReadRecord(ctx, at, File{Name: name, Size: size})
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !isForeign(at, err) {
		return r, err
	}
	if !r.TakenAt.IsZero() {
		return r.withCorrectedTime(File{Name: name}, time.Now()), nil
	}

	r.TakenAt, err = EstimateTime(file)
	return r, err
}

// EstimateTime returns when a backup on disk was taken, judging by its name and modification time.
func EstimateTime(file string) (time.Time, error) {
	info, err := os.Stat(file)
	if err != nil {
		return time.Time{}, err
	}

	at, name := Of(file)
	return TakenAt(File{Name: filepath.ToSlash(filepath.Join(realPath(at.root), name)), Time: info.ModTime().UTC()}, time.Now()), nil
}

// readFirst returns the first record that exists among the candidates, without checking that it matches the
// backup. It skips a location to which access is denied, because there may be no record there: without
// permission to list, an object store reports a missing object as denied.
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
	if isOnDisk(l.backend) {
		if info, err := os.Stat(l.String()); err == nil && !info.Mode().IsRegular() { // Opening a pipe could block.
			return Record{}, fmt.Errorf("%s: %w", l, errForeign)
		}
	}

	f, err := l.backend.Open(ctx, l.name)
	if err != nil {
		return Record{}, err
	}
	text, err := io.ReadAll(io.LimitReader(f, maxRecordSize+1))
	if err := errors.Join(err, f.Close()); err != nil {
		return Record{}, fmt.Errorf("%s: %w", l, err)
	}

	var r Record
	if err := checkAuthor(text); err != nil {
		return r, contentError{fmt.Errorf("%s: %w", l, err)}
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

// contentError means that a record file was read but is invalid or has an unsupported format.
type contentError struct{ error }

func (e contentError) Unwrap() error { return e.error }

// Store saves a backup by calling put and writes its record. The two files cannot be replaced together
// atomically, so when overwriting a backup, Store first writes the new record with the old one embedded in
// Replaces. Whether or not put succeeds, one of the two then describes the file. If only writing the record
// fails, the backup is still saved.
func Store(ctx context.Context, backend Backend, name string, r Record, put func() error) error {
	old, from, err := readFirst(ctx, locations(backend, name))
	replaces := err == nil
	if replaces {
		both := r
		both.Replaces = &old
		_ = writeAt(ctx, from, both, "") // an error would recur, and be reported, when the final record is written
	}

	if errors.Is(err, fs.ErrNotExist) && needsEarlyRecord(ctx, backend, name) {
		from = hiddenLocation(backend, name)
		replaces = writeAt(ctx, from, r, "") == nil // This error would recur too.
	}

	if err := put(); err != nil {
		removeEarlyRecord(ctx, backend, name)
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

// needsEarlyRecord reports whether name is a new backup on disk that --keep should remove one day, for which it
// needs a record even if the process is killed right after the rename. That record is hidden, because scripts
// take NAME.json as the sign that the backup exists.
func needsEarlyRecord(ctx context.Context, backend Backend, name string) bool {
	if !isOnDisk(backend) || !generatedName.MatchString(name) {
		return false
	}
	_, err := os.Lstat(backend.Path(name))
	return errors.Is(err, fs.ErrNotExist) && toolOf(ctx, backend, name) == nil
}

// removeEarlyRecord removes the record of a backup that never got its name.
func removeEarlyRecord(ctx context.Context, backend Backend, name string) {
	if !needsEarlyRecord(ctx, backend, name) {
		return
	}
	early := hiddenLocation(backend, name)
	if _, err := readAt(ctx, early); err == nil {
		_ = backend.Remove(ctx, early.name) // A record without a backup does no harm.
	}
}

// WriteRecord writes the record of a backup that we have saved.
func WriteRecord(ctx context.Context, backend Backend, name string, r Record) error {
	return writeAt(ctx, ownLocation(ctx, backend, name), r, "")
}

// UpdateRecord writes the record of an existing backup, which may belong to any tool. It writes to NAME.json
// beside the backup only if the record is already there and misleads no other tool. Otherwise it uses a
// location that other tools ignore.
func UpdateRecord(ctx context.Context, backend Backend, name string, r Record) error {
	t := toolOf(ctx, backend, name)
	to := safeLocation(backend, name, t)
	if _, from, err := readFirst(ctx, locations(backend, name)); err == nil && t == nil {
		to = from
	}
	if to.String() == besideLocation(backend, name).String() {
		return writeAt(ctx, to, r, "")
	}
	return writeAt(ctx, to, r, backend.Path(name))
}

// CopyRecord copies the record of the named backup, if it has one, so that it also describes file, a copy of
// that backup on disk.
func CopyRecord(ctx context.Context, from Backend, name, file string) error {
	r, l, err := readFirst(ctx, locations(from, name))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) || isForeign(from, err) { // see readFirst
		return nil
	}
	if err != nil {
		return err
	}

	to, local := Of(file)
	if l.name == besideLocation(from, name).name {
		return WriteRecord(ctx, to, local, r)
	}
	return UpdateRecord(ctx, to, local, r)
}

// writeAt writes a record to l. foreign is the path of the backup if it belongs to another tool, and
// otherwise "". On disk, the record then gets the backup's modification time and the directory's time is
// preserved, because tools use either to date backups.
func writeAt(ctx context.Context, l location, r Record, foreign string) error {
	if err := l.checkVacant(ctx); err != nil {
		return err
	}

	r.Format = recordFormat
	text, err := json.MarshalIndent(r, "", "  ")
	if err != nil {
		return err
	}
	text = append(text, '\n')
	put := func() error { return l.backend.Put(ctx, l.name, bytes.NewReader(text), int64(len(text))) }

	if !isOnDisk(l.backend) {
		return put()
	}
	if directory := filepath.Dir(l.String()); filepath.Base(filepath.Dir(directory)) == outsideDirectory {
		if err := os.MkdirAll(directory, 0o755); err != nil { // `etcd-monitor serve` reads records, and may run as another user
			return err
		}
	}
	if foreign == "" {
		return put()
	}

	if err := preserveDirTime(l.backend, l.name, put); err != nil {
		return err
	}
	taken := r.TakenAt
	if info, err := os.Stat(foreign); err == nil {
		taken = info.ModTime()
	}
	return os.Chtimes(l.String(), time.Time{}, taken)
}

// recordFor returns the record that matches the file's size and ends: either r or the record that r was
// about to replace.
func (r Record) recordFor(file File, ends fileEnds) (Record, error) {
	for c := &r; c != nil; c = c.Replaces {
		found := *c
		found.Replaces = nil
		if c.damageAppliesTo(file, ends) {
			return found, nil
		}
		if c.Size == file.Size && ends.mayEqual(fileEnds{head: c.Head, tail: c.Tail}) {
			ClearDamage(&found)
			return found, nil
		}
	}
	return Record{}, fmt.Errorf("the backup record for %s describes a different file: %w", file.Name, fs.ErrNotExist)
}

// Tail returns the last 32 bytes of a file of size bytes in hexadecimal, as stored in [Record.Tail].
func Tail(f io.ReaderAt, size int64) (string, error) {
	end := make([]byte, min(size, HashSize))
	if n, err := f.ReadAt(end, size-int64(len(end))); n < len(end) {
		return "", err
	}
	return hex.EncodeToString(end), nil
}
