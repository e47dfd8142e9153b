package backup

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/etcd-monitor/etcd-monitor/internal/base/lists"
)

const (
	// unpackingBudget is the time after which a scan stops unpacking further files. The next scan continues
	// with the rest.
	unpackingBudget = 10 * time.Second
	// unpackingTimeout limits the time for unpacking one file, so that a scan always finishes. A file that
	// takes longer counts as untested.
	unpackingTimeout = 3 * time.Minute
)

var errTooSlow = errors.New("unpacking the file takes too long")

// Stem returns the name of a backup without compression and archive extensions.
func Stem(name string) string {
	for _, end := range []string{".gz", ".bz2", ".zst", ".zip", ".tgz", ".tar"} {
		name = strings.TrimSuffix(name, end)
	}
	return name
}

// originalNames returns the names that a backup may have had before it was compressed or archived.
func originalNames(name string) []string {
	if Stem(name) == name {
		return nil
	}
	return []string{Stem(name), Stem(name) + ".db"}
}

// intactBackups returns the backups that no test has found damaged, newest first.
func intactBackups(findings []scanResult) (backups []*scanResult) {
	for i := range findings {
		if f := &findings[i]; !f.isUnexamined() && f.backup() && f.record.Damage == "" {
			backups = append(backups, f)
		}
	}
	slices.SortStableFunc(backups, func(a, b *scanResult) int { return Compare(b.record, a.record) })
	return backups
}

// inheritRecords handles backups that were compressed or archived after they were taken: it gives each one
// the record of its original file. A matching name is not enough: the unpacked content
// must have the SHA-256 given in the record. Only a doubt passes by name, for as long as the content is unknown.
func (d Directory) inheritRecords(ctx context.Context, backups []*scanResult, deadline time.Time) {
	for _, f := range lists.Filter(backups, func(f *scanResult) bool { return !f.record.SavedByUs() }) {
		for _, original := range originalNames(f.file.Name) {
			r, _, err := readFirst(ctx, locations(d, original))
			hasOwnRecord := f.record.SHA256 != "" // A test of the packed file knew nothing of the original.
			if err != nil || r.SHA256 == "" || r.TakenAt.IsZero() || hasOwnRecord && !r.SavedByUs() {
				continue
			}

			if !f.unpacked && time.Now().Before(deadline) {
				f.contentSHA256, f.unpacked = d.contentHash(ctx, f.file)
			}
			if f.contentSHA256 == "" {
				f.record.Doubt = cmp.Or(f.record.Doubt, r.Doubt)
			}
			if f.contentSHA256 == r.SHA256 {
				f.sum = cmp.Or(f.sum, r.snapshotHash())
				r.Size, r.SHA256, r.Tail, r.Head, r.Replaces = f.file.Size, f.record.SHA256, "", "", nil // these fields describe the original file
				if hasOwnRecord {
					ClearDamage(&r)
					r.ProvenAt, r.Keys = f.record.ProvenAt, f.record.Keys
				}
				f.record, f.recordErr = r, nil
				break
			}
		}
	}
}

// contentHash returns the SHA-256 of the database in a packed file, or "" if it is damaged or
// takes too long. final is false if the file could not be read this time.
func (d Directory) contentHash(ctx context.Context, file File) (sum string, final bool) {
	err := readContent(ctx, d, file, func(c io.ReaderAt) { sum = databaseHash(c, file.Size) })
	return sum, err == nil || errors.Is(err, errTooSlow)
}

// readContent passes a file's content to use, and returns the first error in reading it.
func readContent(ctx context.Context, backend Backend, file File, use func(io.ReaderAt)) error {
	c, err := backend.Open(ctx, file.Name)
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()

	limit, cancel := context.WithTimeoutCause(ctx, unpackingTimeout, errTooSlow)
	defer cancel()
	r := &errorTrackingReader{ReaderAt: cancellableReader{limit, c}}
	use(r)
	return r.err
}

// cancellableReader fails once its context has ended.
type cancellableReader struct {
	ctx  context.Context
	from io.ReaderAt
}

func (r cancellableReader) ReadAt(p []byte, at int64) (int, error) {
	if r.ctx.Err() != nil {
		return 0, context.Cause(r.ctx)
	}
	return r.from.ReadAt(p, at)
}

// unpackedFile gives random access to a few pages of a packed database, without using the disk. To go back, it
// unpacks the file again.
type unpackedFile struct {
	packed     io.ReaderAt
	packedSize int64

	database *Database // has been read up to the end of window
	window   []byte
	start    int64 // the offset of window
	moves    int
	err      error
}

func (u *unpackedFile) ReadAt(p []byte, at int64) (int, error) {
	inWindow := at >= u.start && at-u.start <= int64(len(u.window)-len(p))
	if !inWindow && u.err == nil {
		u.err = u.moveWindow(at)
	}
	if u.err != nil {
		return 0, u.err
	}
	return bytes.NewReader(u.window).ReadAt(p, at-u.start)
}

func (u *unpackedFile) moveWindow(to int64) error {
	const windowSize, maxMoves = 64 << 10, 16 // Only a damaged tree needs more moves.

	if u.moves++; u.moves > maxMoves || to < 0 {
		return ErrNoDatabase
	}

	position := u.start + int64(len(u.window))
	if to < position {
		u.database.Close()
		again, err := FindDatabase(u.packed, u.packedSize)
		if err != nil {
			return err
		}
		u.database, position = again, 0
	}

	_, err := io.CopyN(io.Discard, u.database, to-position)
	if err == nil {
		u.start = to
		u.window, err = io.ReadAll(io.LimitReader(u.database, windowSize))
	}
	return err
}
