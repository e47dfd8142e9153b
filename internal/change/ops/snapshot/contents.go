package snapshot

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"

	"github.com/etcd-monitor/etcd-monitor/internal/base/textfile"
	"github.com/etcd-monitor/etcd-monitor/internal/cluster"
	"github.com/etcd-monitor/etcd-monitor/internal/collect/datadir"
	"github.com/etcd-monitor/etcd-monitor/internal/keep/backup"
)

// Contents describes the backup in a file.
type Contents struct {
	Size    int64          // the file size, in bytes
	SHA256  string         // the file's checksum, as sha256sum prints it
	Packing []backup.Layer // empty if it is neither compressed nor an archive
	// Copied is true if the file is a database copied from a data directory rather than a snapshot. Such a
	// file has no hash, so damage may go unnoticed.
	Copied bool

	head           string // see [backup.Record]
	tail           string // the last 32 bytes of the file, in hexadecimal
	unpackedSize   int64  // size of the database with its hash
	unpackedSHA256 string
}

// UnpackedSize returns the size of the database with its hash, in bytes.
func (c Contents) UnpackedSize() int64 { return c.unpackedSize }

// UnpackedSHA256 returns what sha256sum prints for the file once it is unpacked.
func (c Contents) UnpackedSHA256() string { return c.unpackedSHA256 }

// DescribedBy reports whether the record's checksum, if it has one, matches the contents. They differ if
// another tool has replaced the file.
func (c Contents) DescribedBy(r backup.Record) bool { return r.SHA256 == "" || r.SHA256 == c.SHA256 }

// Read reads an entire backup, decompressing or extracting it if necessary, and verifies its hash. It needs
// no disk space.
func Read(file string) (Contents, error) {
	c, err := read(file, io.Discard)
	if err != nil {
		err = fmt.Errorf("%s: %w", file, textfile.Reason(err))
	}
	return c, err
}

// Open is like [Read], but also returns the path of the plain database file. This is file itself or, if the
// backup is packed, an unpacked copy under the directory work. The caller must call done. minFree is as in
// [Options].
func Open(file, work string, minFree int64) (c Contents, database string, done func(), err error) {
	if c, err = Read(file); err == nil {
		database, done, err = c.unpack(file, work, minFree)
	}
	return c, database, done, err
}

// read is like [Read], but also writes the unpacked database to w.
func read(file string, w io.Writer) (Contents, error) {
	info, err := os.Stat(file) // check first, as os.Open blocks on a pipe without a writer
	switch {
	case err != nil:
		return Contents{}, err
	case info.IsDir():
		return Contents{}, errors.New("is a directory; specify a backup file")
	case !info.Mode().IsRegular():
		return Contents{}, errors.New("not a regular file")
	}

	f, err := os.Open(file)
	if err != nil {
		return Contents{}, err
	}
	defer func() { _ = f.Close() }()

	database, err := backup.FindDatabase(f, info.Size())
	if backup.IsBrokenPacking(err) {
		return Contents{}, damageError{err}
	}
	if err != nil {
		return Contents{}, err
	}
	defer database.Close()

	c := Contents{Size: info.Size(), Packing: database.Packing}
	d := newDigest()
	if _, err := io.Copy(io.MultiWriter(d, w), database); err != nil {
		return c, damageError{fmt.Errorf("the file is damaged or incomplete: %w", err)}
	}
	c.SHA256, err = d.check()
	switch {
	case d.size < database.Size:
		return c, damageError{fmt.Errorf("the file was truncated: it contains only %d of the database's %d bytes", d.size, database.Size)}
	case errors.Is(err, ErrNoHash) && d.size%sectorSize != 0: // Not a copied database, which has only whole pages.
		whole := database.Size + backup.HashSize
		if d.size < whole {
			return c, damageError{fmt.Errorf("the file was truncated: the last %d bytes of its hash are missing", whole-d.size)}
		}
		return c, damageError{fmt.Errorf("the file has %d extra bytes, possibly a program's text output. "+
			"If they are at the end, use head -c %d to extract the snapshot", d.size-whole, whole)}
	case errors.Is(err, ErrNoHash):
		c.Copied, err = true, nil
	case err != nil:
		return c, damageError{err}
	}

	if err := database.CheckUnique(); err != nil {
		return c, err
	}

	c.unpackedSHA256 = c.SHA256
	if len(c.Packing) > 0 {
		h := sha256.New()
		_, err = io.Copy(h, io.NewSectionReader(f, 0, c.Size))
		c.SHA256 = hex.EncodeToString(h.Sum(nil))
	}

	c.unpackedSize = d.size
	if err == nil {
		c.tail, err = backup.Tail(f, c.Size)
	}
	endsWithoutHash := backup.IsBlankTail(c.tail) || c.Copied && len(c.Packing) == 0
	if err == nil && endsWithoutHash {
		c.head, err = backup.Head(f, c.Size)
	}
	return c, err
}

// unpack extracts the database from a packed backup to a temporary file under work, and returns the path. If
// the backup is not packed, it returns file itself. The caller must call done.
func (c Contents) unpack(file, work string, minFree int64) (unpacked string, done func(), err error) {
	if len(c.Packing) == 0 {
		return file, func() {}, nil
	}
	return c.extract(file, work, minFree)
}

// extract is like [Contents.unpack], but always creates a file.
func (c Contents) extract(file, work string, minFree int64) (unpacked string, done func(), err error) {
	backup.RemoveStale(work, "unpacked")
	if err := checkFreeSpace(work, c.unpackedSize, minFree); err != nil {
		return "", nil, err
	}
	directory, done, err := backup.TempDir(work, "unpacked")
	if err != nil {
		return "", nil, fmt.Errorf("create a directory to unpack the backup: %w", err)
	}

	unpacked = filepath.Join(directory, "db")
	f, err := os.OpenFile(unpacked, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err == nil {
		_, err = read(file, &spaceCheckingWriter{Writer: f, dir: directory, minFree: minFree})
		err = errors.Join(err, f.Close())
	}
	if err != nil {
		done()
		return "", nil, fmt.Errorf("unpack %s: %w", file, err)
	}
	return unpacked, done, nil
}

// CheckPages runs [datadir.CheckPages] on the backup's database. A packed backup is first unpacked under work.
func (c Contents) CheckPages(ctx context.Context, file, work string) error {
	if backup.InUse(file) {
		return errors.New("the file belongs to a running member")
	}

	database, done, err := c.unpack(file, work, 0)
	if err != nil {
		return err
	}
	defer done()
	return datadir.CheckPages(ctx, database)
}

// Members returns the member list in the backup's database.
func (c Contents) Members(file, work string) ([]cluster.ListedMember, error) {
	return inspect(c.unpack, file, work, datadir.Members)
}

// LastPuts returns the last n puts in the backup, newest first.
func (c Contents) LastPuts(file, work string, n int) ([]datadir.Put, error) {
	return inspect(c.unpack, file, work, func(database string) ([]datadir.Put, error) {
		return (&datadir.Database{File: database}).LastPuts(n, math.MaxInt64)
	})
}

// Kubernetes reports whether the backup contains data written by Kubernetes.
func (c Contents) Kubernetes(file, work string) (bool, error) {
	return inspect(c.unpack, file, work, datadir.StoresKubernetes)
}

// inspect calls read with the database that open provides under work, and cleans up afterwards.
func inspect[T any](open func(file, work string, minFree int64) (string, func(), error), file, work string, read func(string) (T, error)) (none T, _ error) {
	database, done, err := open(file, work, 0)
	if err != nil {
		return none, err
	}
	defer done()
	return read(database)
}
