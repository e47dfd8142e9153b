package backup

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"strings"
)

// headSize covers both meta pages of a database at any page size. Each commit changes one of them.
// Records store hashes of this many bytes, so it must not change.
//
// The head identifies tar archives and copied databases, whose size and end repeat, and whose time changes with each
// copy. A change further in is noticed only by the next check.
const headSize = 128 << 10

// fileEnds identifies a file without reading all of it; see [Record]. An empty field means unknown.
type fileEnds struct{ head, tail string }

// mayEqual reports whether nothing that is known tells the two files apart.
func (e fileEnds) mayEqual(other fileEnds) bool {
	return !knownAndDifferent(e.head, other.head) && !knownAndDifferent(e.tail, other.tail)
}

func (r Record) hasHead() bool { return r.Head != "" || r.DamagedHead != "" }

// needsHead reports whether only the head can show if the record describes a file with this tail.
func (r Record) needsHead(tail string) bool {
	return r.Head != "" && r.Tail == tail || r.DamagedHead != "" && r.DamagedTail == tail
}

// readEnds reads as much of a file as a comparison with the record needs.
func (r Record) readEnds(ctx context.Context, backend Backend, file File) (e fileEnds, err error) {
	if r.needsTail() {
		e.tail, err = readEnd(ctx, backend, file, Tail)
	}
	if err == nil && r.needsHead(e.tail) {
		e.head, err = readEnd(ctx, backend, file, Head)
	}
	return e, err
}

// IsBlankTail reports whether a [Tail] has only zeros, like that of every tar archive.
func IsBlankTail(tail string) bool { return strings.Trim(tail, "0") == "" }

// readEnd opens a file and returns its [Head] or its [Tail].
func readEnd(ctx context.Context, backend Backend, file File, end func(io.ReaderAt, int64) (string, error)) (string, error) {
	c, err := backend.Open(ctx, file.Name)
	if err != nil {
		return "", err
	}
	defer func() { _ = c.Close() }()
	return end(c, file.Size)
}

// Head returns the [Record.Head] of a file of size bytes. A damaged file has one too, so only a failure
// to read f is an error.
func Head(f io.ReaderAt, size int64) (string, error) {
	r, h := &errorTrackingReader{ReaderAt: f}, sha256.New()
	content := io.NewSectionReader(r, 0, size) // An offset from a damaged page must not cause a read error.
	_, _ = io.CopyN(h, content, headSize)

	// An archive may begin with files that never change.
	if database, err := FindDatabase(content, size); err == nil {
		_, _ = io.CopyN(h, database, headSize)
		database.Close()
	}

	if r.err != nil {
		return "", r.err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}
