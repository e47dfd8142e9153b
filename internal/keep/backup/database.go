package backup

import (
	"archive/tar"
	"archive/zip"
	"bufio"
	"bytes"
	"cmp"
	"compress/bzip2"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/klauspost/compress/zstd"
)

const (
	// HashSize is the size of the SHA-256 that etcd appends to a snapshot. The size of
	// a database alone is a multiple of 512.
	HashSize = 32
	// maxUnusedBytes is the maximum number of bytes by which a database file can exceed its declared size. bbolt
	// grows the file by 16 MiB plus a page (DB.grow), and the first page may describe the state before the
	// last commit.
	maxUnusedBytes = 64 << 20
	// maxLayers limits the nesting of compression and archives. It is enough for a compressed database in a
	// compressed archive.
	maxLayers = 4
	// maxZstdWindow is the maximum zstd window size, in bytes. It is enough for zstd --ultra and --long.
	maxZstdWindow = 128 << 20
)

// ErrNoDatabase means that a file does not contain an etcd database.
var ErrNoDatabase = errors.New("the file contains no etcd database")

// A SealedError means that a file can only be read with a key or another program.
type SealedError struct {
	Form   string // such as "encrypted with gpg"
	Remedy string // the command to run, without the file name
}

func (e *SealedError) Error() string {
	return fmt.Sprintf("the file is %s: first run %s", e.Form, e.Remedy)
}

// Database reads the etcd database in a backup, starting at its first byte.
type Database struct {
	io.Reader

	// Size is the size that the database declares in its header, in bytes. The reader returns HashSize more
	// bytes for a snapshot, or some unused space for a file copied from a data directory. It returns an error
	// if the content is longer than that.
	Size int64
	// Packing lists the layers of compression and archives around the database, outermost first. It is empty
	// for a plain database.
	Packing []Layer

	limits      *unpackLimits
	closers     []func()
	nextBackup  func() string // returns the name of another database in the archive, or ""
	skippedCopy bool          // a copied database file in an archive was skipped
	sealedErr   *SealedError  // set if an unreadable archive entry may be a database
}

// Layer is one layer of compression or archiving around a database.
type Layer struct {
	Form string // bzip2, gzip, tar, zip or zstd
	Path string // path of the entry if the layer is an archive
}

// Close releases the decompressors' memory. It does not close the underlying file.
func (d *Database) Close() {
	for _, end := range d.closers {
		end()
	}
	d.closers = nil
}

// CheckUnique returns an error if the archive contains another backup, because it is then unclear which backup
// is meant. The database cannot be read afterwards.
func (d *Database) CheckUnique() error {
	if d.nextBackup == nil {
		return nil
	}
	d.limits.unpacked.left = baseUnpackLimit
	other := d.nextBackup()
	if other == "" {
		return nil
	}

	i := slices.IndexFunc(d.Packing, func(l Layer) bool { return l.Path != "" })
	return fmt.Errorf("the archive contains several backups, such as %q and %q: unpack it and specify one of them", d.Packing[i].Path, other)
}

// isAnotherBackup reports whether an archive entry contains a database. It ignores the temporary files of a
// data directory.
func (l *unpackLimits) isAnotherBackup(r io.Reader, name string, size int64, layers int, copies bool) bool {
	if strings.HasSuffix(name, ".snap.db") || strings.Contains(name, "db.tmp") {
		return false
	}

	d := &Database{Packing: []Layer{{}}, limits: l}
	defer d.Close()
	return d.findInEntry(r, name, size, layers, copies)
}

