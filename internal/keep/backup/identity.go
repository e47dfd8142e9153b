package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"slices"
	"time"
)

const (
	// firstPagesSize covers a database's meta pages at the usual page size. It is small enough to come with the first
	// request for an object.
	firstPagesSize = 16 << 10
	// FirstReadSize is how much of an object any request fetches. Reading an object of this size costs no more than
	// recognising its format.
	FirstReadSize = 64 << 10
)

// identity is what a file's content says about its data, however it is packed.
type identity struct {
	// head is a hash of the first pages of the database, or of the file if it is sealed. Different heads prove different
	// data. Equal heads prove nothing, because a defragmentation restarts the database's count of transactions.
	head     string
	headRead bool

	sum        string // equal only for equal data; "" if unknown
	revision   int64  // 0 if unknown
	identified bool   // sum and revision will not be read again
}

// identify reads the identities of the backups that could be copies or their originals. That can mean unpacking a
// whole file, so each is read once, and only if there is a reason. backups is sorted newest first.
func (f *Finder) identify(ctx context.Context, backend Backend, backups []*scanResult, deadline time.Time) error {
	newest := slices.IndexFunc(backups, func(b *scanResult) bool { return !b.record.SavedByUs() })
	if newest < 0 {
		return nil
	}

	heads := map[string]int{}
	for _, b := range backups {
		if !b.headRead && b.isReadable() && time.Now().Before(deadline) {
			var err error
			if b.headRead, err = b.read(ctx, backend, b.readHead); err != nil {
				return err
			}
		}
		heads[b.head]++
	}

	// The revisions expose an old copy whose original is gone; see [Owner.behind].
	needsRevisions := slices.ContainsFunc(backups, func(b *scanResult) bool {
		return !b.record.SavedByUs() && isDatedByFile(b.file.Name)
	})
	isWatching := f.cache != nil

	for i, b := range backups {
		isKnown := b.identified || b.sum != "" || (b.record.SavedByUs() && b.record.snapshotHash() != "")
		if isKnown || b.head == "" || time.Now().After(deadline) {
			continue
		}

		hasTwin := heads[b.head] > 1
		mayBeOverwritten := isWatching && i == newest // Its copy may be all that the next scan finds.
		if hasTwin || mayBeOverwritten || (needsRevisions && b.canPeek) {
			var err error
			b.identified, err = b.read(ctx, backend, func(c io.ReaderAt) { b.readSum(c, isOnDisk(backend)) })
			if err != nil {
				return err
			}
		}
	}
	return nil
}

func (s *scanResult) isReadable() bool {
	return s.readErrorNote.Reason == "" || s.readErrorNote.Reason == Sealed
}

// read passes the file's content to use, and reports whether the outcome is final. Like [Finder.examine], it returns an
// error only if the backend has stopped responding.
func (s *scanResult) read(ctx context.Context, backend Backend, use func(io.ReaderAt)) (final bool, err error) {
	before := s.identity
	if err = readContent(ctx, backend, s.file, use); err == nil {
		return true, nil
	}
	s.identity = before

	switch {
	case errors.Is(err, errTooSlow), errors.Is(err, fs.ErrPermission):
		return true, nil // Another attempt would only cost as much again. The backup may belong to another user.
	case errors.Is(err, fs.ErrNotExist):
		return false, nil // It was removed after it was listed.
	case IsUnreachable(ctx, err):
		return false, err
	}
	s.identityErr = err
	return false, nil
}

// readHead is for a file that has a record. Any other file got its head when it was classified.
func (s *scanResult) readHead(c io.ReaderAt) {
	d, err := FindDatabase(c, s.file.Size)
	if err != nil {
		s.head = sealedHead(c, s.file.Size)
		return
	}
	defer d.Close()
	s.head = hashOf(io.LimitReader(d, firstPagesSize))
}

func sealedHead(c io.ReaderAt, size int64) string {
	return hashOf(io.NewSectionReader(c, 0, min(size, firstPagesSize)))
}

// readSum finds the sum and the revision. From an object store, it reads only a few blocks.
func (s *scanResult) readSum(c io.ReaderAt, local bool) {
	size := s.file.Size
	mayReadAll := local || size <= FirstReadSize

	d, err := FindDatabase(c, size)
	if err != nil { // The file is sealed.
		if mayReadAll {
			s.sum = hashOf(io.NewSectionReader(c, 0, size))
		}
		return
	}
	defer d.Close()

	switch {
	case len(d.Packing) == 0:
		s.revision, s.sum = peekRevision(c), hashAfter(c, d.Size)
	case mayReadAll:
		u := &unpackedFile{packed: c, packedSize: size, database: d}
		s.revision, s.sum = peekRevision(u), hashAfter(u, d.Size)
		u.database.Close()
	case d.Packing[0].Path == "":
		// A compressed file ends with a checksum of its content. Unlike the store's, that does not depend on a name or
		// time in the header, on the parts of the upload, or on the bucket's encryption.
		tail, _ := Tail(c, size) // c keeps the error.
		s.sum = s.head + tail
	}

	if s.sum == "" && mayReadAll {
		s.sum = databaseHash(c, size)
	}
}

// hashAfter returns the hash that follows the database in a snapshot, or "" for a copied database, which has none.
func hashAfter(snapshot io.ReaderAt, databaseSize int64) string {
	end := make([]byte, HashSize+1)
	if n, _ := snapshot.ReadAt(end, databaseSize); n != HashSize {
		return ""
	}
	return hex.EncodeToString(end[:HashSize])
}

// databaseHash returns the SHA-256 of the database in a file, or "" if it is damaged.
func databaseHash(c io.ReaderAt, size int64) string {
	d, err := FindDatabase(c, size)
	if err != nil {
		return ""
	}
	defer d.Close()
	return hashOf(d)
}

// hashOf returns the SHA-256 of what r contains, or "" if that cannot be read.
func hashOf(r io.Reader) string {
	h := sha256.New()
	if _, err := io.Copy(h, r); err != nil {
		return ""
	}
	return hex.EncodeToString(h.Sum(nil))
}