// FindDatabase finds the database in a file of size bytes, which may be compressed or
// an archive. If an archive has several, snapshots take precedence over copied files.
func FindDatabase(c io.ReaderAt, size int64) (*Database, error) {
	d := &Database{limits: newLimits()}
	err := d.find(io.NewSectionReader(c, 0, size), maxLayers, false)
	if errors.Is(err, ErrNoDatabase) && d.skippedCopy {
		d.Close()
		d = &Database{limits: newLimits()}
		err = d.find(io.NewSectionReader(c, 0, size), maxLayers, true)
	}

	if errors.Is(err, ErrNoDatabase) && d.sealedErr != nil {
		err = d.sealedErr
	}
	if errors.Is(err, ErrNoDatabase) { // An exceeded limit may be the real cause, as errors in archive entries are ignored.
		err = cmp.Or(d.limits.unpacked.err(), d.limits.searchErr, err)
	}
	if errors.Is(err, zstd.ErrWindowSizeExceeded) || errors.Is(err, zstd.ErrDecoderSizeExceeded) {
		err = fmt.Errorf("%w: the limit is %d MiB; unpack it first with zstd -d --long=31", err, maxZstdWindow>>20)
	}
	if err == nil && len(d.Packing) == 0 && !hasEtcdBuckets(c, d.Size) {
		err = fmt.Errorf("%w: the database in it belongs to another program", ErrNoDatabase)
	}
	if err != nil {
		d.Close()
		return nil, err
	}

	own := &byteBudget{left: d.Size + maxUnusedBytes, exceededErr: errTooLong}
	d.Reader = own.limit(d.Reader)
	d.limits.unpacked.left += maxUnpackRatio * size
	return d, nil
}

// find looks for a database at the start of r, unpacking at most the given number of layers. In archives, it
// skips copied database files unless copies is set.
func (d *Database) find(r io.Reader, layers int, copies bool) error {
	b := bufio.NewReader(d.limits.unpacked.limit(r))
	head, err := b.Peek(tarMagicAt + len(tarMagic)) // shorter at the end of the file
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}

	if size := databaseSize(head); size > 0 {
		d.Reader, d.Size = b, size
		return nil
	}

	form := detectFormat(head)
	if form == nil || layers == 0 {
		return ErrNoDatabase
	}
	if form.remedy != "" {
		return &SealedError{form.name, form.remedy}
	}

	d.Packing = append(d.Packing, Layer{Form: form.name})
	var inner io.Reader
	switch form.name {
	case "tar":
		return d.findInTar(b, layers-1, copies)
	case "zip":
		if section, ok := r.(*io.SectionReader); ok { // a zip file's directory is at its end
			return d.findInZip(section, layers-1, copies)
		}
		if len(d.Packing) > 1 {
			return &SealedError{"a zip archive that was compressed again", d.Packing[0].Form + " -dk"}
		}
		return &SealedError{"a zip archive", "unzip"}
	case "gzip":
		inner, err = gzip.NewReader(b)
	case "bzip2":
		inner = bzip2.NewReader(b)
	case "zstd":
		var z *zstd.Decoder
		z, err = zstd.NewReader(b, zstd.WithDecoderConcurrency(1), zstd.WithDecoderLowmem(true), zstd.WithDecoderMaxWindow(maxZstdWindow))
		if err == nil {
			d.closers = append(d.closers, z.Close)
		}
		inner = z
	}
	if err != nil {
		return err
	}

	return d.find(inner, layers-1, copies)
}

func (d *Database) findInTar(r io.Reader, layers int, copies bool) error {
	search := &byteBudget{left: maxSearchBytes, exceededErr: errSearchLimit}
	for t := tar.NewReader(search.limit(r)); ; {
		h, err := t.Next()
		d.limits.searchErr = cmp.Or(d.limits.searchErr, search.err())
		if errors.Is(err, io.EOF) {
			return ErrNoDatabase
		}
		if err != nil {
			return err
		}

		found := d.findInEntry(t, h.Name, h.Size, layers, copies)
		if found {
			search.left = math.MaxInt64 // lift the search limit; reads of the database are limited separately
			d.nextBackup = func() string {
				search.left = maxSearchBytes
				// Ignore errors: damage later in the archive does not affect the database that was found.
				for h, err := t.Next(); err == nil; h, err = t.Next() {
					if d.limits.isAnotherBackup(t, h.Name, h.Size, layers, copies) {
						return h.Name
					}
				}
				return ""
			}
			return nil
		}
	}
}

func (d *Database) findInZip(r *io.SectionReader, layers int, copies bool) error {
	z, err := zip.NewReader(r, r.Size())
	if err != nil {
		return err
	}
	for i, f := range z.File {
		c, err := f.Open()
		if encrypted := f.Flags&1 != 0; encrypted || err != nil {
			d.noteSealedZip(f, encrypted)
			continue
		}

		found := d.findInEntry(c, f.Name, int64(f.UncompressedSize64), layers, copies)
		if found {
			d.closers = append(d.closers, func() { _ = c.Close() })
			d.nextBackup = func() string { return d.limits.nextBackupInZip(z.File[i+1:], layers, copies) }
			return nil
		}
		_ = c.Close()
	}
	return ErrNoDatabase
}

// noteSealedZip records that a zip entry cannot be read, if the entry may be a backup.
func (d *Database) noteSealedZip(f *zip.File, encrypted bool) {
	switch {
	case notBackupReason(File{Name: f.Name, Size: int64(f.UncompressedSize64)}) != "":
	case encrypted:
		d.sealedErr = &SealedError{"a password-protected zip archive", "unzip"}
	default:
		d.sealedErr = &SealedError{"a zip archive that is damaged, or compressed in an unusual way", "7z x"}
	}
}

// nextBackupInZip returns the name of the first zip entry that contains a database, or "".
func (l *unpackLimits) nextBackupInZip(files []*zip.File, layers int, copies bool) string {
	for _, f := range files {
		c, err := f.Open()
		if err != nil {
			continue
		}

		found := l.isAnotherBackup(c, f.Name, int64(f.UncompressedSize64), layers, copies)
		_ = c.Close()
		if found {
			return f.Name
		}
	}
	return ""
}

// findInEntry looks for the database in an archive entry of size bytes and reports whether it was found.
func (d *Database) findInEntry(r io.Reader, name string, size int64, layers int, copies bool) (found bool) {
	inner := &Database{limits: d.limits}
	err := inner.find(r, layers, copies) // if the archive itself is damaged, reading its next entry fails
	if err == nil && !copies && len(inner.Packing) == 0 && size%sectorSize != HashSize {
		d.skippedCopy, err = true, ErrNoDatabase
	}
	if sealed, is := errors.AsType[*SealedError](err); is && notBackupReason(File{Name: name, Size: size}) == "" {
		d.sealedErr = &SealedError{"an archive with a file that is " + sealed.Form, sealed.Remedy + " on the file " + strconv.Quote(name) + " after extracting it"}
	}

	if err != nil {
		d.skippedCopy = d.skippedCopy || inner.skippedCopy
		inner.Close()
		return false
	}

	d.Packing[len(d.Packing)-1].Path = name
	d.Reader, d.Size = inner.Reader, inner.Size
	d.Packing, d.closers = append(d.Packing, inner.Packing...), append(d.closers, inner.closers...)
	return true
}

const (
	boltMagic = 0xED0CDAED
	// The size of a database is a multiple of sectorSize.
	sectorSize = 512
)

// databaseSize returns the size of the bbolt database that starts with head, or 0 if head is not the start of
// a database. The first page begins with a 16-byte header. The following fields are in native byte order:
// magic, version, page size and flags (4 bytes each), root bucket (16 bytes), free list (8 bytes) and the
// number of pages.
func databaseSize(head []byte) int64 {
	if len(head) < 64 || binary.NativeEndian.Uint32(head[16:]) != boltMagic {
		return 0
	}
	page, pages := uint64(binary.NativeEndian.Uint32(head[24:])), binary.NativeEndian.Uint64(head[56:])
	if page < 512 || page > 1<<20 || pages < 2 || pages > 1<<40 {
		return 0
	}
	return int64(page * pages) // less than 2^60
}

// hasEtcdBuckets reports whether a plain database contains etcd's buckets. It looks for their names in the root page,
// whose number is stored in the first page. If the root page is missing, the file is merely incomplete, so
// the result is true.
func hasEtcdBuckets(c io.ReaderAt, size int64) bool {
	head := make([]byte, 64)
	if _, err := c.ReadAt(head, 0); err != nil {
		return true
	}

	page := make([]byte, binary.NativeEndian.Uint32(head[24:]))
	root := binary.NativeEndian.Uint64(head[32:])
	if root >= uint64(size)/uint64(len(page)) {
		return true
	}
	if _, err := c.ReadAt(page, int64(root)*int64(len(page))); err != nil {
		return true
	}

	return bytes.Contains(page, []byte("key")) && bytes.Contains(page, []byte("lease"))
}
